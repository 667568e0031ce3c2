import { get, query } from "../api";
import { lab } from "../cluster";
import { number, visible } from "../format";
import { Fix, Panel, Status, useLoad, useRefresh } from "../parts";
import { segments } from "../router";
import type { Alert } from "../types";
import type { Workflow } from "../workflows/types";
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
              <Status level={a.fails_calls ? "bad" : "warn"}>{visible(a.message)}</Status> <AlertLink alert={a} />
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

/** useParkedRuns returns an alert for each workflow with parked runs. Nodes raise none, because only an index knows these runs. */
export function useParkedRuns(): Linked[] {
  const counts = useLoad<{ workflows: Workflow[] }>("parked", async (signal) => (lab.value ? { workflows: [] } : get("/v1/workflows?count=true&status=parked", { signal })));
  useRefresh(counts, 15_000);
  return (counts.data?.workflows ?? []).flatMap(({ kind, counts, more }): Linked[] => {
    const n = counts?.parked;
    if (!n) return [];
    const message = `workflow ${kind} has ${more?.length ? "more than " : ""}${number(n)} parked ${n === 1 ? "run" : "runs"}`;
    return [{ name: "parked_runs", message, link: [`/workflows${query({ kind, status: "parked" })}`, "Show parked runs"] }];
  });
}
