// What operators do to a run. Each action asks for a confirmation.
import { type Signal, signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { get, may, newKey, post } from "../api";
import { cli } from "../commands";
import { shell, visible } from "../format";
import { Failure, Text, confirm, useLoad } from "../parts";
import type { Schema } from "../types";
import { runPath } from "./data";
import { template } from "./template";
import type { Run, Step } from "./types";
import { spaced } from "./words";

/** Subject is the run of an action. changed loads it again. */
export interface Subject {
  kind: string;
  info: Run;
  changed: () => void;
}

/** mayChange reports whether to offer a retry or a cancellation. */
export const mayChange = ({ kind, info }: Subject) => !info.ended && (may("call", kind) || may("operate", kind));

const short = (text: string) => visible(text.length > 60 ? `${text.slice(0, 60)}…` : text);
export const command = (verb: string, { kind, info }: Subject, args = "") => cli(`workflow ${verb} ${shell(`${kind}/${info.id}`)}${args}`);

// A request that fails may have changed the run, so it loads again in any case.
const send = (run: Subject, action: string, body: string, headers = {}) => post<Run>(`${runPath(run.kind, run.info.id)}/${action}`, body, { headers }).finally(run.changed);

export function retryParked(run: Subject) {
  confirm({
    title: "Retry the parked run?",
    stake: <p>The run tries the program's code now, and continues if the code fits its journal. No step runs twice.</p>,
    command: command("retry", run),
    verb: "Retry",
    run: async () => {
      const { status } = await send(run, "retry", "{}");
      return status === "parked" ? "The run is still parked." : `The run continued. Its status is ${spaced(status)}.`;
    },
  });
}

export function restoreTimer(run: Subject) {
  confirm({
    title: "Retry the run?",
    stake: <p>The run ends its steps that are overdue, continues, and sets its timer again. No step runs twice.</p>,
    command: command("retry", run),
    verb: "Retry",
    run: async () => `The run continued. Its status is ${spaced((await send(run, "retry", "{}")).status)}.`,
  });
}

/** retryStep retries an open task, or a compensation that waits for its next attempt. */
export function retryStep(run: Subject, step: Step) {
  const waits = step.compensates && step.dueTime;
  confirm({
    title: `Retry ${short(step.name)} now?`,
    stake: <p>{waits ? "The compensation runs again now, not at its next time." : "The task starts again with the same ID. A running attempt is canceled, but may already have had its effect."}</p>,
    command: command("retry", run, ` --step ${shell(step.name)}`),
    verb: "Retry",
    run: async () => {
      await send(run, "retry", JSON.stringify({ step: step.name }));
      return `Started ${short(step.name)} again.`;
    },
  });
}

export function skipCompensation(run: Subject, step: Step) {
  confirm({
    title: `Skip ${short(step.name)}?`,
    stake: <p>The run gives up this compensation and continues with the next one. You must revert <Text of={step.compensates} /> yourself. You can't undo this.</p>,
    command: command("retry", run, ` --skip --step ${shell(step.name)} --yes`),
    verb: "Skip",
    dangerous: true,
    run: async () => {
      // With its name, the request cannot skip a later compensation that started behind the dialog.
      await send(run, "retry", JSON.stringify({ step: step.name, skip: true }));
      return `Skipped ${short(step.name)}.`;
    },
  });
}

export function cancel(run: Subject) {
  const reason = signal("");
  const force = signal(false);
  confirm({
    title: `Cancel the run ${short(run.info.id)}?`,
    stake: <CancelForm parked={run.info.status === "parked"} reason={reason} force={force} />,
    command: () => command("cancel", run, `${reason.value && ` --reason ${shell(reason.value)}`}${force.value ? " --force --yes" : ""}`),
    verb: "Cancel run",
    dismiss: "Keep run",
    dangerous: true,
    run: async () => {
      const { status, ended } = await send(run, "cancel", JSON.stringify({ reason: reason.value, force: force.value }));
      if (status === "parked") return "The cancellation is recorded. The run acts on it when its code fits again, or at its deadline.";
      return ended ? `The run has ended. Its status is ${spaced(status)}.` : "The run is being canceled.";
    },
  });
}

const CancelForm = ({ parked, reason, force }: { parked: boolean; reason: Signal<string>; force: Signal<boolean> }) => (
  <div class="inputs">
    <p>The run cancels its open tasks and children, then runs its compensations in reverse order. You can't undo this.</p>
    <label>
      Reason (optional)
      <input
        dir="auto"
        autocomplete="off"
        value={reason.value}
        onInput={(e) => {
          reason.value = e.currentTarget.value;
        }}
      />
    </label>
    {parked && (
      <>
        <p>A parked run acts on a cancellation only when its code fits again, or at its deadline.</p>
        <label class="check">
          <input
            type="checkbox"
            checked={force.value}
            onChange={(e) => {
              force.value = e.currentTarget.checked;
            }}
          />
          <span>Force: end it without its code, and without waiting for children. Only the compensations in its journal run.</span>
        </label>
      </>
    )}
  </div>
);

/** sendSignal asks for the message of one of the signals, at first of the named one. */
export function sendSignal(run: Subject, signals: string[], first: string) {
  const name = signal(first);
  const text = signal("");
  // After an unknown outcome, the same message has the same key, so the run receives it once.
  const keys = new Map<string, string>();
  confirm({
    title: `Send a signal to ${short(run.info.id)}?`,
    stake: <SignalForm kind={run.kind} signals={signals} name={name} text={text} />,
    // Line breaks are outside of JSON's strings, and parsing would round 64-bit integers.
    command: () => command("signal", run, ` ${name.value} ${shell(text.value.replace(/\s*\n\s*/g, "") || "{}")}`),
    verb: "Send signal",
    run: async () => {
      if (!text.value.trim()) throw new Error("The message is empty. Enter its JSON.");
      const message = `${name.value} ${text.value}`;
      keys.set(message, keys.get(message) ?? newKey());
      await send(run, `signal/${encodeURIComponent(name.value)}`, text.value, { "Idempotency-Key": keys.get(message) });
      return `Sent ${name.value}.`;
    },
  });
}

function SignalForm({ kind, signals, name, text }: { kind: string; signals: string[]; name: Signal<string>; text: Signal<string> }) {
  const schema = useLoad<Schema>(kind, (signal) => get(`/v1/schema?kind=${encodeURIComponent(kind)}`, { signal }));
  const type = schema.data?.methods.find((m) => m.name === name.value)?.request;
  useEffect(() => {
    if (schema.data && type) text.value = JSON.stringify(template(schema.data, type), null, 2);
  }, [type]);
  return (
    <div class="inputs">
      <p>The run keeps the signal until a step receives it. You can't take it back.</p>
      <label>
        Signal
        <select
          value={name.value}
          onChange={(e) => {
            name.value = e.currentTarget.value;
          }}
        >
          {signals.map((s) => (
            <option key={s}>{s}</option>
          ))}
        </select>
      </label>
      <label>
        <span>Message {type && `(${type})`}</span>
        <textarea
          class="code"
          rows={Math.min(Math.max(text.value.split("\n").length, 3), 12)}
          spellcheck={false}
          disabled={schema.busy}
          value={text.value}
          onInput={(e) => {
            text.value = e.currentTarget.value;
          }}
        />
      </label>
      {schema.error !== undefined && <Failure error={schema.error} />}
    </div>
  );
}
