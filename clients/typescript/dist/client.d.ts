import { Actor } from "./actor.js";
import type { Query } from "./query.js";
import { Run } from "./run.js";
import { type Options, type RequestOptions } from "./transport.js";
import type { Api, Part } from "./types.js";
/** Selects the actors of a list. The timeout applies to each page. */
export interface ListOptions extends RequestOptions {
    /** The start of their keys. */
    prefix?: string | undefined;
    /** A filter for an index, such as `status = STATUS_OPEN`. It excludes a prefix. */
    where?: string | undefined;
    descending?: boolean | undefined;
    /** Includes the states, which needs the permission to read them. */
    states?: boolean | undefined;
}
/** An actor in a list. */
export interface Listed<State> {
    key: string;
    /** How many turns have changed the actor. */
    version: number;
    state?: State;
}
type With<Kinds, Field extends string> = {
    [Name in keyof Kinds]: Field extends keyof Kinds[Name] ? Name : never;
}[keyof Kinds] & string;
/** Calls one cluster. It needs no closing: only subscriptions keep a connection open. */
export declare class Client<Kinds> {
    #private;
    constructor(api: Api<Kinds>, options: Options);
    /**
     * Replaces the option `token`, and applies it at once. `undefined` signs out. If the user changes, the previous one leaves all
     * actors, live queries lose their data, and unfinished calls are not repeated. Subscriptions continue as the new user.
     */
    setToken(token: Options["token"]): void;
    /** Returns an actor. Every key exists, with an empty state. */
    actor<Name extends With<Kinds, "state">>(kind: Name, key: string): Actor<Kinds[Name]>;
    /** Returns a run of a workflow, whether or not it has started. */
    workflow<Name extends With<Kinds, "input">>(kind: Name, id: string): Run<Kinds[Name]>;
    /** Yields the stored actors of a kind. End users get their own, and no others. */
    list<Name extends keyof Kinds & string>(kind: Name, { prefix, where, descending, states, ...options }?: ListOptions): AsyncGenerator<Listed<Part<Kinds[Name], "state", unknown>>, void>;
    /** Returns the replies of up to 100 queries as of one moment. If one rejects, it throws that rejection. */
    readTogether<const Queries extends readonly Query<unknown>[]>(queries: Queries, options?: RequestOptions): Promise<{
        -readonly [I in keyof Queries]: Queries[I] extends Query<infer Reply> ? Reply : never;
    }>;
}
/** Returns a client for the kinds of a generated file. It sends nothing until the first call. */
export declare function connect<Kinds>(api: Api<Kinds>, options: Options): Client<Kinds>;
export {};
