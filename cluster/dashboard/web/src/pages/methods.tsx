import { query } from "../api";
import { millis, number, plural } from "../format";
import { now } from "../cluster";
import { ActorLink, Ago, Mark, Text } from "../parts";
import { Table } from "../table";
import type { ContendedActor, FailingActor, Method } from "../types";

const MethodName = ({ of: m }: { of: Method }) => {
  const errors = Object.entries(m.errors ?? {}).map(([code, n]) => `${code.replaceAll("_", " ")} ${number(n)}`);
  const source = m.source === "task" && "task attempts";
  const note = [source, errors.join(", ")].filter(Boolean).join(": ");
  return (
    <>
      <a href={m.source === "task" ? `/tasks${query({ kind: m.kind, name: m.method })}` : `/actors${query({ kind: m.kind })}`}>
        <Text of={`${m.kind}.${m.method}`} />
      </a>
      {note && <small class="errors">{note}</small>}
    </>
  );
};

/** failures includes the turns of sends, timers and task results. A failed call is usually a failed turn too. */
const failures = (m: Method) => Math.max(m.failed, m.failed_turns ?? 0);

export const Methods = ({ list }: { list: Method[] }) => (
  <Table
    label="Methods"
    rows={list}
    id={(m) => `${m.kind}.${m.method} ${m.source ?? ""}`}
    empty="No calls yet. Open an actor and call it from its page, or use 'ringmaster call'."
    columns={[
      { title: "Method", wide: true, sort: (m) => `${m.kind}.${m.method}`, cell: (m) => <MethodName of={m} /> },
      { title: "Calls/s", number: true, sort: (m) => m.calls_per_s, cell: (m) => number(m.calls_per_s) },
      { title: "p50", number: true, minor: true, sort: (m) => m.p50_ms, cell: (m) => millis(m.p50_ms) },
      { title: "p99", number: true, sort: (m) => m.p99_ms, cell: (m) => millis(m.p99_ms) },
      { title: "Calls", number: true, minor: true, sort: (m) => m.calls, cell: (m) => number(m.calls) },
      {
        title: "Failed",
        number: true,
        sort: failures,
        cell: (m) => (
          <>
            {failures(m) > 0 && <Mark level="warn" />} {m.source === "task" ? "–" : number(failures(m))}
          </>
        ),
      },
    ]}
  />
);

export const ContendedActors = ({ list }: { list: ContendedActor[] }) => (
  <ul class="failing">
    {list.map((c) => (
      <li key={c.actor}>
        <p>
          <ActorLink id={c.actor} />
          <span class="count">
            {plural(c.waits, "wait")} of {millis(c.waited_ms / c.waits)} on average, {plural(c.conflicts, "conflict")}
          </span>
        </p>
      </li>
    ))}
  </ul>
);

export const FailingActors = ({ list }: { list: FailingActor[] }) => (
  <ul class="failing">
    {list.map((f) => (
      <li key={`${f.node} ${f.actor}`}>
        <p>
          <Mark level="bad" />
          <ActorLink id={f.actor} />
          <span class="count">
            {number(f.panics)}×, last <Ago time={now.peek() - f.ago_ms} /> ago on {f.node}
            {f.rests_ms > 0 && <>, backs off for {millis(f.rests_ms)}</>}
            {f.quarantined > 0 && <>, {plural(f.quarantined, "request")} quarantined</>}
          </span>
        </p>
        {f.stack ? (
          <details>
            <summary>{f.reason}</summary>
            <pre tabIndex={0}>{f.stack}</pre>
          </details>
        ) : (
          <p class="reason">{f.reason}</p>
        )}
      </li>
    ))}
  </ul>
);
