import { RingmasterError } from "./error.js";
import { type Transport } from "./transport.js";
/** What is known about a live query. Each change creates a new object. */
export interface LiveState<T> {
    /** The newest reply. It stays while the query reconnects, and is cleared by a rejection. */
    readonly data?: T | undefined;
    /** A rejection, or why the query keeps failing. The client retries in any case, and clears it with the next reply. */
    readonly error?: RingmasterError | undefined;
    /** Whether `data` or the rejection is current. */
    readonly connected: boolean;
    /** The node that serves the query while it is connected. */
    readonly node?: string | undefined;
}
/** One query with all its listeners. */
interface Entry {
    /** The query in JSON, without the braces. */
    call: string;
    decode: (json: unknown) => unknown;
    listeners: Set<(state: LiveState<never>) => void>;
    state: LiveState<unknown>;
    /** The digest of `state.data`. */
    digest: string;
    failures: number;
}
export declare const connecting: LiveState<never>;
/** The live queries of a client. */
export declare class LiveQueries {
    #private;
    readonly transport: Transport;
    constructor(transport: Transport);
    /** Returns the state of a query that has listeners. */
    stateOf(call: string): LiveState<unknown>;
    /** Calls a listener with each state, until the returned function is called. */
    subscribe(call: string, decode: Entry["decode"], listener: (state: LiveState<never>) => void): () => void;
}
export {};
