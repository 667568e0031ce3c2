import { useSignal } from "@preact/signals";
import { get, query } from "../api";
import { failing, methods } from "../cluster";
import { bytes, number, plural } from "../format";
import { Empty, Failure, Panel, Text, useLoad } from "../parts";
import { parameters, path, setParameters } from "../router";
import { Table } from "../table";
import type { Listed } from "../types";
import { isRun, pageOf } from "../workflows/data";
import { FailingActors, Methods } from "./methods";

interface Kinds {
  kinds: { kind: string; version: number; state: string; methods: { name: string }[] }[];
}

export function Actors() {
  const p = parameters.value;
  const kinds = useLoad<Kinds>("kinds", (signal) => get("/v1/kinds", { signal }));
  const names = kinds.data?.kinds.map((k) => k.kind) ?? [];
  const kind = p.kind ?? names[0];
  const prefix = p.prefix ?? "";
  return (
    <>
      <h1 tabIndex={-1}>Actors</h1>
      <form class="filters" role="search" onSubmit={(e) => e.preventDefault()}>
        <label>
          Kind
          <select value={kind} onChange={(e) => setParameters({ kind: e.currentTarget.value })}>
            {kind && !names.includes(kind) && <option value={kind}>{kind}</option>}
            {names.map((n) => (
              <option key={n} value={n}>
                {n}
              </option>
            ))}
          </select>
        </label>
        <label class="grow">
          Key begins with
          <input type="search" value={prefix} spellcheck={false} autocomplete="off" dir="auto" placeholder="any key" onInput={(e) => setParameters({ kind, prefix: e.currentTarget.value })} />
        </label>
      </form>
      {kinds.error !== undefined && <Failure error={kinds.error} />}
      {kinds.data && names.length === 0 && <Empty>This node runs no behaviors. Start it with a program that registers some, see "ringmaster new".</Empty>}
      <div class="columns">
        {kind && <List key={`${kind}/${prefix}`} kind={kind} prefix={prefix} />}
        <div>
          <Panel title="Slowest and failing methods">
            <Methods list={methods.value} />
          </Panel>
          <Panel title="Actors that panic" aside={number(failing.value.length)}>
            {failing.value.length > 0 ? <FailingActors list={failing.value} /> : <Empty>No actor has panicked recently.</Empty>}
          </Panel>
        </div>
      </div>
    </>
  );
}

interface Page {
  actors: Listed[];
  next: string;
}

const pageSize = 50;

function List({ kind, prefix }: { kind: string; prefix: string }) {
  const more = useSignal<{ actors: Listed[]; next?: string; error?: unknown; busy?: boolean }>({ actors: [] });
  const list = (after: string, signal?: AbortSignal) => get<Page>(`/v1/actors/${encodeURIComponent(kind)}${query({ prefix, after, limit: pageSize })}`, { signal });
  const first = useLoad<Page>(`${kind}/${prefix}`, async (signal) => {
    // Typing a prefix sends one request, not one per letter.
    await new Promise((done) => setTimeout(done, prefix ? 120 : 0));
    signal.throwIfAborted();
    return list("", signal);
  });
  const count = useLoad<{ count: number }>(`count ${kind}/${prefix}`, async (signal) => {
    await new Promise((done) => setTimeout(done, prefix ? 250 : 0));
    signal.throwIfAborted();
    return get(`/v1/actors/${encodeURIComponent(kind)}${query({ prefix, count: "true" })}`, { signal });
  });
  const rows = [...(first.data?.actors ?? []), ...more.value.actors];
  const next = more.value.next ?? first.data?.next;
  const older = async () => {
    if (!next || more.value.busy) return;
    more.value = { ...more.value, busy: true };
    try {
      const page = await list(next);
      more.value = { actors: [...more.value.actors, ...page.actors], next: page.next };
    } catch (error) {
      more.value = { ...more.value, busy: false, error };
    }
  };
  const workflow = isRun(kind, "");
  const exact = rows.some((a) => a.key === prefix);
  return (
    <Panel title={<Text of={kind} />} aside={count.data ? plural(count.data.count, "actor") : ""}>
      {first.error !== undefined && <Failure error={first.error} />}
      {!first.data && first.busy && <Empty>Loading…</Empty>}
      {first.data && (
        <Table
          label="Actors"
          rows={rows}
          page={Number.POSITIVE_INFINITY}
          id={(a) => a.key}
          version={workflow}
          empty={prefix ? `No ${kind} has a key that begins with this text.` : `There is no ${kind} yet. The first call creates an actor.`}
          columns={[
            { title: "Key", wide: true, cell: (a) => <a href={pageOf(`${kind}/${a.key}`)}><Text of={a.key} /></a> },
            { title: "Version", number: true, cell: (a) => number(a.version) },
            { title: "State", number: true, cell: (a) => bytes(a.state_bytes) },
            { title: "Behavior", number: true, minor: true, cell: (a) => a.behavior_version },
          ]}
        />
      )}
      {next && (
        <button type="button" class="more" onClick={older}>
          {more.value.busy ? "Loading…" : "Show more"}
        </button>
      )}
      {more.value.error !== undefined && <Failure error={more.value.error} />}
      {workflow && (
        <p class="links">
          This kind is a workflow. <a href={`/workflows${query({ kind })}`}>List its runs by status and time</a>
        </p>
      )}
      {first.data && !exact && (
        <NewActor kind={kind} prefix={prefix} />
      )}
    </Panel>
  );
}

/** NewActor opens the page of any key: a call can create the actor there. */
function NewActor({ kind, prefix }: { kind: string; prefix: string }) {
  if (!prefix)
    return (
      <p class="links">
        <a href={path("actors", kind, "example")}>Call a new {kind}</a>
      </p>
    );
  return (
    <p class="links">
      <a href={path("actors", kind, prefix)}>
        Open <Text of={`${kind}/${prefix}`} />
      </a>
    </p>
  );
}
