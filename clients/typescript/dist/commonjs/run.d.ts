import { Actor, type CallOptions } from "./actor.js";
import type { Query } from "./query.js";
import type { RequestOptions } from "./transport.js";
import type { Arguments, Input, Part, RequestOf } from "./types.js";
/** The status of a run. */
export interface RunStatus<Result> {
    id: string;
    status: "running" | "parked" | "compensating" | "completed" | "failed" | "canceled" | "timed_out";
    ended: boolean;
    startTime: string | null;
    endTime: string | null;
    /** The number of steps so far, and the first ten that the run waits for. */
    steps: number;
    waiting: {
        name: string;
        type: string;
    }[];
    attributes: Record<string, string>;
    /** Set once the run has completed. */
    result: Result | null;
    /** Why the run does not complete. */
    failure: {
        code: string;
        message: string;
        step: string;
    } | null;
}
type Signals<Kind> = Part<Kind, "signals">;
type Status<Kind> = RunStatus<Part<Kind, "result">>;
/** One run of a workflow. It also has the workflow's queries and commands. */
export declare class Run<Kind = unknown> extends Actor<Kind> {
    #private;
    /** Starts the run. A repeated start has no effect. */
    start(...[input, options]: Arguments<Input<Part<Kind, "input">>, [options?: CallOptions]>): Promise<Status<Kind>>;
    /** Sends a signal to the run. */
    signal<Name extends keyof Signals<Kind> & string>(name: Name, ...[message, options]: Arguments<RequestOf<Signals<Kind>[Name]>, [options?: CallOptions]>): Promise<Status<Kind>>;
    /** Cancels the run, which then compensates its steps. */
    cancel(reason?: string, options?: CallOptions): Promise<Status<Kind>>;
    /** Returns the run's status. */
    status(options?: RequestOptions): Promise<Status<Kind>>;
    /** Describes the query of the run's status, to follow it. */
    statusQuery(): Query<Status<Kind>>;
    /** Waits for the run's result, without a time limit. If the run ends without one, the error has the code `run_failed`. */
    result({ signal }?: {
        signal?: AbortSignal | undefined;
    }): Promise<Part<Kind, "result">>;
}
export {};
