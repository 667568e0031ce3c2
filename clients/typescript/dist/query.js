import { isTemporary, RingmasterError, textOf } from "./error.js";
/** A query of one actor with its request. Creating one sends nothing. */
export class Query {
    live;
    id;
    decode;
    constructor(
    /** The live queries of its client. */
    live, 
    /** Equal queries have equal IDs. */
    id, 
    /** Converts a reply from its JSON form. */
    decode) {
        this.live = live;
        this.id = id;
        this.decode = decode;
    }
    /** The state that its current subscribers have. */
    get state() {
        return this.live.stateOf(this.id);
    }
    /** Follows the query through all failures, until the returned function is called. */
    subscribe(listener) {
        return this.live.subscribe(this.id, this.decode, listener);
    }
    /**
     * Yields the current reply, then the newest one after each change. It retries while the cluster is unreachable,
     * and throws at a rejection, at any other error, and when the signal aborts.
     */
    async *follow({ signal } = {}) {
        let newest;
        let yielded;
        let wake = () => { };
        const onAbort = () => wake();
        const unsubscribe = this.subscribe((state) => {
            newest = state;
            wake();
        });
        signal?.addEventListener("abort", onAbort);
        try {
            while (!signal?.aborted) {
                const { data, error, connected } = newest ?? { connected: false };
                if (error && !isTemporary(error))
                    throw error;
                if (connected && !Object.is(data, yielded)) {
                    yielded = data;
                    yield data;
                }
                else {
                    await new Promise((resolve) => {
                        wake = resolve;
                    });
                }
            }
            const cause = newest?.error ? `; ${newest.error.message}` : "";
            throw new RingmasterError({ code: "canceled", message: textOf(signal?.reason) + cause });
        }
        finally {
            unsubscribe();
            signal?.removeEventListener("abort", onAbort);
        }
    }
}
