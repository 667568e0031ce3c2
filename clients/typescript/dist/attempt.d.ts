import { type Problem } from "./error.js";
export type Timer = ReturnType<typeof setTimeout> | undefined;
/** The end of an attempt that did not succeed. `inDoubt` means that a command may have run. */
export declare class Failure {
    readonly problem: Problem;
    readonly inDoubt: boolean;
    constructor(problem: Problem, inDoubt?: boolean);
}
export declare const sendsOnce: "" | boolean;
/** Returns the delay after some failures in a row, with jitter. */
export declare function backoff(failures: number, problem: Problem, most?: number): number;
/** Waits for some time, or until a signal aborts. */
export declare function sleep(milliseconds: number, signal?: AbortSignal): Promise<void>;
/** Pages without HTTPS lack crypto.randomUUID. */
export declare function randomKey(): string;
export declare function parse<T>(text: string): T | undefined;
/** Yields the text of a body, and calls `alive` before it waits for each chunk. */
export declare function chunks(body: ReadableStream<Uint8Array>, alive: () => void): AsyncGenerator<string>;
/** Describes a broken connection. Only Node.js can tell that a request was never sent. */
export declare function unreachable(node: string, thrown: unknown): Failure;
