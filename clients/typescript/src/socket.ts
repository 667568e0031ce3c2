// The one WebSocket of a client. docs/reference/socket.md describes its messages.

import { backoff, type Failure, parse, randomKey, type Timer, unreachable } from "./attempt.js";
import { inBrowser, isDown, whenCached } from "./browser.js";
import { isTemporary, type Problem, textOf } from "./error.js";
import type { Owner } from "./owner.js";
import type { Transport } from "./transport.js";

/** The class WebSocket of a runtime, or of a package such as ws. */
export type SocketClass = new (url: string) => { send(text: string): void; close(code?: number): void };

/** A message of a node. Each type has only some of the fields. */
export interface Message {
  type: string;
  id: number;
  error?: Problem;
  client?: string;
  caller?: string;
  heartbeat_ms: number;
  bytes_max: number;
  parts?: boolean;
  reply?: unknown;
  digest?: string;
  name: string;
  data: unknown;
  time: string;
  position: string;
  gap?: boolean;
  send?: string[];
  listen?: string[];
}

/** A request that each new connection repeats. */
export interface Subscription {
  /** Returns its JSON, without the braces and the ID, right before it is sent. */
  request(): string;
  receive(message: Message): void;
  /** Reports that there is no connection, after some failures in a row. */
  lost(problem: Problem, failures: number): void;
  /** Whether HTTP can serve it meanwhile. */
  hasFallback?: boolean;
  /** The socket sets these: the ID of its newest request, the timer for the next, and whether the next token repeats it. */
  id?: number;
  timer?: Timer;
  needsToken?: boolean;
}

/** How long an unused socket stays open, in milliseconds. Outside of browsers, it delays the end of the process. */
const linger = inBrowser ? 30_000 : 250;
const openTimeout = 5000;
/** A node refuses further calls. */
const callsMax = 1024;
/** On a slow link, a longer call would block all other messages. */
const callLengthMax = 32_768;
/** The first status ends the socket's memberships, and the second starts their grace period. */
const leaving = 1000;
const moving = 4000;

export const tooLarge: Problem = { code: "too_large", message: "the message is too large" };

/** Keeps a connection to some node while it is in use. */
export class Socket {
  /** The node of the connection, or of the next attempt. */
  node = "";
  /** The node's greeting, while the socket is connected. */
  hello: Message | undefined;
  readonly #transport: Transport;
  readonly #class: SocketClass | false | undefined;
  readonly #subscriptions = new Set<Subscription>();
  /** The receivers of open requests, by ID. They get nothing if the connection ends. */
  readonly #receivers = new Map<number | undefined, (message?: Message) => void>();
  #connection: (WebSocket & { terminate?(): void }) | undefined;
  /** Lasts from the start of an attempt to the end of its connection. */
  #life: AbortController | undefined;
  /** Whether the page is in the browser's back/forward cache. */
  #hidden = false;
  /** The start of a message that arrives in parts, and its ID. */
  #partial = "";
  #partialId = 0;
  /** A call whose result is late, say behind other messages on a slow link. Calls use HTTP until it arrives. */
  #overdue: number | undefined;
  #session: string | undefined;
  /** The token that the node has, and its generation. */
  #token: string | undefined;
  #generation = 0;
  #lastId = 0;
  #lastCall = 0;
  /** The last failure, and the number of failures since the last greeting. */
  #problem: Problem = { code: "no_socket", message: "presence and events need a WebSocket; set the option WebSocket of connect" };
  #failures = 0;
  /** Counts connections until one lasts for a heartbeat, so that short ones cause pauses too. */
  #attempts = 0;
  #retryAt = 0;
  /** Ends a silent connection, or the pause before the next one. */
  #timer: Timer;
  #idleTimer: Timer;
  #renewalTimer: Timer;

  constructor(transport: Transport, socketClass: SocketClass | false | undefined = globalThis.WebSocket) {
    this.#transport = transport;
    this.#class = socketClass;
  }

  /** Sends a call to a node, and returns its result. It returns nothing if the call has not run, and needs HTTP. */
  async call(node: string, fields: string, owner: Owner, signal: AbortSignal, alive: () => void): Promise<Message | Failure | undefined> {
    const now = Date.now();
    if (now - this.#lastCall < linger && now >= this.#retryAt) this.#connect(node); // a single call is not worth a socket
    this.#lastCall = now;
    if (!this.#life || node !== this.node) return;
    this.#closeWhenIdle();
    const token = this.#token;
    if (token === undefined || !this.#transport.token.isCurrent(token)) return;
    if (this.#overdue || fields.length > callLengthMax || this.#receivers.size >= callsMax + this.#subscriptions.size) return;
    const refusal = owner.admit(token);
    if (refusal) return refusal;
    const id = ++this.#lastId;
    if (!this.send(id, `"type":"call",${fields}`)) return;
    const result = await new Promise<Message | undefined>((resolve) => {
      this.#receivers.set(id, (message) => (message?.type === "part" ? alive() : resolve(message)));
      signal.addEventListener("abort", () => resolve(undefined));
    });
    if (!result && this.#receivers.has(id)) this.#overdue = id;
    this.#forget(id);
    if (!result) return unreachable(node, signal.reason ?? "the WebSocket closed");
    if (!result.error) return result;
    // Only HTTP reaches a kind that other nodes serve.
    return result.error.code === "not_found" ? undefined : this.#transport.refusal(result.error, token);
  }

  /** Sends a message, unless there is no connection, or the node would close it for the size. */
  send(id: number | undefined, fields: string): boolean {
    const room = this.hello?.bytes_max;
    if (!room || (fields.length * 3 > room && new Blob([fields]).size > room)) return false;
    this.#connection?.send(`{"id":${id},${fields}}`);
    return true;
  }

  add(subscription: Subscription): void {
    if (!this.#subscriptions.size) this.#failures = Math.min(this.#failures, 2); // an old outage must not count as lasting
    this.#subscriptions.add(subscription);
    if (this.hello) this.#request(subscription);
    else subscription.lost(this.#problem, this.#class ? this.#failures : Infinity);
    if (this.#subscriptions.size === 1 || !subscription.hasFallback) this.#connect(this.#transport.node);
  }

  /** Cancels a subscription, waits for its end, and reports whether a node has confirmed that. */
  async remove(subscription: Subscription): Promise<boolean> {
    const { id, timer } = subscription;
    clearTimeout(timer);
    if (!this.#subscriptions.delete(subscription)) return false;
    this.#closeWhenIdle();
    if (!this.#receivers.has(id)) return false;
    this.send(id, '"type":"cancel"');
    return new Promise((resolve) =>
      this.#receivers.set(id, (message) => {
        if (!message) resolve(false);
        else if (message.type === "end") resolve(!message.error);
      }),
    );
  }

  /** Gives the node a token from a new source. */
  renew(): void {
    this.#failures = this.#attempts = this.#retryAt = 0;
    if (this.#token !== undefined) void this.#greet();
    else this.#reconnect();
  }

  /** Makes the previous user leave all actors. */
  signOut(): void {
    if (this.#token === undefined) return;
    this.#leave();
    this.#reconnect();
  }

  /** Sends a subscription that has ended again. */
  repeat(subscription: Subscription, delay: number): void {
    subscription.timer = setTimeout(() => this.#request(subscription), delay);
  }

  /** Repeats a subscription that has failed, at another node if that may help. It returns false if the problem is final. */
  retry(subscription: Subscription, problem: Problem, failures: number): boolean {
    const hasUntriedNodes = failures < this.#transport.nodes.length;
    const backsOff = problem.code === "failed" && problem.retry_after_ms; // after the panics of any request
    if (!isTemporary(problem) && !backsOff && !(problem.code === "not_found" && hasUntriedNodes)) return false;
    // A move interrupts all other requests, so a lasting problem causes few.
    if (problem.code !== "overloaded" && !backsOff && (hasUntriedNodes || failures % 4 === 0)) this.#fail(problem);
    else this.repeat(subscription, Math.min(backoff(failures, problem), 3000));
    return true;
  }

  /** Reports whether every node has failed. Until then, errors stay hidden, so that a failover shows none. */
  isLasting(failures: number): boolean {
    return failures > this.#transport.nodes.length + 1;
  }

  #request(subscription: Subscription): void {
    clearTimeout(subscription.timer);
    subscription.needsToken = this.#generation !== this.#transport.token.generation; // it may be meant for another user
    if (subscription.needsToken) return;
    const id = ++this.#lastId;
    subscription.id = id;
    const receive = (message?: Message) => {
      if (message?.type === "end") subscription.needsToken = message.error?.code === "forbidden";
      if (message) subscription.receive(message);
    };
    if (this.send(id, subscription.request())) this.#receivers.set(id, receive);
    else subscription.receive({ type: "end", error: tooLarge } as Message);
  }

  #forget(id: number): void {
    this.#receivers.delete(id);
    this.#closeWhenIdle();
  }

  #closeWhenIdle(): void {
    clearTimeout(this.#idleTimer);
    if (this.#class) this.#idleTimer = setTimeout(() => this.#subscriptions.size + this.#receivers.size || this.#close(), linger);
  }

  #reconnect(): void {
    if (this.#subscriptions.size) this.#connect(this.#transport.node);
  }

  #connect(node: string): void {
    if (this.#life || this.#hidden || !this.#class) return;
    this.node = node;
    this.#life = new AbortController();
    whenCached(this.#life.signal, async (shown) => {
      this.#hidden = true;
      this.#leave();
      await shown;
      this.#hidden = false;
      this.#reconnect();
    });
    this.#expectWithin(this.isLasting(this.#failures) ? 2 * openTimeout : openTimeout);
    void this.#open(this.#class, this.#life.signal);
  }

  async #open(socketClass: SocketClass, life: AbortSignal): Promise<void> {
    try {
      const { href } = new URL(`${this.node}/v1/socket`, globalThis.location?.href);
      const wouldFail = inBrowser && this.#failures && (await isDown(href));
      if (life.aborted) return;
      if (wouldFail) throw new Error("it is down, or the network is");
      const connection = new socketClass(href.replace("http", "ws")) as WebSocket;
      const isCurrent = () => connection === this.#connection;
      this.#connection = connection;
      connection.onopen = () => isCurrent() && this.#greet();
      connection.onmessage = ({ data }) => isCurrent() && this.#receive(this.#assemble(String(data)));
      connection.onerror = connection.onclose = () => isCurrent() && this.#break("the WebSocket closed, or a proxy blocks it");
    } catch (thrown) {
      this.#break(thrown);
    }
  }

  /** Sends the token, unless the node has it. */
  async #greet(): Promise<void> {
    const connection = this.#connection;
    const { token } = this.#transport;
    try {
      const { generation } = token;
      const text = await token.get();
      if (connection !== this.#connection) return;
      if (generation !== token.generation) return this.#greet();
      this.#session ??= randomKey();
      const isNew = text !== this.#token || token.generation !== this.#generation;
      if (isNew) connection?.send(JSON.stringify({ type: "hello", token: text, session: this.#session }));
      this.#token = text;
      this.#generation = token.generation;
      clearTimeout(this.#renewalTimer);
      this.#renewalTimer = setTimeout(() => this.#greet(), Math.min(token.renewAt - Date.now(), 60_000));
    } catch (thrown) {
      if (connection === this.#connection) this.#fail({ code: "no_token", message: textOf(thrown) });
    }
  }

  /** Returns a whole message, or one of the type "part" as a sign of progress. */
  #assemble(text: string): Message | undefined {
    if (text[0] !== "+" && text[0] !== ".") return parse(text);
    if (!this.#partial) this.#partialId = Number(/^.{"id":(\d+)/.exec(text)?.[1]);
    this.#partial += text.slice(1);
    if (text[0] === "+") return { type: "part", id: this.#partialId } as Message;
    const whole = this.#partial;
    this.#partial = "";
    return parse(whole);
  }

  #receive(message: Message | undefined): void {
    if (!message) return;
    const { type, id, error } = message;
    if (type === "hello" && !this.hello) {
      this.hello = message;
      this.#failures = 0;
      this.#transport.node = this.node;
      if (message.parts) this.send(++this.#lastId, '"type":"parts"');
      for (const subscription of [...this.#subscriptions]) this.#request(subscription);
    } else if (type === "hello") {
      for (const subscription of [...this.#subscriptions]) if (subscription.needsToken) this.#request(subscription);
    }
    if (type === "result" && id === this.#overdue) this.#overdue = undefined;
    if (this.hello) this.#expectWithin(2 * this.hello.heartbeat_ms);
    if (type === "heartbeat" && this.hello) {
      this.#attempts = 0;
      void this.#greet(); // the timers of a background tab are late
    }
    if (type === "close" && error) this.#fail(this.#transport.refusal(error, this.#token).problem);
    const receiver = this.#receivers.get(id);
    if (type === "end") this.#forget(id);
    receiver?.(message);
  }

  #expectWithin(time: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#break("the WebSocket timed out"), time);
  }

  #break(cause: unknown): void {
    this.#fail(unreachable(this.node, cause).problem);
  }

  /** Ends the connection, and moves on to the next node. */
  #fail(problem: Problem): void {
    const subscriptions = [...this.#subscriptions];
    const next = this.#transport.after(this.node);
    if (this.hello) this.#transport.leave(this.node, problem);
    this.#close();
    this.#problem = problem;
    this.#failures++;
    const most = subscriptions.every(({ hasFallback }) => hasFallback) ? 20_000 : 2000;
    const pause = Math.min(backoff(this.#attempts++, problem, most), most * 1.5);
    this.#retryAt = Date.now() + pause;
    for (const subscription of subscriptions) subscription.lost(problem, this.#failures);
    if (!subscriptions.length) return;
    // In a background tab, a timer could outlast the grace period of a membership.
    if (this.#attempts <= this.#transport.nodes.length) this.#connect(next);
    else this.#timer = setTimeout(() => this.#connect(next), pause);
  }

  #leave(): void {
    this.#close(leaving);
    for (const subscription of this.#subscriptions) subscription.lost(this.#problem, 0);
  }

  #close(status = moving): void {
    const connection = this.#connection;
    this.#life?.abort();
    this.#life = this.#connection = this.hello = this.#token = this.#overdue = undefined;
    this.#partial = "";
    clearTimeout(this.#timer);
    clearTimeout(this.#renewalTimer);
    for (const { timer } of this.#subscriptions) clearTimeout(timer);
    for (const receiver of this.#receivers.values()) receiver();
    this.#receivers.clear();
    connection?.close(status);
    if (status === moving) connection?.terminate?.(); // ws would wait 30 s for a silent node
  }
}
