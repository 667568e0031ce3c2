// What 'ringmaster status' reports besides the verdict and the alerts.
import { health, members } from "../cluster";
import { number, plural } from "../format";
import { ActorLink, Ago, Fix, Mark, Panel } from "../parts";
import { path } from "../router";
import type { Finding, Member } from "../types";

/** unsaid leaves out the findings that the verdict, the banner of paused work or another finding already shows. */
function unsaid(): Finding[] {
  const h = health.value;
  const paused = h?.open_states?.find((s) => s.kind === "paused")?.text;
  const repeatsFix = (f: Finding) => f.topic === "member_state" && h?.findings?.some((p) => p.warning && p.text.endsWith(f.text.slice(f.text.indexOf(": "))));
  return h?.findings?.filter((f) => !h.reasons.includes(f.text) && f.text !== paused && !repeatsFix(f)) ?? [];
}

const names = (text: string, node: string) => text.split(/[\s,:;'"()]+/).includes(node);

const aboutNodes = ["clock", "moves", "joining", "placement", "former", "unserved", "member_state", "zones", "upgrade"];

const State = ({ of: m }: { of: Member }) => (
  <li>
    <Mark level="warn" />
    <p>
      <a href={path("nodes", m.name)}><bdi>{m.name}</bdi></a> has been {m.standing} for <Ago time={m.standing_since} />
      {m.standing === "drained" && m.masters > 0 && `, with ${plural(m.masters, "mastership")} left`}
      {["leaving", "dead"].includes(m.standing) && `, with ${plural(m.copies, "replica")} left`}
      {m.standing_reason && `: ${m.standing_reason}`}
    </p>
  </li>
);

const lockedShown = 10;

/** Findings shows all findings, those about nodes, or those that name one node. Warnings come first. */
export function Findings({ nodes = false, node }: { nodes?: boolean; node?: string }) {
  const list = unsaid().filter((f) => (node ? names(f.text, node) : !nodes || aboutNodes.includes(f.topic)));
  const states = node ? [] : members.value.filter((m) => m.standing);
  const locked = nodes || node ? undefined : health.value?.locked;
  const oldest = locked?.oldest?.slice(0, lockedShown) ?? [];
  if (list.length + states.length + oldest.length === 0) return null;
  const item = (f: Finding) => (
    <li key={f.text}>
      <Mark level={f.warning ? "warn" : "note"} />
      <div>
        <Fix text={f.text} />
        {f.since && <p class="hint">It began <Ago time={f.since} /> ago.</p>}
        {f.then && <Fix text={f.then} />}
      </div>
    </li>
  );
  return (
    <Panel title="Status">
      <ul class="findings">
        {list.filter((f) => f.warning).map(item)}
        {states.map((m) => <State key={m.node_id} of={m} />)}
        {oldest.map((l) => (
          <li key={l.actor}>
            <Mark level="warn" />
            <p>
              <ActorLink id={l.actor} /> is locked: its {l.method} has waited <Ago time={l.since} /> for <ActorLink id={l.waits_for} /> in partition {l.waits_for_partition}
              {locked && l === oldest.at(-1) && locked.count > oldest.length && `. Further locked actors: ${number(locked.count - oldest.length)}`}
            </p>
          </li>
        ))}
        {list.filter((f) => !f.warning).map(item)}
      </ul>
    </Panel>
  );
}
