import { sleep } from "./attempt.js";

/** How long a request waits for subscriptions, in milliseconds. */
const patience = 3000;

/** The start of a subscription to the events from now on. A node decides when "now" is. */
export class Start {
  /** Whether a request has not waited for it, so that events may be missing. */
  overtaken = false;
  /** Lets requests pass. */
  release!: () => void;
  readonly released = new Promise<void>((resolve) => {
    this.release = resolve;
  });
}

/** Keeps a request behind the pending starts. One that takes too long delays no further requests. */
export async function awaitStarts(pending: Set<Start>, limit: number, signal: AbortSignal | undefined): Promise<void> {
  const starts = [...pending];
  const wait = new AbortController();
  const end = () => wait.abort();
  signal?.addEventListener("abort", end, { signal: wait.signal });
  void Promise.all(starts.map(({ released }) => released)).then(end);
  if (!signal?.aborted) await sleep(Math.min(patience, limit), wait.signal);
  end();
  if (signal?.aborted) return;
  for (const start of starts) start.overtaken ||= pending.delete(start);
}
