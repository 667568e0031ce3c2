import { get, may, post, query } from "../api";
import { about, health, lab, latest, members, node, partitions } from "../cluster";
import { here } from "../commands";
import { bytes, millis, number, plural } from "../format";
import { Ago, Empty, Fact, Fix, Panel, Sentence, Status, attempt, confirm, type Level } from "../parts";
import { path } from "../router";
import { Table } from "../table";
import type { Member } from "../types";
import { Findings } from "./findings";
import { EventList } from "./history";

export function levelOf(m: Member): Level {
  if (m.state === "alive") return m.standing ? "warn" : m.answers === false ? "warn" : "ok";
  return m.state === "left" ? "idle" : "bad";
}

export const NodeState = ({ of: m }: { of: Member }) => (
  <Status level={levelOf(m)}>
    {m.state}
    {m.standing && `, ${m.standing}`}
  </Status>
);

const decisions: Record<string, { verb: string; dangerous?: boolean }> = {
  drain: { verb: "Drain" },
  undrain: { verb: "Undrain" },
  decommission: { verb: "Decommission", dangerous: true },
  recommission: { verb: "Recommission" },
};

/** decide asks for the confirmation of a change to a member's state. */
async function decide(m: Member, name: string) {
  const d = decisions[name];
  if (!d) return;
  const url = `/v1/members/${encodeURIComponent(m.name)}/${name}`;
  const { stake, command } = await get<{ stake: string; command: string }>(url);
  confirm({
    title: `${d.verb} ${m.name}?`,
    stake: <p>{stake}</p>,
    command: here(command),
    verb: `${d.verb} ${m.name}`,
    dangerous: d.dangerous,
    run: async () => <Sentence text={(await post<{ message: string }>(url + query({ reason: "requested in the dashboard" }))).message} />,
  });
}

function Actions({ m, all }: { m: Member; all?: boolean }) {
  if (!may("operate")) return null;
  let names = ["drain", "decommission"];
  if (m.standing === "drained") names = ["undrain", "decommission"];
  else if (m.standing) names = ["recommission"];
  else if (m.state !== "alive") names = ["decommission"];
  return (
    <span class="actions">
      {names.slice(0, all ? 2 : 1).map((name) => (
        <button key={name} type="button" onClick={() => attempt(decide(m, name))} aria-label={`${decisions[name]?.verb} ${m.name}`}>
          {decisions[name]?.verb}
        </button>
      ))}
    </span>
  );
}

/** measured hides the figures of a node that does not answer. */
const measured = (m: Member) => (m.answers === false ? undefined : m);

// A lab does not record these columns.
const unrecorded = ["Zone", "WebSockets", "Memberships", "Round trip", "Disk p99", "Memory", "Version", "Release", "Up", "Actions"];

export function Nodes() {
  const most = Math.max(1, ...members.value.map((m) => m.masters));
  return (
    <>
      <h1 tabIndex={-1}>Nodes</h1>
      <Findings nodes />
      <Panel title={plural(members.value.length, "node")} aside={!lab.value && `round trips from ${node.value}`}>
        <Table
          label="Nodes"
          rows={members.value}
          id={(m) => m.node_id}
          version={most}
          hidden={lab.value ? unrecorded : may("operate") ? [] : ["Actions"]}
          empty="This node has not joined a cluster yet."
          columns={[
            { title: "Node", sort: (m) => m.name, cell: (m) => <a href={lab.value ? `/ring?node=${encodeURIComponent(m.name)}` : path("nodes", m.name)}><bdi>{m.name}</bdi></a> },
            { title: "State", sort: (m) => levelOf(m), cell: (m) => <NodeState of={m} /> },
            { title: "Zone", minor: true, sort: (m) => m.zone, cell: (m) => m.zone || "–" },
            {
              title: "Masters",
              number: true,
              sort: (m) => m.masters,
              cell: (m) => (
                <span class="bar">
                  {number(m.masters)}
                  <meter class="minor" min={0} max={most} value={m.masters} aria-hidden="true" />
                </span>
              ),
            },
            { title: "Replicas", number: true, minor: true, sort: (m) => m.copies, cell: (m) => number(m.copies) },
            { title: "WebSockets", number: true, minor: true, sort: (m) => m.sockets ?? 0, cell: (m) => number(measured(m)?.sockets) },
            { title: "Memberships", number: true, minor: true, sort: (m) => m.memberships ?? 0, cell: (m) => number(measured(m)?.memberships) },
            { title: "Round trip", number: true, minor: true, sort: (m) => m.rtt_ms ?? 0, cell: (m) => (m.node_id === about.value?.node_id ? "–" : millis(measured(m)?.rtt_ms)) },
            { title: "Disk p99", number: true, minor: true, sort: (m) => m.fsync_p99_ms ?? 0, cell: (m) => millis(measured(m)?.fsync_p99_ms) },
            { title: "Memory", number: true, minor: true, sort: (m) => m.memory_bytes ?? 0, cell: (m) => bytes(measured(m)?.memory_bytes) },
            { title: "Release", minor: true, sort: (m) => m.release ?? "", cell: (m) => m.release || "–" },
            { title: "Version", minor: true, sort: (m) => m.version, cell: (m) => m.version || "–" },
            { title: "Up", number: true, minor: true, sort: (m) => Date.parse(m.started ?? "") || 0, cell: (m) => (m.state === "alive" ? <Ago time={m.started} /> : "–") },
            { title: "Actions", cell: (m) => <Actions m={m} /> },
          ]}
        />
      </Panel>
    </>
  );
}

export function NodePage({ name }: { name: string }) {
  const m = members.value.find((x) => x.name === name) ?? members.value.find((x) => x.node_id === name);
  if (!m)
    return (
      <>
        <h1 tabIndex={-1}>Node <bdi>{name}</bdi></h1>
        <Empty>
          The cluster has no member with this name. <a href={`/history?node=${encodeURIComponent(name)}`}>Its history</a> · <a href="/nodes">All nodes</a>
        </Empty>
      </>
    );
  const behind = partitions.value.filter((p) => p && p.state !== "ok" && p.replicas.some((r) => r.node === m.name));
  const recent = latest.value?.events.filter((e) => e.node === m.name).slice(0, 10) ?? [];
  return (
    <>
      <p class="crumbs">
        <a href="/nodes">Nodes</a>
      </p>
      <div class="title">
        <h1 tabIndex={-1}>
          <bdi>{m.name}</bdi>
        </h1>
        <NodeState of={m} />
        <Actions m={m} all />
      </div>
      {m.standing_reason && (
        <p>
          {m.standing}: {m.standing_reason}
          {m.standing_since && <>, <Ago time={m.standing_since} /> ago</>}
        </p>
      )}
      <Findings node={m.name} />
      <div class="columns even">
        <Panel title="Node">
          <dl class="facts">
            <Fact name="Address">{m.api_address || "–"}</Fact>
            <Fact name="Zone">{m.zone || "–"}</Fact>
            <Fact name="Release">{m.release ? <a href="/releases" class="release">{m.release}</a> : "–"}</Fact>
            <Fact name="Version">{m.version || "–"}</Fact>
            <Fact name="Up">{m.state === "alive" ? <Ago time={m.started} /> : "–"}</Fact>
            <Fact name="WebSockets">{number(measured(m)?.sockets)}</Fact>
            <Fact name="Memberships">{number(measured(m)?.memberships)}</Fact>
            <Fact name="Memory">{bytes(measured(m)?.memory_bytes)}</Fact>
            <Fact name="Disk p99">{millis(measured(m)?.fsync_p99_ms)}</Fact>
            <Fact name={`Round trip from ${node.value}`}>{m.node_id === about.value?.node_id ? "–" : millis(measured(m)?.rtt_ms)}</Fact>
            <Fact name="ID">
              <code>{m.node_id}</code>
            </Fact>
          </dl>
        </Panel>
        <Panel title="Partitions" aside={<a href={`/ring?node=${encodeURIComponent(m.name)}`}>Show in the ring</a>}>
          <dl class="facts">
            <Fact name="Masters">{number(m.masters)}</Fact>
            <Fact name="Replicas">{number(m.copies)}</Fact>
            <Fact name="Arriving">{number(m.arriving ?? 0)}</Fact>
            <Fact name="Leaving">{number(m.leaving ?? 0)}</Fact>
          </dl>
          {behind.length > 0 && (
            <p>
              <Status level="warn">{plural(behind.length, "partition")} not ok</Status> <a href={`/ring?only=problems&node=${encodeURIComponent(m.name)}`}>Show them</a>
            </p>
          )}
        </Panel>
        <Panel title="Latest events" class="full" aside={<a href={`/history?node=${encodeURIComponent(m.name)}`}>History</a>}>
          {recent.length > 0 ? <EventList events={recent} short /> : <Empty>No recent event concerns this node.</Empty>}
        </Panel>
      </div>
      {m.state !== "alive" && m.state !== "left" && (health.value?.fixes.length ?? 0) > 0 && (
        <Panel title="What to do">
          {health.value?.fixes.map((f) => <Fix key={f} text={f} />)}
        </Panel>
      )}
    </>
  );
}
