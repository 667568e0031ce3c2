import { Entry, type LiveState } from "./entry.js";
import type { Transport } from "./transport.js";
/** The live queries of a client. */
export declare class LiveQueries {
    #private;
    readonly transport: Transport;
    constructor(transport: Transport);
    /** Returns the state of a query that has listeners. */
    stateOf(call: string): LiveState<unknown>;
    /** Calls a listener with each state, until the returned function is called. */
    subscribe(call: string, decode: Entry["decode"], listener: (state: LiveState<never>) => void): () => void;
    /** Forgets the replies of the previous user. */
    reset(): void;
    restartStreams(): void;
}
