import { useRef } from "preact/hooks";
import { isRepeatedClick } from "../faults";
import { Mark, Panel } from "../parts";
import { Arrows, Caller, placesOf, useShownHops } from "./call";
import { NodeCard } from "./node";
import { give } from "./player";
import type { Reply } from "./types";

/** Cluster draws the user's client, the nodes, and the user's call between them. */
export function Cluster({ reply: { frame, nodes_max: nodesMax, replicas } }: { reply: Reply }) {
  const picture = useRef<HTMLDivElement>(null);
  const shown = useShownHops(frame);
  const full = frame.last || frame.nodes.length >= nodesMax;
  return (
    <Panel
      title="Nodes"
      class="machines"
      aside={
        <button type="button" aria-disabled={full} onClick={(e) => full || isRepeatedClick(e) || give("add")}>
          {frame.nodes.length >= nodesMax ? `Limit: ${nodesMax} nodes` : "Add a node"}
        </button>
      }
    >
      <div class="picture" ref={picture}>
        <Caller frame={frame} shown={shown} />
        <div class="cards">
          {frame.nodes.map((n, i) => (
            <NodeCard key={n.name} node={n} index={i} frame={frame} pointedAt={shown.drawn.flatMap(placesOf)} />
          ))}
        </div>
        <Arrows hops={shown.drawn} picture={picture} />
      </div>
      {frame.outage && (
        <p class="lesson">
          <Mark level="warn" /> {frame.outage}
        </p>
      )}
      <dl class="terms">
        <div>
          <dt>1, 2, 3…</dt> <dd>are partitions, each with a share of the accounts</dd>
        </div>
        <div>
          <dt class="chip master">master</dt> <dd>runs the code of one partition</dd>
        </div>
        {frame.nodes.some((n) => n.replaced) && (
          <div>
            <dt class="chip master replaced">master</dt> <dd>was replaced, but doesn't know it yet; it can't commit anything</dd>
          </div>
        )}
        {replicas > 1 && (
          <div>
            <dt class="chip">slave</dt> <dd>keeps a copy, and can take over</dd>
          </div>
        )}
        <div>
          <dt>coordinators</dt> <dd>pass calls to the masters</dd>
        </div>
        <div>
          <dt>ring owner</dt> <dd>assigns partitions to nodes</dd>
        </div>
        <div>
          <dt>supervisor</dt> <dd>restarts any of them that fails</dd>
        </div>
      </dl>
    </Panel>
  );
}
