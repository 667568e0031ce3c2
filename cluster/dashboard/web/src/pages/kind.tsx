import { useSignal } from "@preact/signals";
import { type Count, countText, countsOf, isExact } from "../actors/counts";
import { Builds, useIndexes } from "../actors/indexes";
import { type Search, SearchForm } from "../actors/search";
import { ApiError, get, may, query } from "../api";
import { failing, lists, methods } from "../cluster";
import { bytes, number } from "../format";
import { Empty, Failure, Panel, Text, useLoad } from "../parts";
import { parameters, path } from "../router";
import { type Column, Table } from "../table";
import type { Listed } from "../types";
import { isRun, pageOf } from "../workflows/data";
import { SlowestLists } from "./lists";
import { FailingActors, Methods } from "./methods";

/** KindPage lists and searches the actors of a kind. */
export function KindPage({ kind }: { kind: string }) {
  const { prefix = "", where = "", order = "", states = "" } = parameters.value;
  // A shared link still lists the keys for a viewer who may not read states.
  const search = { prefix, where, order: order === "asc" ? "" : order, states: states === "true" && may("read-state") ? states : "" };
  const indexes = useIndexes(kind);
  const building = indexes.data?.filter((x) => x.state === "building").length;
  return (
    <>
      <p class="crumbs">
        <a href="/actors">Actors</a>
      </p>
      <h1 tabIndex={-1}>
        <Text of={kind} />
      </h1>
      <SearchForm search={search} indexes={indexes.data} />
      <Builds of={indexes.data} />
      {/* The end of a build repeats a search that failed because of it. */}
      <List key={`${query(search)} ${(where && building) || ""}`} kind={kind} search={search} />
      <Activity kind={kind} />
    </>
  );
}

function Activity({ kind }: { kind: string }) {
  const called = methods.value.filter((m) => m.kind === kind);
  const panics = failing.value.filter((f) => f.actor.startsWith(`${kind}/`));
  return (
    <>
      {called.length > 0 && (
        <Panel title="Methods">
          <Methods list={called} />
        </Panel>
      )}
      <SlowestLists list={lists.value.filter((l) => l.kind === kind)} />
      {panics.length > 0 && (
        <Panel title="Actors that panic">
          <FailingActors list={panics} />
        </Panel>
      )}
    </>
  );
}

interface Page {
  actors: Listed[];
  next: string;
  /** index has the fields of the index that answered a filter. */
  index?: string;
}

type Props = { kind: string; search: Search };

const pageSize = 50;

/** typed waits for the next letter, so that typing a prefix sends one request. */
async function typed(prefix: string, signal: AbortSignal) {
  await new Promise((done) => setTimeout(done, prefix ? 150 : 0));
  signal.throwIfAborted();
}

function List({ kind, search }: Props) {
  const { prefix, where } = search;
  const more = useSignal<{ actors: Listed[]; next?: string; error?: unknown; busy?: boolean }>({ actors: [] });
  const list = (after: string, signal?: AbortSignal) => get<Page>(`/v1${path("actors", kind)}${query({ ...search, after, limit: pageSize })}`, { signal });
  const first = useLoad<Page>("first", async (signal) => {
    await typed(prefix, signal);
    return list("", signal);
  });
  // An actor whose indexed values change between two pages can be on both.
  const rows = [...new Map([...(first.data?.actors ?? []), ...more.value.actors].map((a) => [a.key, a])).values()];
  const next = more.value.next ?? first.data?.next;
  const loadMore = async () => {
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
  let none = `There is no ${kind} yet. The first call creates an actor.`;
  if (prefix) none = `No ${kind} has a key that begins with this text.`;
  if (where) none = `No ${kind} matches this filter. Texts are compared exactly, so letter case matters.`;
  return (
    <Panel title={where || prefix ? "Matches" : "All actors"} aside={first.data && (next ? <Total kind={kind} search={search} /> : <Amount count={rows.length} />)}>
      {first.error !== undefined && <Failure error={first.error} />}
      {first.error instanceof ApiError && (first.error.status === 0 || first.error.status >= 500) && (
        <button type="button" class="more" aria-disabled={first.busy} onClick={first.again}>
          Try again
        </button>
      )}
      {!first.data && first.busy && <Empty>Loading…</Empty>}
      {first.data && <Table label="Actors" rows={rows} page={Number.POSITIVE_INFINITY} id={(a) => a.key} version={workflow} empty={none} columns={columnsOf(kind, first.data.index, search.states !== "")} />}
      {next && (
        <button type="button" class="more" onClick={loadMore}>
          {more.value.busy ? "Loading…" : "Show more"}
        </button>
      )}
      {more.value.error !== undefined && <Failure error={more.value.error} />}
      {workflow && (
        <p class="links">
          This kind is a workflow. <a href={`/workflows${query({ kind })}`}>List its runs by status and time</a>
        </p>
      )}
      {first.data && !where && !rows.some((a) => a.key === prefix) && <NewActor kind={kind} prefix={prefix} />}
    </Panel>
  );
}

// A cell shows one line, and states can have a megabyte.
const previewMax = 400;

function columnsOf(kind: string, index: string | undefined, states: boolean): Column<Listed>[] {
  const state: Column<Listed> = { title: "State", wide: true, cell: (a) => <Text class="code preview" of={(a.state === undefined ? (a.note ?? "") : JSON.stringify(a.state)).slice(0, previewMax)} /> };
  const fields = index?.split(",") ?? [];
  return [
    { title: "Key", wide: !states && !index, cell: (a) => <a href={pageOf(`${kind}/${a.key}`)}><Text of={a.key} /></a> },
    ...fields.map((title, i) => ({ title, wide: !states && i === fields.length - 1, cell: (a: Listed) => <Text of={a.values?.[i] ?? ""} /> })),
    ...(states ? [state] : []),
    { title: "Version", number: true, minor: true, cell: (a) => number(a.version) },
    { title: "Size", number: true, minor: states || index !== undefined, cell: (a) => bytes(a.state_bytes) },
    { title: "Behavior", number: true, minor: true, cell: (a) => a.behavior_version },
  ];
}

const Amount = (c: Count) => (
  <span role="status">
    {countText(c)} {c.count === 1 ? "actor" : "actors"}
  </span>
);

/** Total counts a list that has more pages. The matches of a filter come from its index; keys are only estimated, until the viewer asks. */
function Total({ kind, search: { prefix, where } }: Props) {
  const exact = useSignal(where !== "");
  const total = useLoad<Count | undefined>(`count ${exact.value}`, async (signal) => {
    if (!exact.value) return (await countsOf({ kind, prefix }, signal))[0];
    return get(`/v1${path("actors", kind)}${query({ prefix, where, count: "true" })}`, { signal, headers: { "Request-Timeout": "1m" } });
  });
  if (total.data && isExact(total.data)) return <Amount {...total.data} />;
  return (
    <span class="actions">
      {total.error instanceof Error && <Text of={`Not counted: ${total.error.message}`} />}
      {total.data && <Amount {...total.data} />}
      <button
        type="button"
        aria-disabled={total.busy}
        onClick={() => {
          if (total.busy) return;
          exact.value = true;
          total.again();
        }}
      >
        {total.busy ? "Counting…" : "Count exactly"}
      </button>
    </span>
  );
}

/** NewActor opens the page of any key: a call can create the actor there. */
const NewActor = ({ kind, prefix }: { kind: string; prefix: string }) => (
  <p class="links">
    <a href={path("actors", kind, prefix || "example")}>{prefix ? <>Open <Text of={`${kind}/${prefix}`} /></> : `Call a new ${kind}`}</a>
  </p>
);
