/**
 * What has become of a call, over all its attempts.
 *
 * - `rejected`: The behavior rejected it, and changed nothing.
 * - `not_run`: It had no effect, and never will.
 * - `unknown`: It may have taken effect, or still may. Repeat it with the error's `idempotencyKey`, within an hour.
 * - `committed`: It took effect, but its reply is missing.
 *
 * After `invalid`, `too_large` or `failed`, the client fences its random key, so the outcome is `not_run`.
 * It never fences a key that the caller has supplied.
 */
export type Outcome = "rejected" | "not_run" | "unknown" | "committed";
/** An error in the JSON of a node. */
export interface Problem {
    code: string;
    message: string;
    rejection?: {
        code: string;
        message: string;
    } | undefined;
    committed?: boolean;
    retry_after_ms?: number;
}
/** The error of every call, list, run and subscription. */
export declare class RingmasterError extends Error {
    name: string;
    /** A node's code, such as `rejected` or `forbidden`, or `unreachable`, `no_token`, `no_socket`, `bad_response` or `canceled`. */
    readonly code: string;
    /** Whether the call ran. */
    readonly outcome: Outcome;
    /** The behavior's own code and message, if it rejected the call, or if a run failed. */
    readonly rejection: {
        code: string;
        message: string;
    } | undefined;
    /** The key of a command. */
    readonly idempotencyKey: string | undefined;
    /** @param inDoubt whether an attempt ended without a final answer */
    constructor(problem: Problem, idempotencyKey?: string, inDoubt?: boolean);
}
/** Reports whether another attempt can succeed, without a change by the caller. */
export declare function isTemporary({ code, committed }: Problem): boolean;
/** Describes a thrown value, with the cause that Node.js hides behind "fetch failed". */
export declare function textOf(thrown: unknown): string;
/** Runs a function that prepares a request, and reports its errors as those of an invalid call. */
export declare function validated<T>(prepare: () => T): T;
