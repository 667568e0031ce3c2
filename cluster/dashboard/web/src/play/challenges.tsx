import { signal } from "@preact/signals";
import { useEffect, useRef, useState } from "preact/hooks";
import { isRepeatedClick } from "../faults";
import { Status } from "../parts";
import { Speed, StartAgain } from "./controls";
import { switchTo, watchSolution } from "./player";
import type { Reply } from "./types";

/** outOfSight is set while the user has scrolled away from the challenge's text. */
const outOfSight = signal(false);

/** Outcome is the verdict, or else why the challenge needs a new run. */
function Outcome({ reply: { challenge, frame } }: { reply: Reply }) {
  const won = challenge === 0 ? "The cluster held." : "Solved.";
  return (
    <>
      <Status level={frame.verdict ? "ok" : "warn"}>
        <b>{frame.verdict ? won : "Time for a fresh start."}</b>
      </Status>{" "}
      {frame.verdict ?? frame.fresh_start}
    </>
  );
}

function NextChallenge({ reply: { challenges, challenge, frame } }: { reply: Reply }) {
  const next = challenges[challenge + 1];
  if (!frame.verdict || !next) return null;
  const proceed = () => {
    // The pressed button is about to go. The focus also brings the new challenge into sight.
    document.querySelectorAll<HTMLElement>('[aria-label="Challenge"] button')[challenge + 1]?.focus();
    switchTo(next.start);
  };
  return (
    <button type="button" class="primary" onClick={(e) => isRepeatedClick(e) || proceed()}>
      Next challenge
    </button>
  );
}

/** Reminder repeats the outcome in the time bar while it is out of sight, until the user closes it. */
export function Reminder({ reply }: { reply: Reply }) {
  const { verdict, fresh_start: freshStart } = reply.frame;
  const outcome = verdict ? "verdict" : freshStart; // a verdict's figure may grow
  const [closed, setClosed] = useState<string>();
  useEffect(() => setClosed(undefined), [outcome]);
  if (!outcome || outcome === closed || !outOfSight.value) return null;
  return (
    <div class="reminder">
      <p>
        <Outcome reply={reply} />
      </p>
      {verdict ? <NextChallenge reply={reply} /> : <StartAgain reply={reply} urgent />}
      <button type="button" onClick={() => setClosed(outcome)}>
        Close
      </button>
    </div>
  );
}

/** Challenges tells the user what to try, and when they have done it. */
export function Challenges({ reply }: { reply: Reply }) {
  const { challenges, challenge, frame } = reply;
  const current = challenges[challenge]!;
  const text = useRef<HTMLParagraphElement>(null);
  useEffect(() => {
    const observer = new IntersectionObserver(
      (entries) => {
        outOfSight.value = entries.at(-1)!.intersectionRatio < 0.9;
      },
      { threshold: 0.9 },
    );
    observer.observe(text.current!);
    return () => observer.disconnect();
  }, []);
  return (
    <section class="panel challenges" aria-label="Challenges">
      <div class="choice" role="group" aria-label="Challenge">
        {challenges.map((c, i) => (
          <button key={c.title} type="button" aria-pressed={i === challenge} onClick={(e) => isRepeatedClick(e) || switchTo(c.start)}>
            {i + 1}. {c.title}
          </button>
        ))}
      </div>
      <p role="status" ref={text}>
        {frame.verdict || frame.fresh_start ? (
          <Outcome reply={reply} />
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
          <button type="button" onClick={(e) => isRepeatedClick(e) || watchSolution()}>
            Watch the solution
          </button>
        </details>
        <Speed />
        <StartAgain reply={reply} urgent={frame.fresh_start !== undefined} />
        <NextChallenge reply={reply} />
      </div>
    </section>
  );
}
