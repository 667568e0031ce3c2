import { Mark, Panel } from "../parts";
import { seconds } from "./player";
import type { Sentence } from "./types";

/** Story lists what has happened and why, the newest first. */
export const Story = ({ sentences }: { sentences: Sentence[] }) => (
  <Panel title="What happens" class="story">
    <div role="log" aria-label="What happens, the newest first" tabIndex={0}>
      <ol>
        {sentences
          .toSorted((a, b) => b.tick - a.tick)
          .map((s) => (
            <li key={s.tick + s.text}>
              <Mark level={s.tone} />
              <span>
                <time>{seconds(s.tick)}</time> {s.text}
              </span>
            </li>
          ))}
      </ol>
    </div>
  </Panel>
);
