type Listener<T> = (value: T) => void;
/** Calls some listeners soon, if they are still subscribed then. One that throws harms neither the others nor the caller. */
export declare function notify<T>(subscribed: Set<Listener<T>> | Map<Listener<T>, unknown>, value: T, some?: Iterable<Listener<T>>): void;
export {};
