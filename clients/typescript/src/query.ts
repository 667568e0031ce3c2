import type { LiveState } from "./entry.js";
import { isTemporary, RingmasterError, textOf } from "./error.js";
import type { LiveQueries } from "./live.js";

/** A query of one actor with its request. Creating one sends nothing. */
export class Query<T> {
  constructor(
    /** The live queries of its client. */
    readonly live: LiveQueries,
    /** Equal queries have equal IDs. */
    readonly id: string,
    /** Converts a reply from its JSON form. */
    readonly decode: (json: unknown) => T,
  ) {}

  /** The state that its current subscribers have. */
  get state(): LiveState<T> {
    return this.live.stateOf(this.id) as LiveState<T>;
  }

  /** Follows the query through all failures, until the returned function is called. */
  subscribe(listener: (state: LiveState<T>) => void): () => void {
    return this.live.subscribe(this.id, this.decode, listener);
  }

  /**
   * Yields the current reply, then the newest one after each change. It retries while the cluster is unreachable,
   * and throws at a rejection, at any other error, and when the signal aborts.
   */
  async *follow({ signal }: { signal?: AbortSignal | undefined } = {}): AsyncGenerator<T, never> {
    let newest: LiveState<T> | undefined;
    let yielded: T | undefined;
    let wake = () => {};
    const onAbort = () => wake();
    const unsubscribe = this.subscribe((state) => {
      newest = state;
      wake();
    });
    signal?.addEventListener("abort", onAbort);
    try {
      while (!signal?.aborted) {
        const { data, error, connected } = newest ?? { connected: false };
        if (error && !isTemporary(error)) throw error;
        if (connected && !Object.is(data, yielded)) {
          yielded = data;
          yield data as T;
        } else {
          await new Promise<void>((resolve) => {
            wake = resolve;
          });
        }
      }
      const cause = newest?.error ? `; ${newest.error.message}` : "";
      throw new RingmasterError({ code: "canceled", message: textOf(signal?.reason) + cause });
    } finally {
      unsubscribe();
      signal?.removeEventListener("abort", onAbort);
    }
  }
}
