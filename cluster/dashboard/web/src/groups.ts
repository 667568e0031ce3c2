// Groups: runs of consecutive partitions that share a log, and so their master, replicas and state.
import { computed } from "@preact/signals";
import { partitions } from "./cluster";
import type { Partition } from "./types";

/** Group has the ID, master and replicas of its first partition, and the size of all. */
export interface Group extends Partition {
  last: number;
}

/** groups are in the order of their IDs. A partition that names no group is alone, as in labs. */
export const groups = computed(() => {
  const list: Group[] = [];
  for (const p of partitions.value) {
    if (!p) continue;
    const g = list.at(-1);
    if (!g || !p.group || p.group !== g.id) list.push({ ...p, last: p.id });
    else {
      g.last = p.id;
      g.bytes = (g.bytes ?? 0) + (p.bytes ?? 0);
      if (g.state === "ok") g.state = p.state;
    }
  }
  return list;
});

export const groupOf = (partition: number | undefined) => (partition === undefined ? undefined : groups.value.find((g) => g.id <= partition && partition <= g.last));

/** masterships counts the partitions by their masters. Like the ring, it leaves out the system partition. */
export const masterships = computed(() => {
  const counts = new Map<string, number>();
  for (const p of partitions.value) if (p?.id) counts.set(p.master, (counts.get(p.master) ?? 0) + 1);
  return counts;
});
