import type { IncomingMessage, ServerResponse } from "node:http";
import type { Api, Input, Part, ReplyOf } from "./types.js";
/** One attempt of a task. */
export interface Task<Report = never> {
    /** All attempts have the same ID. Pass it to other systems as an idempotency key. */
    id: string;
    /** The actor that started the task, and the task's label. */
    kind: string;
    key: string;
    label: string;
    /** Counts from 1. */
    attempt: number;
    /** Aborts when the attempt times out, is canceled or is replaced. Return then. */
    signal: AbortSignal;
    /** The last report that took effect in an earlier attempt. */
    lastReport: Report | undefined;
    /** Sends progress. Reports take effect once, in order, and before the result. It rejects once the signal has aborted. */
    report(progress: Input<Report>): Promise<void>;
}
/** Ends a task without further attempts. With a code, it is a rejection. */
export declare class PermanentError extends Error {
    name: string;
    readonly code: string;
    constructor(message: string, code?: string | number);
}
type TaskFunction<Types> = (request: Part<Types, "0">, task: Task<Part<Types, "2", never>>) => Input<ReplyOf<Types>> | Promise<Input<ReplyOf<Types>>>;
/** The functions of a worker, by kind and task. */
export type Tasks<Kinds> = {
    [Kind in keyof Kinds]?: {
        [Name in keyof Part<Kinds[Kind], "tasks">]?: TaskFunction<Part<Kinds[Kind], "tasks">[Name]>;
    };
};
/**
 * Returns a request listener for `http.createServer` that runs tasks. `secret` is that of the behavior's
 * `webhook.Worker`. While you change it, pass the old and the new one.
 *
 * If a framework reads the request first, it must leave the body in `request.rawBody` or `request.body`.
 */
export declare function worker<Kinds>(api: Api<Kinds>, secret: string | readonly string[] | undefined, tasks: NoInfer<Tasks<Kinds>>): (request: IncomingMessage, response: ServerResponse) => void;
export {};
