import { decode, encode } from "./convert.js";
import { validated } from "./error.js";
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
    describe(method, type, request, decodeReply) {
        const id = validated(() => {
            encodeURIComponent(this.key); // fails for a lone surrogate, which a node would read as another key
            const names = JSON.stringify({ kind: this.kind, key: this.key, method }).slice(1, -1);
            return `${names},"request":${encode(this.session.api, type, request)}`;
        });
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
        const call = { timeout, signal, maxLag, body, idempotencyKey, outcomePath, isCall: true };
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
/** Pages without HTTPS lack crypto.randomUUID. */
function randomKey() {
    return Array.from(crypto.getRandomValues(new Uint32Array(4)), (word) => word.toString(36)).join("-");
}
