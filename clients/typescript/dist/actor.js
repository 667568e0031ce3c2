import { randomKey } from "./attempt.js";
import { decode, encode } from "./convert.js";
import { validated } from "./error.js";
import { Events } from "./events.js";
import { Presence } from "./presence.js";
import { Query } from "./query.js";
/** One actor. Creating one sends nothing. */
export class Actor {
    kind;
    key;
    session;
    schema;
    constructor(session, kind, key) {
        this.kind = kind;
        this.key = key;
        this.session = session;
        this.schema = session.api.kinds[kind] ?? {};
    }
    /** Calls a command or a query, and retries on any node. A command takes effect at most once. */
    async call(name, ...[request, options]) {
        const query = this.schema.queries?.[name];
        const [requestType, replyType] = query ?? this.schema.commands?.[name] ?? [];
        return decode(this.session.api, replyType, await this.send(name, !query, requestType, request, options));
    }
    /** Describes a query, to follow it, or to read it together with others. */
    query(name, ...[request]) {
        const [requestType, replyType] = this.schema.queries?.[name] ?? [];
        return this.describe(name, requestType, request, (json) => decode(this.session.api, replyType, json));
    }
    /** Describes this client's presence in the actor, with the request of its join. */
    presence(...[request]) {
        const { join, broadcasts } = this.schema;
        return validated(() => new Presence(this.session, this.fields(), encode(this.session.api, join, request), broadcasts));
    }
    /** Describes public events, by the full names of their types. `from` is "now" by default, or "start", or an event's position. */
    events(types, { from } = {}) {
        return validated(() => new Events(this.session, this.fields({ types }), this.schema.events, from));
    }
    /** Returns the kind, the key and further fields in JSON, without the braces. */
    fields(more) {
        encodeURIComponent(this.key); // fails for a lone surrogate, which a node would read as another key
        return JSON.stringify({ kind: this.kind, key: this.key, ...more }).slice(1, -1);
    }
    describe(method, type, request, decodeReply) {
        const id = validated(() => `${this.fields({ method })},"request":${encode(this.session.api, type, request)}`);
        return new Query(this.session.live, id, decodeReply);
    }
    async send(method, isCommand, type, request, options = {}) {
        const { timeout, signal, maxLag } = options;
        const idempotencyKey = isCommand ? (options.idempotencyKey ?? randomKey()) : undefined;
        const body = validated(() => {
            // All objects without a text of their own, such as promises, would be one key.
            if (isCommand && !/^(?!\[object )[!-~][ -~]*$/.test(idempotencyKey)) {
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
    path() {
        return validated(() => {
            // A missing key must not become the actor "undefined", and URLs resolve dots.
            if (typeof this.key !== "string" || /^\.{0,2}$/.test(this.key))
                throw new Error(`${JSON.stringify(this.key)} cannot be a key`);
            return `${this.kind}/${encodeURIComponent(this.key)}`;
        });
    }
}
