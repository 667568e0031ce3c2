"use strict";
// Without a socket, live queries share one stream, POST /v1/live, because a browser opens only six HTTP/1.1
// connections to a node. A stream has a fixed set of queries. When the set changes, a new stream replaces it.
Object.defineProperty(exports, "__esModule", { value: true });
exports.Stream = void 0;
const attempt_js_1 = require("./attempt.js");
const browser_js_1 = require("./browser.js");
const error_js_1 = require("./error.js");
const transport_js_1 = require("./transport.js");
/** The times, in milliseconds, for a response to begin, and between two of the keepalives that a node sends every 15 s. */
const openTimeout = 10_000;
const silenceTimeout = 40_000;
/** How long a stream may take for its first replies before a change replaces it, and how long it keeps unused queries. */
const grace = 1000;
/** Keeps a connection open for some queries. */
class Stream {
    transport;
    entries = new Map();
    #running = false;
    /** Ends the connection, or the pause between two connections. */
    #end = new AbortController();
    /** The next connection is due at `#restartAt`, but not before `#keepUntil`. Otherwise, constant changes would starve it. */
    #restartAt = Number.POSITIVE_INFINITY;
    #keepUntil = Number.POSITIVE_INFINITY;
    #timer;
    constructor(transport) {
        this.transport = transport;
    }
    add(entry) {
        if (this.entries.has(entry.call))
            return;
        this.entries.set(entry.call, entry);
        this.#restartIn(0);
        if (!this.#running)
            void this.#run();
    }
    remove(entry) {
        if (!this.#serves(entry))
            return;
        this.entries.delete(entry.call);
        if (this.entries.size)
            this.#restartIn(grace);
        else
            this.#end.abort();
    }
    restart() {
        this.#end.abort();
    }
    #restartIn(delay) {
        this.#restartAt = Math.min(this.#restartAt, performance.now() + delay);
        this.#schedule();
    }
    #keepFor(time) {
        this.#keepUntil = performance.now() + time;
        this.#schedule();
    }
    #schedule() {
        clearTimeout(this.#timer);
        const delay = Math.max(this.#restartAt, this.#keepUntil) - performance.now();
        if (delay < 2 ** 31)
            this.#timer = setTimeout(() => this.#end.abort(), delay);
    }
    async #run() {
        this.#running = true;
        await (0, attempt_js_1.sleep)(0); // the queries of one render start together
        while (this.entries.size) {
            const { node } = this.transport;
            const entries = [...this.entries.values()];
            this.#end = new AbortController();
            this.#restartAt = Number.POSITIVE_INFINITY;
            let hidden;
            (0, browser_js_1.whenCached)(this.#end.signal, (shown) => {
                hidden = shown;
                this.restart();
                for (const entry of this.entries.values())
                    entry.disconnect();
            });
            const failure = await this.#connect(node, entries);
            this.#keepFor(Number.POSITIVE_INFINITY);
            if (hidden)
                await hidden;
            if (!failure)
                continue;
            this.transport.leave(node, failure.problem);
            for (const entry of entries)
                this.#fail(entry, failure.problem, true);
            this.#end = new AbortController();
            if (this.entries.size)
                await (0, attempt_js_1.sleep)((0, attempt_js_1.backoff)(Math.min(...entries.map((e) => e.failures)) - 1, failure.problem), this.#end.signal);
        }
        this.#running = false;
    }
    /** Serves one connection. It returns nothing if this client has ended it. */
    async #connect(node, entries) {
        const end = this.#end;
        let silent = false;
        let watchdog;
        const expectWithin = (time) => {
            clearTimeout(watchdog);
            watchdog = setTimeout(() => {
                silent = true;
                end.abort(new Error("timed out"));
            }, time);
        };
        try {
            expectWithin(openTimeout);
            const body = `{"calls":[${entries.map((entry) => `{${entry.request()}}`)}]}`;
            const response = await this.transport.open(node, "/v1/live", body, {}, end.signal);
            if (response instanceof attempt_js_1.Failure)
                return end.signal.aborted && !silent ? undefined : response;
            if (!response.body || !response.headers.get("Content-Type")?.startsWith("text/event-stream"))
                return (0, transport_js_1.badResponse)(node, response);
            this.#keepFor(grace);
            this.#restartIn(this.transport.token.renewAt - Date.now());
            const unanswered = new Set(entries);
            let open = entries.length;
            let isProblem = false;
            for await (const line of lines(response.body, () => expectWithin(silenceTimeout))) {
                if (end.signal.aborted && !silent)
                    return undefined; // a listener may have signed out
                isProblem ||= line === "event: problem";
                if (!line.startsWith("data: "))
                    continue;
                const event = JSON.parse(line.slice("data: ".length));
                if (isProblem)
                    return new attempt_js_1.Failure(event);
                const entry = entries[event.call];
                if (!this.#accept(entry, event, node))
                    open--;
                if (unanswered.delete(entry) && !unanswered.size)
                    this.#keepFor(0);
            }
            if (open)
                throw new Error("the stream ended");
            clearTimeout(watchdog);
            await (0, attempt_js_1.sleep)(silenceTimeout, end.signal); // each query has set the time of its retry
            return undefined;
        }
        catch (thrown) {
            return end.signal.aborted && !silent ? undefined : (0, attempt_js_1.unreachable)(node, thrown);
        }
        finally {
            clearTimeout(watchdog);
            end.abort();
        }
    }
    /** Handles an event, and reports whether its query continues. */
    #accept(entry, event, node) {
        const { digest, error } = event;
        if (error && !digest) {
            const temporary = (0, error_js_1.isTemporary)(error);
            if (temporary || error.code === "not_found")
                this.transport.leave(node, error);
            this.#fail(entry, error, temporary);
            this.#restartIn((0, attempt_js_1.backoff)(entry.failures, error, temporary ? 2000 : 10_000));
            return false;
        }
        if (this.#serves(entry))
            entry.accept(event, node);
        return true;
    }
    /** An error that may pass is shown only after every node has failed, so that a failover shows none. */
    #fail(entry, problem, mayPass) {
        const shown = this.transport.socket.isLasting(++entry.failures) || !mayPass;
        if (this.#serves(entry))
            entry.disconnect(shown ? problem : undefined);
    }
    /** A connection may still have queries that have moved to the socket. */
    #serves(entry) {
        return this.entries.get(entry.call) === entry;
    }
}
exports.Stream = Stream;
/** Yields the lines of a body, and calls `alive` before it waits for each chunk. */
async function* lines(body, alive) {
    let rest = "";
    for await (const chunk of (0, attempt_js_1.chunks)(body, alive)) {
        const parts = chunk.split("\n");
        parts[0] = rest + parts[0];
        rest = parts.pop();
        yield* parts;
    }
}
