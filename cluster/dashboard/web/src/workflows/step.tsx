// The details of one step, and what an operator can do about an open one.
import type { ComponentChildren } from "preact";
import { clock, number, visible } from "../format";
import { Due, Text } from "../parts";
import { path } from "../router";
import type { Task } from "../types";
import { type Subject, mayChange, retryStep, skipCompensation } from "./actions";
import { ItemCounts } from "./items";
import type { Step } from "./types";
import { Cause, Lines, Payload, Target, titled, typeOf } from "./words";

/** Fact is one entry of a list of facts. It is left out without a value. */
export const Fact = ({ of, children }: { of: string; children: ComponentChildren }) =>
  children ? (
    <div>
      <dt>{of}</dt>
      <dd>{children}</dd>
    </div>
  ) : null;

/** attemptsOf counts the attempts that have started. The journal learns those of a task only at its end. */
export const attemptsOf = (s: Step, task?: Task) => s.attempts + (task?.attempt ?? 0);

/** isFailing reports whether an open step has had an attempt that failed. */
export const isFailing = (s: Step, task?: Task) => s.status === "open" && !s.cancelSent && Boolean((s.type !== "map" && s.failure) || task?.last_error);

/** StepLink opens a step in the timeline. */
export const StepLink = ({ name }: { name: string }) => (
  <a href={`?step=${encodeURIComponent(name)}`}>
    <Text of={name} />
  </a>
);

/** LastError is the error of a step that is being retried, with the time of its next attempt. */
export function LastError({ of: s, task }: { of: Step; task?: Task }) {
  const next = task?.retry_at ?? s.dueTime;
  return (
    <>
      {task?.last_error ? <Lines of={task.last_error} /> : s.failure && <Cause of={s.failure} />}
      {next && <span class="hint"> · next attempt <Due time={next} /></span>}
    </>
  );
}

export function StepActions({ run, step: s }: { run: Subject; step: Step }) {
  if (s.status !== "open" || s.cancelSent || !mayChange(run)) return null;
  return (
    <span class="actions">
      {(s.type === "task" || (s.compensates && s.dueTime)) && (
        <button type="button" aria-label={`Retry now: ${visible(s.name)}`} onClick={() => retryStep(run, s)}>
          Retry now
        </button>
      )}
      {s.compensates && (
        <button type="button" class="danger" aria-label={`Skip ${visible(s.name)}`} onClick={() => skipCompensation(run, s)}>
          Skip
        </button>
      )}
    </span>
  );
}

const endings: Record<string, string> = { canceled: "canceled by the function", interrupted: "interrupted by the end of the run", skipped: "skipped by an operator" };
const dues: Record<string, string> = { sleep: "Due", signal: "Timeout" };

export function StepDetails({ run, step: s, task }: { run: Subject; step: Step; task?: Task }) {
  const attempts = attemptsOf(s, task);
  return (
    <div class="details">
      <dl class="facts">
        <Fact of="Step"><Text of={s.name} /></Fact>
        <Fact of={titled(typeOf(s))}>{(s.kind || s.method) && <Target of={s} link />}</Fact>
        <Fact of="Status">{s.status === "open" && s.cancelSent ? "stopping" : task ? <>{task.state} on <a href={path("nodes", task.node)}>{visible(task.node)}</a></> : (endings[s.status] ?? s.status)}</Fact>
        <Fact of="Started">{clock(s.startTime, true)}</Fact>
        <Fact of="Ended">{s.endTime && clock(s.endTime, true)}</Fact>
        <Fact of={s.cancelSent ? "Given up at" : (dues[s.type] ?? "Next attempt")}>{s.dueTime && clock(s.dueTime)}</Fact>
        <Fact of="Items">{s.items && <ItemCounts of={s.items} />}</Fact>
        <Fact of="First error">{s.items?.firstFailure && <Cause of={s.items.firstFailure} />}</Fact>
        <Fact of="Attempts">{attempts > 0 && number(attempts)}</Fact>
        <Fact of="Winner">{s.winner && <StepLink name={s.winner} />}</Fact>
        <Fact of="Reverts">{s.compensates && <StepLink name={s.compensates} />}</Fact>
        <Fact of="Compensation">{s.undo && <Target of={s.undo} link />}</Fact>
        <Fact of="Task ID">{s.type === "task" && <code>{s.id}</code>}</Fact>
      </dl>
      {isFailing(s, task) ? <p class="error"><LastError of={s} task={task} /></p> : s.failure && <p class="error"><Cause of={s.failure} /></p>}
      <div class="payloads">
        {s.request && <Payload of={s.request} title={s.type === "child" ? "Input" : "Request"} />}
        {s.result && <Payload of={s.result} title={s.type === "signal" ? "Message" : "Result"} />}
        {s.undo?.request && <Payload of={s.undo.request} title="Request of the compensation" />}
      </div>
      <StepActions run={run} step={s} />
    </div>
  );
}
