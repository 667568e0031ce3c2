import { Actor } from "./actor.js";
import type { Query } from "./query.js";
import { Run } from "./run.js";
import { type Options, type RequestOptions } from "./transport.js";
import type { Api, Part } from "./types.js";
/** Selects the actors of a list. The timeout applies to each page. */
export interface ListOptions extends RequestOptions {
    /** The start of their keys. */
    prefix?: string | undefined;
    /** The lowest and the highest key, both included, also in descending order. */
    first?: string | undefined;
    last?: string | undefined;
    /** A filter for an index, such as `status = STATUS_OPEN`. It excludes `prefix`, `first` and `last`. */
    where?: string | undefined;
    /** Sorts by indexed fields, such as `status,placed`. It needs no filter, and excludes the same options. */
    orderBy?: string | undefined;
    /** Skips this many actors. */
    offset?: number | undefined;
    descending?: boolean | undefined;
    /** Includes the states, which needs the permission to read them. */
    states?: boolean | undefined;
}
/** Selects one page of a list. */
export interface PageOptions extends ListOptions {
    /** The most actors on the page: 100 by default, and up to 1,000. */
    limit?: number | undefined;
    /** The `next` of the previous page. It excludes an offset. */
    after?: string | undefined;
    /** Also counts the actors on all pages. */
    total?: boolean | undefined;
}
/** One page of a list. */
export interface Page<State> {
    actors: Listed<State>[];
    /** The `after` of the next page. Only the last page has an empty one; others may also be shorter than their limit. */
    next: string;
    /** The number of actors on all pages, with the option `total`. */
    total?: number | undefined;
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
    list<Name extends keyof Kinds & string>(kind: Name, options?: ListOptions): AsyncGenerator<Listed<Part<Kinds[Name], "state", unknown>>, void>;
    /** Returns one page of a list, and with `total` also the number of actors on all pages. */
    page<Name extends keyof Kinds & string>(kind: Name, { prefix, first, last, where, orderBy, descending, states, offset, limit, after, total, ...options }?: PageOptions): Promise<Page<Part<Kinds[Name], "state", unknown>>>;
    /** Returns the replies of up to 100 queries as of one moment. If one rejects, it throws that rejection. */
    readTogether<const Queries extends readonly Query<unknown>[]>(queries: Queries, options?: RequestOptions): Promise<{
        -readonly [I in keyof Queries]: Queries[I] extends Query<infer Reply> ? Reply : never;
    }>;
}
/** Returns a client for the kinds of a generated file. It sends nothing until the first call. */
export declare function connect<Kinds>(api: Api<Kinds>, options: Options): Client<Kinds>;
export {};
