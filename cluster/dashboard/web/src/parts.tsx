// Small components that all pages share.
import { signal, useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { ApiError, base, onUserChange } from "./api";
import { now } from "./cluster";
import { credentialsHint, piecesOf } from "./commands";
import { clock, duration, visible } from "./format";
import { path } from "./router";

/** Level is a status. Each has its own shape, so that nobody depends on colors. */
export type Level = "ok" | "note" | "warn" | "bad" | "idle";

const shapes: Record<Level, string> = {
  ok: "M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2Z",
  note: "M8 1.5 14.5 8 8 14.5 1.5 8Z",
  warn: "M8 1.6 15 14H1Z",
  bad: "M2.5 2.5h11v11h-11Z",
  idle: "M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2Zm0 2.4a3.6 3.6 0 1 1 0 7.2 3.6 3.6 0 0 1 0-7.2Z",
};

export const Mark = ({ level }: { level: Level }) => (
  <svg class={`mark ${level}`} viewBox="0 0 16 16" aria-hidden="true">
    <path fill-rule="evenodd" d={shapes[level]} />
  </svg>
);

export const Status = ({ level, children }: { level: Level; children: ComponentChildren }) => (
  <span class={`status ${level}`}>
    <Mark level={level} />
    {children}
  </span>
);

/** Text shows text of users: on one line, and without effect on the direction of its surroundings. */
export const Text = ({ of, class: c = "" }: { of: string; class?: string }) => (
  <bdi class={`text ${c}`} title={of.length > 40 ? of.slice(0, 4096) : undefined}>
    {visible(of)}
  </bdi>
);

/** ActorLink leads to the page of an actor, KIND/KEY. */
export const ActorLink = ({ id }: { id: string }) => (
  <a href={path("actors", ...id.split(/\/(.*)/s, 2))}>
    <Text of={id} />
  </a>
);

export function Ago({ time }: { time?: string | number }) {
  const at = time === undefined ? Number.NaN : new Date(time).getTime();
  if (!(at > 0)) return <>–</>;
  return (
    <time dateTime={new Date(at).toISOString()} title={clock(at)}>
      {duration(now.value - at)}
    </time>
  );
}

/** Due shows how long it is until a time. */
export function Due({ time }: { time: string }) {
  const left = new Date(time).getTime() - now.value;
  return (
    <time dateTime={time} title={clock(time)}>
      {left < 1000 ? "now" : `in ${duration(left)}`}
    </time>
  );
}

/** copy writes to the clipboard. Its API exists only on https and localhost. */
async function copy(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    const area = document.createElement("textarea");
    area.value = text;
    (document.querySelector("dialog[open]") ?? document.body).append(area);
    area.select();
    const done = document.execCommand("copy");
    area.remove();
    return done;
  }
}

export function Copy({ text, label = "Copy" }: { text: string; label?: string }) {
  const state = useSignal("");
  const button = useRef<HTMLButtonElement>(null);
  return (
    <button
      ref={button}
      type="button"
      class="quiet copy"
      aria-label={state.value ? undefined : label}
      onClick={async () => {
        state.value = (await copy(text)) ? "Copied" : "Select the text and copy it";
        button.current?.focus();
        setTimeout(() => {
          state.value = "";
        }, 1500);
      }}
    >
      <span aria-live="polite">{state.value || "Copy"}</span>
    </button>
  );
}

export const Command = ({ text }: { text: string }) => (
  <div class="command">
    <code tabIndex={0}>{text}</code>
    <Copy text={text} label="Copy the command" />
  </div>
);

export const Json = ({ of, label }: { of: unknown; label: string }) => {
  const text = JSON.stringify(of, null, 2) ?? "";
  return (
    <div class="json">
      <pre tabIndex={0} role="region" aria-label={label} dir="ltr">
        {text}
      </pre>
      <Copy text={text} label={`Copy ${label}`} />
    </div>
  );
};

/** Sentence shows a text of the API, with its commands completed for this cluster. */
export const Sentence = ({ text }: { text: string }) => (
  <>{piecesOf(text).map((p) => (typeof p === "string" ? p : <code key={p.command} class="inline-command">{p.command}</code>))}</>
);

/** Fix shows a recommendation of the API. Its commands can be copied; a quoted one stays part of the sentence. */
export function Fix({ text }: { text: string }) {
  const blocks: ComponentChildren[] = [];
  let sentence: ComponentChildren[] = [];
  const endSentence = () => {
    if (sentence.length > 0) blocks.push(<p>{sentence}</p>);
    sentence = [];
  };
  for (const p of piecesOf(text)) {
    if (typeof p === "string") sentence.push(sentence.length > 0 ? p : p.replace(/^[.;,]\s*/, ""));
    else if (p.quoted) sentence.push(<code class="inline-command">{p.command}</code>);
    else {
      endSentence();
      blocks.push(<Command text={p.command} />);
    }
  }
  endSentence();
  return <>{blocks}</>;
}

/** Needs stands for what the user may not see. */
export const Needs = ({ children, permission }: { children: string; permission: string }) => (
  <Empty>
    {children} needs the permission {permission}.
  </Empty>
);

interface PanelProps {
  title: ComponentChildren;
  aside?: ComponentChildren;
  class?: string;
  children: ComponentChildren;
}
export const Panel = ({ title, aside, class: c = "", children }: PanelProps) => (
  <section class={`panel ${c}`}>
    <header>
      <h2>{title}</h2>
      {aside && <div class="aside">{aside}</div>}
    </header>
    {children}
  </section>
);

/** Fact is an entry of a list with the class "facts". */
export const Fact = ({ name, children }: { name: string; children: ComponentChildren }) => (
  <div>
    <dt>{name}</dt>
    <dd>{children}</dd>
  </div>
);

export const Empty = ({ children }: { children: ComponentChildren }) => <div class="empty">{children}</div>;

export function Failure({ error }: { error: unknown }) {
  const problem = error instanceof ApiError ? error.problem : undefined;
  const fromHandler = problem?.rejection || problem?.code === "failed";
  return (
    <div class="failure" role="alert">
      <Status level="bad">{problem?.rejection ? `Rejected: ${problem.rejection.code}` : (problem?.code ?? "error").replaceAll("_", " ")}</Status>
      <p>{problem && !fromHandler ? <Sentence text={problem.message} /> : error instanceof Error ? error.message : String(error)}</p>
      {problem?.explain && <Command text={`ringmaster explain ${problem.explain}`} />}
    </div>
  );
}

export interface Loaded<T> {
  data?: T;
  error?: unknown;
  busy: boolean;
  again: () => void;
}

/** useLoad runs a request when key changes. While it repeats one, the previous answer stays; an error replaces the data. */
export function useLoad<T>(key: string, request: (abort: AbortSignal) => Promise<T>): Loaded<T> {
  const state = useSignal<{ key: string; data?: T; error?: unknown; busy: boolean }>({ key, busy: true });
  const round = useSignal(0);
  useEffect(() => {
    const control = new AbortController();
    const old = state.peek();
    state.value = old.key === key ? { ...old, busy: true } : { key, busy: true };
    request(control.signal).then(
      (data) => {
        if (!control.signal.aborted) state.value = { key, data, busy: false };
      },
      (error) => {
        if (!control.signal.aborted) state.value = { key, error, busy: false };
      },
    );
    return () => control.abort();
  }, [key, round.value, base.value]);
  return {
    ...(state.value.key === key ? state.value : { busy: true }),
    again: () => {
      round.value++;
    },
  };
}

/**
 * useRefresh loads again after each pause, while the page is visible; without a pause, never. Slow
 * loads get longer pauses, so that a page never keeps a node busy.
 */
export function useRefresh({ busy, again, error }: Loaded<unknown>, pauseMs: number | undefined) {
  const began = useRef(0);
  useEffect(() => {
    if (busy) began.current = performance.now();
    const forbidden = error instanceof ApiError && error.status === 403; // each rejection is an entry of the audit log
    if (busy || forbidden || pauseMs === undefined) return;
    const took = performance.now() - began.current;
    const timer = setInterval(() => document.hidden || again(), Math.max(pauseMs, Math.min(4 * took, 5 * pauseMs)));
    return () => clearInterval(timer);
  }, [busy, pauseMs]);
}

/** Question is an action that waits for its confirmation. */
export interface Question {
  title: string;
  /** stake is what the action does to the cluster and its callers. */
  stake: ComponentChildren;
  /** command is a function if it depends on inputs in the dialog. */
  command: string | (() => string);
  verb: string;
  /** dismiss replaces "Cancel" on the button that closes the dialog. */
  dismiss?: string;
  dangerous?: boolean;
  /** instead is a better action, which the dialog offers too. */
  instead?: { verb: string; act: () => void };
  /** run performs the action and returns what happens next. */
  run: () => Promise<ComponentChildren>;
}

const question = signal<Question | undefined>(undefined);
export const notice = signal<ComponentChildren>("");
onUserChange(() => {
  question.value = undefined;
  notice.value = "";
});

export const confirm = (q: Question) => {
  question.value = q;
};

/** attempt shows the error of an action that has no place of its own for it. */
export const attempt = (action: Promise<void>) =>
  action.catch((error: unknown) => {
    if (error instanceof ApiError && (error.status === 401 || error.problem.code === "signed_out")) return;
    notice.value = error instanceof Error ? error.message : String(error);
  });

export function Confirmation() {
  const q = question.value;
  const dialog = useRef<HTMLDialogElement>(null);
  const busy = useSignal(false);
  const error = useSignal<unknown>(undefined);
  useEffect(() => {
    error.value = undefined;
    if (q && !dialog.current?.open) dialog.current?.showModal();
    if (!q) dialog.current?.close();
  }, [q]);
  const act = async () => {
    if (!q || busy.value) return;
    busy.value = true;
    try {
      notice.value = await q.run();
      question.value = undefined;
    } catch (e) {
      error.value = e;
    }
    busy.value = false;
  };
  return (
    <dialog
      ref={dialog}
      aria-labelledby="question"
      onClose={() => {
        question.value = undefined;
      }}
    >
      {q && (
        <form
          method="dialog"
          onSubmit={(e) => {
            e.preventDefault();
            act();
          }}
        >
          <h2 id="question">{q.title}</h2>
          <div class="stake">{q.stake}</div>
          <p class="label">Same action in a terminal</p>
          <Command text={typeof q.command === "string" ? q.command : q.command()} />
          {credentialsHint() && <p class="hint">{credentialsHint()}</p>}
          {error.value !== undefined && <Failure error={error.value} />}
          <footer>
            <button type="button" autofocus onClick={() => dialog.current?.close()}>
              {q.dismiss ?? "Cancel"}
            </button>
            {q.instead && (
              <button type="button" class="primary" onClick={q.instead.act}>
                {q.instead.verb}
              </button>
            )}
            <button type="submit" class={q.dangerous ? "danger" : "primary"} aria-disabled={busy.value}>
              {busy.value ? "Waiting for the cluster…" : q.verb}
            </button>
          </footer>
        </form>
      )}
    </dialog>
  );
}

export const Notice = () => (
  <div class="notice" role="status">
    {notice.value && (
      <p>
        <span>{notice.value}</span>
        <button
          type="button"
          class="quiet"
          onClick={() => {
            notice.value = "";
          }}
        >
          Dismiss
        </button>
      </p>
    )}
  </div>
);

/** Choice is a group of buttons of which one is active. */
export const Choice = <T extends string>({ label, value, options, set }: { label: string; value: T; options: [T, string][]; set: (v: T) => void }) => (
  <div class="choice" role="group" aria-label={label}>
    {options.map(([v, text]) => (
      <button key={v} type="button" aria-pressed={v === value} onClick={() => set(v)}>
        {text}
      </button>
    ))}
  </div>
);
