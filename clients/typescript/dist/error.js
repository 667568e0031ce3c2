/** The error of every call, list, run and subscription. */
export class RingmasterError extends Error {
    name = "RingmasterError";
    /** A node's code, such as `rejected` or `forbidden`, or `unreachable`, `no_token`, `no_socket`, `bad_response` or `canceled`. */
    code;
    /** Whether the call ran. */
    outcome;
    /** The behavior's own code and message, if it rejected the call, or if a run failed. */
    rejection;
    /** The key of a command. */
    idempotencyKey;
    /** @param inDoubt whether an attempt ended without a final answer */
    constructor(problem, idempotencyKey, inDoubt = false) {
        const unknown = inDoubt && !problem.committed && !["rejected", "fenced"].includes(problem.code);
        super(problem.message + (unknown ? " (the command may have taken effect)" : ""));
        this.code = problem.code;
        this.outcome = problem.committed ? "committed" : unknown ? "unknown" : problem.code === "rejected" ? "rejected" : "not_run";
        this.rejection = problem.rejection;
        this.idempotencyKey = idempotencyKey;
    }
}
/** Reports whether another attempt can succeed, without a change by the caller. */
export function isTemporary({ code, committed }) {
    return !committed && ["unavailable", "not_ready", "overloaded", "outcome_unknown", "unreachable", "no_token"].includes(code);
}
/** Describes a thrown value, with the cause that Node.js hides behind "fetch failed". */
export function textOf(thrown) {
    if (!(thrown instanceof Error))
        return String(thrown);
    return thrown.cause instanceof Error && thrown.cause.message ? `${thrown.message}: ${thrown.cause.message}` : thrown.message;
}
/** Runs a function that prepares a request, and reports its errors as those of an invalid call. */
export function validated(prepare) {
    try {
        return prepare();
    }
    catch (thrown) {
        throw new RingmasterError({ code: "invalid", message: textOf(thrown) });
    }
}
