import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { get, may, post, query } from "../api";
import { Chart, retryable, succeeded } from "../chart";
import { about, failover, health, latest, load, members, node, now, partitions, rates } from "../cluster";
import { cli, curl } from "../commands";
import { FaultButtons } from "../faults";
import { interval, number, plural } from "../format";
import { Ago, Command, Failure, Panel, Status, attempt, confirm, useLoad } from "../parts";
import { Ring } from "../ring";
import { path } from "../router";
import { Table } from "../table";
import type { Member } from "../types";
import { NodeState } from "./nodes";
import { verdictLevel } from "./overview";

interface Fault {
  node: string;
  fault: string;
  until?: string;
}

const faults: Record<string, { verb: string; dangerous?: boolean }> = {
  stop: { verb: "Stop", dangerous: true },
  pause: { verb: "Pause" },
  isolate: { verb: "Isolate" },
  slow: { verb: "Slow down" },
  heal: { verb: "Heal" },
};

const buttons = Object.entries(faults).map(([name, { verb }]) => ({ name, verb }));

export function Chaos() {
  const state = useLoad<{ nodes: Fault[] }>("chaos", (signal) => get("/v1/chaos/nodes", { signal }));
  // Other people inject faults, too, and stopped nodes return.
  useEffect(state.again, [latest.value?.revision]);
  const length = useSignal("10s");
  const kinds = useLoad<{ kinds: { kind: string }[] }>("kinds", (signal) => get("/v1/kinds", { signal }));
  const canBench = may("call", "counter") && kinds.data?.kinds.some((k) => k.kind === "counter");
  const inject = async (m: Member, name: string) => {
    const f = faults[name]!;
    const url = `/v1/chaos/nodes/${encodeURIComponent(m.name)}/${name}${query({ for: name === "heal" || name === "stop" ? "" : length.value, delay: name === "slow" ? "200ms" : "" })}`;
    const { stake } = await get<{ stake: string }>(url);
    confirm({
      title: `${f.verb} ${m.name}?`,
      stake: <p>{stake}</p>,
      command: curl(url),
      verb: `${f.verb} ${m.name}`,
      dangerous: f.dangerous,
      run: async () => {
        const done = await post<{ message: string }>(url);
        state.again();
        return done.message;
      },
    });
  };
  if (about.value && !about.value.chaos)
    return (
      <>
        <h1 tabIndex={-1}>Chaos</h1>
        <Panel title="Fault injection is disabled">
          <p>To inject faults, start the nodes of a test cluster with this flag:</p>
          <Command text="ringmaster node --allow-chaos …" />
        </Panel>
      </>
    );
  const f = failover.value;
  const active = state.data?.nodes.filter((x) => !x.until || Date.parse(x.until) > now.value) ?? [];
  const of = (m: Member) => active.find((x) => x.node === m.name);
  return (
    <>
      <h1 tabIndex={-1}>Chaos</h1>
      <div class="columns chaos">
        <div>
          <Panel
            title="Nodes"
            aside={
              !may("admin") ? "Injecting faults needs the role admin." : <label>
                Faults last{" "}
                <select
                  value={length.value}
                  onChange={(e) => {
                    length.value = e.currentTarget.value;
                  }}
                >
                  {["5s", "10s", "30s", "2m"].map((v) => (
                    <option key={v}>{v}</option>
                  ))}
                </select>
              </label>
            }
          >
            {state.error !== undefined && <Failure error={state.error} />}
            <Table
              label="Nodes"
              rows={members.value.filter((m) => m.state !== "left")}
              id={(m) => m.node_id}
              version={JSON.stringify(active)}
              hidden={may("admin") ? [] : ["Faults"]}
              empty="No nodes."
              columns={[
                { title: "Node", cell: (m) => <a href={path("nodes", m.name)}><bdi>{m.name}</bdi></a> },
                { title: "State", cell: (m) => <><NodeState of={m} /> {of(m)?.fault && <Status level="warn">{of(m)?.fault}</Status>}</> },
                { title: "Masters", number: true, minor: true, cell: (m) => number(m.masters) },
                {
                  title: "Faults",
                  wide: true,
                  cell: (m) => <FaultButtons node={m.name} buttons={buttons} inject={(name) => attempt(inject(m, name))} />,
                },
              ]}
            />
          </Panel>
          <Panel title="Ring" aside={<a href="/ring">Open</a>}>
            <Ring partitions={partitions.value} rates={rates.value} view="node">
              <b>{number(partitions.value.slice(1).filter((p) => p?.master).length)}</b>
              <span>of {plural(Math.max(0, partitions.value.length - 1), "partition")} have a master</span>
            </Ring>
          </Panel>
        </div>
        <div>
          <Panel title="Calls" aside={<Status level={verdictLevel(health.value?.verdict)}>{health.value?.verdict}</Status>}>
            <Chart
              label="Calls per second"
              format={number}
              lines={[
                { label: "succeeded", value: succeeded, color: "--accent", fill: true },
                { label: "waiting", value: (l) => l.waiting ?? 0, color: "--warn", dash: [2, 2] },
                { label: "asked to retry", value: retryable, color: "--muted", dash: [6, 2, 2, 2] },
                { label: "failed", value: (l) => l.failed_per_s, color: "--bad", dash: [5, 2] },
              ]}
            />
            {load.value && load.value.calls_per_s === 0 && (
              <>
                <p class="hint">There are no calls now. To see the effect of a fault, start some load{canBench ? ":" : "."}</p>
                {canBench && <Command text={cli("bench --duration 5m")} />}
              </>
            )}
          </Panel>
          <Panel title="Last failover">
            {f ? (
              <p class="failover">
                <b>{f.done ? interval(f.duration_ms) : "…"}</b> {f.done ? "until" : "since"} {f.recovered} of {plural(f.partitions, "partition")} of {f.node} had a new master, <Ago time={f.started} /> ago. <a href="/ring?replay=last">Replay</a>
              </p>
            ) : (
              <p class="hint">None since {node.value} started. Stop a node to see one.</p>
            )}
          </Panel>
        </div>
      </div>
    </>
  );
}
