import { backoff, chunks, Failure, parse, sendsOnce, sleep, unreachable } from "./attempt.js";
import { isTemporary, RingmasterError, textOf } from "./error.js";
import { Owner } from "./owner.js";
import { Socket } from "./socket.js";
import { awaitStarts } from "./starts.js";
import { Token } from "./token.js";
/** Nodes remember a key for an hour, and a request is in transit for at most five minutes. */
const timeoutMax = 30 * 60_000;
/** The time that a node gets for a first attempt, and what the network may add to it. */
const firstPatience = 5000;
const networkMargin = 2000;
/** A page can't see the progress of an upload. So that gets a millisecond for every few bytes, up to a node's limit of 20 s in all. */
const uploadRate = 16;
const uploadMarginMax = 13_000;
/** A retry with less time would only turn a known outcome into an unknown one. */
const attemptMin = 250;
/** After these refusals, a node still tells the outcome. */
const refusalsOfRequest = ["invalid", "too_large", "failed"];
/** Sends requests to one node, and moves on to the next when it fails. */
export class Transport {
    nodes;
    token;
    socket;
    /** The subscriptions to events that have no position yet. */
    starts = new Set();
    /** The node in use. */
    node;
    #timeout;
    /** The nodes whose replies have had a node's headers. A gateway or a user's mock may omit them. */
    #withReceipts = new Set();
    constructor({ nodes, token, timeout = 30_000, WebSocket }) {
        if (!Array.isArray(nodes) || !nodes.length)
            throw new TypeError('nodes must be a list of URLs, such as ["http://localhost:7420"]');
        this.nodes = nodes.map((node) => node
            .trim()
            .replace(/^(?!\w+:\/\/|\/)/, "http://")
            .replace(/\/+$/, ""));
        this.node = this.nodes[Math.floor(Math.random() * nodes.length)];
        this.token = new Token(token);
        this.socket = new Socket(this, WebSocket);
        this.#timeout = timeout;
    }
    /** Moves on from a node that has failed, unless another request already has. A busy node stays in use. */
    leave(node, problem) {
        if (node !== this.node || ["overloaded", "no_token"].includes(problem.code))
            return;
        this.node = this.after(node);
    }
    after(node) {
        return this.nodes[(this.nodes.indexOf(node) + 1) % this.nodes.length];
    }
    /** Returns the JSON of a response. All attempts of a command have the same key, so it takes effect once. */
    async request(path, request) {
        const { signal, idempotencyKey, outcomePath } = request;
        const left = countdown(Math.min(request.timeout ?? this.#timeout, timeoutMax));
        let problem = { code: "unavailable", message: "the timeout ended before the first attempt" };
        let inDoubt = false;
        let patience = firstPatience;
        const owner = new Owner(this.token);
        if (this.starts.size)
            await awaitStarts(this.starts, left() / 2, signal);
        for (let failures = 0, refusals = 0; left() > 0 && !signal?.aborted;) {
            const [node, began] = [this.node, Date.now()];
            const result = await this.#attempt(node, path, request, owner, patience, left);
            if (!(result instanceof Failure))
                return result;
            problem = result.problem;
            if (idempotencyKey)
                owner.failed(result);
            inDoubt ||= result.inDoubt && idempotencyKey !== undefined;
            // During a rolling upgrade, only some nodes may accept a new token.
            const renews = problem.code === "unauthenticated" && this.token.renews && refusals++ < this.nodes.length;
            if (signal?.aborted || (!isTemporary(problem) && !renews))
                break;
            this.leave(node, problem);
            patience = Math.max(patience, 2 * (Date.now() - began)); // the handler may be slow
            const delay = backoff(failures++, problem);
            if (delay + attemptMin > left())
                break;
            await sleep(delay, signal);
        }
        if (signal?.aborted)
            problem = { code: "canceled", message: textOf(signal.reason) };
        if (inDoubt && !sendsOnce && outcomePath && refusalsOfRequest.includes(problem.code)) {
            const question = { body: "", idempotencyKey, signal };
            const outcome = await this.#attempt(this.node, outcomePath, question, owner, firstPatience, left);
            inDoubt = outcome instanceof Failure || outcome?.state !== "fenced";
        }
        throw new RingmasterError(problem, idempotencyKey, inDoubt);
    }
    async #attempt(node, path, request, owner, patience, left) {
        const { body, idempotencyKey, maxLag, signal, target } = request;
        const timeout = Math.ceil(Math.min(patience, left() * 0.9));
        const headers = { "Request-Timeout": `${timeout}ms` };
        if (idempotencyKey)
            headers["Idempotency-Key"] = idempotencyKey;
        if (maxLag)
            headers.Read = `stale; max-lag=${Math.ceil(maxLag)}ms`;
        const attempt = new AbortController();
        const abort = () => attempt.abort(new Error("timed out"));
        let timer;
        // An attempt continues while its reply arrives.
        const alive = (extra = 0) => {
            clearTimeout(timer);
            timer = setTimeout(abort, Math.min(patience + networkMargin + extra, left()));
        };
        alive(Math.min(Math.floor((body?.length ?? 0) / uploadRate), uploadMarginMax));
        signal?.addEventListener("abort", abort);
        try {
            if (target) {
                // A header loses the spaces at the end of a key, and all attempts need the same one.
                const call = { ...target, idempotency_key: idempotencyKey?.trim(), timeout_ms: timeout, max_lag_ms: maxLag && Math.ceil(maxLag) };
                const fields = `${JSON.stringify(call).slice(1, -1)},"request":${body}`;
                const result = await this.socket.call(node, fields, owner, attempt.signal, alive);
                if (result)
                    return result instanceof Failure ? result : result.reply;
            }
            // The device may sleep while it waits for a token.
            const response = await this.open(node, path, body, headers, attempt.signal, () => left() > 0, owner);
            if (response instanceof Failure)
                return response;
            const json = parse(await read(response, alive));
            return json === undefined || (target && !this.#isReply(node, response)) ? badResponse(node, response) : json;
        }
        catch (thrown) {
            return unreachable(node, thrown);
        }
        finally {
            clearTimeout(timer);
            signal?.removeEventListener("abort", abort);
        }
    }
    /** Reports whether the successful response to a call is a node's. */
    #isReply(node, { headers, status }) {
        if (!headers.has("Actor-Partition"))
            return status === 200 && !this.#withReceipts.has(node);
        this.#withReceipts.add(node);
        return true;
    }
    /** Sends one request, and returns a successful response. It throws if the connection fails. */
    async open(node, path, body, headers, signal, inTime = () => true, owner) {
        let token;
        try {
            token = await this.token.get();
            if (signal.aborted || !inTime())
                throw new Error("timed out while waiting for the token");
        }
        catch (thrown) {
            return new Failure({ code: "no_token", message: textOf(thrown) });
        }
        const refusal = owner?.admit(token);
        if (refusal)
            return refusal;
        if (token)
            headers.Authorization = `Bearer ${token}`;
        if (body !== undefined)
            headers["Content-Type"] = "application/json";
        const method = body === undefined ? "GET" : "POST";
        const response = await fetch(node + path, { method, headers, body: body ?? null, signal, redirect: "manual" });
        if (response.ok)
            return response;
        const problem = parse(await response.text());
        if (!problem?.explain)
            return badResponse(node, response);
        return this.refusal(problem, token, !sendsOnce);
    }
    /** Handles a node's error for a request with a token. */
    refusal(problem, token, mayBeCopy = false) {
        if (problem.code === "unauthenticated")
            this.token.discard(token);
        return new Failure(problem, mayBeCopy || ["outcome_unknown", "internal", "session_expired"].includes(problem.code));
    }
}
/** Returns the text of a response, and reports the progress of one that may be large. */
async function read(response, alive) {
    const isSmall = Number(response.headers.get("Content-Length") ?? Number.NaN) < 4096;
    if (isSmall || !response.body?.getReader)
        return response.text();
    let text = "";
    for await (const chunk of chunks(response.body, alive))
        text += chunk;
    return text;
}
/** Returns the time that is left. Only the wall clock counts a device's sleep, and only the other never jumps back. */
function countdown(timeout) {
    const [wall, steady] = [Date.now(), performance.now()];
    return () => timeout - Math.max(Date.now() - wall, performance.now() - steady);
}
/** Describes the response of something other than a node. A proxy's error may pass. */
export function badResponse(node, { status, headers }) {
    const code = status >= 500 || status === 408 || status === 429 ? "unreachable" : "bad_response";
    const message = `${node} answered with status ${status}, but not as a node; check the URL and any proxy`;
    return new Failure({ code, message, retry_after_ms: Math.min(retryAfter(headers), timeoutMax) }, true);
}
/** Returns the milliseconds in the header Retry-After, which has seconds or a date. The server's clock may differ from ours. */
function retryAfter(headers) {
    const text = headers.get("Retry-After") ?? "";
    if (/^\d+$/.test(text))
        return Number(text) * 1000;
    const now = Date.parse(headers.get("Date") ?? "") || Date.now();
    return Date.parse(text) - now || 0;
}
