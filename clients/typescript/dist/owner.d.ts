import { Failure } from "./attempt.js";
import { type Token } from "./token.js";
/** Keeps all attempts of a request with one user. Each user has separate idempotency keys, so a command would run again. */
export declare class Owner {
    #private;
    constructor(token: Token);
    /** Notes the token of an attempt, or returns why the request must end. */
    admit(text: string): Failure | undefined;
    /** Notes the failed attempt of a command. */
    failed({ inDoubt, problem }: Failure): void;
}
