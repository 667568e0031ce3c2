// Loads runs, and knows which actors are runs.
import { computed, signal } from "@preact/signals";
import { useRef } from "preact/hooks";
import { ApiError, get, onUserChange, query } from "../api";
import { about, members } from "../cluster";
import { type Loaded, useLoad, useRefresh } from "../parts";
import { path } from "../router";
import type { Run, Step, Timeline, Workflow } from "./types";

/** runPath is the API path of a run. */
export function runPath(kind: string, id: string): string {
  // Browsers remove dot segments, even encoded ones.
  if (id === "." || id === "..") throw new ApiError(0, { code: "invalid", message: `browsers cannot request a run with the ID "${id}"; use: ringmaster workflow steps` });
  return `/v1${path("workflows", kind, id)}`;
}

const kinds = signal<string[]>([]);
/** program changes when the node that the page reads from may run another program, and asked is its value at the last request. */
const program = computed(() => `${about.value?.node_id} ${members.value.find((m) => m.node_id === about.value?.node_id)?.started}`);
let asked = "";
onUserChange(() => {
  kinds.value = [];
  asked = "";
});

export async function loadWorkflows() {
  kinds.value = (await get<{ workflows: Workflow[] }>("/v1/workflows")).workflows.map((w) => w.kind);
}

/** isWorkflow loads the workflows when it needs them, and its component renders again then. */
export function isWorkflow(kind: string): boolean {
  if (asked !== program.value) {
    asked = program.value;
    loadWorkflows().catch(() => setTimeout(() => (asked = ""), 10_000));
  }
  return kinds.value.includes(kind);
}

/** isMapWorker reports whether a key is that of an actor that runs items of a map. */
export const isMapWorker = (key: string) => /^map:[0-9a-f-]{36}:\d+$/.test(key);

export const isRun = (kind: string, key: string) => isWorkflow(kind) && !key.startsWith("schedule:") && !isMapWorker(key);

/** pageOf is the page of an actor given as KIND/KEY. That of a run shows a step, given by name or ID. */
export function pageOf(actor: string, step?: string): string {
  const slash = actor.indexOf("/");
  const [kind, key] = [actor.slice(0, slash), actor.slice(slash + 1)];
  return isRun(kind, key) ? path("workflows", kind, key) + query({ step }) : path("actors", kind, key);
}

const sameJournal = (a: Run, b: Run) => a.startTime === b.startTime && a.round === b.round;

/** The page holds up to stepsMax steps. It takes no earlier one once they have charactersMax as JSON. */
const stepsMax = 1000;
const charactersMax = 4 << 20;

/** newest is a value of the parameter "before" that is above any journal's length. */
const newest = 2 ** 32 - 1;

const sizes = new WeakMap<Step, number>();

/** trimmed drops the oldest steps beyond the limits. full says that no earlier step fits. */
function trimmed(t: Timeline): Timeline & { full: boolean } {
  let [kept, size] = [0, 0];
  for (; kept < Math.min(t.steps.length, stepsMax) && size < charactersMax; kept++) {
    const step = t.steps[t.steps.length - 1 - kept];
    if (!sizes.has(step)) sizes.set(step, JSON.stringify(step).length);
    size += sizes.get(step) ?? 0;
  }
  const dropped = t.steps.length - kept;
  return { ...t, steps: t.steps.slice(dropped), offset: t.offset + dropped, full: kept === stepsMax || size >= charactersMax };
}

/** readSteps reads the newest steps before a position, as many as the page holds. */
async function readSteps(url: string, before: number, signal: AbortSignal): Promise<Timeline> {
  let all = trimmed(await get<Timeline>(url + query({ before, limit: stepsMax }), { signal }));
  while (all.offset > 0 && !all.full) {
    const page = await get<Timeline>(url + query({ input: "false", before: all.offset, limit: stepsMax - all.steps.length }), { signal });
    if (!sameJournal(all.info, page.info)) return readSteps(url, before, signal);
    all = trimmed({ ...all, steps: [...page.steps, ...all.steps], offset: page.offset });
  }
  return all;
}

/** update reads only what may have changed: the steps from the first open one on. It returns nothing if it cannot catch up. */
async function update(url: string, old: Timeline, before: number, signal: AbortSignal): Promise<Timeline | undefined> {
  const open = old.steps.findIndex((s) => s.status === "open");
  const ended = old.steps.slice(0, open < 0 ? undefined : open);
  const offset = old.offset + ended.length;
  const page = await get<Timeline>(url + query({ input: "false", limit: Math.max(1, Math.min(before - offset, stepsMax)), offset }), { signal });
  // A new round has another journal. A change of the status can change steps that have ended.
  if (!sameJournal(old.info, page.info) || old.info.status !== page.info.status) return undefined;
  if (page.nextOffset > 0 && page.nextOffset < before) return undefined;
  return trimmed({ ...page, input: old.input, offset: old.offset, steps: [...ended, ...page.steps].slice(0, before - old.offset) });
}

/** endedMs is the pause between two loads of a run that has ended. It can still be deleted, or started again. */
const endedMs = 15_000;

/** useTimeline loads a run with its newest steps, or those before a position, and keeps them current. */
export function useTimeline(kind: string, id: string, before = newest): Loaded<Timeline> {
  const last = useRef<{ before: number; timeline: Timeline }>(undefined);
  const timeline = useLoad<Timeline>(`timeline ${before}`, async (signal) => {
    const url = `${runPath(kind, id)}/timeline`;
    const updated = last.current?.before === before ? await update(url, last.current.timeline, before, signal) : undefined;
    last.current = { before, timeline: updated ?? (await readSteps(url, before, signal)) };
    return last.current.timeline;
  });
  const refused = timeline.error instanceof ApiError && [400, 403, 404].includes(timeline.error.status);
  useRefresh(timeline, refused ? undefined : timeline.data?.info.ended ? endedMs : 1000);
  return timeline;
}
