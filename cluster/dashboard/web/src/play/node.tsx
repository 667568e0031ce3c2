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

type Role = "master" | "slave";

/** rolesOf returns the partitions of accounts that a running node has, in the roles that the node itself believes it has. */
export function rolesOf(n: Node, frame: Frame): Record<Role, number[]> {
  const master = (n.masters ?? []).filter((id) => id > 0);
  const held = frame.partitions.filter((p) => p.replicas.some((r) => r.node === n.name) || p.target?.includes(n.name)).map((p) => p.id);
  return { master, slave: held.filter((id) => id > 0 && !master.includes(id)) };
}

/** Replicas shows a node's replicas in one role. It adds those that an arrow points at, and that have lost the role since. */
function Replicas({ node: n, role, of, pointedAt }: { node: Node; role: Role; of: number[]; pointedAt: string[] }) {
  const prefix = `${n.name}/${role}/`;
  const wanted = pointedAt.filter((place) => place.startsWith(prefix)).map((place) => Number(place.slice(prefix.length)));
  const ids = [...new Set([...of, ...wanted])].sort((a, b) => a - b);
  const variant = (id: number) => (!of.includes(id) ? "former" : n.replaced?.includes(id) ? "replaced" : "");
  return (
    <li>
      <span class="role">{role}s</span>
      <span class="chips">
        {ids.map((id) => (
          <span key={id} class={`chip ${role} ${variant(id)}`} data-place={prefix + id} title={`${variant(id)} ${role} of partition ${id}`}>
            {id}
          </span>
        ))}
        {ids.length === 0 && <small>none</small>}
      </span>
    </li>
  );
}

/** NodeCard shows a node's actors under their supervisor. pointedAt has the places of the call's arrows. */
export function NodeCard({ node: n, index, frame, pointedAt }: { node: Node; index: number; frame: Frame; pointedAt: string[] }) {
  const [level, state] = stateOf(n);
  const roles = rolesOf(n, frame);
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
            <Replicas node={n} role="master" of={roles.master} pointedAt={pointedAt} />
            <Replicas node={n} role="slave" of={roles.slave} pointedAt={pointedAt} />
            {n.masters?.includes(0) && (
              <li>
                <span class={`chip owner ${n.replaced?.includes(0) ? "replaced" : ""}`}>ring owner</span>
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
