// The application's releases, and the turns of two of them by method.
import { get, query } from "../api";
import { members } from "../cluster";
import { cli } from "../commands";
import { clock, millis, number, shell } from "../format";
import { Command, Empty, Failure, Mark, Panel, Status, Text, useLoad, useRefresh } from "../parts";
import { parameters, setParameters } from "../router";
import { type Column, Table } from "../table";

interface Figures {
  turns: number;
  rejected: number;
  failed: number;
  p50_ms: number;
  p99_ms: number;
}

interface Release extends Figures {
  name: string;
  started: string;
  ended?: string;
  nodes: string[];
}

interface Compared {
  kind: string;
  method: string;
  old: Figures;
  new: Figures;
  change: string;
}

interface View {
  releases: Release[];
  old: string;
  new: string;
  methods: Compared[];
  missing: string[];
}

/** running returns the releases of the members that are up. */
export const running = () => [...new Set(members.value.flatMap((m) => (m.state === "alive" && m.release ? [m.release] : [])))].sort();

export const Unanswered = ({ nodes, what }: { nodes?: string[]; what: string }) =>
  nodes?.length ? (
    <p class="incomplete">
      <Mark level="warn" /> {what} lacks {nodes.join(", ")}, which did not answer.
    </p>
  ) : null;

const share = (part: number, f: Figures) => (100 * part) / Math.max(f.turns, 1);
const percent = (n: number) => (n > 0 && n < 0.1 ? "<0.1%" : `${Number(n.toFixed(1))}%`);

function Comparison({ view }: { view: View }) {
  const column = (title: string, value: (f: Figures) => number, format: (n: number) => string, minor = true): Column<Compared> => {
    const text = (f: Figures) => (f.turns > 0 ? format(value(f)) : "–");
    const cell = (m: Compared) => <>{view.old && <span class="before">{text(m.old)} → </span>}{text(m.new)}</>;
    return { title, number: true, minor, sort: (m) => value(m.new), cell };
  };
  const choice = (label: string, side: "old" | "new") => (
    <label>
      {label}
      <select value={view[side]} onChange={(e) => setParameters({ [side]: e.currentTarget.value })}>
        {view.releases.map((r) => (
          <option key={r.name}>{r.name}</option>
        ))}
      </select>
    </label>
  );
  return (
    <Panel title="Turns by method">
      {view.releases.length > 1 && (
        <div class="filters compared">
          {choice("Old release", "old")}
          {choice("New release", "new")}
        </div>
      )}
      <Table
        label="Turns by method"
        rows={view.methods}
        id={(m) => `${m.kind}.${m.method}`}
        empty="These releases have run no turn."
        columns={[
          { title: "Method", wide: true, sort: (m) => `${m.kind}.${m.method}`, cell: (m) => <Text of={`${m.kind}.${m.method}`} /> },
          { title: "Change", cell: (m) => m.change && <Status level={m.change === "fails more" ? "bad" : "warn"}>{m.change}</Status> },
          column("Turns", (f) => f.turns, number),
          column("Failed", (f) => share(f.failed, f), percent, false),
          column("Rejected", (f) => share(f.rejected, f), percent),
          column("Handler p50", (f) => f.p50_ms, millis),
          column("Handler p99", (f) => f.p99_ms, millis),
        ]}
      />
      <p class="hint">These figures don't show wrong results. With the fixed program, this command lists the actors that got them:</p>
      <Command text={cli(`actor undo KIND --release ${shell(view.new)} --if-different --dry-run`)} />
    </Panel>
  );
}

export function Releases() {
  const url = `/v1/releases${query({ old: parameters.value.old, new: parameters.value.new })}`;
  const loaded = useLoad<View>(url, (signal) => get(url, { signal }));
  useRefresh(loaded, 5000);
  const view = loaded.data;
  return (
    <>
      <h1 tabIndex={-1}>Releases</h1>
      {loaded.error !== undefined ? <Failure error={loaded.error} /> : !view && <Empty>Loading…</Empty>}
      <Unanswered nodes={view?.missing} what="This page" />
      {view && (
        <>
          <Panel title="Recent releases">
            <Table
              label="Recent releases"
              rows={view.releases}
              id={(r) => r.name}
              empty="No node has a release."
              columns={[
                { title: "Release", cell: (r) => <a href={`/releases${query({ new: r.name })}`}><Text of={r.name} /></a> },
                { title: "Started", minor: true, cell: (r) => clock(r.started) },
                { title: "Nodes", wide: true, cell: (r) => <Text of={r.ended ? `none since ${clock(r.ended)}` : r.nodes.join(", ")} /> },
                { title: "Turns", number: true, minor: true, cell: (r) => number(r.turns) },
                { title: "Failed", number: true, cell: (r) => (r.turns ? percent(share(r.failed, r)) : "–") },
              ]}
            />
          </Panel>
          <Comparison view={view} />
        </>
      )}
    </>
  );
}
