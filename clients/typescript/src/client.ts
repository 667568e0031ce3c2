import { Actor, type Session } from "./actor.js";
import { decode } from "./convert.js";
import { type Problem, RingmasterError } from "./error.js";
import { LiveQueries } from "./live.js";
import { Memberships } from "./membership.js";
import type { Query } from "./query.js";
import { Run } from "./run.js";
import { type Options, type RequestOptions, Transport } from "./transport.js";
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

/** Leaves room for the other headers within a node's limit. Beyond that limit, HTTP/2 would only break the connection. */
const queryLengthMax = 60 * 1024;

/** An actor in a list. */
export interface Listed<State> {
  key: string;
  /** How many turns have changed the actor. */
  version: number;
  state?: State;
}

type With<Kinds, Field extends string> = { [Name in keyof Kinds]: Field extends keyof Kinds[Name] ? Name : never }[keyof Kinds] & string;

/** Calls one cluster. It needs no closing: only subscriptions keep a connection open. */
export class Client<Kinds> {
  readonly #session: Session;

  constructor(api: Api<Kinds>, options: Options) {
    const transport = new Transport(options);
    const live = new LiveQueries(transport);
    const memberships = new Memberships(transport.socket, transport.token);
    this.#session = { api, transport, live, memberships };
    transport.token.onUserChange = () => {
      transport.socket.signOut();
      live.reset();
      for (const membership of memberships.byActor.values()) membership.reset();
    };
  }

  /**
   * Replaces the option `token`, and applies it at once. `undefined` signs out. If the user changes, the previous one leaves all
   * actors, live queries lose their data, and unfinished calls are not repeated. Subscriptions continue as the new user.
   */
  setToken(token: Options["token"]): void {
    const { transport, live, memberships } = this.#session;
    transport.token.set(token);
    transport.socket.renew();
    live.restartStreams();
    for (const membership of memberships.byActor.values()) membership.retryIfForbidden();
  }

  /** Returns an actor. Every key exists, with an empty state. */
  actor<Name extends With<Kinds, "state">>(kind: Name, key: string): Actor<Kinds[Name]> {
    return new Actor(this.#session, kind, key);
  }

  /** Returns a run of a workflow, whether or not it has started. */
  workflow<Name extends With<Kinds, "input">>(kind: Name, id: string): Run<Kinds[Name]> {
    return new Run(this.#session, kind, id);
  }

  /** Yields the stored actors of a kind. End users get their own, and no others. */
  async *list<Name extends keyof Kinds & string>(
    kind: Name,
    options: ListOptions = {},
  ): AsyncGenerator<Listed<Part<Kinds[Name], "state", unknown>>, void> {
    let page = await this.page(kind, options);
    yield* page.actors;
    while (page.next) {
      page = await this.page(kind, { ...options, offset: 0, after: page.next });
      yield* page.actors;
    }
  }

  /** Returns one page of a list, and with `total` also the number of actors on all pages. */
  async page<Name extends keyof Kinds & string>(
    kind: Name,
    { prefix, first, last, where, orderBy, descending, states, offset, limit, after, total, ...options }: PageOptions = {},
  ): Promise<Page<Part<Kinds[Name], "state", unknown>>> {
    const { api, transport } = this.#session;
    const query = new URLSearchParams({
      ...(where !== undefined && { where }),
      ...(limit !== undefined && { limit: `${limit}` }),
      ...(offset !== undefined && offset !== 0 && { offset: `${offset}` }),
    });
    // Older nodes reject some parameters, even with their default values.
    const optional = { prefix, first, last, order_by: orderBy, order: descending && "desc", states, after, total };
    for (const [name, value] of Object.entries(optional)) if (value) query.set(name, `${value}`);
    const { length } = `${query}`;
    if (length > queryLengthMax) {
      const message = `the filter and options take ${length} bytes in the URL, and the limit is ${queryLengthMax}; use fewer values`;
      throw new RingmasterError({ code: "invalid", message });
    }
    const page = await transport.request<Page<unknown>>(`/v1/actors/${kind}?${query}`, options);
    const actors = page.actors.map(({ key, version, state }) => ({ key, version, state: decode(api, api.kinds[kind]?.state, state) }));
    return { actors: actors as never, next: page.next, total: page.total };
  }

  /** Returns the replies of up to 100 queries as of one moment. If one rejects, it throws that rejection. */
  async readTogether<const Queries extends readonly Query<unknown>[]>(
    queries: Queries,
    options?: RequestOptions,
  ): Promise<{ -readonly [I in keyof Queries]: Queries[I] extends Query<infer Reply> ? Reply : never }> {
    if (!queries.length) return [] as never;
    type Response = { results: { reply?: unknown; error?: Problem }[] };
    const body = `{"calls":[${queries.map(({ id }) => `{${id}}`)}]}`;
    const { results } = await this.#session.transport.request<Response>("/v1/read-together", { ...options, body });
    return results.map(({ reply, error }, i) => {
      if (error) throw new RingmasterError(error);
      return queries[i]?.decode(reply);
    }) as never;
  }
}

/** Returns a client for the kinds of a generated file. It sends nothing until the first call. */
export function connect<Kinds>(api: Api<Kinds>, options: Options): Client<Kinds> {
  return new Client(api, options);
}
