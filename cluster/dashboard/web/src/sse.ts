// Server-sent events over fetch. EventSource cannot send an Authorization header.
import { ApiError, type Options, open } from "./api";
import { awaitTurn, mustGiveWay } from "./tabs";

export interface ServerEvent {
  id: string;
  type: string;
  data: string;
}

/** Source is a stream that can be resumed. */
export interface Source {
  /** request continues after the event with an ID; at first, that is empty. */
  request: (last: string) => Options & { path: string };
  /** last is the stream's position. */
  last: string;
  /** silenceMax is the time without a byte after which the node counts as lost. */
  silenceMax?: number;
}

/** Silence ends a stream whose node has stopped sending. */
export class Silence extends Error {}

/** resumed is the request of a stream that takes its position from Last-Event-ID. */
export const resumed = (path: string, from?: string) => (last: string) => ({ path, from, headers: last ? { "Last-Event-ID": last } : undefined });

// A stream that must give way ends once it has been quiet for checkMs after an event, or else after turnMs.
const [checkMs, turnMs] = [100, 1000];

/** events yields the events of a stream until the node ends it. It closes and resumes the stream when other tabs need the connection. */
export async function* events(source: Source, signal: AbortSignal): AsyncGenerator<ServerEvent> {
  for (;;) {
    const heldMs = yield* connection(source, signal);
    if (heldMs === undefined) return;
    await awaitTurn(heldMs, signal);
  }
}

/** connection yields the events of one request. If it gave way, it returns how long it had the connection. */
async function* connection(source: Source, signal: AbortSignal): AsyncGenerator<ServerEvent, number | undefined> {
  const control = new AbortController();
  const { path, ...options } = source.request(source.last);
  const parser = new Parser(source);
  let [began, heard] = [Number.POSITIVE_INFINITY, performance.now()];
  let gaveWay = false;
  const check = setInterval(() => {
    const now = performance.now();
    const done = now - began > turnMs || (parser.count > 0 && now - heard >= checkMs);
    if (source.silenceMax && now - heard > source.silenceMax) control.abort(new Silence());
    else if (done && parser.betweenEvents && mustGiveWay()) {
      gaveWay = true;
      control.abort();
    }
  }, checkMs);
  try {
    // With JSON accepted, a node answers problems with their status.
    const headers = { Accept: "text/event-stream, application/json", ...options.headers };
    const response = await open(path, { ...options, headers, signal: AbortSignal.any([signal, control.signal]) });
    began = performance.now();
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    for (let part = await reader?.read(); part && !part.done; part = await reader?.read()) {
      heard = performance.now();
      for (const event of parser.read(part.value)) {
        signal.throwIfAborted();
        if (event.type === "problem") throw new ApiError(503, JSON.parse(event.data));
        yield event;
      }
    }
    return undefined;
  } catch (error) {
    signal.throwIfAborted();
    if (gaveWay) return performance.now() - began;
    if (control.signal.reason instanceof Silence) throw control.signal.reason;
    throw error instanceof TypeError ? new ApiError(0, { code: "unreachable", message: "the connection to the node broke" }) : error;
  } finally {
    clearInterval(check);
    control.abort();
  }
}

class Parser {
  count = 0;
  private rest = "";
  private event: ServerEvent;

  constructor(private readonly source: Source) {
    this.event = { id: source.last, type: "message", data: "" };
  }

  get betweenEvents() {
    return this.rest === "" && this.event.data === "";
  }

  *read(text: string): Generator<ServerEvent> {
    const lines = (this.rest + text).split("\n");
    this.rest = lines.pop() ?? "";
    for (const raw of lines) {
      const line = raw.endsWith("\r") ? raw.slice(0, -1) : raw;
      const { event } = this;
      if (line === "") {
        this.source.last = event.id; // a keepalive has a position too
        this.event = { id: event.id, type: "message", data: "" };
        if (!event.data) continue;
        this.count++;
        yield event;
        continue;
      }
      const colon = line.indexOf(":");
      if (colon === 0) continue; // a comment
      const name = colon < 0 ? line : line.slice(0, colon);
      const value = colon < 0 ? "" : line.slice(colon + 1).replace(/^ /, "");
      if (name === "data") event.data += event.data ? `\n${value}` : value;
      else if (name === "event") event.type = value;
      else if (name === "id") event.id = value;
    }
  }
}

/** retryMs is the pause before a stream resumes after a failure. */
const retryMs = 1000;

/**
 * keepFollowing passes on each event until take returns false, the node refuses, or the signal aborts. It resumes after
 * any other failure, at whichever node the page then reads from. report gets each failure, and undefined once the stream works again.
 */
export async function keepFollowing(request: Source["request"], signal: AbortSignal, take: (e: ServerEvent) => boolean, report: (error: unknown) => void) {
  const source = { request: (last: string) => ({ ...request(last), opened: () => report(undefined) }), last: "" };
  for (; !signal.aborted; await new Promise((done) => setTimeout(done, retryMs))) {
    try {
      for await (const e of events(source, signal)) if (!take(e)) return;
    } catch (error) {
      if (signal.aborted) return;
      report(error);
      if (error instanceof ApiError && error.refused) return;
    }
  }
}
