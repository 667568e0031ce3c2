import { useEffect, useRef } from "preact/hooks";
import { get, query } from "../api";
import { latest, members } from "../cluster";
import { clock } from "../format";
import { Empty, Failure, Mark, Panel, useLoad, type Level } from "../parts";
import { parameters, path, setParameters } from "../router";
import type { HistoryEvent } from "../types";

interface Page {
  events: HistoryEvent[];
  more: boolean;
  notes: string[];
}

const levels: Record<string, Level> = { ok: "ok", warning: "warn", error: "bad" };

export const EventList = ({ events, short }: { events: HistoryEvent[]; short?: boolean }) => (
  <ol class={`events ${short ? "short" : ""}`}>
    {events.map((e) => (
      <li key={e.time + e.text}>
        <time dateTime={e.time}>{clock(e.time)}</time>
        <Mark level={levels[e.level] ?? "idle"} />
        {!short && (
          <span class="where">
            {e.node && (
              <a href={path("nodes", e.node)} aria-label={`Node ${e.node}`}>
                {e.node}
              </a>
            )}{" "}
            {e.partition !== undefined && (
              <a href={`/ring?partition=${e.partition}`} aria-label={`Partition ${e.partition}`}>
                #{e.partition}
              </a>
            )}
          </span>
        )}
        <span class="what">{e.text}</span>
      </li>
    ))}
  </ol>
);

const types: [string, string][] = [
  ["", "All events"],
  ["node", "Failures and restarts"],
  ["deploy", "Deploys"],
  ["member,standing", "Membership"],
  ["master", "Masterships"],
  ["move,plan", "Moves"],
  ["admin", "Repairs and other actions"],
  ["level,upgrade,restored", "Upgrades and restores"],
];
const ages: [string, string][] = [
  ["15m", "Last 15 minutes"],
  ["1h", "Last hour"],
  ["24h", "Last 24 hours"],
  ["", "All"],
];

/** local converts between a time and the value of an input of the type datetime-local. */
export const local = (time?: string) => {
  const t = time ? new Date(time) : undefined;
  return t && !Number.isNaN(t.getTime()) ? new Date(t.getTime() - t.getTimezoneOffset() * 60_000).toISOString().slice(0, 19) : "";
};

const shownMax = 500;

export function History() {
  const p = parameters.value;
  const age = p.since ?? "";
  const listed = ages.some(([a]) => a === age) && !p.until;
  const filter = { since: age, until: p.until, type: p.type, node: p.node, partition: p.partition };
  const url = `/v1/history${query({ ...filter, limit: shownMax })}`;
  const first = useLoad(url, (signal) => get<Page>(url, { signal }));
  // The stream announces changes. A pending request ends first, or a busy cluster would starve the page.
  const revision = latest.value?.revision;
  const seen = useRef(revision);
  useEffect(() => {
    if (revision === seen.current || first.busy) return;
    seen.current = revision;
    first.again();
  }, [revision, first.busy]);
  const events = first.data?.events ?? [];
  return (
    <>
      <h1 tabIndex={-1}>History</h1>
      <form class="filters" onSubmit={(e) => e.preventDefault()}>
        <label>
          Time
          <select value={listed ? age : "custom"} onChange={(e) => setParameters({ since: e.currentTarget.value === "custom" ? new Date(Date.now() - 3_600_000).toISOString() : e.currentTarget.value, until: "" })}>
            {ages.map(([value, text]) => (
              <option key={value} value={value}>
                {text}
              </option>
            ))}
            <option value="custom">From … to …</option>
          </select>
        </label>
        {!listed && (
          <>
            <label>
              From
              <input type="datetime-local" step="1" value={local(age)} onChange={(e) => e.currentTarget.value && setParameters({ since: new Date(e.currentTarget.value).toISOString() })} />
            </label>
            <label>
              To
              <input type="datetime-local" step="1" value={local(p.until)} onChange={(e) => setParameters({ until: e.currentTarget.value ? new Date(e.currentTarget.value).toISOString() : "" })} />
            </label>
          </>
        )}
        <label>
          Type
          <select value={p.type ?? ""} onChange={(e) => setParameters({ type: e.currentTarget.value })}>
            {types.map(([value, text]) => (
              <option key={value} value={value}>
                {text}
              </option>
            ))}
          </select>
        </label>
        <label>
          Node
          <input list="nodes" value={p.node ?? ""} placeholder="any" onChange={(e) => setParameters({ node: e.currentTarget.value.trim() })} />
          <datalist id="nodes">
            {members.value.map((m) => (
              <option key={m.node_id} value={m.name} />
            ))}
          </datalist>
        </label>
        <label>
          Partition
          <input class="few" inputMode="numeric" value={p.partition ?? ""} placeholder="any" onChange={(e) => setParameters({ partition: e.currentTarget.value.replace(/\D/g, "") })} />
        </label>
      </form>
      <Panel title="Events" aside={first.busy && !first.data ? "Loading…" : `${events.length}${first.data?.more ? "+" : ""}`}>
        {first.error !== undefined && <Failure error={first.error} />}
        {first.data?.notes.map((note) => (
          <p key={note} class="incomplete">
            <Mark level="warn" /> {note}
          </p>
        ))}
        {events.length > 0 && <EventList events={events} />}
        {first.data && events.length === 0 && (
          <Empty>
            {query(filter) ? <>No events match these filters. <a href="/history">Show all events</a></> : "Nothing has changed since the cluster started."}
          </Empty>
        )}
        {first.data?.more && events.length > 0 && (
          <button type="button" class="more" onClick={() => setParameters({ until: events[events.length - 1]?.time })}>
            Show older events
          </button>
        )}
      </Panel>
    </>
  );
}
