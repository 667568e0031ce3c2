import { backoff, chunks, Failure, parse, sendsOnce, sleep, type Timer, unreachable } from "./attempt.js";
import { isTemporary, type Problem, RingmasterError, textOf } from "./error.js";
import { Owner } from "./owner.js";
import { Socket, type SocketClass } from "./socket.js";
import { awaitStarts, type Start } from "./starts.js";
import { Token, type TokenSource } from "./token.js";

/** The options of `connect`. */
export interface Options {
  /** The URLs of some nodes, or of a load balancer. */
  nodes: readonly string[];
  /**
   * A token or a ticket. A function is called again after 80% of a JWT's lifetime, and when a node refuses the token.
   * Each user has separate idempotency keys, so a call ends as `canceled` rather than continue with a JWT of another subject.
   * Other tokens don't show their user: a command that may have run is repeated only with the same token.
   */
  token?: TokenSource | undefined;
  /** The default of `RequestOptions.timeout`. */
  timeout?: number | undefined;
  /**
   * Replaces the runtime's class. With `false`, the client uses only HTTP, and has no presence or events.
   *
   * The client opens its socket for the first subscription, or when calls follow each other closely. An unused socket closes after
   * 30 s in a browser, and after 250 ms elsewhere. On a slow link, a reply may take as long as its call's timeout.
   *
   * Requests above 32 KiB, calls that the socket's node can't serve, and all calls while a result is overdue use HTTP.
   * If a proxy blocks the socket, live queries use HTTP after at most a second, with one connection for each 250,
   * and presence and events report `unreachable` while the client keeps trying.
   */
  WebSocket?: SocketClass | false | undefined;
}

/** The options of every request. */
export interface RequestOptions {
  /**
   * How long to retry, in milliseconds: 30 s by default, and at most 30 minutes. The time includes a device's sleep.
   * A retry waits as long as a node or a proxy's `Retry-After` asks.
   */
  timeout?: number | undefined;
  /** Ends the request. A command may still take effect. */
  signal?: AbortSignal | undefined;
}

interface Request extends RequestOptions {
  /** Without a body, the request is a GET. */
  body?: string | undefined;
  /** Every command has a key. */
  idempotencyKey?: string | undefined;
  maxLag?: number | undefined;
  /** Set for the call of an actor. */
  target?: { kind: string; key: string; method: string };
  /** Where to ask for a command's outcome. */
  outcomePath?: string | undefined;
}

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
  readonly nodes: string[];
  readonly token: Token;
  readonly socket: Socket;
  /** The subscriptions to events that have no position yet. */
  readonly starts = new Set<Start>();
  /** The node in use. */
  node: string;
  readonly #timeout: number;
  /** The nodes whose replies have had a node's headers. A gateway or a user's mock may omit them. */
  readonly #withReceipts = new Set<string>();

  constructor({ nodes, token, timeout = 30_000, WebSocket }: Options) {
    if (!Array.isArray(nodes) || !nodes.length) throw new TypeError('nodes must be a list of URLs, such as ["http://localhost:7420"]');
    this.nodes = nodes.map((node: string) =>
      node
        .trim()
        .replace(/^(?!\w+:\/\/|\/)/, "http://")
        .replace(/\/+$/, ""),
    );
    this.node = this.nodes[Math.floor(Math.random() * nodes.length)] as string;
    this.token = new Token(token);
    this.socket = new Socket(this, WebSocket);
    this.#timeout = timeout;
  }

  /** Moves on from a node that has failed, unless another request already has. A busy node stays in use. */
  leave(node: string, problem: Problem): void {
    if (node !== this.node || ["overloaded", "no_token"].includes(problem.code)) return;
    this.node = this.after(node);
  }

  after(node: string): string {
    return this.nodes[(this.nodes.indexOf(node) + 1) % this.nodes.length] as string;
  }

  /** Returns the JSON of a response. All attempts of a command have the same key, so it takes effect once. */
  async request<T>(path: string, request: Request): Promise<T> {
    const { signal, idempotencyKey, outcomePath } = request;
    const left = countdown(Math.min(request.timeout ?? this.#timeout, timeoutMax));
    let problem: Problem = { code: "unavailable", message: "the timeout ended before the first attempt" };
    let inDoubt = false;
    let patience = firstPatience;
    const owner = new Owner(this.token);
    if (this.starts.size) await awaitStarts(this.starts, left() / 2, signal);
    for (let failures = 0, refusals = 0; left() > 0 && !signal?.aborted;) {
      const [node, began] = [this.node, Date.now()];
      const result = await this.#attempt<T>(node, path, request, owner, patience, left);
      if (!(result instanceof Failure)) return result;
      problem = result.problem;
      if (idempotencyKey) owner.failed(result);
      inDoubt ||= result.inDoubt && idempotencyKey !== undefined;
      // During a rolling upgrade, only some nodes may accept a new token.
      const renews = problem.code === "unauthenticated" && this.token.renews && refusals++ < this.nodes.length;
      if (signal?.aborted || (!isTemporary(problem) && !renews)) break;
      this.leave(node, problem);
      patience = Math.max(patience, 2 * (Date.now() - began)); // the handler may be slow
      const delay = backoff(failures++, problem);
      if (delay + attemptMin > left()) break;
      await sleep(delay, signal);
    }
    if (signal?.aborted) problem = { code: "canceled", message: textOf(signal.reason) };
    if (inDoubt && !sendsOnce && outcomePath && refusalsOfRequest.includes(problem.code)) {
      const question = { body: "", idempotencyKey, signal };
      const outcome = await this.#attempt<{ state?: string } | null>(this.node, outcomePath, question, owner, firstPatience, left);
      inDoubt = outcome instanceof Failure || outcome?.state !== "fenced";
    }
    throw new RingmasterError(problem, idempotencyKey, inDoubt);
  }

  async #attempt<T>(
    node: string,
    path: string,
    request: Request,
    owner: Owner,
    patience: number,
    left: () => number,
  ): Promise<T | Failure> {
    const { body, idempotencyKey, maxLag, signal, target } = request;
    const timeout = Math.ceil(Math.min(patience, left() * 0.9));
    const headers: Record<string, string> = { "Request-Timeout": `${timeout}ms` };
    if (idempotencyKey) headers["Idempotency-Key"] = idempotencyKey;
    if (maxLag) headers.Read = `stale; max-lag=${Math.ceil(maxLag)}ms`;
    const attempt = new AbortController();
    const abort = () => attempt.abort(new Error("timed out"));
    let timer: Timer;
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
        if (result) return result instanceof Failure ? result : (result.reply as T);
      }
      // The device may sleep while it waits for a token.
      const response = await this.open(node, path, body, headers, attempt.signal, () => left() > 0, owner);
      if (response instanceof Failure) return response;
      const json = parse<T>(await read(response, alive));
      return json === undefined || (target && !this.#isReply(node, response)) ? badResponse(node, response) : json;
    } catch (thrown) {
      return unreachable(node, thrown);
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
    }
  }

  /** Reports whether the successful response to a call is a node's. */
  #isReply(node: string, { headers, status }: Response): boolean {
    if (!headers.has("Actor-Partition")) return status === 200 && !this.#withReceipts.has(node);
    this.#withReceipts.add(node);
    return true;
  }

  /** Sends one request, and returns a successful response. It throws if the connection fails. */
  async open(
    node: string,
    path: string,
    body: string | undefined,
    headers: Record<string, string>,
    signal: AbortSignal,
    inTime = () => true,
    owner?: Owner,
  ): Promise<Response | Failure> {
    let token: string;
    try {
      token = await this.token.get();
      if (signal.aborted || !inTime()) throw new Error("timed out while waiting for the token");
    } catch (thrown) {
      return new Failure({ code: "no_token", message: textOf(thrown) });
    }
    const refusal = owner?.admit(token);
    if (refusal) return refusal;
    if (token) headers.Authorization = `Bearer ${token}`;
    if (body !== undefined) headers["Content-Type"] = "application/json";
    const method = body === undefined ? "GET" : "POST";
    const response = await fetch(node + path, { method, headers, body: body ?? null, signal, redirect: "manual" });
    if (response.ok) return response;
    const problem = parse<Problem & { explain?: string }>(await response.text());
    if (!problem?.explain) return badResponse(node, response);
    return this.refusal(problem, token, !sendsOnce);
  }

  /** Handles a node's error for a request with a token. */
  refusal(problem: Problem, token: string | undefined, mayBeCopy = false): Failure {
    if (problem.code === "unauthenticated") this.token.discard(token);
    return new Failure(problem, mayBeCopy || ["outcome_unknown", "internal", "session_expired"].includes(problem.code));
  }
}

/** Returns the text of a response, and reports the progress of one that may be large. */
async function read(response: Response, alive: () => void): Promise<string> {
  const isSmall = Number(response.headers.get("Content-Length") ?? Number.NaN) < 4096;
  if (isSmall || !response.body?.getReader) return response.text();
  let text = "";
  for await (const chunk of chunks(response.body, alive)) text += chunk;
  return text;
}

/** Returns the time that is left. Only the wall clock counts a device's sleep, and only the other never jumps back. */
function countdown(timeout: number): () => number {
  const [wall, steady] = [Date.now(), performance.now()];
  return () => timeout - Math.max(Date.now() - wall, performance.now() - steady);
}

/** Describes the response of something other than a node. A proxy's error may pass. */
export function badResponse(node: string, { status, headers }: Response): Failure {
  const code = status >= 500 || status === 408 || status === 429 ? "unreachable" : "bad_response";
  const message = `${node} answered with status ${status}, but not as a node; check the URL and any proxy`;
  return new Failure({ code, message, retry_after_ms: Math.min(retryAfter(headers), timeoutMax) }, true);
}

/** Returns the milliseconds in the header Retry-After, which has seconds or a date. The server's clock may differ from ours. */
function retryAfter(headers: Headers): number {
  const text = headers.get("Retry-After") ?? "";
  if (/^\d+$/.test(text)) return Number(text) * 1000;
  const now = Date.parse(headers.get("Date") ?? "") || Date.now();
  return Date.parse(text) - now || 0;
}
