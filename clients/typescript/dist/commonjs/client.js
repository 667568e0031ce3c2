"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Client = void 0;
exports.connect = connect;
const actor_js_1 = require("./actor.js");
const convert_js_1 = require("./convert.js");
const error_js_1 = require("./error.js");
const live_js_1 = require("./live.js");
const membership_js_1 = require("./membership.js");
const run_js_1 = require("./run.js");
const transport_js_1 = require("./transport.js");
/** Leaves room for the other headers within a node's limit. Beyond that limit, HTTP/2 would only break the connection. */
const queryLengthMax = 60 * 1024;
/** Calls one cluster. It needs no closing: only subscriptions keep a connection open. */
class Client {
    #session;
    constructor(api, options) {
        const transport = new transport_js_1.Transport(options);
        const live = new live_js_1.LiveQueries(transport);
        const memberships = new membership_js_1.Memberships(transport.socket, transport.token);
        this.#session = { api, transport, live, memberships };
        transport.token.onUserChange = () => {
            transport.socket.signOut();
            live.reset();
            for (const membership of memberships.byActor.values())
                membership.reset();
        };
    }
    /**
     * Replaces the option `token`, and applies it at once. `undefined` signs out. If the user changes, the previous one leaves all
     * actors, live queries lose their data, and unfinished calls are not repeated. Subscriptions continue as the new user.
     */
    setToken(token) {
        const { transport, live, memberships } = this.#session;
        transport.token.set(token);
        transport.socket.renew();
        live.restartStreams();
        for (const membership of memberships.byActor.values())
            membership.retryIfForbidden();
    }
    /** Returns an actor. Every key exists, with an empty state. */
    actor(kind, key) {
        return new actor_js_1.Actor(this.#session, kind, key);
    }
    /** Returns a run of a workflow, whether or not it has started. */
    workflow(kind, id) {
        return new run_js_1.Run(this.#session, kind, id);
    }
    /** Yields the stored actors of a kind. End users get their own, and no others. */
    async *list(kind, options = {}) {
        let page = await this.page(kind, options);
        yield* page.actors;
        while (page.next) {
            page = await this.page(kind, { ...options, offset: 0, after: page.next });
            yield* page.actors;
        }
    }
    /** Returns one page of a list, and with `total` also the number of actors on all pages. */
    async page(kind, { prefix, first, last, where, orderBy, descending, states, offset, limit, after, total, ...options } = {}) {
        const { api, transport } = this.#session;
        const query = new URLSearchParams({
            ...(where !== undefined && { where }),
            ...(limit !== undefined && { limit: `${limit}` }),
            ...(offset !== undefined && offset !== 0 && { offset: `${offset}` }),
        });
        // Older nodes reject some parameters, even with their default values.
        const optional = { prefix, first, last, order_by: orderBy, order: descending && "desc", states, after, total };
        for (const [name, value] of Object.entries(optional))
            if (value)
                query.set(name, `${value}`);
        const { length } = `${query}`;
        if (length > queryLengthMax) {
            const message = `the filter and options take ${length} bytes in the URL, and the limit is ${queryLengthMax}; use fewer values`;
            throw new error_js_1.RingmasterError({ code: "invalid", message });
        }
        const page = await transport.request(`/v1/actors/${kind}?${query}`, options);
        const actors = page.actors.map(({ key, version, state }) => ({ key, version, state: (0, convert_js_1.decode)(api, api.kinds[kind]?.state, state) }));
        return { actors: actors, next: page.next, total: page.total };
    }
    /** Returns the replies of up to 100 queries as of one moment. If one rejects, it throws that rejection. */
    async readTogether(queries, options) {
        if (!queries.length)
            return [];
        const body = `{"calls":[${queries.map(({ id }) => `{${id}}`)}]}`;
        const { results } = await this.#session.transport.request("/v1/read-together", { ...options, body });
        return results.map(({ reply, error }, i) => {
            if (error)
                throw new error_js_1.RingmasterError(error);
            return queries[i]?.decode(reply);
        });
    }
}
exports.Client = Client;
/** Returns a client for the kinds of a generated file. It sends nothing until the first call. */
function connect(api, options) {
    return new Client(api, options);
}
