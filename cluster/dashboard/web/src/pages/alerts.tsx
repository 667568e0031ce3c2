import { get, may, polling, query } from "../api";
import { lab } from "../cluster";
import { plural, visible } from "../format";
import { Fix, Panel, Sentence, Status, useLoad, useRefresh } from "../parts";
import { segments } from "../router";
import type { Alert } from "../types";
import type { RunList, Workflow } from "../workflows/types";
import { topicKind } from "./topics";

/** Linked is an alert that may name its own page. */
type Linked = Alert & { link?: [href: string, text: string] };

export const concernsBackups = (a: Alert) => /^(backup|archive)_/.test(a.name);

function linkOf(a: Linked): Linked["link"] {
  if (["failing_work", "overdue_timers", "stalled_sends"].includes(a.name)) return ["/failing", "Show failing work"];
  if (["stuck_tasks", "stalled_tasks"].includes(a.name)) return ["/tasks", "Show tasks"];
  if (a.name.startsWith("subscription_")) return ["/subscriptions", "Show subscriptions"];
  if (a.name === "topics_full") return [`/actors/${topicKind}`, "Show topics"];
  if (concernsBackups(a)) return ["/backups", "Show backups"];
  return a.link;
}

/** AlertLink leads from an alert to the page that helps with it. */
export function AlertLink({ alert }: { alert?: Linked }) {
  const link = alert && linkOf(alert);
  return link && !lab.value && link[0] !== `/${segments.value[0]}` ? <a href={link[0]}>{link[1]}</a> : null;
}

export function Alerts({ of: list = [] }: { of?: Linked[] }) {
  if (list.length === 0) return null;
  return (
    <Panel title="Alerts">
      <ul class="failing alerts">
        {list.map((a) => (
          <li key={a.message}>
            <p>
              <Status level={a.fails_calls ? "bad" : "warn"}><span><Sentence text={visible(a.message)} /></span></Status> <AlertLink alert={a} />
            </p>
            {a.fix && (
              <div class="reason">
                <Fix text={a.fix} />
              </div>
            )}
          </li>
        ))}
      </ul>
    </Panel>
  );
}

/** compensatingMax limits the runs of a workflow that are checked for failing compensations. */
const compensatingMax = 100;

async function alertsOf({ kind, counts, more }: Workflow, signal: AbortSignal): Promise<Linked[]> {
  const alerts: Linked[] = [];
  const add = (name: string, status: string, count: number, incomplete: unknown, noun: string, fix: string) => {
    const message = `workflow ${kind} has ${incomplete ? "at least " : ""}${plural(count, noun)}`;
    if (count > 0) alerts.push({ name, message, fix: `${fix}; see: ringmaster workflow list ${kind} --status ${status}`, link: [`/workflows${query({ kind, status })}`, `Show ${status} runs`] });
  };
  add("parked_runs", "parked", counts?.parked ?? 0, more?.includes("parked"), "parked run", "deploy code that fits");
  if (counts?.compensating && may("read-state", kind)) {
    const page = await get<RunList>(`/v1/workflows/${kind}${query({ status: "compensating", limit: compensatingMax })}`, { signal, headers: polling });
    const failing = page.runs.filter((r) => r.waiting?.some((s) => s.compensates && s.failure));
    add("failing_compensations", "compensating", failing.length, page.next, "failing compensation", "remove the cause, or skip it");
  }
  return alerts;
}

/** useRunAlerts returns the alerts of 'ringmaster status' about runs. Nodes raise none, because only an index knows these runs. */
export function useRunAlerts(): Linked[] {
  const alerts = useLoad("runs", async (signal) => {
    if (lab.value) return [];
    const { workflows } = await get<{ workflows: Workflow[] }>("/v1/workflows?count=true&status=parked,compensating", { signal });
    return (await Promise.all(workflows.map((w) => alertsOf(w, signal)))).flat();
  });
  useRefresh(alerts, 15_000);
  return alerts.data ?? [];
}
