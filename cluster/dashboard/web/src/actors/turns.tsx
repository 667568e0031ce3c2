import { useSignal } from "@preact/signals";
import { ApiError, get, query } from "../api";
import { cli } from "../commands";
import { clock, millis, number, plural, shell } from "../format";
import { ActorLink, Command, Empty, Failure, Json, Status, Text, useLoad } from "../parts";
import { Table } from "../table";
import type { Turn, TurnChange, Turns } from "../types";

/** effects lists what a turn did besides its reply. */
function effects(t: Turn): string {
  const parts = [t.version && `version ${t.version}`, t.events && plural(t.events, "event"), t.sends && plural(t.sends, "send"), t.tasks && plural(t.tasks, "task")];
  return parts.filter(Boolean).join(", ") || "none";
}

/** page reads turns with their changes; without them from a node of an older release, which rejects the parameter. */
async function page(path: string, range: { limit: number; before?: number }, signal?: AbortSignal): Promise<Turns> {
  try {
    return await get<Turns>(path + query({ ...range, show: "changes" }), { signal });
  } catch (e) {
    if (!(e instanceof ApiError) || e.problem?.code !== "invalid") throw e;
    const plain = await get<Turns>(path + query(range), { signal });
    return { ...plain, turns: plain.turns.map((t) => ({ ...t, note: "the node with this log runs an older release, which shows no changes" })) };
  }
}

const Change = ({ of: c }: { of: TurnChange }) => (
  <li>
    {c.path && <><Text of={c.path} />: </>}
    {c.action !== "changed" && `${c.action} `}
    {c.before && <del><Text of={c.before} /></del>}
    {c.action === "changed" && " → "}
    {c.after && <ins><Text of={c.after} /></ins>}
  </li>
);

/** StateAfter loads the state that a turn wrote. position is the turn's place among the actor's turns in its log entry. */
function StateAfter({ path, turn, position }: { path: string; turn: Turn; position: number }) {
  const url = path + query({ limit: 1, before: turn.index + 1, show: "states" });
  const loaded = useLoad<Turns>(url, (signal) => get(url, { signal }));
  if (loaded.error !== undefined) return <Failure error={loaded.error} />;
  if (!loaded.data) return <Empty>Loading…</Empty>;
  const found = loaded.data.turns.filter((t) => t.index === turn.index)[position];
  if (found?.state === undefined) return <Empty>The state is unknown: {found?.note ?? "the turn has left the log"}.</Empty>;
  return <Json of={found.state} label={`version ${turn.version} in entry ${turn.index}`} />;
}

function Changes({ path, turn, position }: { path: string; turn: Turn; position: number }) {
  const opened = useSignal(false);
  return (
    <>
      {turn.message && <div class="reason">{turn.message}</div>}
      {turn.transaction && (
        <div class="transaction">
          transaction <code>{turn.transaction.id}</code> {turn.transaction.actors.map((id) => <ActorLink key={id} id={id} />)}
        </div>
      )}
      {turn.transaction?.forwarded_to && <div class="transaction">forwarded to <ActorLink id={turn.transaction.forwarded_to} /></div>}
      {turn.interactions && <div class="interactions">{turn.interactions.join(", ")}</div>}
      {turn.changes && (
        <ul class="changes">
          {turn.changes.map((c, i) => <Change key={i} of={c} />)}
          {turn.more_changes && <li>and {number(turn.more_changes)} more</li>}
        </ul>
      )}
      {turn.note && <div class="reason">{turn.note}</div>}
      {turn.version && (
        <details onToggle={(e) => (opened.value = e.currentTarget.open)}>
          <summary>State after this turn</summary>
          {opened.value && <StateAfter path={path} turn={turn} position={position} />}
        </details>
      )}
    </>
  );
}

/** TurnHistory lists the turns of an actor that a node's log has. It reloads when revision changes. */
export function TurnHistory({ id, path, revision }: { id: string; path: string; revision: number }) {
  const older = useSignal<Turns | undefined>(undefined);
  const first = useLoad<Turns>(`${path} ${revision}`, (signal) => {
    older.value = undefined;
    return page(path, { limit: 25 }, signal);
  });
  const error = useSignal<unknown>(undefined);
  const last = older.value ?? first.data;
  const turns = [...(first.data?.turns ?? []), ...(older.value?.turns ?? [])];
  // Only the first page has a prepared turn, so it must not shift the others.
  const position = (t: Turn) => turns.filter((other) => other.index === t.index && other.result !== "prepared").indexOf(t);
  if (first.error !== undefined) return <Failure error={first.error} />;
  if (!first.data) return <Empty>Loading…</Empty>;
  const begins = last?.next === undefined ? last?.log_begins : undefined;
  return (
    <>
      <div class="turns">
        <Table
          label="Recent turns"
          rows={turns}
          page={Number.POSITIVE_INFINITY}
          id={(t) => `${t.index} ${position(t)}`}
          empty="The log has no turn of this actor."
          columns={[
            { title: "Time", cell: (t) => (t.time ? clock(t.time, true) : "–") },
            { title: "Method", cell: (t) => (t.repair ? <>repair<br /><small>{t.repair}</small></> : t.method || t.cause) },
            { title: "Result", cell: (t) => <Status level={t.result === "ok" ? "ok" : "warn"}>{t.result.replaceAll("_", " ")}</Status> },
            { title: "Changes", wide: true, cell: (t) => <Changes path={path} turn={t} position={position(t)} /> },
            { title: "Release", cell: (t) => (t.release ? <a href={`/releases?new=${encodeURIComponent(t.release)}`}>{t.release}</a> : "–") },
            { title: "Duration", number: true, minor: true, cell: (t) => millis(t.duration_ms) },
            { title: "Effects", minor: true, cell: effects },
            { title: "From", minor: true, cell: (t) => <Text of={t.from || t.caller || t.timer || t.cause} /> },
            { title: "Reply", minor: true, cell: (t) => t.reply !== undefined && <Text of={JSON.stringify(t.reply)} class="code" /> },
          ]}
        />
      </div>
      {last?.next !== undefined && (
        <button
          type="button"
          class="more"
          onClick={async () => {
            try {
              const more = await page(path, { limit: 100, before: last.next });
              older.value = { ...more, turns: [...(older.value?.turns ?? []), ...more.turns] };
            } catch (e) {
              error.value = e;
            }
          }}
        >
          Show older turns
        </button>
      )}
      {error.value !== undefined && <Failure error={error.value} />}
      {(begins || turns.some((t) => t.note)) && (
        <>
          <p class="hint">
            {begins?.time && `The node's log begins at ${clock(begins.time)}. `}
            If the <a href="/backups">backup schedule</a> archives the log, this command shows older turns and all states:
          </p>
          <Command text={cli(`actor history ${shell(id)} --diff --since 24h`)} />
        </>
      )}
    </>
  );
}
