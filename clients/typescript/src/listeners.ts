type Listener<T> = (value: T) => void;

/** Calls some listeners soon, if they are still subscribed then. One that throws harms neither the others nor the caller. */
export function notify<T>(
  subscribed: Set<Listener<T>> | Map<Listener<T>, unknown>,
  value: T,
  some: Iterable<Listener<T>> = subscribed.keys(),
): void {
  for (const listener of some) queueMicrotask(() => subscribed.has(listener) && listener(value));
}
