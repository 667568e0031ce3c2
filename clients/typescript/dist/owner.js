import { Failure } from "./attempt.js";
import { subjectOf, userOf } from "./token.js";
/** Keeps all attempts of a request with one user. Each user has separate idempotency keys, so a command would run again. */
export class Owner {
    #token;
    /** The token's generation and its newest text, at the start of the request. */
    #generation;
    #initial;
    /** The token of the last attempt. */
    #used;
    #mayHaveRun = false;
    constructor(token) {
        this.#token = token;
        this.#generation = token.generation;
        this.#initial = token.newest;
    }
    /** Notes the token of an attempt, or returns why the request must end. */
    admit(text) {
        if (!this.#allows(text))
            return new Failure({ code: "canceled", message: "the client's token no longer names the same user" });
        this.#used = text;
        return undefined;
    }
    /** Notes the failed attempt of a command. */
    failed({ inDoubt, problem }) {
        this.#used ??= this.#initial; // another user may sign in while there is no token
        this.#mayHaveRun ||= inDoubt && problem.code !== "unauthenticated";
    }
    #allows(text) {
        const earlier = this.#used ?? this.#initial;
        if (earlier === text || (earlier !== undefined && userOf(earlier) === userOf(text)))
            return true;
        if (this.#generation !== this.#token.generation)
            return false;
        // The successor of a token without a subject usually belongs to the same user, but nothing proves that.
        return this.#used === undefined || !(this.#mayHaveRun || subjectOf(this.#used));
    }
}
