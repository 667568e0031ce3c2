import { useEffect } from "preact/hooks";
import { get, may, post, query } from "../api";
import { health } from "../cluster";
import { number, plural, shell, visible } from "../format";
import { Ago, Empty, Failure, Json, Mark, Panel, Text, cli, confirm, useLoad } from "../parts";
import { parameters, setParameters } from "../router";
import type { Work, WorkList, WorkResult } from "../types";
import { pageOf } from "../workflows/data";
import { FailingTasks, useFailingTasks } from "./tasks";

type Filter = { kind: string; key: string };
type Action = "retry" | "discard";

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
      <List key={query({ kind, key })} filter={{ kind, key }} />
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
  // The stream does not carry the list, but its alert changes with the number of items.
  const alert = health.value?.alerts?.find((a) => a.name === "failing_work")?.message;
  useEffect(list.again, [alert]);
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
        onClick={() => ask(action, w ? one(w) : all(action, filter, total), list.again)}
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
            <button type="button" aria-disabled={list.busy} onClick={list.again}>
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
  parameters: Record<string, string>;
  args: string;
}

const one = (w: Work): Selection => ({ what: describe(w), parameters: { id: w.id }, args: shell(w.id) });

function all(action: Action, { kind, key }: Filter, total: number): Selection {
  return {
    what: `all failing work${kind && ` of the kind ${visible(kind)}`}${key && ` with the key ${visible(key)}`}`,
    note: `The list counted ${plural(total, "item")}. Work that has started to fail since then is included.${action === "discard" ? " So are the sends that wait behind these, if they fail too." : ""}`,
    parameters: { all: "true", kind, key },
    args: kind ? `--all ${shell(key ? `${kind}/${key}` : kind)}` : "--all",
  };
}

/** ask performs an action after its confirmation. */
function ask(action: Action, s: Selection, reload: () => void) {
  confirm({
    title: `${verbs[action]} ${s.what}?`,
    stake: (
      <p>
        {action === "discard" ? "Discarded work will never run. You can't undo this. A periodic timer continues at its next time, and a send ends as rejected." : "The work runs again now. If it fails again, it stays in the list."} {s.note}
      </p>
    ),
    command: cli(`failing ${action} ${s.args}${action === "discard" ? " --yes" : ""}`),
    verb: verbs[action],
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
