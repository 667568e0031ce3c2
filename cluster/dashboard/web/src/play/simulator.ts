// The way to the simulator: a Web Worker on the site, or the server of 'lab --play'.
import { signal } from "@preact/signals";
import type { Cause, Engine, FromWorker, Reply, Request } from "./types";

// The build defines it.
declare const ENGINE: Engine | null;

/** engine is null if the simulator runs in the server. */
export const engine = ENGINE;

/** loaded counts the bytes of the engine that have arrived. */
export const loaded = signal(0);

/** stalled is set while the download has made no progress for stallMs. */
export const stalled = signal(false);
const stallMs = 10_000;

/** Ask sends one request at a time. It throws if the simulator is gone. */
export type Ask = (request: Request) => Promise<Reply>;

export const connect = (): Ask => (engine ? inWorker(engine) : inServer);

async function inServer(request: Request): Promise<Reply> {
  const response = await fetch("frame", { method: "POST", body: JSON.stringify(request) }).catch(() => undefined);
  if (!response?.ok) throw new Error("'ringmaster lab' does not answer. Start it again, and reload this page.");
  return response.json();
}

function explain(cause: Cause, detail: string): string {
  if (cause === "download") return "The simulator's download has failed. Check your connection, and reload the page.";
  const why = detail.replace(/\.$/, "");
  if (cause === "browser") return `This browser can't run the simulator: ${why}. Use a recent one.`;
  return `The simulator has stopped: ${why}. Reload the page.`;
}

function inWorker(e: Engine): Ask {
  const worker = new Worker(e.worker);
  let waiting: { resolve: (reply: Reply) => void; reject: (error: Error) => void } | undefined;
  let failure: Error | undefined;
  let stall: ReturnType<typeof setTimeout> | undefined;
  const progress = (bytes: number) => {
    loaded.value = bytes;
    stalled.value = false;
    clearTimeout(stall);
    if (bytes >= e.bytes) return;
    stall = setTimeout(() => {
      stalled.value = true;
    }, stallMs);
  };
  const fail = (cause: Cause, detail: string) => {
    failure = new Error(explain(cause, detail));
    waiting?.reject(failure);
  };
  // The event of a script that did not load has no message.
  worker.addEventListener("error", (event) => fail(event.message ? "browser" : "download", event.message));
  worker.addEventListener("message", ({ data }: MessageEvent<FromWorker>) => {
    if ("loaded" in data) progress(data.loaded);
    else if ("reply" in data) waiting?.resolve(JSON.parse(data.reply));
    else fail(data.cause, data.failure);
  });
  progress(0);
  worker.postMessage(e);
  return (request) =>
    new Promise((resolve, reject) => {
      waiting = { resolve, reject };
      if (failure) reject(failure);
      else worker.postMessage(JSON.stringify(request));
    });
}
