// Controls that are in the time bar, or on a phone beside the hint.
import { isRepeatedClick } from "../faults";
import { Choice } from "../parts";
import { speed, switchTo } from "./player";
import type { Reply } from "./types";

export const Speed = () => (
  <Choice
    label="Speed"
    value={speed.value}
    options={[["0.25", "¼×"], ["1", "1×"]]}
    set={(v) => {
      speed.value = v;
    }}
  />
);

/** StartAgain stands out if it is urgent. */
export const StartAgain = ({ reply: { challenges, challenge }, urgent }: { reply: Reply; urgent?: boolean }) => (
  <button
    type="button"
    class={urgent ? "again primary" : "again"}
    onClick={(e) => isRepeatedClick(e) || switchTo(challenges[challenge]!.start)}
  >
    Start again
  </button>
);
