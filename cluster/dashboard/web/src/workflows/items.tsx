// The progress of a map.
import { number } from "../format";
import type { Level } from "../parts";
import type { Items } from "./types";

/** ItemCounts shows the items of a map as a bar and in words. */
export function ItemCounts({ of: { total, started, done, failed, canceled } }: { of: Items }) {
  const all: [Level, number, string][] = [
    ["ok", done, "done"],
    ["bad", failed, "failed"],
    ["idle", canceled, "canceled"],
    ["note", started - done - failed - canceled, "running"],
  ];
  const parts = all.filter(([, count]) => count > 0);
  const others = parts.filter(([level]) => level !== "ok").map(([, count, state]) => `, ${number(count)} ${state}`);
  return (
    <>
      <span class="item-bar" aria-hidden="true">
        {parts.map(([level, count]) => (
          <i key={level} class={`span ${level}`} style={{ width: `${(100 * count) / total}%` }} />
        ))}
      </span>
      {`${number(done)} of ${number(total)} done${others.join("")}`}
    </>
  );
}
