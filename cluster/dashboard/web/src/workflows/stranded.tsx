// Finds the steps of a run that wait for work which no longer exists, because an operator has discarded it.
import { useRef } from "preact/hooks";
import { actorPath, get, may, query } from "../api";
import { now } from "../cluster";
import { shell } from "../format";
import { Command, useLoad, useRefresh } from "../parts";
import type { Actor, TaskList } from "../types";
import { type Subject, command, mayChange, restoreTimer } from "./actions";
import { runPath } from "./data";
import { StepActions, StepLink } from "./step";
import type { Run, Step } from "./types";

export type Loss = "task" | "timer" | "child" | "reply";

/** Work is on its way for up to graceMs. Each check covers up to checkedMax steps, and is repeated after checkMs. */
const [graceMs, checkedMax, checkMs] = [3000, 8, 2000];

/** suspicion returns what a step may have lost. */
function suspicion(s: Step, hasTask: boolean): Loss | undefined {
  const old = (time: string) => now.peek() - Date.parse(time) > graceMs;
  if (s.status !== "open" || !old(s.startTime)) return undefined;
  if (s.dueTime) return old(s.dueTime) ? "timer" : undefined;
  if (s.type === "task") return hasTask ? undefined : "task";
  return s.type === "child" ? "child" : s.type === "call" ? "reply" : undefined;
}

/** isLost asks the cluster. Without a complete answer, or the permission to ask, nothing counts as lost. */
async function isLost(loss: Loss, kind: string, id: string, s: Step, signal: AbortSignal): Promise<boolean> {
  if (loss === "task") {
    const list = may("view") ? await get<TaskList>(`/v1/tasks${query({ kind, key: id, limit: 1000 })}`, { signal }) : undefined;
    return list !== undefined && !list.unanswered?.length && list.total === list.tasks.length && !list.tasks.some((t) => t.id === s.id);
  }
  if (!may("read-state", kind) || (s.kind && !may("read-state", s.kind))) return false;
  const actor = (kind: string, key: string) => get<Actor>(actorPath(kind, key), { signal });
  if (loss === "timer") return (await actor(kind, id)).timers.length === 0;
  if (loss === "child" && !(await get<Run>(runPath(s.kind, s.key), { signal })).ended) return false;
  const sendsTo = (a: Actor, to: string) => a.locked || (a.sends_total ?? 0) > (a.sends?.length ?? 0) || a.sends?.some((send) => send.to === to);
  if (sendsTo(await actor(kind, id), `${s.kind}/${s.key}`)) return false;
  const other = await actor(s.kind, s.key);
  // A child keeps its watchers while it can't tell them, and tries again later.
  const willTell = loss === "child" && (other.state as { watchers?: unknown[] } | undefined)?.watchers?.length;
  return !willTell && !sendsTo(other, `${kind}/${id}`);
}

/** useStranded returns the losses by the IDs of their steps. Two checks in a row must find one, because the answers are not of one moment. */
export function useStranded(kind: string, info: Run, steps: Step[], tasks: Map<string, unknown>): Map<string, Loss> {
  const earlier = useRef(new Set<string>());
  const open = !info.ended && info.status !== "parked";
  const suspects = new Map(open ? steps.flatMap((s) => [suspicion(s, tasks.has(s.id))].flatMap((loss) => (loss ? [[s, loss] as const] : []))) : []);
  const found = useLoad("stranded", async (signal) => {
    const lost = new Set<string>();
    for (const [s, loss] of [...suspects].slice(0, checkedMax)) {
      if (await isLost(loss, kind, info.id, s, signal).catch(() => false)) lost.add(`${s.id} ${loss}`);
    }
    const twice = new Set([...lost].filter((key) => earlier.current.has(key)));
    earlier.current = lost;
    return twice;
  });
  useRefresh(found, open ? checkMs : undefined);
  return new Map([...suspects].filter(([s, loss]) => found.data?.has(`${s.id} ${loss}`)).map(([s, loss]) => [s.id, loss]));
}

const causes: Record<Loss, string> = {
  task: "No node has its task. Retry the step to start the task again.",
  timer: "It is overdue, and the run has no timer. Retry the run to set the timer again.",
  child: "Its child has ended, but the run was not told. Cancel the run.",
  reply: "Neither its call nor the reply is on its way. Force a cancellation, then skip the step; the call is not compensated.",
};

/** Stranded explains a loss, and offers its repair. */
export const Stranded = ({ run, step, loss }: { run: Subject; step: Step; loss: Loss }) => (
  <div class="retrying">
    <p>
      <b>Step <StepLink name={step.name} /> is stranded.</b> {causes[loss]} <span class="hint">This happens when the run's failing work is discarded.</span>
    </p>
    {loss === "task" && <StepActions run={run} step={step} />}
    {loss === "timer" && mayChange(run) && (
      <span class="actions">
        <button type="button" onClick={() => restoreTimer(run)}>
          Retry now
        </button>
      </span>
    )}
    {loss === "reply" && (
      <div>
        <Command text={command("cancel", run, " --force --yes")} />
        <Command text={command("retry", run, ` --skip --step ${shell(step.name)} --yes`)} />
      </div>
    )}
  </div>
);
