// Numbers of actors. A node estimates large ones, so that a screen never reads a whole kind unasked.
import { get, query } from "../api";
import { number } from "../format";

export interface Count {
  count: number;
  /** precision is absent in the count of a list, which is exact. */
  precision?: "exact" | "estimate" | "minimum";
}

export async function countsOf(filter: { kind?: string; prefix?: string }, signal: AbortSignal): Promise<(Count & { kind: string })[]> {
  return (await get<{ counts: (Count & { kind: string })[] }>(`/v1/counts${query(filter)}`, { signal })).counts;
}

export const isExact = (c: Count) => (c.precision ?? "exact") === "exact";

/** countText rounds an estimate to the digits that are certain enough. */
export function countText(c: Count): string {
  if (isExact(c)) return number(c.count);
  return c.precision === "estimate" ? `about ${number(Number(c.count.toPrecision(2)))}` : `at least ${number(c.count)}`;
}
