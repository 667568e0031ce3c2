import { get, may, query } from "../api";
import { health, pausedWork } from "../cluster";
import { cli } from "../commands";
import { number, plural, shell, visible } from "../format";
import { Ago, Command, Due, Empty, Fact, Failure, type Level, Mark, Panel, Status, Text, useLoad, useRefresh } from "../parts";
import { path } from "../router";
import { type Column, Table } from "../table";
import { pageOf } from "../workflows/data";
import { Alerts } from "./alerts";

interface Subscription {
  name: string;
  kind: string;
  url: string;
  state: string;
  gone?: boolean;
  changes?: boolean;
  delivered: number;
  queued: number;
  failing: number;
  skipped: number;
  gaps: number;
  oldest_pending?: string;
  error?: string;
  unavailable?: number[];
  events?: Undelivered[];
}

interface Undelivered {
  id: string;
  key: string;
  type: string;
  time: string;
  skipped: boolean;
  attempts: number;
  error: string;
  next_attempt?: string;
  blocked: number;
}

const levels: Record<string, Level> = { active: "ok", failing: "warn", paused: "warn", stalled: "bad" };

/** refreshMs is the pause between two loads. Each one asks every partition. */
const refreshMs = 5000;

const State = ({ of: s }: { of: Subscription }) => <Status level={levels[s.state] ?? "idle"}>{s.state}</Status>;

/** Lag is unknown if only the partitions that answered have no pending event. */
const Lag = ({ of: s }: { of: Subscription }) => (s.oldest_pending ? <Ago time={s.oldest_pending} /> : <>{s.unavailable ? "–" : "none"}</>);

const causeOf = (s: Subscription) => (s.gone ? "The endpoint answered 410 Gone." : s.error);

/** Subscriptions shows all subscriptions, or the one with a name. */
export function Subscriptions({ name }: { name?: string }) {
  if (may("admin")) return name ? <One key={name} name={name} /> : <All />;
  return (
    <>
      <h1 tabIndex={-1}>Subscriptions</h1>
      <Empty>Listing subscriptions needs the role admin. Those that have stopped or keep failing appear here as alerts.</Empty>
      <Alerts of={health.value?.alerts?.filter((a) => a.name.startsWith("subscription_"))} />
    </>
  );
}

function All() {
  const list = useLoad<{ subscriptions: Subscription[] | null }>("subscriptions", (signal) => get("/v1/subscriptions", { signal }));
  useRefresh(list, refreshMs);
  const rows = list.data?.subscriptions ?? [];
  const none = (
    <>
      <p>A subscription posts the events of a kind to an HTTP endpoint, and retries until they arrive. To create one:</p>
      <Command text={cli("subscription create NAME --kind KIND --url URL")} />
    </>
  );
  return (
    <>
      <h1 tabIndex={-1}>Subscriptions</h1>
      {list.error !== undefined && <Failure error={list.error} />}
      {!list.data && list.busy && <Empty>Loading…</Empty>}
      {list.data && (
        <Panel title={plural(rows.length, "subscription")}>
          <Incomplete of={rows} />
          <Table label="Subscriptions" rows={rows} id={(s) => s.name} empty={none} columns={columns} />
        </Panel>
      )}
    </>
  );
}

const figure = (title: string, of: (s: Subscription) => number, minor = true): Column<Subscription> => ({ title, number: true, minor, sort: of, cell: (s) => number(of(s)) });

const columns: Column<Subscription>[] = [
  { title: "Name", sort: (s) => s.name, cell: (s) => <a href={path("subscriptions", s.name)}><Text of={s.name} /></a> },
  { title: "State", sort: (s) => s.state, cell: (s) => <State of={s} /> },
  { title: "Kind", minor: true, sort: (s) => s.kind, cell: (s) => <Text of={s.kind} /> },
  {
    title: "Endpoint",
    wide: true,
    minor: true,
    cell: (s) => (
      <>
        <Text of={s.url} />
        {causeOf(s) && <small class="errors"><Text class="preview" of={causeOf(s) ?? ""} /></small>}
      </>
    ),
  },
  { title: "Lag", number: true, cell: (s) => <Lag of={s} /> },
  figure("Queued", (s) => s.queued),
  figure("Failing", (s) => s.failing, false),
  figure("Skipped", (s) => s.skipped),
  figure("Gaps", (s) => s.gaps),
  figure("Delivered", (s) => s.delivered),
];

function Incomplete({ of }: { of: Subscription[] }) {
  const missing = new Set(of.flatMap((s) => s.unavailable ?? [])).size;
  if (missing === 0) return null;
  return (
    <p class="incomplete">
      <Mark level="warn" /> The figures are incomplete: {plural(missing, "partition")} did not answer.
    </p>
  );
}

function One({ name }: { name: string }) {
  const loaded = useLoad<Subscription>("subscription", (signal) => get(`/v1/subscriptions/show${query({ name })}`, { signal }));
  useRefresh(loaded, refreshMs);
  const s = loaded.data;
  return (
    <>
      <p class="crumbs">
        <a href="/subscriptions">Subscriptions</a>
      </p>
      <div class="title">
        <h1 tabIndex={-1}>
          <Text of={name} />
        </h1>
        {s && <State of={s} />}
      </div>
      {loaded.error !== undefined && <Failure error={loaded.error} />}
      {!s && loaded.busy && <Empty>Loading…</Empty>}
      {s && (
        <>
          <Panel title="Delivery">
            <Incomplete of={[s]} />
            <dl class="facts">
              <Fact name="Kind">
                <a href={`/actors${query({ kind: s.kind })}`}><Text of={s.kind} /></a>
              </Fact>
              <Fact name="Endpoint"><Text of={s.url} /></Fact>
              <Fact name="Lag"><Lag of={s} /></Fact>
              <Fact name="Queued">{number(s.queued)}</Fact>
              <Fact name="Delivered">{number(s.delivered)}</Fact>
              <Fact name="Gaps">{number(s.gaps)}</Fact>
            </dl>
            <Advice of={s} />
          </Panel>
          <Events of={s} skipped={false} />
          {s.skipped > 0 && <Events of={s} skipped />}
        </>
      )}
    </>
  );
}

/** conflictType marks the failure of a change feed whose endpoint has another sender. */
const conflictType = "(conflict)";

/** Advice explains what needs an operator, with the command for it. */
function Advice({ of: s }: { of: Subscription }) {
  const step = (text: string, verb?: string, events = "") => (
    <>
      <p>{text}</p>
      {verb && <Command text={cli(`subscription ${verb} ${shell(s.name)} ${events}`.trim())} />}
    </>
  );
  const all = pausedWork.value?.work?.includes("subscriptions");
  if (s.changes) {
    const conflict = s.events?.some((e) => e.type === conflictType);
    const failing = s.failing > 0 && s.state !== "paused" && !conflict;
    return (
      <div class="fixes">
        {conflict && step("A clone of this cluster, or another feed, writes to the endpoint. Delete that feed, then copy again:", "resend", "all")}
        {all && step("All subscriptions of this cluster are paused. The endpoint falls behind.")}
        {s.state === "paused" && !all && step(s.gone ? "The endpoint answered 410 Gone. Fix it, then resume:" : "The endpoint falls behind while the change feed is paused. To resume:", "resume")}
        {s.state === "copying" && step("The change feed is copying the existing actors.")}
        {failing && step("A failing batch blocks the later changes of its partition. After you fix the endpoint, retry without the delay:", "resend", "failing")}
        {s.gaps > 0 && step("The change feed has replaced each gap with a new copy of its partition.")}
      </div>
    );
  }
  return (
    <div class="fixes">
      {all && step("All subscriptions of this cluster are paused. Unread events can expire.")}
      {s.state === "paused" && !all && step(s.gone ? "The endpoint answered 410 Gone. Unread events can expire. Fix the endpoint, then resume:" : "Unread events can expire while the subscription is paused. To resume:", "resume")}
      {s.state === "stalled" && step("The queues are full, because the endpoint fails or is too slow. Unread events can expire.")}
      {s.failing > 0 && s.state !== "paused" && step("A failing event blocks the later ones of its actor. After you fix the endpoint, retry without the delay:", "resend", "failing")}
      {s.failing > 0 && step("To continue without the failing events:", "skip", "failing")}
      {s.skipped > 0 && step("To deliver the skipped events, out of order:", "resend", "skipped")}
      {s.gaps > 0 && step("Events expired before they were read. The endpoint has to read the actors' states to catch up.")}
    </div>
  );
}

const eventsMax = 100;

function Events({ of: s, skipped }: { of: Subscription; skipped: boolean }) {
  const total = skipped ? s.skipped : s.failing;
  const list = (s.events ?? []).filter((e) => e.skipped === skipped).slice(0, eventsMax);
  return (
    <Panel title={skipped ? "Skipped events" : "Failing events"} aside={number(total)}>
      {total === 0 && <Empty>{s.unavailable ? "No event is failing in the partitions that answered." : "No event is failing."}</Empty>}
      <ul class="failing tasks">
        {list.map((e) => (
          <li key={e.id}>
            <p>
              {e.key && <a href={pageOf(`${s.kind}/${e.key}`)}><Text of={`${s.kind}/${e.key}`} /></a>}
              <Text of={e.type} />
              <span class="count">
                from <Ago time={e.time} /> ago · {plural(e.attempts, "attempt")}
                {e.next_attempt && s.state !== "paused" && <> · next <Due time={e.next_attempt} /></>}
                {e.blocked > 0 && ` · blocks ${plural(e.blocked, "event")}`} · ID <code>{e.id}</code>
              </span>
            </p>
            <p class="reason">
              <bdi>{visible(e.error)}</bdi>
            </p>
          </li>
        ))}
      </ul>
      {total > list.length && list.length > 0 && <p class="hint">These are the oldest {number(list.length)}.</p>}
    </Panel>
  );
}
