// Loads runs, and knows which actors are runs.
import { signal } from "@preact/signals";
import { useRef } from "preact/hooks";
import { ApiError, get, query } from "../api";
import { type Loaded, useLoad, useRefresh } from "../parts";
import { path } from "../router";
import type { Run, Timeline, Workflow } from "./types";

/** runPath is the API path of a run. */
export function runPath(kind: string, id: string): string {
  // Browsers remove dot segments, even encoded ones.
  if (id === "." || id === "..") throw new ApiError(0, { code: "invalid", message: `browsers cannot request a run with the ID "${id}"; use: ringmaster workflow steps` });
  return `/v1${path("workflows", kind, id)}`;
}

const kinds = signal<string[]>([]);
let asked = false;

/** isRun reports whether an actor is a run. The first call loads the workflows, and its component renders again then. */
export function isRun(kind: string, key: string): boolean {
  if (!asked) {
    asked = true;
    get<{ workflows: Workflow[] }>("/v1/workflows").then(
      (reply) => {
        kinds.value = reply.workflows.map((w) => w.kind);
      },
      () => {
        setTimeout(() => {
          asked = false;
        }, 10_000);
      },
    );
  }
  return kinds.value.includes(kind) && !key.startsWith("schedule:");
}

/** pageOf is the page of an actor given as KIND/KEY. That of a run shows a step, given by name or ID. */
export function pageOf(actor: string, step?: string): string {
  const slash = actor.indexOf("/");
  const [kind, key] = [actor.slice(0, slash), actor.slice(slash + 1)];
  return isRun(kind, key) ? path("workflows", kind, key) + query({ step }) : path("actors", kind, key);
}

const sameJournal = (a: Run, b: Run) => a.startTime === b.startTime && a.round === b.round;

/** readTimeline reads all pages. A journal can have megabytes, so it keeps the old steps before the first open one. */
async function readTimeline(url: string, old: Timeline | undefined, signal: AbortSignal): Promise<Timeline> {
  const open = old?.steps.findIndex((s) => s.status === "open") ?? -1;
  const steps = old?.steps.slice(0, open < 0 ? undefined : open) ?? [];
  let last = old;
  for (;;) {
    const page = await get<Timeline>(url + query({ offset: steps.length || undefined }), { signal });
    // A new round has another journal. A change of the status can change steps that have ended.
    if (last && steps.length > 0 && (!sameJournal(last.info, page.info) || last.info.status !== page.info.status)) steps.length = 0;
    else {
      steps.push(...page.steps);
      if (!page.nextOffset) return { ...page, steps, input: old && sameJournal(old.info, page.info) ? old.input : page.input };
    }
    last = page;
  }
}

/** useTimeline loads a run with its journal, and keeps it current until the run ends. */
export function useTimeline(kind: string, id: string): Loaded<Timeline> {
  const last = useRef<Timeline>(undefined);
  const timeline = useLoad<Timeline>("timeline", async (signal) => {
    last.current = await readTimeline(`${runPath(kind, id)}/timeline`, last.current, signal);
    return last.current;
  });
  const refused = timeline.error instanceof ApiError && [400, 403, 404].includes(timeline.error.status);
  useRefresh(timeline, timeline.data?.info.ended || refused ? undefined : 1000);
  return timeline;
}
