import { randomKey } from "./attempt.js";
import { decode, encode } from "./convert.js";
import { validated } from "./error.js";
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
export class Actor<Kind = unknown> {
  protected readonly session: Session;
  protected readonly schema: KindSchema;

  constructor(
    session: Session,
    readonly kind: string,
    readonly key: string,
  ) {
    this.session = session;
    this.schema = session.api.kinds[kind] ?? {};
  }

  /** Calls a command or a query, and retries on any node. A command takes effect at most once. */
  async call<Name extends keyof Callable<Kind> & string>(
    name: Name,
    ...[request, options]: Arguments<RequestOf<Callable<Kind>[Name]>, [options?: CallOptions]>
  ): Promise<ReplyOf<Callable<Kind>[Name]>> {
    const query = this.schema.queries?.[name];
    const [requestType, replyType] = query ?? this.schema.commands?.[name] ?? [];
    return decode(this.session.api, replyType, await this.send(name, !query, requestType, request, options));
  }

  /** Describes a query, to follow it, or to read it together with others. */
  query<Name extends keyof Queries<Kind> & string>(
    name: Name,
    ...[request]: Arguments<RequestOf<Queries<Kind>[Name]>>
  ): Query<ReplyOf<Queries<Kind>[Name]>> {
    const [requestType, replyType] = this.schema.queries?.[name] ?? [];
    return this.describe(name, requestType, request, (json) => decode(this.session.api, replyType, json));
  }

  /** Describes this client's presence in the actor, with the request of its join. */
  presence(...[request]: Arguments<Input<Part<Kind, "join", never>>>): Presence<Kind> {
    const { join, broadcasts } = this.schema;
    return validated(() => new Presence(this.session, this.fields(), encode(this.session.api, join, request), broadcasts));
  }

  /** Describes public events, by the full names of their types. `from` is "now" by default, or "start", or an event's position. */
  events<Type extends keyof Part<Kind, "events"> & string>(
    types: readonly Type[],
    { from }: { from?: string | undefined } = {},
  ): Events<PublicEvent<Kind, Type>> {
    return validated(() => new Events(this.session, this.fields({ types }), this.schema.events, from));
  }

  /** Returns the kind, the key and further fields in JSON, without the braces. */
  private fields(more?: object): string {
    encodeURIComponent(this.key); // fails for a lone surrogate, which a node would read as another key
    return JSON.stringify({ kind: this.kind, key: this.key, ...more }).slice(1, -1);
  }

  protected describe<T>(method: string, type: string | undefined, request: unknown, decodeReply: (json: unknown) => T): Query<T> {
    const id = validated(() => `${this.fields({ method })},"request":${encode(this.session.api, type, request)}`);
    return new Query(this.session.live, id, decodeReply);
  }

  protected async send(method: string, isCommand: boolean, type: string | undefined, request: unknown, options: CallOptions = {}) {
    const { timeout, signal, maxLag } = options;
    const idempotencyKey = isCommand ? (options.idempotencyKey ?? randomKey()) : undefined;
    const body = validated(() => {
      // All objects without a text of their own, such as promises, would be one key.
      if (isCommand && !/^(?!\[object )[!-~][ -~]*$/.test(idempotencyKey as string)) {
        throw new Error("an idempotency key is a string of printable ASCII");
      }
      return encode(this.session.api, type, request);
    });
    const path = this.path();
    // Asking fences the key, so the caller could not use its own key again.
    const outcomePath = isCommand && idempotencyKey !== options.idempotencyKey ? `/v1/outcome/${path}?method=${method}` : undefined;
    const call = { timeout, signal, maxLag, body, idempotencyKey, outcomePath, target: { kind: this.kind, key: this.key, method } };
    return this.session.transport.request(`/v1/actors/${path}/${method}`, call);
  }

  /** Returns the kind and the key, for a URL. */
  protected path(): string {
    return validated(() => {
      // A missing key must not become the actor "undefined", and URLs resolve dots.
      if (typeof this.key !== "string" || /^\.{0,2}$/.test(this.key)) throw new Error(`${JSON.stringify(this.key)} cannot be a key`);
      return `${this.kind}/${encodeURIComponent(this.key)}`;
    });
  }
}
