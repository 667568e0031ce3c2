/** Calls some listeners soon, if they are still subscribed then. One that throws harms neither the others nor the caller. */
export function notify(subscribed, value, some = subscribed.keys()) {
    for (const listener of some)
        queueMicrotask(() => subscribed.has(listener) && listener(value));
}
