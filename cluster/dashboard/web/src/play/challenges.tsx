import { useRef } from "preact/hooks";
import { Status } from "../parts";
import { switchTo } from "./player";
import type { Reply } from "./types";

/** Challenges tells the user what to try, and when they have done it. */
export function Challenges({ reply: { challenges, challenge, frame } }: { reply: Reply }) {
  const current = challenges[challenge]!;
  const next = challenges[challenge + 1];
  const tabs = useRef<HTMLDivElement>(null);
  const proceed = () => {
    tabs.current?.querySelectorAll("button")[challenge + 1]?.focus(); // the pressed button is about to go
    if (next) switchTo(next.start);
  };
  return (
    <section class="panel challenges" aria-label="Challenges">
      <div class="choice" role="group" aria-label="Challenge" ref={tabs}>
        {challenges.map((c, i) => (
          <button key={c.title} type="button" aria-pressed={i === challenge} onClick={() => switchTo(c.start)}>
            {i + 1}. {c.title}
          </button>
        ))}
      </div>
      <p role="status">
        {frame.verdict ? (
          <>
            <Status level="ok">
              <b>{challenge === 0 ? "The cluster held." : "Solved."}</b>
            </Status>{" "}
            {frame.verdict}
          </>
        ) : (
          <>
            <b>Challenge:</b> {current.goal}
          </>
        )}
      </p>
      <div class="help">
        <details key={challenge}>
          <summary>Hint</summary>
          {current.hint}{" "}
          <button type="button" onClick={() => switchTo(current.solution)}>
            Watch the solution
          </button>
        </details>
        {frame.verdict && next && (
          <button type="button" class="primary" onClick={proceed}>
            Next challenge
          </button>
        )}
      </div>
    </section>
  );
}
