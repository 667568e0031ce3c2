import { useSignal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import { get, query } from "../api";
import { about, failover, lab, members, partitions, rates } from "../cluster";
import { bytes, clock, millis, number, plural } from "../format";
import { type Group, groupOf, groups, masterships } from "../groups";
import { Ago, Choice, Empty, Fact, Failure, Panel, Status, useLoad, type Level } from "../parts";
import { Ring, type View, colorOf, levelOf } from "../ring";
import { parameters, path, setParameters } from "../router";
import { type Column, Table } from "../table";
import type { Failover, Partition } from "../types";

const replicasOf = (p: Partition) => p.replicas.filter((r) => r.node !== p.master);

/** describe is a partition in one sentence, for screen readers. During a replay, past has the masters that the ring shows. */
function describe(id: number, past?: string[]): string {
  if (past) return `${id}: master ${past[id] || "none"}`;
  const p = partitions.value[id];
  if (!p) return `${id}`;
  return `${id}: master ${p.master || "none"}, replicas on ${replicasOf(p).map((r) => (r.up ? r.node : `${r.node} (down)`)).join(", ") || "no other node"}, ${p.state}`;
}

const Dot = ({ node }: { node: string }) => <i class={`dot ${colorOf(node)}`} aria-hidden="true" />;

const NodeLink = ({ name }: { name: string }) =>
  name ? (
    <a href={path("nodes", name)}>
      <Dot node={name} />
      <bdi>{name}</bdi>
    </a>
  ) : (
    <>none</>
  );

export const PartitionState = ({ of: p }: { of: Partition }) => <Status level={levelOf(p.state)}>{p.state}</Status>;

/** Part is a group or a partition. */
type Part = Partition & { last?: number };

const sizeOf = (p: Part) => (p.last ?? p.id) - p.id + 1;
const rateOf = (p: Part) => rates.value.slice(p.id, p.id + sizeOf(p)).reduce((sum, r) => sum + r, 0);
const rangeOf = (p: Part) => (p.id === 0 ? "0 (ring table)" : sizeOf(p) > 1 ? `${p.id}–${p.last}` : `${p.id}`);

/** selection are the parameters that select a group or a partition. A group of one is its partition. */
const selection = (p?: Part) => (p && sizeOf(p) > 1 ? { group: p.id, partition: "" } : { group: "", partition: p?.id });
const linkTo = (p?: Part) => `/ring${query({ ...parameters.value, ...selection(p) })}`;

function Details({ p, group }: { p: Part; group: Group }) {
  const whole = sizeOf(p) > 1;
  return (
    <Panel title={whole ? `Group ${p.id}` : p.id === 0 ? "Partition 0 (ring table)" : `Partition ${p.id}`} aside={<PartitionState of={p} />}>
      <dl class="facts">
        {whole && <Fact name="Partitions">{rangeOf(group)}</Fact>}
        {!whole && sizeOf(group) > 1 && (
          <Fact name="Group">
            <a href={linkTo(group)}>{group.id}</a>
          </Fact>
        )}
        <Fact name="Master">
          <NodeLink name={p.master} />
        </Fact>
        <Fact name="Term">{p.term}</Fact>
        <Fact name="Calls">{number(rateOf(p))}/s</Fact>
        <Fact name="Size">{bytes(p.bytes)}</Fact>
      </dl>
      <ul class="replicas" aria-label="Replicas">
        {p.replicas.map((r) => (
          <li key={r.node}>
            <NodeLink name={r.node} />
            <span>{r.node === p.master ? "master" : r.role || "starting"}</span>
            {!r.up && <Status level="bad">unreachable</Status>}
            {r.arriving && <Status level="note">arriving</Status>}
            {r.leaving && <Status level="note">leaving</Status>}
          </li>
        ))}
      </ul>
      {(p.move_reason || p.step || (p.target?.length ?? 0) > 0) && (
        <p class="move">
          <Status level="note">Moving to {p.target?.join(", ")}</Status> {p.move_reason} {p.step} {p.move_since && <>(<Ago time={p.move_since} />)</>}
        </p>
      )}
      <p class="links">
        <a href={`/history?partition=${p.id}`}>Its history</a>
      </p>
    </Panel>
  );
}

interface Change {
  time: string;
  partition: number;
  from: string;
  to: string;
}

/**
 * mastersAt returns the masters at a past time. It reverts all later changes. After the failure
 * of a node, its partitions have no master until they elect another one.
 */
function mastersAt(current: string[], changes: Change[], time: number, failed: string, since: number): string[] {
  const masters = current.slice();
  for (let i = changes.length - 1; i >= 0; i--) {
    const c = changes[i]!;
    if (Date.parse(c.time) <= time) break;
    masters[c.partition] = c.from;
  }
  return time < since ? masters : masters.map((m) => (m === failed ? "" : m));
}

// Nodes record masterships in steps of this length.
const stepMillis = 50;

/** span returns when a failed node lost its masterships, and when the last of them had a new master. */
function span(f: Failover | null, changes: Change[]): { since: number; until: number } {
  const began = f ? Date.parse(f.started) : 0;
  const end = began + (f?.duration_ms ?? 0);
  const times = changes.filter((c) => c.from === f?.node && c.to && Date.parse(c.time) <= end + 1000).map((c) => Date.parse(c.time));
  return { since: Math.min(began, ...times.map((t) => t - stepMillis)), until: Math.max(end, ...times) };
}

/** Replay controls the time that the ring shows. */
function Replay({ show }: { show: (masters: string[] | undefined) => void }) {
  const f = failover.value;
  const began = f ? Date.parse(f.started) : 0;
  const loaded = useLoad(`replay ${began}`, async (signal) => {
    const { changes } = await get<{ changes: Change[] }>(`/v1/masterships${query({ since: new Date(began - 5000).toISOString() })}`, { signal });
    return { changes, current: partitions.peek().map((p) => p?.master ?? "") };
  });
  const at = useSignal(-300);
  const playing = useSignal(true);
  const slow = useSignal<"0.2" | "1">("0.2");
  const changes = loaded.data?.changes;
  const { since, until } = span(f, changes ?? []);
  const length = until - since + 700;
  const masters = mastersAt(loaded.data?.current ?? [], changes ?? [], since + at.value, f?.node ?? "", since);
  useEffect(() => {
    if (changes) show(masters);
  }, [changes, at.value]);
  useEffect(() => () => show(undefined), []);
  useEffect(() => {
    if (!playing.value || !changes) return;
    let frame = 0;
    let last = performance.now();
    const step = (t: number) => {
      at.value = Math.min(length, at.value + (t - last) * Number(slow.value));
      last = t;
      if (at.value >= length) playing.value = false;
      else frame = requestAnimationFrame(step);
    };
    frame = requestAnimationFrame(step);
    return () => cancelAnimationFrame(frame);
  }, [playing.value, changes, slow.value]);
  if (!f) return <Empty>No failover since this node started. Stop a node to see one.</Empty>;
  if (loaded.error) return <Failure error={loaded.error} />;
  const t = Math.round(at.value);
  const lost = masters.filter((m) => !m).length;
  return (
    <div class="replay">
      <p role="status">
        {f.node} failed at {clock(since, true)}. {f.done ? `All ${plural(f.recovered, "partition")} had a new master within ${millis(until - since)}.` : `${f.recovered} of ${f.partitions} partitions have a new master.`}
      </p>
      <div class="controls">
        <button
          type="button"
          onClick={() => {
            if (at.value >= length) at.value = -300;
            playing.value = !playing.value;
          }}
        >
          {playing.value ? "Pause" : "Play"}
        </button>
        <input
          type="range"
          aria-label="Time since the failure"
          aria-valuetext={`${t} milliseconds, ${lost} partitions without a master`}
          min={-300}
          max={length}
          step={10}
          value={t}
          onInput={(e) => {
            playing.value = false;
            at.value = Number(e.currentTarget.value);
          }}
        />
        <output>
          {t < 0 ? "−" : "+"}
          {Math.abs(t)} ms
        </output>
        <Choice label="Speed" value={slow.value} options={[["0.2", "Slow"], ["1", "Real time"]]} set={(v) => { slow.value = v; }} />
        <button type="button" onClick={() => setParameters({ replay: "" })}>
          Back to live
        </button>
      </div>
      <p>
        <Status level={lost ? "bad" : "ok"}>{lost ? `${plural(lost, "partition")} without a master` : "every partition has a master"}</Status>
      </p>
    </div>
  );
}

/** Legend explains the ring's colors. During a replay, past has the masters that the ring shows. */
function Legend({ view, highlight, past }: { view: View; highlight: string; past?: string[] }) {
  if (view === "load")
    return (
      <p class="legend">
        The longest bar is {number(Math.max(0, ...rates.value.slice(1)))} calls/s.
      </p>
    );
  if (view === "state") {
    if (past) return null;
    const counts = new Map<string, number>();
    for (const p of partitions.value.slice(1)) if (p) counts.set(p.state, (counts.get(p.state) ?? 0) + 1);
    return (
      <p class="legend">
        {[...counts].map(([state, n]) => (
          <Status key={state} level={levelOf(state) as Level}>
            {state} {number(n)}
          </Status>
        ))}
      </p>
    );
  }
  const mastersOn = (node: string) => (past ? past.slice(1).filter((m) => m === node).length : (masterships.value.get(node) ?? 0));
  return (
    <div class="legend nodes" role="group" aria-label="Highlight a node">
      {members.value.map((m) => (
        <button key={m.node_id} type="button" class="quiet" aria-pressed={highlight === m.name} onClick={() => setParameters({ node: highlight === m.name ? "" : m.name })}>
          <Dot node={m.name} />
          <bdi>{m.name}</bdi> <small>{number(mastersOn(m.name))}</small>
        </button>
      ))}
    </div>
  );
}

const severity: Level[] = ["bad", "warn", "note", "idle", "ok"];

const columns: Column<Part>[] = [
  { title: "ID", number: true, sort: (p) => p.id, cell: (p) => <a href={linkTo(p)}>{p.id}</a> },
  { title: "Partitions", cell: (p) => <a href={linkTo(p)}>{rangeOf(p)}</a> },
  { title: "State", sort: (p) => severity.indexOf(levelOf(p.state)), cell: (p) => <PartitionState of={p} /> },
  { title: "Master", sort: (p) => p.master, cell: (p) => <NodeLink name={p.master} /> },
  {
    title: "Other replicas",
    wide: true,
    minor: true,
    cell: (p) => (
      <span class="nodes">
        {replicasOf(p).map((r) => (
          <span key={r.node} class={r.up ? "" : "down"}>
            <Dot node={r.node} />
            <bdi>{r.node}</bdi>
            {r.up ? "" : " (down)"}
          </span>
        ))}
      </span>
    ),
  },
  { title: "Calls/s", number: true, sort: rateOf, cell: (p) => number(rateOf(p)) },
  { title: "Size", number: true, minor: true, sort: (p) => p.bytes ?? 0, cell: (p) => bytes(p.bytes) },
  { title: "Term", number: true, minor: true, sort: (p) => p.term, cell: (p) => p.term },
];

/** Groups lists the groups. Where each partition has its own log, they are called partitions. */
function Groups({ selected }: { selected?: number }) {
  const p = parameters.value;
  const all = groups.value;
  const shared = all.length < partitions.value.length;
  const title = shared ? "Groups" : "Partitions";
  const problems = all.filter((g) => g.state !== "ok");
  const only = p.only === "problems";
  const rows = (only ? problems : all).filter((g) => !p.node || g.replicas.some((r) => r.node === p.node));
  const hidden = [shared ? "Term" : "Partitions", ...(lab.value ? ["Calls/s", "Size", "Term"] : [])];
  return (
    <Panel
      title={title}
      aside={<Choice label="Filter" value={only ? "problems" : ""} options={[["", `All ${number(all.length)}`], ["problems", `Not ok ${number(problems.length)}`]]} set={(v) => setParameters({ only: v })} />}
    >
      <Table label={title} rows={rows} id={(g) => g.id} selected={selected} version={useMemo(() => ({}), [rates.value, p])} hidden={hidden} empty={`No ${shared ? "group" : "partition"} matches.`} columns={columns} />
    </Panel>
  );
}

/** Members lists the partitions of a group, with only what differs between them. */
function Members({ of: g, selected }: { of: Group; selected?: number }) {
  const rows = partitions.value.slice(g.id, g.last + 1).filter(Boolean);
  const most = Math.max(1, ...rows.map(rateOf));
  const differing: Column<Part>[] = [
    { title: "Partition", number: true, sort: (p) => p.id, cell: (p) => <a href={linkTo(p)}>{p.id}</a> },
    { title: "Size", number: true, sort: (p) => p.bytes ?? 0, cell: (p) => bytes(p.bytes) },
    { title: "Calls/s", number: true, sort: rateOf, cell: (p) => number(rateOf(p)) },
    { title: "Load", wide: true, cell: (p) => <meter min={0} max={most} value={rateOf(p)} aria-hidden="true" /> },
  ];
  return (
    <Panel title={`Partitions of group ${g.id}`} class="members" aside={<a href={linkTo()}>All groups</a>}>
      <Table label="Partitions" rows={rows} id={(p) => p.id} selected={selected} version={useMemo(() => ({}), [rates.value, parameters.value])} empty="" columns={differing} />
    </Panel>
  );
}

export function RingPage() {
  const p = parameters.value;
  const view = (["node", "state", "load"].includes(p.view ?? "") ? p.view : "node") as View;
  const selected = p.partition === undefined ? undefined : Number(p.partition);
  const past = useSignal<string[] | undefined>(undefined);
  const list = partitions.value;
  const group = groupOf(selected ?? (p.group === undefined ? undefined : Number(p.group)));
  const chosen: Part | undefined = selected === undefined ? group : list[selected];
  const shared = groups.value.length < list.length;
  const at = chosen && (past.value ? past.value[chosen.id] : chosen.master);
  return (
    <>
      <div class="title">
        <h1 tabIndex={-1}>Ring</h1>
        <Choice
          label="Color by"
          value={view}
          options={[["node", "By node"], ["state", "By state"], ["load", "By load"]]}
          set={(v) => setParameters({ view: v === "node" ? "" : v })}
        />
        {failover.value && !p.replay && !lab.value && (
          <button type="button" onClick={() => setParameters({ replay: "last" })}>
            Replay the last failover
          </button>
        )}
      </div>
      <div class="ring-page">
        <div>
          <Ring
            partitions={list}
            rates={rates.value}
            view={view}
            masters={past.value}
            highlight={p.node}
            selected={selected}
            group={group?.id}
            select={(id, whole) => setParameters(selection(whole ? groupOf(id) : list[id]))}
            describe={(id) => describe(id, past.value)}
          >
            {chosen ? (
              <>
                <span>{sizeOf(chosen) > 1 ? "group" : "partition"}</span>
                <b>{chosen.id}</b>
                <span>{at ? <bdi>{at}</bdi> : "no master"}</span>
              </>
            ) : (
              <>
                <b>{number(Math.max(0, list.length - 1))}</b>
                <span>partitions{shared && ` in ${plural(groups.value.length - 1, "group")}`}</span>
                <span>{about.value?.replication_factor ? `${number(about.value.replication_factor)} replicas each` : ""}</span>
              </>
            )}
          </Ring>
          <Legend view={view} highlight={p.node ?? ""} past={past.value} />
        </div>
        {p.replay ? (
          // The tables know only the present masters, so they would contradict the ring.
          <div>
            <Panel title="Last failover">
              <Replay
                show={(m) => {
                  past.value = m;
                }}
              />
            </Panel>
          </div>
        ) : (
          <div>
            {chosen && group && <Details p={chosen} group={group} />}
            {!chosen && (
              <p class="hint">
                {shared ? "The partitions of a group share a log, a master and replicas. Select a group in the ring or in the table to see its partitions." : "Select a partition in the ring or in the table."} The outer band is the master, the
                inner bands are the other replicas. Partition 0 stores the ring itself and is only in the table.
              </p>
            )}
            {group && sizeOf(group) > 1 ? <Members key={group.id} of={group} selected={selected} /> : <Groups selected={selected} />}
          </div>
        )}
      </div>
    </>
  );
}
