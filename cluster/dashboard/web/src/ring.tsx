// The ring as SVG. A cluster can have a thousand partitions and ten updates per second, so
// paths are created once, and an update changes only the attributes that differ.
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { members } from "./cluster";
import { groupOf, groups } from "./groups";
import type { Level } from "./parts";
import type { Partition } from "./types";

export type View = "node" | "state" | "load";

const space = "http://www.w3.org/2000/svg";
// Radii of the tracks: marks of problems, the master, and the other replicas from there inwards.
const alert = [98.4, 100];
const master = [84, 97];
const track = 5.2;
const floor = 62;
/** nodeColors is the number of colors in the stylesheet. More nodes share them. */
export const nodeColors = 12;

/** levelOf is how serious the state of a partition is. */
export function levelOf(state: string): Level {
  switch (state) {
    case "ok":
      return "ok";
    case "moving":
      return "note";
    case "behind":
    case "copy missing":
      return "warn";
  }
  return "bad";
}

function point(r: number, turn: number): string {
  const a = turn * 2 * Math.PI;
  return `${(r * Math.sin(a)).toFixed(2)} ${(-r * Math.cos(a)).toFixed(2)}`;
}

/** arc is a slice of a track; from and to are parts of a full turn. */
function arc([inner, outer]: number[], from: number, to: number): string {
  if (to - from >= 1) to = from + 0.99999;
  const large = to - from > 0.5 ? 1 : 0;
  return `M${point(outer, from)}A${outer} ${outer} 0 ${large} 1 ${point(outer, to)}L${point(inner, to)}A${inner} ${inner} 0 ${large} 0 ${point(inner, from)}Z`;
}

/** depth is the inner end of the bands of a ring. */
function depth(partitions: Partition[], view: View): number {
  let most = 0;
  for (const q of partitions) most = Math.max(most, q ? q.replicas.length : 0);
  return view === "load" ? floor : Math.max(floor, master[0]! - 1 - Math.max(0, most - 1) * track);
}

/** colorOf maps a node to one of the colors. */
export function colorOf(name: string): string {
  const i = members.value.findIndex((m) => m.name === name);
  return i < 0 ? "none" : `c${i % nodeColors}`;
}

interface Props {
  partitions: Partition[];
  rates: number[];
  view: View;
  /** masters replaces the current masters, for a replay. */
  masters?: string[];
  highlight?: string;
  /** selected is a partition, and group the one to outline. */
  selected?: number;
  group?: number;
  /** select gets a partition, or with whole its group. */
  select?: (id: number, whole?: boolean) => void;
  describe?: (id: number) => string;
  children?: ComponentChildren;
}

/** Span is a segment of the ring: the partitions from id to last. */
type Span = { id: number; last: number };

class Drawing {
  private readonly paths: SVGPathElement[][] = [];
  private readonly colors = new WeakMap<Element, string>();
  private readonly sizes = new WeakMap<Element, string>();
  private gap = 0;
  private count = 0;
  /** shape identifies the spans and tracks that the paths were created for. */
  private shape = "";

  constructor(private readonly group: SVGGElement) {}

  private create(spans: Span[], tracks: number) {
    const count = spans.at(-1)?.last ?? 0;
    this.count = count;
    this.paths.length = 0;
    this.group.replaceChildren();
    this.gap = spans.length > 300 ? 0 : Math.min(0.0012, 0.12 / spans.length);
    const gap = this.gap;
    for (const { id, last } of spans) {
      const row = [master, alert, ...Array.from({ length: tracks }, (_, i) => [master[0]! - 1 - (i + 1) * track + 0.8, master[0]! - 1 - i * track])].map((radii) => {
        const path = document.createElementNS(space, "path");
        path.setAttribute("d", arc(radii, (id - 1) / count + gap, last / count - gap));
        this.group.append(path);
        return path;
      });
      this.paths[id] = row;
    }
  }

  /** color changes the class of a path if it differs. */
  private color(path: SVGPathElement, value: string) {
    if (this.colors.get(path) === value) return;
    this.colors.set(path, value);
    path.setAttribute("class", value);
  }

  /** size draws the bar of a span; its length is 1 for a full band. */
  private size(path: SVGPathElement, { id, last }: Span, [inner, outer]: number[], length: number) {
    const end = (inner! + (outer! - inner!) * length).toFixed(1);
    if (this.sizes.get(path) === end) return;
    this.sizes.set(path, end);
    path.setAttribute("d", arc([inner!, Number(end)], (id - 1) / this.count + this.gap, last / this.count - this.gap));
  }

  update(p: Props) {
    // Only the load differs between the partitions of a group.
    const spans = (p.view === "load" ? p.partitions.filter(Boolean).map((q) => ({ ...q, last: q.id })) : groups.value).slice(1);
    let most = 0;
    for (const q of p.partitions) most = Math.max(most, q ? q.replicas.length : 0);
    const tracks = Math.max(0, Math.min(most - 1, Math.floor((master[0]! - floor) / track)));
    const shape = `${tracks} ${spans.map((s) => s.last)}`;
    if (shape !== this.shape) this.create(spans, tracks);
    this.shape = shape;
    const colors = new Map(members.value.map((m, i) => [m.name, `c${i % nodeColors}`]));
    const max = Math.max(1, ...p.rates.slice(1));
    for (const q of spans) {
      const id = q.id;
      const row = this.paths[id]!;
      const head = p.masters ? (p.masters[id] ?? "") : q.master;
      const dim = (node: string) => (p.highlight && node !== p.highlight ? " dim" : "");
      const level = p.masters ? (head ? "ok" : "bad") : levelOf(q.state);
      let outer = head ? (colors.get(head) ?? "none") : "lost";
      if (p.view === "state") outer = `s-${level}`;
      const load = p.view === "load";
      this.size(row[0]!, q, load ? [floor, master[1]!] : master, load ? Math.max(0.02, (p.rates[id] ?? 0) / max) : 1);
      this.color(row[0]!, outer + dim(head));
      this.color(row[1]!, level === "ok" || p.view === "state" ? "none" : `s-${level}`);
      const others = q.replicas.filter((r) => r.node !== head);
      for (let i = 0; i < tracks; i++) {
        const r = others[i];
        let inner = "none";
        if (r && !load && p.view === "node") inner = r.up ? `${colors.get(r.node) ?? "none"} slave` : "gone";
        else if (r && !load) inner = r.up ? (r.arriving || r.role === "learner" ? "s-note" : "s-ok slave") : "gone";
        this.color(row[i + 2]!, inner + (r ? dim(r.node) : ""));
      }
    }
  }
}

export function Ring(p: Props) {
  const group = useRef<SVGGElement>(null);
  const drawing = useRef<Drawing | undefined>(undefined);
  useLayoutEffect(() => {
    if (group.current) (drawing.current ??= new Drawing(group.current)).update(p);
  });
  const count = Math.max(0, p.partitions.length - 1);
  const selected = p.selected !== undefined && p.selected <= count ? p.selected : undefined;
  const middle = selected ? (selected - 0.5) / count : 0;
  const half = Math.max(0.5 / Math.max(count, 1), 0.002);
  const outlined = groupOf(p.group);
  const radii = [depth(p.partitions, p.view) - 1.5, 102];

  const pointer = (e: MouseEvent) => {
    const box = (e.currentTarget as Element).getBoundingClientRect();
    const x = (e.clientX - box.left) / box.width - 0.5;
    const y = (e.clientY - box.top) / box.height - 0.5;
    const r = Math.hypot(x, y) * 212;
    if (r < floor - 8 || r > 104) return;
    const turn = (Math.atan2(x, -y) / (2 * Math.PI) + 1) % 1;
    const id = Math.min(count, Math.floor(turn * count) + 1);
    // The first click selects a group, and the next one a partition in it.
    p.select?.(id, p.view !== "load" && groupOf(id) !== outlined);
  };
  const keys = (e: KeyboardEvent) => {
    const at = selected ?? (outlined?.id ? outlined.id - 1 : 0);
    const page = Math.max(1, Math.round(count / 16));
    const next = { ArrowRight: at + 1, ArrowDown: at + 1, ArrowLeft: at - 1, ArrowUp: at - 1, PageDown: at + page, PageUp: at - page, Home: 0, End: count }[e.key];
    if (next === undefined) return;
    e.preventDefault();
    p.select?.((next + count + 1) % (count + 1));
  };
  const control = p.select && {
    role: "slider" as const,
    tabIndex: 0,
    "aria-label": "Partition",
    "aria-valuemin": 0,
    "aria-valuemax": count,
    "aria-valuenow": selected ?? 0,
    "aria-valuetext": selected === undefined ? "none selected" : p.describe?.(selected),
    onClick: pointer,
    onKeyDown: keys,
  };
  return (
    <div class={`ring ${p.select ? "active" : ""}`} {...(control || { "aria-hidden": true })}>
      <svg viewBox="-106 -106 212 212" aria-hidden="true">
        <g ref={group} class={`bands ${p.view}`} />
        {outlined && outlined.last > outlined.id && <path class="cursor" d={arc(radii, (outlined.id - 1) / count, outlined.last / count)} />}
        {selected ? <path class="cursor" d={arc(radii, middle - half, middle + half)} /> : null}
      </svg>
      <div class="center">{p.children}</div>
    </div>
  );
}
