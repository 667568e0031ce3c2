import { Choice, Status } from "../parts";
import { lagMax, notice, playing, position, replayEnd, seconds, seek, speed, switchTo, ticksPerSecond } from "./player";
import type { Reply } from "./types";

/** modeOf says why the cluster does not simply run, if so. */
function modeOf({ frame, end }: Reply): string {
  if (position.value > frame.tick + lagMax) return `Simulating up to ${seconds(position.value)}…`;
  if (frame.last) return "The run has ended.";
  if (frame.tick < end) return `${replayEnd.value ? "This is a replay" : "This is the past"}. A command here discards everything later.`;
  return playing.value ? "" : "Time is stopped. Each command takes one step.";
}

/** TimeBar stops, steps and rewinds the virtual time. On a phone, it also shows the newest sentence. */
export function TimeBar({ reply }: { reply: Reply }) {
  const { frame, end, challenges, challenge, sentences } = reply;
  const newest = sentences.at(-1);
  const toggle = () => {
    playing.value = !playing.value && !frame.last;
    if (playing.value) notice.value = undefined;
  };
  return (
    <section class="time" aria-label="Time">
      {newest && (
        <p class="newest" aria-hidden="true">
          <Status level={newest.tone}>{newest.text}</Status>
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
      <Choice
        label="Speed"
        value={speed.value}
        options={[["0.25", "¼×"], ["1", "1×"]]}
        set={(v) => {
          speed.value = v;
        }}
      />
      <button type="button" onClick={() => switchTo(challenges[challenge]!.start)}>
        Start again
      </button>
    </section>
  );
}
