import type { ComponentChildren } from "preact";
import { get, may, post, query } from "../api";
import { cli } from "../commands";
import { number, plural, shell, visible } from "../format";
import { Ago, Empty, Failure, Json, Mark, Needs, Panel, Text, confirm, useLoad, useRefresh } from "../parts";
import { parameters, setParameters } from "../router";
import type { Work, WorkList, WorkResult } from "../types";
import { isWorkflow, pageOf } from "../workflows/data";
import { FailingTasks, useFailingTasks } from "./tasks";

type Filter = { kind: string; key: string };
type Action = "retry" | "discard";

/** refreshMs is the pause between two loads. Each one asks every partition. */
const refreshMs = 2000;

const verbs: Record<Action, string> = { retry: "Retry", discard: "Discard" };

export function FailingWork() {
  const kind = parameters.value.kind ?? "";
  const key = (kind && parameters.value.key) || "";
  const field = (label: string, name: string, value: string) => (
    <label class="grow">
      {label}
      <input type="search" value={value} spellcheck={false} autocomplete="off" dir="auto" placeholder={`any ${name}`} onInput={(e) => setParameters({ [name]: e.currentTarget.value })} />
    </label>
  );
  return (
    <>
      <h1 tabIndex={-1}>Failing work</h1>
      <form class="filters" role="search" onSubmit={(e) => e.preventDefault()}>
        {field("Kind", "kind", kind)}
        {kind && field("Key", "key", key)}
      </form>
      {may("read-state", kind || undefined) ? <List key={query({ kind, key })} filter={{ kind, key }} /> : <Needs permission="read_state">Listing failing work</Needs>}
    </>
  );
}

function List({ filter }: { filter: Filter }) {
  const filtered = Boolean(filter.kind || filter.key);
  const list = useLoad<WorkList>("work", async (signal) => {
    // Typing a filter sends one request, not one per letter.
    await new Promise((done) => setTimeout(done, filtered ? 250 : 50));
    signal.throwIfAborted();
    return get(`/v1/failing${query(filter)}`, { signal });
  });
  useRefresh(list, refreshMs);
  const tasks = useFailingTasks(filter);
  const noTasks = tasks.data?.total === 0 && !tasks.data.unanswered && tasks.error === undefined;
  const nothing = filtered ? "No failing work matches this kind and key." : noTasks ? "No timer, send or task is failing." : "No command of a timer, send or task is failing.";
  const total = list.data?.total ?? 0;
  const work = list.data?.work ?? [];
  const gap = list.data && incomplete(list.data);
  const buttons = (w?: Work) =>
    may("operate") &&
    (["retry", "discard"] as const).map((action) => (
      <button
        key={action}
        type="button"
        class={action === "discard" ? "danger" : undefined}
        aria-label={w && `${verbs[action]} ${describe(w)}`}
        onClick={() => ask(action, w ? one(w) : all(filter, total, work), list.again)}
      >
        {verbs[action]}
        {!w && " all"}
      </button>
    ));
  return (
    <>
      <Panel
        title={list.data ? plural(total, "item") : "Timers, sends and tasks"}
        aside={
          <span class="actions">
            <button type="button" onClick={list.again}>
              Refresh
            </button>
            {total > 0 && buttons()}
          </span>
        }
      >
        {list.error !== undefined && <Failure error={list.error} />}
        {gap && (
          <p class="incomplete">
            <Mark level="warn" /> The list is incomplete. {gap}
          </p>
        )}
        {!list.data && list.busy && <Empty>Loading…</Empty>}
        {list.data && total === 0 && !gap && list.error === undefined && <Empty>{nothing}</Empty>}
        <ul class="failing work">
          {work.map((w) => (
            <li key={w.id}>
              <Item of={w} />
              <span class="actions">{buttons(w)}</span>
            </li>
          ))}
        </ul>
        {total > work.length && <p class="hint">These are the oldest {number(work.length)}. Filter by kind and key to see others.</p>}
      </Panel>
      <FailingTasks of={tasks} />
    </>
  );
}

function Item({ of: w }: { of: Work }) {
  return (
    <div>
      <p>
        <Mark level="warn" />
        <a href={pageOf(w.actor)}>
          <Text of={w.actor} />
        </a>
        <Text of={w.method} />
        <span class="count">
          {w.type} {w.name && w.type === "send" && "from "}
          {w.name && <Text of={w.name} />} · {plural(w.attempts, "attempt")} · failing for <Ago time={w.since} /> · <code>{w.id}</code>
        </span>
      </p>
      <p class="reason">
        <bdi>{visible(w.reason)}</bdi>
      </p>
      {w.needs_program && <p class="reason">It waits for another version of the program.</p>}
      {Boolean(w.behind) && <p class="reason">It holds back {plural(w.behind ?? 0, "later send")}.</p>}
      {w.request !== undefined && (
        <details>
          <summary>Request</summary>
          <Json of={w.request} label={`request of ${w.id}`} />
        </details>
      )}
    </div>
  );
}

const describe = (w: Work) => `the ${w.type} ${w.method} ${w.type === "send" ? "to" : "of"} ${visible(w.actor)}`;

/** Selection is the work that an action applies to, for the dialog, the API and the terminal. */
interface Selection {
  what: string;
  note?: string;
  discardNote?: string;
  /** warning is set if a discard would strand workflow runs, or might. */
  warning?: ComponentChildren;
  parameters: Record<string, string>;
  args: string;
}

/** runMethods deliver the work of runs. They and the timer "wake" identify a run while the program lacks its workflow. */
const runMethods = ["StepEnded", "ChildEnded", "MapItemReturned", "MapItemEnded"];

const ofRun = (w: Work) => isWorkflow(w.actor.split("/")[0]) || runMethods.includes(w.method) || Boolean(w.needs_program && w.method === "Wake" && w.name === "wake");

const RunWarning = ({ children }: { children: ComponentChildren }) => (
  <p>
    <b>Don't discard a workflow run's work.</b> {children} The run is not told, and keeps waiting for it. Deploy a program that can run the work, or force the run's cancellation. If you discard it anyway, the run's page shows how to repair the run.
  </p>
);

const one = (w: Work): Selection => ({
  what: describe(w),
  warning: ofRun(w) && <RunWarning><Text of={w.actor} /> belongs to a workflow.</RunWarning>,
  parameters: { id: w.id },
  args: shell(w.id),
});

function all({ kind, key }: Filter, total: number, listed: Work[]): Selection {
  const runs = listed.filter(ofRun).length;
  const count = runs > 0 ? `${number(runs)} of the listed items ${runs === 1 ? "belongs" : "belong"} to workflows.` : "The items beyond the list may belong to workflows.";
  return {
    warning: (runs > 0 || total > listed.length) && <RunWarning>{count}</RunWarning>,
    what: `all failing work${kind && ` of the kind ${visible(kind)}`}${key && ` with the key ${visible(key)}`}`,
    note: `The list counted ${plural(total, "item")}. Work that has started to fail since then is included.`,
    discardNote: "So are the sends that wait behind these, if they fail too.",
    parameters: { all: "true", kind, key },
    args: kind ? `--all ${shell(key ? `${kind}/${key}` : kind)}` : "--all",
  };
}

/** ask performs an action after its confirmation. */
function ask(action: Action, s: Selection, reload: () => void) {
  const warning = action === "discard" && s.warning;
  confirm({
    title: `${verbs[action]} ${s.what}?`,
    instead: warning ? { verb: "Retry instead", act: () => ask("retry", s, reload) } : undefined,
    stake: (
      <>
        {warning}
        <p>
          {action === "discard" ? "Discarded work will never run. You can't undo this. A periodic timer continues at its next time, and a send ends as rejected." : "The work runs again now. If it fails again, it stays in the list."} {s.note} {action === "discard" && s.discardNote}
        </p>
      </>
    ),
    command: cli(`failing ${action} ${s.args}${action === "discard" ? " --yes" : ""}`),
    verb: warning ? "Discard anyway" : verbs[action],
    dangerous: action === "discard",
    // A request that fails may have changed some partitions, so the list reloads in any case.
    run: async () => outcome(await post<WorkResult>(`/v1/failing/${action}${query(s.parameters)}`).finally(reload)),
  });
}

const incomplete = (l: WorkList) => (l.unanswered?.length ? `${plural(l.unanswered.length, "partition")} did not answer: ${visible(l.problem ?? "")}` : "");

function outcome(r: WorkResult): string {
  const counts: [number | undefined, string][] = [
    [r.succeeded, "succeeded"],
    [r.discarded, "discarded"],
    [r.failed, "failed again"],
    [r.pending, "still pending"],
    [r.not_found?.length, "not found among the failing work"],
  ];
  const parts = counts.filter(([n]) => n).map(([n, what]) => `${number(n)} ${what}`);
  const known = parts.length > 0 ? `${parts.join(", ")}.` : "";
  const gap = incomplete(r);
  return gap ? `${known} Some results are unknown. ${gap}`.trim() : known || "No failing work matched. Nothing changed.";
}
