import { useSignal } from "@preact/signals";
import { get, may, polling, query } from "../api";
import { cli } from "../commands";
import { clock, number, plural, shell } from "../format";
import { Ago, Command, Empty, Failure, Mark, Panel, Text, useLoad, useRefresh } from "../parts";
import { go, parameters, path, setParameters } from "../router";
import { type Column, Table } from "../table";
import { Attributes, hasAttributes } from "../workflows/attributes";
import { instant } from "../workflows/axis";
import type { Run, RunList, RunStatus, Workflow } from "../workflows/types";
import { RunState, Wait, elapsed, levels, spaced, statuses, titled } from "../workflows/words";
import { local } from "./history";

const ages: [string, string][] = [
  ["", "at any time"],
  ["15m", "in the last 15 minutes"],
  ["1h", "in the last hour"],
  ["24h", "in the last 24 hours"],
  ["168h", "in the last 7 days"],
];

type Filter = { status: string; since: string; before: string; attribute: string };

export function Workflows() {
  // Counting asks all partitions. The names come first, so that the list doesn't wait for it, or fail with it.
  const names = useLoad<{ workflows: Workflow[] }>("workflows", (signal) => get("/v1/workflows", { signal }));
  const counts = useLoad<{ workflows: Workflow[] }>("counts", (signal) => get("/v1/workflows?count=true", { signal }));
  useRefresh(counts, 10_000);
  const workflows = (counts.data ?? names.data)?.workflows;
  const { kind = workflows?.[0]?.kind, status = "", since = "", before = "", attribute = "" } = parameters.value;
  const uncounted = workflows?.find((w) => w.count_error);
  const error = names.error ?? counts.error;
  return (
    <>
      <h1 tabIndex={-1}>Workflows</h1>
      {!workflows && error === undefined && <Empty>Loading…</Empty>}
      {error !== undefined && <Failure error={error} />}
      {workflows?.length === 0 && <Empty>This node's program has no workflow. Define one with workflow.Define, and register it like a behavior.</Empty>}
      {workflows && workflows.length > 0 && (
        <Panel title="Runs by status" class="counts">
          <Table label="Workflows" rows={workflows} id={(w) => w.kind} selected={kind} empty="" columns={countColumns} />
          {uncounted && (
            <p class="incomplete more">
              <Mark level="warn" /> The runs of <Text of={uncounted.kind} /> could not be counted: <Text of={uncounted.count_error ?? ""} />
            </p>
          )}
        </Panel>
      )}
      {kind && (
        <>
          <Filters kind={kind} filter={{ status, since, before, attribute }} />
          <Runs key={query({ kind, status, since, before, attribute })} kind={kind} filter={{ status, since, before, attribute }} />
        </>
      )}
    </>
  );
}

const countColumns: Column<Workflow>[] = [
  { title: "Workflow", wide: true, sort: (w) => w.kind, cell: (w) => <a href={`/workflows${query({ kind: w.kind })}`}><Text of={w.kind} /></a> },
  ...statuses.map((s) => ({
    title: titled(s),
    number: true,
    minor: !["running", "parked", "failed"].includes(s),
    sort: (w: Workflow) => w.counts?.[s] ?? 0,
    cell: (w: Workflow) => <Count of={w} status={s} />,
  })),
];

function Count({ of: w, status }: { of: Workflow; status: RunStatus }) {
  const count = w.counts?.[status];
  if (!count) return <span class="hint">{w.counts ? 0 : "–"}</span>;
  const text = number(count) + (w.more?.includes(status) ? "+" : "");
  return (
    <a href={`/workflows${query({ kind: w.kind, status })}`} aria-label={`${text} ${spaced(status)}: ${w.kind}`}>
      {levels[status] === "warn" && <Mark level="warn" />} {text}
    </a>
  );
}

function Filters({ kind, filter: { status, since, before, attribute } }: { kind: string; filter: Filter }) {
  const id = useSignal("");
  const listed = ages.some(([age]) => age === since) && !before;
  const moment = (label: string, name: string, value: string) => (
    <label>
      {label}
      <input type="datetime-local" step="1" value={local(value)} onChange={(e) => setParameters({ kind, [name]: e.currentTarget.value && new Date(e.currentTarget.value).toISOString() })} />
    </label>
  );
  return (
    <form
      class="filters"
      role="search"
      onSubmit={(e) => {
        e.preventDefault();
        if (id.value) go(location.pathname.replace(/\/$/, "") + path(kind, id.value));
      }}
    >
      <label>
        Status
        <select value={status} onChange={(e) => setParameters({ kind, status: e.currentTarget.value })}>
          <option value="">any status</option>
          <option value="open">open (not ended)</option>
          {statuses.map((s) => (
            <option key={s} value={s}>
              {spaced(s)}
            </option>
          ))}
        </select>
      </label>
      <label>
        Started
        <select value={listed ? since : "custom"} onChange={(e) => setParameters({ kind, since: e.currentTarget.value === "custom" ? new Date(Date.now() - 3_600_000).toISOString() : e.currentTarget.value, before: "" })}>
          {ages.map(([age, text]) => (
            <option key={age} value={age}>
              {text}
            </option>
          ))}
          <option value="custom">from … to …</option>
        </select>
      </label>
      {!listed && moment("From", "since", since)}
      {!listed && moment("To", "before", before)}
      {may("read-state") && (
        <label class="grow">
          Attribute
          <input key={attribute} type="search" placeholder="name=value" defaultValue={attribute} spellcheck={false} autocomplete="off" dir="auto" onChange={(e) => setParameters({ kind, attribute: e.currentTarget.value })} />
        </label>
      )}
      <label class="grow">
        Run ID
        <input
          type="search"
          placeholder="exact ID"
          spellcheck={false}
          autocomplete="off"
          dir="auto"
          onInput={(e) => {
            id.value = e.currentTarget.value;
          }}
        />
      </label>
      <button type="submit">Open run</button>
    </form>
  );
}

const pageSize = 50;

function Runs({ kind, filter }: { kind: string; filter: Filter }) {
  // The tokens of the pages up to the current one. One page at a time stays current at a fixed cost.
  const pages = useSignal<string[]>([]);
  const after = pages.value.at(-1);
  const url = `/v1${path("workflows", kind)}${query({ ...filter, limit: pageSize, after })}`;
  const list = useLoad<RunList>(url, (signal) => get(url, { signal, headers: polling }));
  useRefresh(list, 3000);
  const next = list.data?.next;
  const turn = (label: string, to: string[]) => (
    <button
      type="button"
      onClick={() => {
        pages.value = to;
      }}
    >
      {label}
    </button>
  );
  const none = query(filter) || after ? "No run matches this filter." : (
    <>
      <p>This workflow has no run. Runs that have ended are deleted after their retention time. To start one:</p>
      <Command text={cli(`workflow start ${shell(`${kind}/ID`)} '{}'`)} />
    </>
  );
  return (
    <Panel title={<>Runs of <Text of={kind} /></>} class="runs" aside={after ? `page ${pages.value.length + 1}` : "newest first"}>
      {list.error !== undefined && <Failure error={list.error} />}
      {!list.data && list.busy && <Empty>Loading…</Empty>}
      {list.data && <Table label="Runs" rows={list.data.runs} id={(r) => r.id} empty={none} columns={runColumns(kind)} hidden={[...(may("read-state") ? [] : ["Details", "Steps", "Version", "Duration"]), ...(list.data.runs.some(hasAttributes) ? [] : ["Attributes"])]} />}
      {(after || next) && (
        <p class="actions more">
          {after && turn("Newer", pages.value.slice(0, -1))}
          {next && turn("Older", [...pages.value, next])}
        </p>
      )}
    </Panel>
  );
}

const runColumns = (kind: string): Column<Run>[] => [
  { title: "Run", cell: (r) => <a href={path("workflows", kind, r.id)}><Text of={r.id} /></a> },
  { title: "Status", cell: (r) => <RunState of={r.status} /> },
  { title: "Details", wide: true, minor: true, cell: (r) => <Details of={r} /> },
  { title: "Attributes", minor: true, cell: (r) => <Attributes kind={kind} of={r} most={2} /> },
  { title: "Steps", number: true, minor: true, cell: (r) => number(r.steps) },
  { title: "Version", number: true, minor: true, cell: (r) => r.version || "–" },
  { title: "Duration", number: true, minor: true, cell: (r) => (r.endTime ? elapsed(instant(r.endTime) - instant(r.startTime)) : r.ended ? "–" : <Ago time={r.startTime} />) },
  { title: "Started", number: true, cell: (r) => clock(r.startTime) },
];

/** Details says why a run is parked or fails, or else what it waits for. */
function Details({ of: r }: { of: Run }) {
  const waits = r.waiting ?? [];
  const [step, why] = r.parked ? [r.parked.step, r.parked.reason] : [r.failure?.step, r.failure?.message || r.failure?.code];
  if (why) return <Text of={step ? `${step}: ${why}` : why} class="reason" />;
  if (r.signalsUnreceived) return <span class="reason">{plural(r.signalsUnreceived, "signal")} not received</span>;
  if (waits.length === 0) return null;
  return (
    <span class="reason">
      waiting for <Wait of={waits[0]} />
      {waits.length > 1 && ", and more"}
    </span>
  );
}
