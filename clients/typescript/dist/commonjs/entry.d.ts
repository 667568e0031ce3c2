import { type Problem, RingmasterError } from "./error.js";
/** What is known about a live query. Each change creates a new object. */
export interface LiveState<T> {
    /** The newest reply. It stays while the query reconnects, and is cleared by a rejection, a loss of access or a change of user. */
    readonly data?: T | undefined;
    /** A rejection, or why the query keeps failing. The client retries in any case, and clears it with the next reply. */
    readonly error?: RingmasterError | undefined;
    /** Whether `data` or the rejection is current. */
    readonly connected: boolean;
    /** The node that serves the query while it is connected. */
    readonly node?: string | undefined;
}
export declare const connecting: LiveState<never>;
/** A reply or a rejection. It has neither if the client has the reply with that digest. */
export interface Value {
    digest?: string;
    reply?: unknown;
    error?: Problem;
}
/** One live query with all its listeners. */
export declare class Entry {
    #private;
    /** The query in JSON, without the braces. */
    readonly call: string;
    readonly decode: (json: unknown) => unknown;
    readonly listeners: Set<(state: LiveState<unknown>) => void>;
    state: LiveState<unknown>;
    failures: number;
    constructor(
    /** The query in JSON, without the braces. */
    call: string, decode: (json: unknown) => unknown);
    /** Returns `call` with the digest. */
    request(): string;
    accept(value: Value, node: string): void;
    disconnect(shown?: Problem): void;
    reset(): void;
}
