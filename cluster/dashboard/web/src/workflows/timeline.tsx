// The journal of a run: one row per step, with a bar on a shared time axis.
import { useSignal } from "@preact/signals";
import { Fragment } from "preact";
import { useEffect, useMemo, useRef } from "preact/hooks";
import { now } from "../cluster";
import { clock, duration, number, plural, time } from "../format";
import { Choice, Empty, type Level, Mark, Panel, Text } from "../parts";
import { parameters, setParameters } from "../router";
import type { Task } from "../types";
import type { Subject } from "./actions";
import { type Axis, axisOf, instant } from "./axis";
import { ItemCounts } from "./items";
import { StepDetails, attemptsOf, isFailing } from "./step";
import type { Step } from "./types";
import { Target, elapsed, typeOf } from "./words";

/** A long journal shows its first and last steps, and up to notableMax open or failed ones between them. */
const [headMax, tailMax, notableMax] = [10, 25, 25];

/** futureShare is the part of the axis after the present, if a step is due later. */
const futureShare = 0.1;

/** fold returns the steps to show of a long journal. */
function fold(steps: Step[], kept: (string | undefined)[]): Step[] {
  if (steps.length <= headMax + tailMax + notableMax) return steps;
  let notable = 0;
  return steps.filter((s, i) => i < headMax || i >= steps.length - tailMax || kept.includes(s.name) || (s.status !== "done" && notable++ < notableMax));
}

const percent = (share: number) => `${(100 * share).toFixed(1)}%`;
const isWait = (s: Step) => s.type === "sleep" || s.type === "signal" || s.type === "first";

/** timedOut reports whether a wait ended without its signal. The journal calls that a failure, but functions expect it. */
const timedOut = (s: Step) => s.type === "signal" && s.status === "failed";

function levelOf(s: Step, task?: Task): Level {
  if (s.status === "open") return isFailing(s, task) ? "warn" : "note";
  if (timedOut(s) || (s.status !== "done" && s.status !== "failed")) return "idle";
  return s.failure ? "bad" : "ok";
}

export function Journal({ run, steps, offset, tasks }: { run: Subject; steps: Step[]; offset: number; tasks: Map<string, Task> }) {
  const { step: wanted, find = "", scale = "fit" } = parameters.value;
  const unfolded = useSignal(false);
  const selected = wanted ? steps.find((s) => s.name === wanted || s.id === wanted) : undefined;
  const needle = find.toLowerCase();
  const found = needle ? steps.filter((s) => s === selected || `${s.name} ${typeOf(s)} ${s.kind}/${s.key} ${s.method} ${s.status}`.toLowerCase().includes(needle)) : steps;
  const shown = unfolded.value ? found : fold(found, [selected?.name, run.info.parked?.step]);
  const places = new Map(found.map((s, i) => [s, i]));

  const open = shown.filter((s) => !s.endTime);
  const times = shown.flatMap((s) => (s.endTime ? [instant(s.startTime), instant(s.endTime)] : [instant(s.startTime)]));
  // The node that stamped a step may be ahead of this page's clock.
  const present = open.length > 0 ? Math.max(now.value, time.now(), ...times) : 0;
  const axis = axisOf(present ? [...times, present] : times, scale === "linear");
  const past = open.some((s) => s.dueTime) ? 1 - futureShare : 1;
  const tools = steps.length > 0 && (
    <span class="tools">
      {(steps.length > headMax || find) && <input type="search" aria-label="Find steps" placeholder="Find by name, type or status" value={find} spellcheck={false} dir="auto" onInput={(e) => setParameters({ find: e.currentTarget.value })} />}
      <Choice label="Time axis" value={scale} options={[["fit", "Shortened"], ["linear", "To scale"]]} set={(v) => setParameters({ scale: v === "fit" ? "" : v })} />
    </span>
  );
  const total = run.info.steps ?? 0;
  const partial = offset > 0 || steps.length < total;
  const range = partial ? `steps ${number(offset + 1)} to ${number(offset + steps.length)} of ${number(total)}` : plural(steps.length, "step");
  return (
    <Panel title={<>Timeline <small>{find ? `${number(found.length)} of ` : ""}{range}</small></>} aside={tools}>
      {partial && <Pager start={offset} end={offset + steps.length} total={total} />}
      {partial && wanted && !selected && <Elsewhere run={run} wanted={wanted} tasks={tasks} />}
      {shown.length === 0 ? (
        <Empty>{find ? `No step ${partial ? "on this page " : ""}matches this text.` : "The journal of this round has no step."}</Empty>
      ) : (
        <div class={shown.length > 100 ? "journal long" : "journal"} style={{ "--past": past }}>
          <Ruler axis={axis} start={Math.min(...times)} live={present > 0} />
          <ol aria-label="Steps">
            {shown.map((s, i) => {
              const left = (places.get(s) ?? 0) - (places.get(shown[i - 1]) ?? -1) - 1;
              const [start, end] = [instant(s.startTime), s.endTime ? instant(s.endTime) : present];
              return (
                <Fragment key={s.name}>
                  {left > 0 && (
                    <li class="fold">
                      <button
                        type="button"
                        onClick={() => {
                          unfolded.value = true;
                        }}
                      >
                        Show {plural(left, "more step")}
                      </button>
                    </li>
                  )}
                  {s.compensates && !shown[i - 1]?.compensates && <li class="section label">Compensations</li>}
                  <Row run={run} step={s} task={s.status === "open" ? tasks.get(s.id) : undefined} selected={s === selected} from={percent(axis.place(start))} to={percent(axis.place(end))} ms={end - start} />
                </Fragment>
              );
            })}
          </ol>
          {axis.stretches.some((s) => s.shortened) && (
            <p class="hint key-line">
              <i /> Shortened, not to scale
            </p>
          )}
        </div>
      )}
    </Panel>
  );
}

/** Pager moves through a journal that the page cannot hold. */
function Pager({ start, end, total }: { start: number; end: number; total: number }) {
  const length = end - start;
  const turn = (label: string, before: number) => (
    <button type="button" onClick={() => setParameters({ before: before < total ? String(before) : "" })}>
      {label}
    </button>
  );
  return (
    <p class="actions pager">
      {start > 0 && turn("First", Math.min(length, start))}
      {start > 0 && turn("Earlier", start)}
      {end < total && turn("Later", end + length)}
      {end < total && turn("Newest", total)}
    </p>
  );
}

/** Elsewhere stands in for a selected step that is not on this page. The run's status has open steps, without their messages. */
function Elsewhere({ run, wanted, tasks }: { run: Subject; wanted: string; tasks: Map<string, Task> }) {
  const step = run.info.waiting?.find((s) => s.name === wanted || s.id === wanted);
  if (step) return <StepDetails run={run} step={step} task={tasks.get(step.id)} />;
  return <p class="hint">The step <Text of={wanted} /> is not on this page.</p>;
}

/** Ruler labels the axis, and shades its shortened stretches behind all rows. */
function Ruler({ axis, start, live }: { axis: Axis; start: number; live: boolean }) {
  const end = axis.stretches.at(-1)?.end ?? start;
  const shortened = axis.stretches.filter((s) => s.shortened);
  const precise = end - start < 60_000;
  return (
    <>
      <div class="ruler" aria-hidden="true">
        <p>
          <span>{clock(start, precise)}</span>
          <span>{live ? "now" : end > start && clock(end, precise)}</span>
        </p>
      </div>
      <div class="grid" aria-hidden="true">
        {shortened
          .filter((s) => s.to - s.from > 0.004)
          .map((s) => (
            <div key={s.start} class="shortened" style={{ left: percent(s.from), width: percent(s.to - s.from) }}>
              <span>{elapsed(s.end - s.start)}</span>
            </div>
          ))}
        {shortened.length === 0 &&
          ticks(end - start).map((ms) => (
            <div key={ms} class="tick" style={{ left: percent(ms / (end - start)) }}>
              <span>{elapsed(ms)}</span>
            </div>
          ))}
        {live && <div class="present" />}
      </div>
    </>
  );
}

const [second, minute, hour, day] = [1000, 60_000, 3_600_000, 86_400_000];
const tickLengths = [0.1, 1, 10, 100, second, 10 * second, minute, 10 * minute, hour, day, 10 * day, 100 * day].flatMap((unit) => [unit, 2 * unit, 5 * unit]);

/** ticks returns up to five round offsets within a length of time. */
function ticks(ms: number): number[] {
  const length = tickLengths.find((l) => ms / l <= 6) ?? ms;
  return [1, 2, 3, 4, 5].map((i) => i * length).filter((offset) => offset < 0.95 * ms);
}

/** outcome is what a row says besides the time that its step took. */
function outcome(s: Step, task?: Task): string {
  const attempts = attemptsOf(s, task);
  if (s.status === "open" && s.cancelSent) return "stopping";
  if (s.status === "open" && s.dueTime && isWait(s)) return instant(s.dueTime) > now.peek() ? `${duration(instant(s.dueTime) - now.peek())} left` : "due";
  if (s.status === "open") return task?.state === "waiting" ? "queued" : attempts > 1 || isFailing(s, task) ? `attempt ${number(attempts)}` : "open";
  if (s.status !== "done") return timedOut(s) ? "timed out" : s.status;
  return attempts > 1 ? plural(attempts, "attempt") : "";
}

interface RowProps {
  run: Subject;
  step: Step;
  task?: Task;
  selected: boolean;
  from: string;
  to: string;
  ms: number;
}

function Row({ run, step: s, task, selected, from, to, ms }: RowProps) {
  const item = useRef<HTMLLIElement>(null);
  useEffect(() => {
    if (selected) item.current?.scrollIntoView({ block: "nearest" });
  }, [selected]);
  const level = levelOf(s, task);
  const error = !timedOut(s) && (task?.last_error ?? s.failure?.message);
  const parked = run.info.parked?.step === s.name;
  // The page has up to 1,000 rows, and renders every second. Unchanged parts keep their nodes.
  const name = useMemo(
    () => (
      <span class="name">
        <Mark level={level} />
        <Text of={s.name} />
        <small>
          {typeOf(s)} {s.winner ? <>won by <Text of={s.winner} /></> : <Target of={s} />}
        </small>
      </span>
    ),
    [s, level],
  );
  const head = useMemo(
    () => (
      <button type="button" class="step" aria-expanded={selected} onClick={() => setParameters({ step: selected ? "" : s.name })}>
        {name}
        <span class="lane">
          <i class={`span ${level}${isWait(s) ? " wait" : ""}${s.endTime ? "" : " open"}`} style={{ left: from, width: `calc(${to} - ${from})` }} />
          {!s.endTime && s.dueTime && <i class={`span future ${level}`} />}
        </span>
        <span class="took">
          {elapsed(ms)} <small>{outcome(s, task)}</small>
        </span>
        {s.items && <span class="why"><ItemCounts of={s.items} /></span>}
        {error && !selected && <span class={`why ${level}`}><Text of={error} /></span>}
        {parked && <span class="why warn">The run is parked here.</span>}
      </button>
    ),
    [s, task, selected, parked, from, to, ms],
  );
  return (
    <li ref={item} class={selected ? "selected" : undefined}>
      {head}
      {selected && <StepDetails run={run} step={s} task={task} />}
    </li>
  );
}
