// Finds the pages that have nothing to show, because the program does not use their feature.
import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { ApiError, access, get, may, token } from "./api";
import { about, health, lab, link, members, methods } from "./cluster";
import type { TaskList } from "./types";

/** recheckMs is the pause before a feature that seemed unused is checked again. */
const recheckMs = 15_000;

type Check = (signal: AbortSignal) => Promise<boolean>;

const hasWorkflows: Check = async (signal) => Boolean((await get<{ workflows: unknown[] | null }>("/v1/workflows", { signal })).workflows?.length);

const hasSubscriptions: Check = async (signal) => Boolean((await get<{ subscriptions: unknown[] | null }>("/v1/subscriptions", { signal })).subscriptions?.length);

const hasTasks: Check = async (signal) => {
  const { kinds } = await get<{ kinds: { tasks?: string[] }[] }>("/v1/kinds", { signal });
  if (kinds.some((k) => k.tasks?.length)) return true;
  // An earlier release of the program, or that of another node, may have started some.
  const list = await get<TaskList>("/v1/tasks", { signal });
  if (list.total === 0 && list.unanswered?.length) throw new Error("some nodes did not answer");
  return list.total > 0;
};

/** useFeature reports whether a page may have data. A check that fails counts as yes. Without a check, the answer is no. */
function useFeature(check: Check | undefined, revision: string): boolean {
  const used = useSignal(false);
  useEffect(() => {
    if (!check) return;
    const control = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const run = async (again: boolean) => {
      let settled = false;
      try {
        if (!again || !document.hidden) settled = used.value = await check(control.signal);
      } catch (error) {
        if (control.signal.aborted) return;
        used.value = true;
        settled = error instanceof ApiError && error.status === 403; // each rejection is an entry of the audit log
      }
      if (!settled && !control.signal.aborted) timer = setTimeout(() => run(true), recheckMs);
    };
    run(false);
    return () => {
      control.abort();
      clearTimeout(timer);
    };
  }, [check, revision]);
  return used.value;
}

/** useUnusedPages returns the names of the pages that the navigation leaves out. */
export function useUnusedPages(): string[] {
  const live = link.value.state === "live" && !lab.value;
  // A restart may bring another program, and a sign-in other permissions.
  const own = members.value.find((m) => m.node_id === about.value?.node_id);
  const revision = `${own?.node_id} ${own?.started} ${token.value}`;
  const workflows = useFeature(live ? hasWorkflows : undefined, revision);
  const tasks = useFeature(live ? hasTasks : undefined, revision);
  // Other roles than admin see only the alerts of subscriptions.
  const subscriptions = useFeature(live && access.value && may("admin") ? hasSubscriptions : undefined, revision);
  const used = {
    workflows,
    tasks: tasks || methods.value.some((m) => m.source === "task"),
    subscriptions: subscriptions || health.value?.alerts?.some((a) => a.name.startsWith("subscription_")),
    chaos: about.value?.chaos,
  };
  return Object.entries(used).flatMap(([name, is]) => (is ? [] : name));
}
