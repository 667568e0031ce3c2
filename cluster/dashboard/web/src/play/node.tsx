import { type FaultButton, FaultButtons } from "../faults";
import { type Level, Status } from "../parts";
import { nodeColors } from "../ring";
import { give } from "./player";
import type { Frame, Node } from "./types";

function stateOf(n: Node): [Level, string] {
  if (!n.running) return ["bad", n.isolated ? "dead, isolated" : "dead"];
  if (n.paused) return ["warn", n.isolated ? "paused, isolated" : "paused"];
  return n.isolated ? ["warn", "isolated"] : ["ok", "running"];
}

const buttonsOf = (n: Node): FaultButton[] => [
  n.running ? { name: "kill", verb: "Kill", class: "danger" } : { name: "restart", verb: "Restart", class: "primary" },
  n.paused ? { name: "resume", verb: "Resume", class: "primary" } : { name: "pause", verb: "Pause", disabled: !n.running },
  n.isolated ? { name: "heal", verb: "Heal", class: "primary" } : { name: "isolate", verb: "Isolate" },
];

const Replicas = ({ node, role, of }: { node: string; role: "master" | "slave"; of: number[] }) => (
  <li>
    <span class="role">{role}s</span>
    <span class="chips">
      {of.map((id) => (
        <span key={id} class={`chip ${role}`} data-place={`${node}/${id}`} title={`${role} of partition ${id}`}>
          {id}
        </span>
      ))}
      {of.length === 0 && <small>none</small>}
    </span>
  </li>
);

/** NodeCard shows a node's actors under their supervisor, in the roles that the node itself believes they have. */
export function NodeCard({ node: n, index, frame }: { node: Node; index: number; frame: Frame }) {
  const [level, state] = stateOf(n);
  const masters = n.masters ?? [];
  const held = frame.partitions.filter((p) => p.replicas.some((r) => r.node === n.name) || p.target?.includes(n.name)).map((p) => p.id);
  const buttons = buttonsOf(n).map((b) => ({ ...b, disabled: b.disabled || frame.last }));
  return (
    <section class={`card ${state.replace(",", "")}`} aria-label={`Node ${n.name}`} data-place={n.name}>
      <header>
        <h3>
          <i class={`dot c${index % nodeColors}`} aria-hidden="true" />
          {n.name}
        </h3>
        <Status level={level}>{state}</Status>
      </header>
      <FaultButtons node={n.name} buttons={buttons} inject={(name) => give(`${name}.${n.name}`)} />
      {n.running ? (
        <div class="tree">
          <span class="chip">supervisor</span>
          <ul>
            <li>
              <span class="chip" data-place={`${n.name}/coordinator`}>
                coordinators
              </span>
            </li>
            <Replicas node={n.name} role="master" of={masters.filter((id) => id > 0)} />
            <Replicas node={n.name} role="slave" of={held.filter((id) => id > 0 && !masters.includes(id))} />
            {masters.includes(0) && (
              <li>
                <span class="chip owner">ring owner</span>
              </li>
            )}
          </ul>
        </div>
      ) : (
        <p class="tree off">No power. Its disk waits for a restart.</p>
      )}
    </section>
  );
}
