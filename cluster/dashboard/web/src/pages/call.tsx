import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { ApiError, actorPath, get, newKey, open } from "../api";
import { Message } from "../form";
import { millis } from "../format";
import { Choice, Copy, Empty, Failure, Json, Panel, Status, Text, cli, confirm, useLoad } from "../parts";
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

export function Call({ kind, name, done }: { kind: string; name: string; done: () => void }) {
  const schema = useLoad<Schema>(`schema ${kind}`, (signal) => get(`/v1/schema?kind=${encodeURIComponent(kind)}`, { signal }));
  const s = schema.data;
  const callable = s?.methods.filter((m) => !m.internal) ?? [];
  const method = callable.find((m) => m.name === parameters.value.method) ?? callable[0];
  return (
    <Panel title="Call" class="call">
      {schema.error !== undefined && <Failure error={schema.error} />}
      {s && !method && <Empty>{kind} has no methods that clients can call.</Empty>}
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
          <Form key={`${name} ${method.name}`} parts={{ kind, key: name, method, schema: s, value: {} }} done={done} />
        </>
      )}
    </Panel>
  );
}

function Form({ parts, done }: { parts: CallParts; done: () => void }) {
  const value = useSignal<Record<string, unknown>>({});
  const language = useSignal<Language>("ringmaster");
  const result = useSignal<Result | undefined>(undefined);
  const busy = useSignal(false);
  // After an unknown outcome, the retry must use the same key.
  const idempotency = useSignal("");
  const { kind, key, method, schema } = parts;
  useEffect(() => {
    idempotency.value = "";
  }, [value.value]);

  const send = async () => {
    if (busy.value) return;
    busy.value = true;
    idempotency.value ||= newKey();
    const began = performance.now();
    const took = () => performance.now() - began;
    try {
      const headers: Record<string, string> = { "Content-Type": "application/json" };
      if (!method.query) headers["Idempotency-Key"] = idempotency.value;
      const response = await open(`${actorPath(kind, key)}/${method.name}`, { method: "POST", body: JSON.stringify(value.value), headers });
      const h = (n: string) => response.headers.get(n);
      const reply = await response.json();
      result.value = { reply, millis: took(), receipt: [h("Actor-Node") && `answered by ${h("Actor-Node")}`, h("Actor-Version") && `version ${h("Actor-Version")}`].filter(Boolean).join(", ") };
      idempotency.value = "";
      if (!method.query) done();
    } catch (error) {
      result.value = { error, millis: took(), receipt: "" };
      const unknown = error instanceof ApiError && (error.status === 0 || ["outcome_unknown", "unavailable"].includes(error.problem.code));
      if (!unknown) idempotency.value = "";
    }
    busy.value = false;
  };
  const submit = () => {
    // A retry was confirmed with its first attempt.
    if (method.query || idempotency.value) return send();
    return confirm({
      title: `Call ${method.name}?`,
      stake: <p>This command may change <Text of={`${kind}/${key}`} /> and send commands to other actors. It cannot be undone.</p>,
      command: cli(commandLine({ ...parts, value: value.value })),
      verb: `Call ${method.name}`,
      run: async () => {
        send(); // the form shows the result
        return "";
      },
    });
  };
  const snippet = () => {
    const p = { ...parts, value: value.value };
    try {
      return language.value === "curl" ? curl(p) : language.value === "go" ? go(p) : cli(commandLine(p));
    } catch (e) {
      return e instanceof Error ? e.message : "";
    }
  };
  const r = result.value;
  const text = snippet();
  const none = (schema.messages[method.request]?.fields.length ?? 0) === 0;
  return (
    <form
      onSubmit={(e) => {
        e.preventDefault();
        submit();
      }}
      onKeyDown={(e) => {
        if (e.key === "Enter" && (e.ctrlKey || e.metaKey)) submit();
      }}
    >
      {none ? (
        <p class="hint">This method has no parameters.</p>
      ) : (
        <Message
          schema={schema}
          name={method.request}
          value={value.value}
          id="request"
          set={(v) => {
            value.value = v;
          }}
        />
      )}
      <div class="send">
        <button type="submit" class="primary" aria-disabled={busy.value}>
          {busy.value ? "Waiting…" : idempotency.value ? "Retry safely" : method.query ? "Query" : "Call"}
        </button>
        {!method.query && <span class="hint">{idempotency.value && !busy.value ? "The retry has the same idempotency key, so the command runs at most once." : "May change the actor's state."}</span>}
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
