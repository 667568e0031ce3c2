import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { Entries } from "../actors/entries";
import { Relations } from "../actors/relations";
import { TurnHistory } from "../actors/turns";
import { ApiError, actorPath, get, may, open } from "../api";
import { failing } from "../cluster";
import { bytes, clock, number, plural, shell } from "../format";
import { ActorLink, Ago, Empty, Failure, Json, Panel, Status, Text, cli, confirm, useLoad } from "../parts";
import { parameters, path, setParameters } from "../router";
import { events } from "../sse";
import { Table } from "../table";
import type { Actor, Send, Timer } from "../types";
import { isRun } from "../workflows/data";
import { Call } from "./call";
import { FailingActors } from "./methods";
import { ActorTasks } from "./tasks";

export function ActorPage({ kind, name }: { kind: string; name: string }) {
  const id = `${kind}/${name}`;
  const actor = useLoad<Actor>(id, async (signal) => get(actorPath(kind, name), { signal }));
  const changes = useSignal(0);
  const again = () => {
    actor.again();
    changes.value++;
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
        <button type="button" onClick={again}>
          Refresh
        </button>
        {a && a.version > 0 && may("call") && (
          <button
            type="button"
            class="danger"
            onClick={() =>
              confirm({
                title: `Delete ${name.length > 60 ? `this ${kind}` : id}?`,
                stake: <p>This permanently deletes its state ({bytes(a.state_bytes)}), its {plural(buckets.length, "bucket")} and its {plural(a.timers.length, "timer")}. The next call creates an empty actor with the same key.</p>,
                command: cli(`actor delete ${shell(id)} --yes`),
                verb: "Delete",
                dangerous: true,
                run: async () => {
                  await open(actorPath(kind, name), { method: "DELETE" });
                  again();
                  return `${id.slice(0, 80)} is deleted`;
                },
              })
            }
          >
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
            {missing && <Empty>This actor does not exist yet. A call creates it.</Empty>}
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
          {a?.sends && a.sends.length > 0 && (
            <Panel title="Pending sends" aside={number(a.sends.length)}>
              <Sends list={a.sends} />
            </Panel>
          )}
        </div>
        <Call kind={kind} name={name} done={again} />
        {may("read-state") && (
          <>
            {bucket && <Entries key={bucket} path={actorPathOr(kind, name)} bucket={bucket} revision={changes.value} />}
            <Panel title="Recent turns" class="full">
              <TurnHistory id={id} path={`${actorPathOr(kind, name)}/history`} revision={changes.value} />
            </Panel>
            <Panel title="Events" class="full">
              <Events path={`${actorPathOr(kind, name)}/watch?from=start`} />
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

interface ActorEvent {
  id: string;
  type: string;
  time: string;
  event?: unknown;
  payload?: string;
  message?: string;
}

const eventsMax = 50;

/** Events follows what the actor emits. */
function Events({ path }: { path: string }) {
  const list = useSignal<ActorEvent[]>([]);
  const error = useSignal<unknown>(undefined);
  useEffect(() => {
    const control = new AbortController();
    list.value = [];
    error.value = undefined;
    (async () => {
      for await (const e of events(path, { signal: control.signal })) {
        list.value = [{ ...(JSON.parse(e.data) as ActorEvent), id: e.id, type: e.type }, ...list.value].slice(0, eventsMax);
      }
    })().catch((e) => {
      if (!control.signal.aborted) error.value = e;
    });
    return () => control.abort();
  }, [path]);
  if (error.value !== undefined) return <Failure error={error.value} />;
  return (
    <Table
      label="Events"
      rows={list.value}
      id={(e) => `${e.id} ${e.type}`}
      empty="This actor has emitted no events. Behaviors emit them with tx.Emit."
      columns={[
        { title: "Time", cell: (e) => (e.time ? clock(e.time, true) : "–") },
        { title: "Event", cell: (e) => e.type },
        { title: "Content", wide: true, cell: (e) => <Text of={e.message ?? e.payload ?? JSON.stringify(e.event)} class="code" /> },
      ]}
    />
  );
}
