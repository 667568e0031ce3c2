/** The start of a subscription to the events from now on. A node decides when "now" is. */
export declare class Start {
    /** Whether a request has not waited for it, so that events may be missing. */
    overtaken: boolean;
    /** Lets requests pass. */
    release: () => void;
    readonly released: Promise<void>;
}
/** Keeps a request behind the pending starts. One that takes too long delays no further requests. */
export declare function awaitStarts(pending: Set<Start>, limit: number, signal: AbortSignal | undefined): Promise<void>;
