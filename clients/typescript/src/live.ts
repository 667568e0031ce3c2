import { backoff, type Timer } from "./attempt.js";
import { connecting, Entry, type LiveState } from "./entry.js";
import { isTemporary, type Problem } from "./error.js";
import { notify } from "./listeners.js";
import type { Subscription } from "./socket.js";
import { Stream } from "./stream.js";
import type { Transport } from "./transport.js";

/** Further queries get another stream. */
const queriesPerStream = 250;
/** How long a query waits for the socket before it uses HTTP, in milliseconds. */
const socketPatience = 1000;

/** The live queries of a client. */
export class LiveQueries {
  readonly #followed = new Map<string, [entry: Entry, stop: () => void]>();
  readonly #streams: Stream[] = [];

  constructor(readonly transport: Transport) {}

  /** Returns the state of a query that has listeners. */
  stateOf(call: string): LiveState<unknown> {
    return this.#followed.get(call)?.[0].state ?? connecting;
  }

  /** Calls a listener with each state, until the returned function is called. */
  subscribe(call: string, decode: Entry["decode"], listener: (state: LiveState<never>) => void): () => void {
    const [entry = new Entry(call, decode), stop = this.#follow(entry)] = this.#followed.get(call) ?? [];
    this.#followed.set(call, [entry, stop]);
    const own = (state: LiveState<unknown>) => listener(state as LiveState<never>); // a listener may subscribe twice
    entry.listeners.add(own);
    if (entry.state !== connecting) notify(entry.listeners, entry.state, [own]);
    return () => {
      entry.listeners.delete(own);
      // React unsubscribes and subscribes again at once.
      setTimeout(() => {
        if (entry.listeners.size || this.#followed.get(call)?.[0] !== entry) return;
        this.#followed.delete(call);
        stop();
      });
    };
  }

  /** Forgets the replies of the previous user. */
  reset(): void {
    for (const [entry] of this.#followed.values()) entry.reset();
    this.restartStreams();
  }

  restartStreams(): void {
    for (const stream of this.#streams) stream.restart();
  }

  /** Serves a query by either the socket or a stream, until the returned function is called. Each new socket takes it back. */
  #follow(entry: Entry): () => void {
    const { socket } = this.transport;
    let stream: Stream | undefined;
    let timer: Timer;
    const enterStream = () => {
      stream ??= this.#streamWithRoom();
      stream.add(entry);
    };
    const leaveStream = () => {
      clearTimeout(timer);
      stream?.remove(entry);
      stream = timer = undefined;
    };
    const end = (problem: Problem) => {
      // A stream tries other nodes, and has other limits.
      const mayPass = isTemporary(problem) || ["not_found", "too_large"].includes(problem.code);
      const waits = !socket.isLasting(++entry.failures) && problem.code === "overloaded";
      entry.disconnect(mayPass ? undefined : problem);
      if (mayPass && !waits) enterStream();
      else socket.repeat(subscription, backoff(entry.failures, problem, 10_000));
    };
    const subscription: Subscription = {
      hasFallback: true,
      request: () => {
        leaveStream();
        return `"type":"live",${entry.request()}`;
      },
      receive: (message) => {
        if (message.type === "value") entry.accept(message, socket.node);
        if (message.type === "end" && message.error) end(message.error);
      },
      lost: (_, failures) => {
        if (!stream) entry.disconnect();
        if (failures > 1) enterStream();
        else timer ??= setTimeout(enterStream, socketPatience);
      },
    };
    socket.add(subscription);
    return () => {
      leaveStream();
      void socket.remove(subscription);
    };
  }

  #streamWithRoom(): Stream {
    let stream = this.#streams.find(({ entries }) => entries.size < queriesPerStream);
    if (!stream) {
      stream = new Stream(this.transport);
      this.#streams.push(stream);
    }
    return stream;
  }
}
