import type { ComponentChildren } from "preact";
import { ApiError, get, may, query } from "../api";
import { clock, number, plural } from "../format";
import { Ago, Due, Empty, Failure, Mark, Panel, Status, Text, useLoad, useRefresh } from "../parts";
import { parameters, path } from "../router";
import { Table } from "../table";
import type { Task, TaskList } from "../types";
import { type Subject, cancel, mayChange, retryParked, sendSignal } from "../workflows/actions";
import { Attributes } from "../workflows/attributes";
import { instant } from "../workflows/axis";
import { pageOf, useTimeline } from "../workflows/data";
import { Progress } from "../workflows/progress";
import { Fact, LastError, StepActions, StepLink, attemptsOf, isFailing } from "../workflows/step";
import { type Loss, Stranded, useStranded } from "../workflows/stranded";
import { Journal } from "../workflows/timeline";
import type { Parked, Run, Step, Timeline } from "../workflows/types";
import { Cause, Lines, Payload, Wait, elapsed, levels, titled } from "../workflows/words";

/** knownSteps returns the steps on the page, after the open ones that only the run's status has. */
function knownSteps({ info, steps }: Timeline): Step[] {
  return [...(info.waiting ?? []).filter((w) => !steps.some((s) => s.id === w.id)), ...steps];
}

/** useTasks returns the tasks of a key, unless it is undefined. Each load asks every node. */
function useTasks(kind: string, key?: string): Task[] {
  const needed = may("view") && key !== undefined;
  const list = useLoad<TaskList | undefined>(`tasks ${needed} ${key}`, async (signal) => (needed ? get(`/v1/tasks${query({ kind, key, limit: 1000 })}`, { signal }) : undefined));
  useRefresh(list, needed ? 2000 : undefined);
  return list.data?.tasks ?? [];
}

/** useOpenTasks returns the tasks of a run by the IDs of their steps. That of a map is an item that fails. */
function useOpenTasks(kind: string, key: string, timeline?: Timeline): Map<string, Task> {
  const open = (type: string) => timeline && knownSteps(timeline).find((s) => s.type === type && s.status === "open");
  const tasks = new Map(useTasks(kind, open("task") && key).map((t) => [t.id, t]));
  const map = open("map");
  const item = useTasks(kind, map && `map:${map.id}:*`).find((t) => t.last_error);
  if (map && item) tasks.set(map.id, { ...item, last_error: `${item.label}: ${item.last_error}` });
  return tasks;
}

const Forbidden = () => <Empty>A run has inputs and results, so its page needs the permission read_state or call.</Empty>;

export function RunPage({ kind, id }: { kind: string; id: string }) {
  if (may("read-state", kind) || may("call", kind)) return <RunDetails kind={kind} id={id} />;
  return (
    <>
      <h1 tabIndex={-1}>
        <Text of={id} />
      </h1>
      <Forbidden />
    </>
  );
}

function RunDetails({ kind, id }: { kind: string; id: string }) {
  const { data: timeline, error, again } = useTimeline(kind, id, Number(parameters.value.before) || undefined);
  const missing = error instanceof ApiError && error.problem.rejection?.code === "no_run";
  const tasks = useOpenTasks(kind, id, timeline);
  const run = timeline && { kind, info: timeline.info, changed: again };
  return (
    <>
      <p class="crumbs">
        <a href="/workflows">Workflows</a> / <a href={`/workflows${query({ kind })}`}><Text of={kind} /></a>
      </p>
      <div class="title">
        <h1 tabIndex={-1}>
          <Text of={id} />
        </h1>
        {run && mayChange(run) && <Actions run={run} timeline={timeline} />}
      </div>
      {missing && <Empty>There is no run with this ID. It has not started yet, or was deleted after its retention time.</Empty>}
      {error !== undefined && !missing && <Failure error={error} />}
      {error instanceof ApiError && error.status === 403 && <Forbidden />}
      {!timeline && error === undefined && <Empty>Loading…</Empty>}
      {run && (
        <>
          <Summary run={run} timeline={timeline} tasks={tasks} />
          <Progress key={run.info.startTime} kind={kind} id={id} />
          <Journal run={run} steps={timeline.steps} offset={timeline.offset} tasks={tasks} />
          {timeline.queuedCount > 0 && <Queued of={timeline} />}
          {(timeline.input || run.info.result) && (
            <section class="panel payloads" aria-label="Input and result">
              {timeline.input && <Payload of={timeline.input} title={Number(run.info.round) > 1 ? "Input of this round" : "Input"} />}
              {run.info.result && <Payload of={run.info.result} title="Result" />}
            </section>
          )}
          {may("read-state", kind) && (
            <p>
              <a href={path("actors", kind, id)}>The run's actor</a> has its partition and recent turns.
            </p>
          )}
        </>
      )}
    </>
  );
}

function Actions({ run, timeline: { signals } }: { run: Subject; timeline: Timeline }) {
  const awaited = run.info.waiting?.find((s) => s.type === "signal")?.method;
  const { status, failure } = run.info;
  return (
    <span class="actions">
      {status === "parked" && (
        <button type="button" class="primary" onClick={() => retryParked(run)}>
          Retry now
        </button>
      )}
      {signals.length > 0 && !failure && may("call", run.kind) && (
        <button type="button" class={awaited && status === "running" ? "primary" : undefined} onClick={() => sendSignal(run, signals, awaited ?? signals[0])}>
          Send signal
        </button>
      )}
      {(!failure || status === "parked") && (
        <button type="button" class="danger" onClick={() => cancel(run)}>
          Cancel run
        </button>
      )}
    </span>
  );
}

/** Summary answers the first questions about a run: how it stands, why, and what it waits for. */
function Summary({ run, timeline, tasks }: { run: Subject; timeline: Timeline; tasks: Map<string, Task> }) {
  const { info } = run;
  const stranded = useStranded(run.kind, info, knownSteps(timeline), tasks);
  const level = stranded.size > 0 ? "warn" : (levels[info.status] ?? "idle");
  const compensations = timeline.steps.filter((s) => s.compensates);
  const skipped = compensations.filter((s) => s.status === "skipped").length;
  return (
    <section class={`verdict run ${level}`} aria-label="Status of the run">
      <div>
        <p class="word" role="status">
          <Status level={level}>{titled(info.status)}{stranded.size > 0 && ", but stranded"}</Status>
        </p>
        {info.parked && <ParkedReason of={info.parked} deadline={info.deadline} />}
        {info.failure && (
          <Line label={info.failure.step ? <>In step <StepLink name={info.failure.step} /></> : "Cause"}>
            <Cause of={info.failure} />
          </Line>
        )}
        {info.ended && compensations.length > 0 && (
          <p class="hint">
            {timeline.steps.length < (info.steps ?? 0) && "Among the steps on this page, "}
            {plural(compensations.length - skipped, "compensation")} ran{skipped > 0 && `, and an operator skipped ${number(skipped)}`}.
          </p>
        )}
        {Boolean(info.signalsUnreceived) && (
          <p>
            <Mark level="warn" /> The run ended with {plural(info.signalsUnreceived ?? 0, "signal")} that no step has received.
          </p>
        )}
        {info.status === "running" && info.waiting?.some((s) => s.compensates) && <p class="hint">The run reverts a step that was canceled or has lost a race. The run has not failed.</p>}
        <Waits run={run} timeline={timeline} tasks={tasks} stranded={stranded} />
        <Attributes kind={run.kind} of={info} />
      </div>
      <Facts kind={run.kind} of={info} />
      {info.parked?.stack && (
        <pre tabIndex={0} role="group" aria-label="Stack of the panic">
          {info.parked.stack}
        </pre>
      )}
    </section>
  );
}

const Line = ({ label, children }: { label: ComponentChildren; children: ComponentChildren }) => (
  <p>
    <span class="hint">{label}:</span> {children}
  </p>
);

const ParkedReason = ({ of: p, deadline }: { of: Parked; deadline?: string | null }) => (
  <>
    <Line label={<>{titled(p.code)}{p.step && <> at step <b><Text of={p.step} /></b></>}</>}>
      <Lines of={p.reason} />
    </Line>
    <p class="hint">
      Parked for <Ago time={p.since ?? undefined} />. It loses no input, and continues when the program's code fits. {deadline && <>Otherwise it compensates and ends at its deadline. </>}
      {p.retryTime && <>Next try: <Due time={p.retryTime} />.</>}
    </p>
  </>
);

const waitsMax = 4;

/** Waits lists the open steps, first those that fail. */
function Waits({ run, timeline, tasks, stranded }: { run: Subject; timeline: Timeline; tasks: Map<string, Task>; stranded: Map<string, Loss> }) {
  const failing = (s: Step) => isFailing(s, tasks.get(s.id));
  // A sleep or a signal can be open while the function waits for something else.
  const awaited = (s: Step) => s.type === "task" || s.type === "call" || s.type === "child" || s.type === "map" || run.info.waiting?.some((w) => w.name === s.name);
  const open = knownSteps(timeline).filter((s) => s.status === "open" && awaited(s) && !stranded.has(s.id)).sort((a, b) => Number(failing(b)) - Number(failing(a)));
  return (
    <>
      {knownSteps(timeline).map((s) => {
        const loss = stranded.get(s.id);
        return loss && <Stranded key={s.name} run={run} step={s} loss={loss} />;
      })}
      {open.slice(0, waitsMax).map((s) =>
        failing(s) ? (
          <div key={s.name} class="retrying">
            <Line label={<>Step <StepLink name={s.name} /> is failing, attempt {number(attemptsOf(s, tasks.get(s.id)))}</>}>
              <LastError of={s} task={tasks.get(s.id)} />
            </Line>
            <StepActions run={run} step={s} />
          </div>
        ) : (
          <p key={s.name}>
            <span class="hint">Waiting for</span> <Wait of={s} link />
          </p>
        ),
      )}
      {open.length > waitsMax && <p class="hint">It also waits for {timeline.steps.length < (run.info.steps ?? 0) && "at least "}<a href="?find=open">{plural(open.length - waitsMax, "more step")}</a>.</p>}
    </>
  );
}

const Facts = ({ kind, of: r }: { kind: string; of: Run }) => (
  <dl class="facts">
    <Fact of="Started">{clock(r.startTime)}</Fact>
    <Fact of="Ended">{r.endTime && clock(r.endTime)}</Fact>
    <Fact of={r.endTime ? "Duration" : "Age"}>{r.endTime ? elapsed(instant(r.endTime) - instant(r.startTime)) : <Ago time={r.startTime} />}</Fact>
    <Fact of="Deadline">{r.deadline && !r.ended && !r.failure && <Due time={r.deadline} />}</Fact>
    <Fact of="Version">{r.version}</Fact>
    <Fact of="Round">{Number(r.round) > 1 && number(Number(r.round))}</Fact>
    <Fact of="Parent">{r.parent && <a href={pageOf(r.parent)}><Text of={r.parent} /></a>}</Fact>
    <Fact of="Forked from">
      {r.forkedFrom && (
        <a href={path("workflows", kind, r.forkedFrom.id) + query({ step: r.forkedFrom.step })}>
          <Text of={r.forkedFrom.id} />
        </a>
      )}
    </Fact>
    <Fact of="Copied steps">{r.forkedFrom && `${r.forkedFrom.copying ? `${number(r.steps)} of ` : ""}${number(r.forkedFrom.steps)}`}</Fact>
  </dl>
);

const Queued = ({ of: { queued, queuedCount } }: { of: Timeline }) => (
  <Panel title="Queued signals" aside={`${plural(queuedCount, "signal")} that no step has received`}>
    <Table
      label="Queued signals"
      rows={queued}
      id={(s) => queued.indexOf(s)}
      empty=""
      columns={[
        { title: "Arrived", cell: (s) => clock(s.time, true) },
        { title: "Signal", wide: true, cell: (s) => <Text of={s.name} /> },
        { title: "Age", number: true, cell: (s) => <Ago time={s.time} /> },
      ]}
    />
    {queuedCount > queued.length && <p class="hint">These are the first {number(queued.length)}.</p>}
  </Panel>
);
