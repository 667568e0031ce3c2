import { useSignal } from "@preact/signals";
import { askToDelete } from "../actors/deletion";
import { Entries } from "../actors/entries";
import { Events } from "../actors/events";
import { Relations } from "../actors/relations";
import { TurnHistory } from "../actors/turns";
import { ApiError, actorPath, get, may } from "../api";
import { failing } from "../cluster";
import { bytes, clock, number } from "../format";
import { ActorLink, Ago, Empty, Failure, Json, Needs, Panel, Sentence, Status, Text, attempt, useLoad } from "../parts";
import { parameters, path, setParameters } from "../router";
import { Table } from "../table";
import type { Actor, Send, Timer } from "../types";
import { isRun } from "../workflows/data";
import { Call } from "./call";
import { FailingActors } from "./methods";
import { ActorTasks } from "./tasks";

export function ActorPage({ kind, name }: { kind: string; name: string }) {
  const id = `${kind}/${name}`;
  const readable = may("read-state", kind);
  const actor = useLoad<Actor | undefined>(id, async (signal) => (readable ? get(actorPath(kind, name), { signal }) : undefined));
  const changes = useSignal(0);
  const refreshes = useSignal(0);
  const again = () => {
    actor.again();
    changes.value++;
  };
  // Unlike a call, which the panel of events and the form's reply belong to, these start both again.
  const refresh = () => {
    again();
    refreshes.value++;
  };
  const a = actor.data;
  const problem = actor.error instanceof ApiError ? actor.error.problem : undefined;
  const missing = problem?.code === "not_found";
  if (missing && problem.known)
    return (
      <>
        <h1 tabIndex={-1}>Kind not found</h1>
        <Failure error={actor.error} />
        <p>
          <a href="/actors">All kinds</a>
        </p>
      </>
    );
  // The reserved buckets have the relations.
  const buckets = a?.buckets.filter((b) => !b.bucket.startsWith("~")) ?? [];
  const sends = a?.sends ?? problem?.sends ?? [];
  const bucket = parameters.value.bucket;
  const panics = failing.value.filter((f) => f.actor === id);
  return (
    <>
      <p class="crumbs">
        <a href="/actors">Actors</a> / <a href={`/actors?kind=${encodeURIComponent(kind)}`}><Text of={kind} /></a>
      </p>
      <div class="title">
        <h1 tabIndex={-1}>
          <Text of={name} />
        </h1>
        <button type="button" onClick={refresh}>
          Refresh
        </button>
        {a && a.version > 0 && may("call", kind, "(delete)") && (
          <button type="button" class="danger" onClick={() => attempt(askToDelete(a, refresh))}>
            Delete
          </button>
        )}
      </div>
      {a && (
        <p class="summary">
          version {number(a.version)} · <a href={`/ring?partition=${a.partition}`}>partition {a.partition}</a> · {bytes(a.state_bytes)} · behavior version {a.behavior_version}
          {isRun(kind, name) && <> · <a href={path("workflows", kind, name)}>timeline of this run</a></>}
        </p>
      )}
      {a?.locked && (
        <p class="summary">
          <Status level="warn">locked</Status> {a.locked.method} has waited <Ago time={a.locked.since} /> for <ActorLink id={a.locked.waits_for} /> in partition {a.locked.waits_for_partition}. The state lacks that turn. {a.locked.error && <Text of={a.locked.error} />}
        </p>
      )}
      {panics.length > 0 && <FailingActors list={panics} />}
      <div class="columns actor">
        <div>
          <Panel title="State" aside={actor.busy ? "Loading…" : ""}>
            {!readable && <Needs permission="read_state">Reading an actor</Needs>}
            {missing && (
              <Empty>
                <p>This actor does not exist. A call creates it.</p>
                <p class="hint"><Sentence text={problem.message} /></p>
              </Empty>
            )}
            {actor.error !== undefined && !missing && <Failure error={actor.error} />}
            {a?.note && <p>{a.note}</p>}
            {a && (a.state !== undefined ? <Json of={a.state} label="state" /> : a.payload && <Json of={a.payload} label="payload" />)}
          </Panel>
          {a && <Relations of={a} />}
          <ActorTasks kind={kind} name={name} />
          {a && a.timers.length > 0 && (
            <Panel title="Timers" aside={number(a.timers.length)}>
              <Timers list={a.timers} />
            </Panel>
          )}
          {buckets.length > 0 && (
            <Panel title="Buckets" aside={number(buckets.length)}>
              <Table
                label="Buckets"
                rows={buckets}
                id={(b) => b.bucket}
                selected={bucket}
                empty=""
                columns={[
                  { title: "Bucket", wide: true, cell: (b) => <BucketName of={b.bucket} /> },
                  { title: "Entries", number: true, cell: (b) => `${number(b.entries)}${b.more ? "+" : ""}` },
                ]}
              />
            </Panel>
          )}
          {sends.length > 0 && (
            <Panel title="Pending sends" aside={number(a?.sends_total ?? sends.length)}>
              <Sends list={sends} />
            </Panel>
          )}
        </div>
        <Call kind={kind} name={name} done={again} revision={refreshes.value} />
        {readable && (
          <>
            {bucket && !missing && <Entries key={bucket} path={actorPathOr(kind, name)} bucket={bucket} revision={changes.value} />}
            <Panel title="Recent turns" class="full">
              <TurnHistory id={id} path={`${actorPathOr(kind, name)}/history`} revision={changes.value} />
            </Panel>
            <Panel title="Events" class="full">
              <Events path={`${actorPathOr(kind, name)}/watch?from=start`} revision={refreshes.value} />
            </Panel>
          </>
        )}
      </div>
    </>
  );
}

/** BucketName opens the entries of a bucket. */
const BucketName = ({ of }: { of: string }) => (
  <button type="button" class="link" onClick={() => setParameters({ bucket: of, from: "", from_hex: "" })}>
    <Text of={of} />
  </button>
);

/** actorPathOr is the path of an actor; for keys that browsers cannot request, one that is not found. */
function actorPathOr(kind: string, name: string): string {
  try {
    return actorPath(kind, name);
  } catch {
    return `/v1/actors/${encodeURIComponent(kind)}/-`;
  }
}

const Timers = ({ list }: { list: Timer[] }) => (
  <Table
    label="Timers"
    rows={list}
    id={(t) => t.name}
    empty=""
    columns={[
      { title: "Timer", wide: true, cell: (t) => <Text of={t.name} /> },
      { title: "Method", cell: (t) => t.method },
      { title: "Due", cell: (t) => clock(t.due) },
      { title: "Repeats", cell: (t) => (t.cron ? <><code>{t.cron}</code><br /><small>{t.zone}</small></> : t.every ? `every ${t.every}` : "no") },
      { title: "Missed runs", minor: true, cell: (t) => (t.policy?.replace("_", " ") ?? "–") + (t.missed_max ? ` up to ${t.missed_max}` : "") },
    ]}
  />
);

const Sends = ({ list }: { list: Send[] }) => (
  <Table
    label="Pending sends"
    rows={list}
    id={(s) => `${s.to ?? `${s.kind}/${s.key}`} ${s.method} ${s.since}`}
    empty=""
    columns={[
      { title: "To", wide: true, cell: (s) => <Text of={s.to ?? `${s.kind}/${s.key}`} /> },
      { title: "Method", cell: (s) => s.method },
      { title: "Attempts", number: true, cell: (s) => number(s.attempts) },
      { title: "Since", number: true, cell: (s) => <Ago time={s.since} /> },
      { title: "Last error", cell: (s) => s.error ?? "–" },
    ]}
  />
);
