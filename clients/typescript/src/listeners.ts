/** Calls some listeners soon, if they are still subscribed then. One that throws harms neither the others nor the caller. */
export function notify<T>(subscribed: Set<(value: T) => void>, value: T, some: Iterable<(value: T) => void> = subscribed): void {
  for (const listener of some) queueMicrotask(() => subscribed.has(listener) && listener(value));
}
