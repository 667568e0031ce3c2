import type { LiveState } from "./entry.js";
import type { LiveQueries } from "./live.js";
/** A query of one actor with its request. Creating one sends nothing. */
export declare class Query<T> {
    /** The live queries of its client. */
    readonly live: LiveQueries;
    /** Equal queries have equal IDs. */
    readonly id: string;
    /** Converts a reply from its JSON form. */
    readonly decode: (json: unknown) => T;
    constructor(
    /** The live queries of its client. */
    live: LiveQueries, 
    /** Equal queries have equal IDs. */
    id: string, 
    /** Converts a reply from its JSON form. */
    decode: (json: unknown) => T);
    /** The state that its current subscribers have. */
    get state(): LiveState<T>;
    /** Follows the query through all failures, until the returned function is called. */
    subscribe(listener: (state: LiveState<T>) => void): () => void;
    /**
     * Yields the current reply, then the newest one after each change. It retries while the cluster is unreachable,
     * and throws at a rejection, at any other error, and when the signal aborts.
     */
    follow({ signal }?: {
        signal?: AbortSignal | undefined;
    }): AsyncGenerator<T, never>;
}
