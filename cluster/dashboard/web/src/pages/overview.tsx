import { useRef } from "preact/hooks";
import { get } from "../api";
import { Chart, retryable, succeeded } from "../chart";
import { contended, failing, failover, health, lab, latest, lists, load, members, methods, ownerAnswers, partitions, rates } from "../cluster";
import { interval, millis, number, plural } from "../format";
import { masterships } from "../groups";
import { Ago, Choice, Empty, Fact, Fix, Panel, Sentence, Status, useLoad, useRefresh, type Level } from "../parts";
import { Ring, colorOf, levelOf } from "../ring";
import { parameters, path, setParameters } from "../router";
import type { LastDay, PastLoad } from "../types";
import { AlertLink, Alerts, useRunAlerts } from "./alerts";
import { Findings } from "./findings";
import { EventList } from "./history";
import { SlowestLists } from "./lists";
import { ContendedActors, FailingActors, Methods } from "./methods";
import { NodeState } from "./nodes";
import { Unanswered, running } from "./releases";

export const verdictLevel = (verdict?: string): Level =>
  ({ HEALTHY: "ok", DEGRADED: "warn", UNAVAILABLE: "bad", FORMING: "note" } as Record<string, Level>)[verdict ?? ""] ?? "idle";

const total = (figure: "sockets" | "memberships") => members.value.reduce((sum, m) => sum + (m[figure] ?? 0), 0);

function Verdict() {
  const h = health.value;
  if (!h) return null;
  const level = verdictLevel(h.verdict);
  return (
    <section class={`verdict ${level}`} aria-label="Cluster health">
      <div>
        <p class="word" role="status">
          <Status level={level}>{h.verdict}</Status>
        </p>
        <p class="headline" {...{ elementtiming: "verdict" }}>{h.headline}</p>
        {h.reasons.length > 0 && (
          <ul>
            {h.reasons.map((r) => (
              <li key={r}>
                <Sentence text={[r, h.findings?.find((f) => f.text === r)?.then].filter(Boolean).join("; ")} /> <AlertLink alert={h.alerts?.find((a) => a.message === r)} />
              </li>
            ))}
          </ul>
        )}
        {h.fixes.length > 0 && (
          <div class="fixes">
            <h3>What to do</h3>
            {h.fixes.map((f) => (
              <Fix key={f} text={f} />
            ))}
          </div>
        )}
      </div>
      <dl class="facts">
        {h.failure_tolerance && <Fact name="Failure tolerance">{h.failure_tolerance}</Fact>}
        <Fact name="Nodes up">
          {number(h.nodes_up)} of {number(h.nodes)}
        </Fact>
        <Fact name="Moves running">{number(h.moves_running)}</Fact>
        {running().length > 0 && (
          <Fact name={running().length > 1 ? "Releases" : "Release"}>
            <a href="/releases" class="release">{running().join(", ")}</a>
          </Fact>
        )}
        {total("sockets") > 0 && (
          <>
            <Fact name="WebSockets">{number(total("sockets"))}</Fact>
            <Fact name="Memberships">{number(total("memberships"))}</Fact>
          </>
        )}
        {!lab.value && (
          <Fact name="Last good backup">
            <a href="/backups">{h.backup?.last_good ? <><Ago time={h.backup.last_good} /> ago</> : h.backup ? "none" : ownerAnswers.value ? "not scheduled" : "unknown"}</a>
          </Fact>
        )}
        {failover.value && (
          <Fact name="Last failover">
            <a href={lab.value ? "/ring" : "/ring?replay=last"}>{failover.value.done ? interval(failover.value.duration_ms) : "in progress"}</a>
          </Fact>
        )}
      </dl>
    </section>
  );
}

/** OtherAlerts shows the alerts that the verdict does not mention. */
function OtherAlerts() {
  const h = health.value;
  return <Alerts of={[...(h?.alerts?.filter((a) => !h.reasons.includes(a.message)) ?? []), ...useRunAlerts()]} />;
}

const sharesMax = 8;

/** Shares lists the nodes with their masterships. Failed nodes come first. */
function Shares() {
  const list = members.value.slice().sort((a, b) => Number(a.state === "alive") - Number(b.state === "alive"));
  return (
    <ul class="shares">
      {list.slice(0, sharesMax).map((m) => (
        <li key={m.node_id}>
          <a href={path("nodes", m.name)}>
            <i class={`dot ${colorOf(m.name)}`} aria-hidden="true" />
            <bdi>{m.name}</bdi>
          </a>
          {m.state === "alive" && !m.standing ? <span>{plural(masterships.value.get(m.name) ?? 0, "master")}</span> : <NodeState of={m} />}
        </li>
      ))}
      {list.length > sharesMax && (
        <li>
          <a href="/nodes">All {number(list.length)} nodes</a>
        </li>
      )}
    </ul>
  );
}

function SmallRing() {
  const list = partitions.value.slice(1).filter(Boolean);
  const bad = list.filter((p) => levelOf(p.state) === "bad").length;
  return (
    <Panel title="Ring" class="small-ring" aside={<a href="/ring">Open</a>}>
      <Ring partitions={partitions.value} rates={rates.value} view="node">
        <b>{bad > 0 ? `${number(bad)} of ${number(list.length)}` : number(list.length)}</b>
        {bad > 0 ? <span class="down">not serving</span> : <span>partitions</span>}
      </Ring>
      <Shares />
    </Panel>
  );
}

const called = (l: PastLoad) => l.calls_per_s > 0;

const [eventsShown, notableShown] = [8, 6];

/** LatestEvents puts failures, repairs and deploys first. */
function LatestEvents() {
  const events = latest.value?.events;
  if (!events?.length) return <Empty>{events ? "Nothing has changed since the cluster started." : "Loading…"}</Empty>;
  const notable = events.filter((e) => e.notable).slice(0, notableShown);
  const others = events.filter((e) => !e.notable).slice(0, eventsShown - notable.length);
  return (
    <>
      {notable.length > 0 && <EventList events={notable} short />}
      {notable.length > 0 && others.length > 0 && <h3 class="label other-events">Other events</h3>}
      {others.length > 0 && <EventList events={others} short />}
    </>
  );
}

/** useLastDay keeps the nodes' records of the load current. A lab has none. */
function useLastDay(): LastDay | undefined {
  const state = members.value.map((m) => `${m.state} ${m.release}`).join();
  const day = useLoad<LastDay | undefined>(state, async (signal) => (lab.value ? undefined : get("/v1/load", { signal })));
  useRefresh(day, 30_000);
  const newest = useRef(day.data);
  newest.current = day.error === undefined ? (day.data ?? newest.current) : undefined;
  return newest.current;
}

export function Overview() {
  const l = load.value;
  const day = useLastDay();
  const charts = parameters.value.charts ?? "";
  const seconds = charts === "recent" ? 120 : charts === "hour" ? 3600 : 86_400;
  const span = <Choice label="Time span of the charts" value={charts} options={[["recent", "2 min"], ["hour", "1 h"], ["", "24 h"]]} set={(charts) => setParameters({ charts })} />;
  return (
    <>
      <h1 class="hidden" tabIndex={-1}>
        Overview
      </h1>
      <Verdict />
      <OtherAlerts />
      <Findings />
      <Unanswered nodes={day?.missing} what="The charts' past" />
      {/* A lab records no latency, methods and events. */}
      <div class={`overview ${lab.value ? "recorded" : ""}`}>
        <Panel title="Calls per second" aside={l && `${number(l.waiting)} waiting`}>
          <Chart
            label="Calls per second"
            format={number}
            seconds={seconds}
            day={day}
            lines={[
              { label: "succeeded", value: succeeded, color: "--accent", fill: true },
              { label: "asked to retry", value: retryable, color: "--warn", dash: [2, 2] },
              { label: "failed", value: (p) => p.failed_per_s, color: "--bad", dash: [4, 2] },
              { label: "failed turns", value: (p) => p.failed_turns_per_s ?? 0, color: "--bad" },
            ]}
          />
        </Panel>
        {!lab.value && (
          <Panel title="Latency" aside={span}>
            <Chart
              label="Latency"
              format={millis}
              seconds={seconds}
              day={day}
              lines={[
                { label: "p99", value: (p) => p.p99_ms, color: "--accent", known: called },
                { label: "p50", value: (p) => p.p50_ms, color: "--muted", dash: [4, 2], known: called },
              ]}
            />
          </Panel>
        )}
        <SmallRing />
        {!lab.value && (
          <>
            <Panel title="Latest events" aside={<a href="/history">History</a>}>
              <LatestEvents />
            </Panel>
            <Panel title="Slowest and failing methods" class="methods" aside={<a href="/actors">All methods</a>}>
              <Methods list={methods.value.slice(0, 8)} />
            </Panel>
          </>
        )}
        <SlowestLists list={lists.value.slice(0, 5)} class="full" />
        {contended.value.length > 0 && (
          <Panel title="Contended actors" class="full">
            <ContendedActors list={contended.value.slice(0, 5)} />
          </Panel>
        )}
        {failing.value.length > 0 && (
          <Panel title="Actors that panic" class="full" aside={plural(failing.value.length, "actor")}>
            <FailingActors list={failing.value.slice(0, 5)} />
          </Panel>
        )}
      </div>
    </>
  );
}
