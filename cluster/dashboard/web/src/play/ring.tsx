import { useMemo } from "preact/hooks";
import { members, partitions } from "../cluster";
import { Panel } from "../parts";
import { Ring } from "../ring";
import type { Member, Partition } from "../types";
import type { Frame } from "./types";

// With more partitions, the labels have no room for their numbers.
const numberedMax = 12;

/** show gives a frame to the signals that the dashboard's ring reads. It needs only the names of members. */
function show(frame: Frame): Partition[] {
  const list = frame.partitions.map((p) => ({ ...p, term: 0, replicas: p.replicas.map((r) => ({ ...r, role: "" })) }));
  members.value = frame.nodes.map(({ name }) => ({ name }) as Member);
  partitions.value = list;
  return list;
}

/** LabeledRing is the dashboard's ring, with the name of each partition's master beside it. */
export function LabeledRing({ frame, slaves }: { frame: Frame; slaves: boolean }) {
  const list = useMemo(() => show(frame), [JSON.stringify(frame.partitions), frame.nodes.length]);
  const shown = list.slice(1);
  const served = shown.filter((p) => p.master && p.state !== "no majority").length;
  const masters = shown.map((p) => `${p.id}: ${p.master || "none"}`).join(", ");
  return (
    <Panel title="Ring" class="wheel">
      <div role="img" aria-label={`The masters of the partitions. ${masters}`}>
        <Ring partitions={list} rates={[]} view="node">
          <b>
            {served} of {shown.length}
          </b>
          <span>partitions work</span>
        </Ring>
        <svg viewBox="-140 -140 280 280">
          {shown.map((p) => {
            const angle = ((p.id - 0.5) / shown.length) * 2 * Math.PI;
            const [x, y] = [122 * Math.sin(angle), -122 * Math.cos(angle)];
            const numbered = shown.length <= numberedMax;
            return (
              <text key={p.id} x={x} y={numbered ? y - 2 : y + 4}>
                {numbered && <tspan class="id">{p.id}</tspan>}
                <tspan x={x} dy={numbered ? 13 : 0} class={p.master ? undefined : "missing"}>
                  {p.master || "none"}
                </tspan>
              </text>
            );
          })}
        </svg>
      </div>
      <p class="hint">
        An account's name hashes to one partition.{" "}
        {slaves ? "The outer band is its master, and the inner bands are its slaves." : "The band is its master."}
      </p>
    </Panel>
  );
}
