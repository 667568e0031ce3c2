// The way to the simulator: a Web Worker on the site, or the server of 'lab --play'.
import { signal } from "@preact/signals";
import type { Engine, FromWorker, Reply, Request } from "./types";

// The build defines it.
declare const ENGINE: Engine | null;

/** engine is null if the simulator runs in the server. */
export const engine = ENGINE;

/** loaded counts the bytes of the engine that have arrived. */
export const loaded = signal(0);

/** Ask sends one request at a time. It throws if the simulator is gone. */
export type Ask = (request: Request) => Promise<Reply>;

export const connect = (): Ask => (engine ? inWorker(engine) : inServer);

async function inServer(request: Request): Promise<Reply> {
  const response = await fetch("frame", { method: "POST", body: JSON.stringify(request) }).catch(() => undefined);
  if (!response?.ok) throw new Error("'ringmaster lab' does not answer. Start it again, and reload this page.");
  return response.json();
}

function inWorker(e: Engine): Ask {
  const worker = new Worker(e.worker);
  let waiting: { resolve: (reply: Reply) => void; reject: (error: Error) => void } | undefined;
  let failure: Error | undefined;
  const fail = (why: string) => {
    failure = new Error(`The simulator has stopped: ${why}. Reload the page, in a recent browser.`);
    waiting?.reject(failure);
  };
  worker.addEventListener("error", (event) => fail(event.message || "its script did not load"));
  worker.addEventListener("message", ({ data }: MessageEvent<FromWorker>) => {
    if ("loaded" in data) loaded.value = data.loaded;
    else if ("reply" in data) waiting?.resolve(JSON.parse(data.reply));
    else fail(data.failure);
  });
  worker.postMessage(e);
  return (request) =>
    new Promise((resolve, reject) => {
      waiting = { resolve, reject };
      if (failure) reject(failure);
      else worker.postMessage(JSON.stringify(request));
    });
}
