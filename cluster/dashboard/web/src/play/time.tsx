import { Mark } from "../parts";
import { Reminder } from "./challenges";
import { Speed, StartAgain } from "./controls";
import { lagMax, notice, playing, position, replayEnd, seconds, seek, ticksPerSecond } from "./player";
import type { Reply } from "./types";

/** modeOf says why the cluster does not simply run, if so. */
function modeOf({ frame, end }: Reply): string {
  if (position.value > frame.tick + lagMax) return `Simulating up to ${seconds(position.value)}…`;
  if (frame.last) return "The run has ended.";
  if (frame.tick < end) return `${replayEnd.value ? "This is a replay" : "This is the past"}. A command discards the rest.`;
  return playing.value ? "" : "Time is stopped. Each command takes one step.";
}

/** TimeBar stops, steps and rewinds the virtual time. On a phone, it also shows the newest sentence. */
export function TimeBar({ reply }: { reply: Reply }) {
  const { frame, end, sentences } = reply;
  const newest = sentences.at(-1);
  const toggle = () => {
    playing.value = !playing.value && !frame.last;
    if (playing.value) notice.value = undefined;
  };
  return (
    <section class="time" aria-label="Time">
      <Reminder reply={reply} />
      {newest && (
        <p class="newest" aria-hidden="true">
          <Mark level={newest.tone} /> {newest.text}
        </p>
      )}
      <button type="button" class="toggle" aria-disabled={frame.last} onClick={toggle}>
        {playing.value ? "Stop time" : "Play"}
      </button>
      <button type="button" onClick={() => seek(position.value - ticksPerSecond)}>
        Back 1 s
      </button>
      <button type="button" aria-disabled={frame.last} onClick={() => seek(position.value + 1)}>
        Step
      </button>
      <input
        type="range"
        aria-label="Time"
        aria-valuetext={seconds(position.value)}
        max={Math.max(end, position.value)}
        value={position.value}
        onInput={(e) => seek(Number(e.currentTarget.value))}
      />
      <span role="timer">{seconds(frame.tick)}</span>
      <span class="mode">{modeOf(reply)}</span>
      <Speed />
      <StartAgain reply={reply} />
    </section>
  );
}
