// The attributes of a run.
import { query } from "../api";
import { number, visible } from "../format";
import type { Run } from "./types";

export const hasAttributes = (r: Run) => Object.keys(r.attributes ?? {}).length > 0;

/** Attributes shows the first attributes of a run. Each leads to the runs that have it. */
export function Attributes({ kind, of: run, most = Infinity }: { kind: string; of: Run; most?: number }) {
  const pairs = Object.entries(run.attributes ?? {}).map(([name, value]) => `${name}=${value}`);
  if (pairs.length === 0) return null;
  return (
    <p class="attributes">
      {pairs.sort().slice(0, most).map((attribute) => (
        <a key={attribute} class="tag" title={visible(attribute)} href={`/workflows${query({ kind, attribute })}`}>
          <bdi>{visible(attribute)}</bdi>
        </a>
      ))}
      {pairs.length > most && <span class="hint">+{number(pairs.length - most)}</span>}
    </p>
  );
}
