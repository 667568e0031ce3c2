/** Calls some listeners soon, if they are still subscribed then. One that throws harms neither the others nor the caller. */
export declare function notify<T>(subscribed: Set<(value: T) => void>, value: T, some?: Iterable<(value: T) => void>): void;
