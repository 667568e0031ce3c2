// The user's call. It takes milliseconds, so the page retraces its hops slowly, by the real clock.
import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { isRepeatedClick } from "../faults";
import { rolesOf } from "./node";
import { give, lagMax } from "./player";
import type { Frame, Hop } from "./types";

/** hopMs is how long each hop is shown, and afterHops how many such times the whole path stays. */
const hopMs = 2000;
const afterHops = 2;

export interface Shown {
  /** count hops have had their turn. */
  count: number;
  /** drawn are those that have an arrow now. */
  drawn: Hop[];
  /** turn shows the previous or the next hop, and stops the clock of this call. */
  turn: (by: number) => void;
}

export function useShownHops({ call, tick }: Frame): Shown {
  const began = call?.tick ?? 0;
  const hops = call?.hops ?? [];
  const before = useRef(0);
  const [stored, setStep] = useState({ began: 0, count: 1, manual: false });
  // Only a call that has just begun plays by itself. One that a jump in time has uncovered shows its newest hop.
  const fresh = began > before.current && tick - began <= lagMax;
  const step = stored.began === began ? stored : { began, count: fresh ? 1 : hops.length + (call?.done ? afterHops : 0), manual: false };
  const count = Math.min(step.count, hops.length);
  const more = step.count < hops.length + (call?.done ? afterHops : 0);
  useLayoutEffect(() => {
    before.current = tick;
    if (step !== stored) setStep(step);
  });
  useEffect(() => {
    const timer = more && !step.manual ? setTimeout(() => setStep({ ...step, count: step.count + 1 }), hopMs) : undefined;
    return () => clearTimeout(timer);
  }, [began, step.count, step.manual, more]);
  return {
    count,
    drawn: call?.done && !more ? [] : hops.slice(0, count),
    turn: (by) => setStep({ began, count: Math.max(1, count + by), manual: count + by < hops.length }),
  };
}

export const placesOf = (hop: Hop) => [...(hop.from ?? []), ...hop.to];

/** changesSince tells how the replicas of a hop differ in a later frame. */
function changesSince(hop: Hop, frame: Frame): string {
  const changes = placesOf(hop).flatMap((place) => {
    const [name, role, id] = place.split("/");
    const node = frame.nodes.find((n) => n.name === name);
    if (!node || (role !== "master" && role !== "slave")) return [];
    if (!node.running) return `${name} is dead`;
    return rolesOf(node, frame)[role].includes(Number(id)) ? [] : `${name} is no longer ${role === "master" ? "the" : "a"} ${role}`;
  });
  return changes.length > 0 ? ` By now, ${changes.join(", and ")}.` : "";
}

/** Caller is the user's client, with the sentence for the current hop. */
export function Caller({ frame, shown }: { frame: Frame; shown: Shown }) {
  const { call, last } = frame;
  const hops = call?.hops ?? [];
  const hop = hops[shown.count - 1];
  const open = call !== undefined && !call.done;
  const busy = open || last;
  const send = (e: MouseEvent) => busy || isRepeatedClick(e) || give("call");
  return (
    <div class="caller">
      <button type="button" class="primary" data-place="you" aria-disabled={busy} onClick={send}>
        Send a call
      </button>
      <p role="status">
        {!call && "Charge an order to your own account, and then watch a slow replay of the call."}
        {shown.count > 0 && <b>{shown.count}. </b>}
        {hop?.text}
        {hop && <i>{changesSince(hop, frame)}</i>}
        {open && shown.count === hops.length && <b> The call is waiting…</b>}
      </p>
      {call && (
        <span class="actions">
          <button type="button" aria-label="Previous step of the call" onClick={() => shown.turn(-1)}>
            ‹
          </button>
          <button type="button" aria-label="Next step of the call" onClick={() => shown.turn(1)}>
            ›
          </button>
        </span>
      )}
    </div>
  );
}

interface Box {
  x: number;
  y: number;
  width: number;
  height: number;
}

/** boxOf finds a place in the picture. If its node has died since, it finds the node. */
function boxOf(picture: HTMLElement, place: string): Box | undefined {
  const find = (name: string) => picture.querySelector(`[data-place="${CSS.escape(name)}"]`);
  const box = (find(place) ?? find(place.split("/")[0]!))?.getBoundingClientRect();
  const origin = picture.getBoundingClientRect();
  return box && { x: box.x - origin.x, y: box.y - origin.y, width: box.width, height: box.height };
}

/** curve bends to its left, so that the way back is another line. It ends at the edges of the boxes. */
function curve(from: Box, to: Box): string {
  const center = (b: Box) => ({ x: b.x + b.width / 2, y: b.y + b.height / 2 });
  const [a, b] = [center(from), center(to)];
  const bend = Math.min(0.3, 100 / Math.hypot(b.x - a.x, b.y - a.y));
  const via = { x: (a.x + b.x) / 2 + (b.y - a.y) * bend, y: (a.y + b.y) / 2 - (b.x - a.x) * bend };
  const edge = (box: Box) => {
    const c = center(box);
    const part = Math.min(1, (box.width / 2 + 3) / Math.abs(via.x - c.x), (box.height / 2 + 3) / Math.abs(via.y - c.y));
    return `${(c.x + (via.x - c.x) * part).toFixed()} ${(c.y + (via.y - c.y) * part).toFixed()}`;
  };
  return `M${edge(from)}Q${via.x.toFixed()} ${via.y.toFixed()} ${edge(to)}`;
}

interface Shape {
  curves: string[];
  targets: Box[];
}

function shapeOf(picture: HTMLElement, hop: Hop): Shape {
  const boxes = (places: string[] = []) => places.flatMap((place) => boxOf(picture, place) ?? []);
  const targets = boxes(hop.to);
  const apart = (a: Box, b: Box) => a.x !== b.x || a.y !== b.y;
  return { targets, curves: boxes(hop.from).flatMap((from) => targets.filter((to) => apart(from, to)).map((to) => curve(from, to))) };
}

/** Arrows draws hops over the picture, the newest one in bold. */
export function Arrows({ hops, picture }: { hops: Hop[]; picture: RefObject<HTMLElement | null> }) {
  const [shapes, setShapes] = useState<Shape[]>([]);
  // Any frame may move the places, and so may a new size.
  const [, setSize] = useState<unknown>();
  useEffect(() => {
    const observer = new ResizeObserver(setSize);
    observer.observe(picture.current!);
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(() => {
    const next = hops.map((hop) => shapeOf(picture.current!, hop));
    if (JSON.stringify(next) !== JSON.stringify(shapes)) setShapes(next);
  });
  return (
    <svg class="arrows" aria-hidden="true">
      <marker id="tip" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="4.5" markerHeight="4.5" orient="auto">
        <path d="M0 0 8 4 0 8Z" />
      </marker>
      {shapes.map(({ curves, targets }, i) => (
        <g key={i} class={i === shapes.length - 1 ? "now" : "past"}>
          {curves.map((d, j) => (
            <path key={j} d={d} pathLength={1} marker-end="url(#tip)" />
          ))}
          {targets.map((b, j) => (
            <rect key={j} x={b.x - 2} y={b.y - 2} width={b.width + 4} height={b.height + 4} rx="6" />
          ))}
        </g>
      ))}
    </svg>
  );
}
