import { Command, Copy } from "../parts";
import { playing, remember, seconds } from "./player";
import type { Reply } from "./types";

/** Share shows the link of the run up to the shown moment. It stops the time, because the link grows with it. */
export function Share({ reply: { shown: link, frame, end } }: { reply: Reply }) {
  const address = `${location.origin}${location.pathname}#${link}`;
  const toggle = (e: Event) => {
    if (!(e.currentTarget as HTMLDetailsElement).open) return;
    playing.value = false;
    remember();
  };
  return (
    <details class="panel share" onToggle={toggle}>
      <summary>Share this run, or replay it in a terminal</summary>
      <p>
        The link holds the release, the seed and your commands with their times, so it replays this run exactly.
        {frame.tick < end && <b> It ends at {seconds(frame.tick)}, the moment shown, and leaves out everything later.</b>}
      </p>
      <div class="command">
        <code tabIndex={0}>{address}</code>
        <Copy text={address} label="Copy the link" />
      </div>
      <Command text={`ringmaster lab --replay ${link} --print`} />
      <p class="hint">
        The hash of all events up to {seconds(frame.tick)} is <code data-trace>{frame.trace}</code>. The command prints it as the trace.
      </p>
    </details>
  );
}
