import { query } from "../api";
import { millis, number } from "../format";
import { Mark, Panel, Text } from "../parts";
import { type Column, Table } from "../table";
import type { ListFigures } from "../types";

/** indexText says what answered a list. */
function indexText({ index }: ListFigures): string {
  if (index === "(key)") return "by key";
  if (index.endsWith("info.status,reverse_start")) return index.startsWith("attribute_pairs") ? "runs by attribute" : "runs by status";
  return index === "(unknown)" ? "index unknown" : `index ${index.replaceAll(",", ", ")}`;
}

const ListName = ({ of: l }: { of: ListFigures }) => (
  <>
    {l.kind === "(unknown)" ? "other kinds" : <a href={`/actors${query({ kind: l.kind })}`}><Text of={l.kind} /></a>}
    <small class="errors">
      {indexText(l)}
      {l.questions && " · Go clients, per group"}
    </small>
  </>
);

const columns: Column<ListFigures>[] = [
  { title: "List", wide: true, sort: (l) => `${l.kind} ${l.index}`, cell: (l) => <ListName of={l} /> },
  { title: "Requests/s", number: true, minor: true, sort: (l) => l.per_s, cell: (l) => number(l.per_s) },
  { title: "p50", number: true, minor: true, sort: (l) => l.p50_ms, cell: (l) => millis(l.p50_ms) },
  { title: "p99", number: true, sort: (l) => l.p99_ms, cell: (l) => millis(l.p99_ms) },
  { title: "Requests", number: true, minor: true, sort: (l) => l.count, cell: (l) => number(l.count) },
  { title: "Failed", number: true, sort: (l) => l.failed, cell: (l) => <>{l.failed > 0 && <Mark level="warn" />} {number(l.failed)}</> },
];

/** SlowestLists is absent until a client has listed actors. */
export function SlowestLists({ list, class: c }: { list: ListFigures[]; class?: string }) {
  if (list.length === 0) return null;
  return (
    <Panel title="Slowest lists" class={c}>
      <Table label="Slowest lists" rows={list} id={(l) => `${l.kind} ${l.index} ${l.questions ?? false}`} empty="" columns={columns} />
    </Panel>
  );
}
