import { get, query } from "../api";
import { type Count, countText, countsOf } from "../actors/counts";
import { Builds, type Index, fieldsOf, useIndexes } from "../actors/indexes";
import { failing, lists, methods } from "../cluster";
import { number } from "../format";
import { Empty, Failure, Panel, Text, useLoad, useRefresh } from "../parts";
import { type Column, Table } from "../table";
import { isRun } from "../workflows/data";
import { SlowestLists } from "./lists";
import { FailingActors, Methods } from "./methods";

interface Kind {
  kind: string;
  version: number;
  count?: Count;
  indexes: Index[];
  workflow: boolean;
}

/** Actors shows all kinds. */
export function Actors() {
  // Counts and indexes ask the partitions. The names come first, so that they don't wait for that, or fail with it.
  const names = useLoad<{ kinds: { kind: string; version: number }[] }>("kinds", (signal) => get("/v1/kinds", { signal }));
  const counts = useLoad("counts", (signal) => countsOf({}, signal));
  useRefresh(counts, counts.error ? 5000 : 60_000);
  const indexes = useIndexes();
  const kinds = names.data?.kinds
    .map(({ kind, version }) => ({
      kind,
      version,
      count: counts.data?.find((c) => c.kind === kind),
      indexes: indexes.data?.filter((x) => x.kind === kind && x.state !== "unused") ?? [],
      workflow: isRun(kind, ""),
    }))
    // The counts leave out the kinds that the viewer may not list.
    .filter((k) => k.count || !counts.data)
    .sort((a, b) => Number(a.count?.count === 0) - Number(b.count?.count === 0));
  const error = names.error ?? counts.error ?? indexes.error;
  return (
    <>
      <h1 tabIndex={-1}>Actors</h1>
      {error !== undefined && <Failure error={error} />}
      <Builds of={indexes.data} />
      <div class="columns">
        <Panel title="Kinds" aside={kinds && number(kinds.length)}>
          {!kinds && names.busy && <Empty>Loading…</Empty>}
          {kinds && (
            <Table
              label="Kinds"
              rows={kinds}
              id={(k) => k.kind}
              columns={columns}
              empty={names.data?.kinds.length ? "Your role includes none of this node's kinds." : 'This node runs no behaviors. Start it with a program that registers some, see "ringmaster new".'}
            />
          )}
        </Panel>
        <Activity />
      </div>
    </>
  );
}

const columns: Column<Kind>[] = [
  {
    title: "Kind",
    sort: (k) => k.kind,
    cell: (k) => (
      <>
        <a href={`/actors${query({ kind: k.kind })}`}>
          <Text of={k.kind} />
        </a>{" "}
        {k.workflow && <small>workflow</small>}
      </>
    ),
  },
  { title: "Actors", number: true, sort: (k) => k.count?.count ?? 0, cell: (k) => <span class={k.count?.count ? "" : "hint"}>{k.count ? countText(k.count) : "–"}</span> },
  { title: "Indexes", wide: true, minor: true, cell: (k) => <Text class="code" of={k.indexes.map((x) => fieldsOf(x).join(", ")).join(" · ")} /> },
  { title: "Version", number: true, minor: true, cell: (k) => k.version },
];

/** Activity is a component of its own, because the stream changes it every second. */
const Activity = () => (
  <div>
    <Panel title="Slowest and failing methods">
      <Methods list={methods.value} />
    </Panel>
    <SlowestLists list={lists.value} />
    <Panel title="Actors that panic" aside={number(failing.value.length)}>
      {failing.value.length > 0 ? <FailingActors list={failing.value} /> : <Empty>No actor has panicked recently.</Empty>}
    </Panel>
  </div>
);
