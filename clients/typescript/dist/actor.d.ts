import { Events, type PublicEvent } from "./events.js";
import type { LiveQueries } from "./live.js";
import type { Memberships } from "./membership.js";
import { Presence } from "./presence.js";
import { Query } from "./query.js";
import type { RequestOptions, Transport } from "./transport.js";
import type { Api, Arguments, Input, KindSchema, Part, ReplyOf, RequestOf } from "./types.js";
/** The options of a command or a query. */
export interface CallOptions extends RequestOptions {
    /** Calls with the same key take effect once, within an hour. By default, each command gets a random key. */
    idempotencyKey?: string | undefined;
    /** Lets any replica answer a query, with a state that is at most this many milliseconds old. */
    maxLag?: number | undefined;
}
/** What the actors of a client share. */
export interface Session {
    api: Api;
    transport: Transport;
    live: LiveQueries;
    memberships: Memberships;
}
type Queries<Kind> = Part<Kind, "queries">;
type Callable<Kind> = Part<Kind, "commands"> & Queries<Kind>;
/** One actor. Creating one sends nothing. */
export declare class Actor<Kind = unknown> {
    readonly kind: string;
    readonly key: string;
    protected readonly session: Session;
    protected readonly schema: KindSchema;
    constructor(session: Session, kind: string, key: string);
    /** Calls a command or a query, and retries on any node. A command takes effect at most once. */
    call<Name extends keyof Callable<Kind> & string>(name: Name, ...[request, options]: Arguments<RequestOf<Callable<Kind>[Name]>, [options?: CallOptions]>): Promise<ReplyOf<Callable<Kind>[Name]>>;
    /** Describes a query, to follow it, or to read it together with others. */
    query<Name extends keyof Queries<Kind> & string>(name: Name, ...[request]: Arguments<RequestOf<Queries<Kind>[Name]>>): Query<ReplyOf<Queries<Kind>[Name]>>;
    /** Describes this client's presence in the actor, with the request of its join. */
    presence(...[request]: Arguments<Input<Part<Kind, "join", never>>>): Presence<Kind>;
    /** Describes public events, by the full names of their types. `from` is "now" by default, or "start", or an event's position. */
    events<Type extends keyof Part<Kind, "events"> & string>(types: readonly Type[], { from }?: {
        from?: string | undefined;
    }): Events<PublicEvent<Kind, Type>>;
    /** Returns the kind, the key and further fields in JSON, without the braces. */
    private fields;
    protected describe<T>(method: string, type: string | undefined, request: unknown, decodeReply: (json: unknown) => T): Query<T>;
    protected send(method: string, isCommand: boolean, type: string | undefined, request: unknown, options?: CallOptions): Promise<unknown>;
    /** Returns the kind and the key, for a URL. */
    protected path(): string;
}
export {};
