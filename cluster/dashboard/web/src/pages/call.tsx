import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { ApiError, actorPath, get, may, newKey, open, proxyError } from "../api";
import { cli } from "../commands";
import { Request, bodyOf } from "../form";
import { millis } from "../format";
import { Choice, Copy, Empty, Failure, Json, Needs, Panel, Status, Text, confirm, useLoad } from "../parts";
import { parameters, setParameters } from "../router";
import { type CallParts, commandLine, curl, go } from "../snippets";
import type { Schema } from "../types";

interface Result {
  reply?: unknown;
  error?: unknown;
  millis: number;
  receipt: string;
}

type Language = "ringmaster" | "curl" | "go";

interface Props {
  kind: string;
  name: string;
  done: () => void;
  /** A change of revision removes the reply, which may describe an actor that has changed since. */
  revision: number;
}

export function Call(props: Props) {
  if (may("call", props.kind)) return <Methods {...props} />;
  return (
    <Panel title="Call" class="call">
      <Needs permission="call">Calling this actor</Needs>
    </Panel>
  );
}

function Methods({ kind, name, done, revision }: Props) {
  const schema = useLoad<Schema>(`schema ${kind}`, (signal) => get(`/v1/schema?kind=${encodeURIComponent(kind)}`, { signal }));
  // The form must outlive the failure of a node, because that is when a call needs its retry.
  const known = useRef<Schema>(undefined);
  known.current = schema.data ?? known.current;
  const s = known.current;
  const unsettled = useRef(new Map<string, string>());
  const callable = s?.methods.filter((m) => !m.internal && may("call", kind, m.name)) ?? [];
  const method = callable.find((m) => m.name === parameters.value.method) ?? callable[0];
  return (
    <Panel title="Call" class="call">
      {!s && schema.error !== undefined && <Failure error={schema.error} />}
      {s && !method && <Empty>{kind} has no methods that you can call.</Empty>}
      {s && method && (
        <>
          <div class="field">
            <label for="method">Method</label>
            <select id="method" value={method.name} onChange={(e) => setParameters({ method: e.currentTarget.value })}>
              {callable.map((m) => (
                <option key={m.name} value={m.name}>
                  {m.name}
                  {m.query ? " (query)" : ""}
                </option>
              ))}
            </select>
          </div>
          <Form key={`${name} ${method.name}`} parts={{ kind, key: name, method, schema: s }} unsettled={unsettled.current} done={done} revision={revision} />
        </>
      )}
    </Panel>
  );
}

/** mayHaveRun reports whether a command may have taken effect despite an error. */
const mayHaveRun = (error: unknown) =>
  !(error instanceof ApiError) || error.status === 0 || [proxyError, "outcome_unknown", "unavailable", "internal"].includes(error.problem.code) || [502, 504].includes(error.status);

interface FormProps extends Pick<Props, "done" | "revision"> {
  parts: Omit<CallParts, "value">;
  /** unsettled has the idempotency keys of the commands whose outcome is unknown. Their retries must use the same ones. */
  unsettled: Map<string, string>;
}

function Form({ parts, unsettled, done, revision }: FormProps) {
  const { kind, key, method, schema } = parts;
  const input = useSignal<unknown>(undefined);
  const language = useSignal<Language>("ringmaster");
  const result = useSignal<Result | undefined>(undefined);
  const busy = useSignal(false);
  const value = bodyOf(schema, method, input.value);
  const request = `${method.name} ${JSON.stringify(value)}`;
  const retry = unsettled.has(request);
  useEffect(() => {
    if (!retry) result.value = undefined;
  }, [revision]);

  const send = async () => {
    if (busy.value) return;
    busy.value = true;
    const idempotency = unsettled.get(request) ?? newKey();
    const began = performance.now();
    const took = () => performance.now() - began;
    try {
      const headers: Record<string, string> = { "Content-Type": "application/json" };
      if (!method.query) headers["Idempotency-Key"] = idempotency;
      const response = await open(`${actorPath(kind, key)}/${method.name}`, { method: "POST", body: JSON.stringify(value), headers });
      const h = (n: string) => response.headers.get(n);
      const reply = await response.json();
      result.value = { reply, millis: took(), receipt: [h("Actor-Node") && `answered by ${h("Actor-Node")}`, h("Actor-Version") && `version ${h("Actor-Version")}`].filter(Boolean).join(", ") };
      unsettled.delete(request);
    } catch (error) {
      result.value = { error, millis: took(), receipt: "" };
      // Only the handler's answer settles an earlier attempt. Another error says nothing about it.
      if (error instanceof ApiError && error.problem.rejection) unsettled.delete(request);
      else if (!method.query && mayHaveRun(error)) unsettled.set(request, idempotency);
    }
    if (!method.query) done();
    busy.value = false;
  };
  const submit = () => {
    // A retry was confirmed with its first attempt.
    if (method.query || retry) return send();
    return confirm({
      title: `Call ${method.name}?`,
      stake: <p>This command may change <Text of={`${kind}/${key}`} /> and send commands to other actors. It cannot be undone.</p>,
      command: cli(commandLine({ ...parts, value })),
      verb: `Call ${method.name}`,
      run: async () => {
        send(); // the form shows the result
        return "";
      },
    });
  };
  const snippet = () => {
    const p = { ...parts, value };
    try {
      return language.value === "curl" ? curl(p) : language.value === "go" ? go(p) : cli(commandLine(p));
    } catch (e) {
      return e instanceof Error ? e.message : "";
    }
  };
  const r = result.value;
  const text = snippet();
  return (
    <form
      onSubmit={(e) => {
        e.preventDefault();
        submit();
      }}
      onKeyDown={(e) => {
        if (e.key === "Enter" && (e.ctrlKey || e.metaKey)) e.currentTarget.requestSubmit();
      }}
    >
      <Request schema={schema} method={method} value={input.value} set={(v) => (input.value = v)} />
      <div class="send">
        <button type="submit" class="primary" aria-disabled={busy.value}>
          {busy.value ? "Waiting…" : retry ? "Retry safely" : method.query ? "Query" : "Call"}
        </button>
        {!method.query && <span class="hint">{retry && !busy.value ? "The retry has the same idempotency key, so the command runs at most once." : "May change the actor's state."}</span>}
      </div>
      <div class="reply" aria-live="polite">
        {r?.error !== undefined && <Failure error={r.error} />}
        {r && r.error === undefined && (
          <>
            <p>
              <Status level="ok">ok</Status> in {millis(r.millis)}
              {r.receipt && `, ${r.receipt}`}
            </p>
            <Json of={r.reply} label="reply" />
          </>
        )}
      </div>
      <div class="snippet">
        <div class="bar">
          <Choice
            label="Same call as"
            value={language.value}
            options={[["ringmaster", "ringmaster"], ["curl", "curl"], ["go", "Go"]]}
            set={(v) => {
              language.value = v;
            }}
          />
          <Copy text={text} label="Copy the call" />
        </div>
        <pre tabIndex={0} role="region" aria-label="Same call as code">
          {text}
        </pre>
      </div>
    </form>
  );
}
