// The indexes of kinds, and their builds.
import { get, query } from "../api";
import { number, visible } from "../format";
import { type Level, type Loaded, Panel, Status, Text, useLoad, useRefresh } from "../parts";

export interface Index {
  kind: string;
  /** name has the fields, separated by commas. */
  name: string;
  state: string;
  detail?: string;
  ready_partitions: number;
  partitions: number;
  built: number;
  total: number;
}

const levels: Record<string, Level> = { building: "note", partial: "warn", waiting: "warn", unused: "idle" };

export const fieldsOf = (x: Index) => x.name.split(",");

/** useIndexes loads the indexes of a kind, or of all kinds. Each load asks every partition, so only a build is followed closely. */
export function useIndexes(kind?: string): Loaded<Index[]> {
  const list = useLoad(`indexes ${kind}`, async (signal) => (await get<{ indexes: Index[] }>(`/v1/indexes${query({ kind })}`, { signal })).indexes);
  useRefresh(list, list.data?.some((x) => x.state === "building") ? 2000 : list.error ? 5000 : 15_000);
  return list;
}

/** Builds shows the indexes that do not answer lookups, if there are any. */
export function Builds({ of = [] }: { of?: Index[] }) {
  const list = of.filter((x) => x.state !== "ready");
  if (list.length === 0) return null;
  return (
    <Panel title="Indexes that are not ready">
      <ul class="failing builds">
        {list.map((x) => (
          <li key={`${x.kind} ${x.name} ${x.state}`}>
            <p>
              <Status level={levels[x.state] ?? "idle"}>{x.state}</Status>
              <a href={`/actors${query({ kind: x.kind })}`}>
                <Text of={x.kind} />
              </a>
              <code>
                <Text of={fieldsOf(x).join(", ")} />
              </code>
              <span class="count">
                {x.state === "building"
                  ? `${number(x.built)} of about ${number(x.total)} actors; ready in ${number(x.ready_partitions)} of ${number(x.partitions)} partitions`
                  : visible(x.detail ?? "")}
              </span>
            </p>
            {x.state === "building" && <progress aria-label={`Build of the index on ${x.name} of ${x.kind}`} max={Math.max(x.total, 1)} value={x.built} />}
          </li>
        ))}
      </ul>
    </Panel>
  );
}
