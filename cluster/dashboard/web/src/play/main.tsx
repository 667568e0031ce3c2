// The playground: a simulated cluster that the user breaks. See Go's package playground.
import { render } from "preact";
import { Command, Status } from "../parts";
import { Challenges } from "./challenges";
import { Cluster } from "./cluster";
import { Counter } from "./counter";
import { failure, notice, refused, reply, run } from "./player";
import { LabeledRing } from "./ring";
import { Share } from "./share";
import { engine, loaded, stalled } from "./simulator";
import { Story } from "./story";
import { followSiteTheme } from "./theme";
import { TimeBar } from "./time";
import type { Reply } from "./types";
import "../style.css";
import "./style.css";

const megabytes = (bytes: number) => (bytes / 1e6).toFixed(1);

function Loading() {
  const downloading = engine && loaded.value < engine.bytes ? engine : undefined;
  return (
    <label class="panel loading">
      {downloading ? `Loading the simulator: ${megabytes(loaded.value)} of ${megabytes(downloading.bytes)} MB` : "Starting the cluster…"}
      {engine && <progress max={engine.bytes} value={loaded.value} />}
      <span role="status">
        {stalled.value && <Status level="warn">The download has stalled. Wait, or check your connection and reload the page.</Status>}
      </span>
    </label>
  );
}

/** Notice stays at the top of the window, because it answers buttons anywhere on the page. */
function Notice() {
  const n = failure.value ? ({ level: "bad", text: failure.value } as const) : notice.value;
  return (
    <div role="alert" class="play-notice">
      {n && (
        <p class={n.level}>
          <Status level={n.level}>{n.text}</Status>
          {!failure.value && (
            <button type="button" onClick={() => (notice.value = undefined)}>
              Close
            </button>
          )}
        </p>
      )}
    </div>
  );
}

function RefusedLink() {
  const r = refused.value;
  return (
    <div role="alert" class="refused-link">
      {r && (
        <>
          <Status level="warn">{r.text}</Status>
          {r.command && <Command text={r.command} />}
          <p>Here is a new run instead.</p>
        </>
      )}
    </div>
  );
}

const Run = ({ of: r }: { of: Reply }) => (
  <>
    <div class="task">
      <Challenges reply={r} />
      <Counter frame={r.frame} defect={r.challenge > 0} />
    </div>
    <div class="stage">
      <Cluster reply={r} />
      <Story sentences={r.sentences} />
      <LabeledRing frame={r.frame} slaves={r.replicas > 1} />
    </div>
    <Share reply={r} />
  </>
);

const App = () => (
  <>
    <Notice />
    <main class="play">
      <header>
        <h1>Break this cluster</h1>
        <p>
          Ringmaster's real engine runs {engine ? "in your browser" : "in a simulator"}, while clients charge orders to accounts.{" "}
          <b>Kill a node, and see what happens.</b>
        </p>
        {engine && (
          <a href="../" target="_self">
            What is Ringmaster?
          </a>
        )}
      </header>
      <RefusedLink />
      {reply.value ? <Run of={reply.value} /> : !failure.value && <Loading />}
      <p class="hint">
        The supervisors, coordinators, masters, slaves and ring owner run the same code as in production. Gossip, disks, clocks and
        the network are models, so the times here are not measurements. A run lasts at most ten minutes.
      </p>
    </main>
    {reply.value && <TimeBar reply={reply.value} />}
  </>
);

if (engine) followSiteTheme();
render(<App />, document.getElementById("app")!);
run();
