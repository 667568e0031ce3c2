import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { loadHistory } from "./cluster";
import { clock } from "./format";
import type { Deploy, LastDay, PastLoad } from "./types";

interface Line {
  label: string;
  value: (l: PastLoad) => number;
  /** known reports whether the value has a meaning: without calls there is no latency. */
  known?: (l: PastLoad) => boolean;
  /** color is the name of a CSS variable. */
  color: string;
  fill?: boolean;
  dash?: number[];
}

interface Props {
  label: string;
  lines: Line[];
  format: (n: number) => string;
  height?: number;
  /** seconds is how far the chart reaches back. */
  seconds?: number;
  day?: LastDay;
}

// The x axis always covers at least this time, in seconds.
const span = 120;

/** succeeded and retryable are the parts of the calls per second beside the failed ones. */
export const retryable = (l: PastLoad) => l.retryable_per_s ?? 0;
export const succeeded = (l: PastLoad) => Math.max(l.calls_per_s - l.failed_per_s - retryable(l), 0);

/** Chart draws recent figures and deploys, with the values at the pointer above it. */
export function Chart({ label, lines, format, height = 132, seconds = span, day }: Props) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const at = useSignal<number | undefined>(undefined);
  const all = loadHistory.value;
  const end = Date.parse(all.at(-1)?.time ?? "");
  const history = withPast(all, day?.loads ?? []).filter((l) => Date.parse(l.time) >= end - seconds * 1000);
  const start = Date.parse(history[0]?.time ?? "");
  const deploys = useRef<Deploy[]>([]);
  deploys.current = day?.deploys.filter((d) => Date.parse(d.time) >= Math.min(start, end - span * 1000)) ?? [];
  const shown = useRef(history);
  shown.current = history;

  useEffect(() => {
    const host = box.current;
    if (!host) return;
    const dark = matchMedia("(prefers-color-scheme: dark)");
    const create = () => {
      plot.current?.destroy();
      // The canvas does not inherit colors.
      const css = getComputedStyle(document.documentElement);
      const color = (name: string) => css.getPropertyValue(name).trim();
      const axis = { stroke: color("--muted"), font: `11px ${css.getPropertyValue("--font")}`, ticks: { show: false } };
      plot.current = new uPlot(
        {
          width: host.clientWidth,
          height,
          padding: [labelHeight, 20, 0, 0],
          legend: { show: false },
          cursor: { y: false, points: { size: 6 }, drag: { x: false, y: false } },
          scales: {
            x: { range: (_, min, max) => [Math.min(min ?? 0, (max ?? 0) - span), max ?? 0] },
            y: { range: (_, __, max) => [0, Math.max((max ?? 0) * 1.15, 1)] },
          },
          axes: [
            { ...axis, space: 70, size: 22, grid: { show: false }, values: (_, ticks) => timeLabels(ticks) },
            { ...axis, size: 46, space: 32, grid: { stroke: color("--line"), width: 1 }, values: (_, ticks) => ticks.map(format) },
          ],
          series: [
            {},
            ...lines.map((l) => ({
              label: l.label,
              stroke: color(l.color),
              width: 1.5,
              dash: l.dash,
              fill: l.fill ? `${color(l.color)}1f` : undefined,
              points: { show: false },
            })),
          ],
          hooks: {
            draw: [(u) => drawDeploys(u, deploys.current, color("--text"), color("--font"))],
            setCursor: [
              (u) => {
                at.value = u.cursor.idx ?? undefined;
              },
            ],
          },
        },
        data(shown.current, lines),
        host,
      );
    };
    create();
    const size = new ResizeObserver(() => plot.current?.setSize({ width: host.clientWidth, height }));
    size.observe(host);
    dark.addEventListener("change", create);
    return () => {
      size.disconnect();
      dark.removeEventListener("change", create);
      plot.current?.destroy();
    };
  }, []);
  useEffect(() => plot.current?.setData(data(history, lines)), [all, seconds, day]);

  const point = (at.value !== undefined && history[at.value]) || history[history.length - 1];
  const figure = (l: Line) => (point && (l.known?.(point) ?? true) ? format(l.value(point)) : "–");
  const text = lines.map((l) => `${l.label} ${figure(l)}`).join(", ");
  const minutes = Math.round((end - start) / 60_000);
  const period = minutes > 120 ? `${Math.round(minutes / 60)} hours` : `${minutes} minutes`;
  const marks = deploys.current.map((d) => `; deploy of ${d.release} at ${clock(d.time)}`).join("");
  return (
    <figure class="chart" aria-label={`${label}${minutes > span / 60 ? ` of the last ${period}` : ""}: ${text}${marks}`}>
      <figcaption aria-hidden="true">
        {lines.map((l) => (
          <span key={l.label} class="figure">
            <svg class="key" viewBox="0 0 14 4">
              <path d="M0 2h14" class={l.color.slice(2)} stroke-dasharray={l.dash?.join(" ")} />
            </svg>
            {l.label} <b>{figure(l)}</b>
          </span>
        ))}
      </figcaption>
      <div ref={box} class="plot" />
    </figure>
  );
}

/** withPast prefers the nodes' records to the stream, except for the stream's last unbroken minutes. */
function withPast(live: PastLoad[], past: PastLoad[]): PastLoad[] {
  if (past.length === 0 || live.length === 0) return live;
  const gapMs = 10_000;
  const times = live.map((l) => Date.parse(l.time));
  const oldest = Math.min(times[times.length - 1] - span * 1000, Date.parse(past[past.length - 1].time));
  let first = live.length - 1;
  while (first > 0 && times[first] > oldest && times[first] - times[first - 1] < gapMs) first--;
  first++; // the load after a gap is a mean over the gap, and the very first one is zero
  return [...past.filter((l) => !(Date.parse(l.time) >= times[first])), ...live.slice(first)];
}

function timeLabels(ticks: number[]): string[] {
  const second = ticks.some((t) => t % 60 !== 0) ? "2-digit" : undefined;
  return ticks.map((t) => new Date(t * 1000).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit", second, hourCycle: "h23" }));
}

/** labelHeight is the space above the plot for the names of releases, in CSS pixels. */
const labelHeight = 14;

/** drawDeploys draws a line for each deploy. Where names would overlap, the newest one shows. */
function drawDeploys(u: uPlot, deploys: Deploy[], color: string, font: string) {
  const { ctx, bbox } = u;
  const pixel = devicePixelRatio;
  ctx.save();
  Object.assign(ctx, { fillStyle: color, font: `${11 * pixel}px ${font}`, textAlign: "left", textBaseline: "top" });
  let free = ctx.canvas.width;
  for (const d of deploys.toReversed()) {
    const x = Math.round(u.valToPos(Date.parse(d.time) / 1000, "x", true));
    ctx.fillRect(x, bbox.top, pixel, bbox.height);
    const name = d.release.length > 24 ? `…${d.release.slice(-23)}` : d.release;
    const { width } = ctx.measureText(name);
    const left = Math.min(Math.max(x - width / 2, 0), free - width);
    if (left >= 0 && left + width >= x) {
      ctx.fillText(name, left, pixel);
      free = left - 6 * pixel;
    }
  }
  ctx.restore();
}

const data = (history: PastLoad[], lines: Line[]): uPlot.AlignedData => [
  history.map((l) => new Date(l.time).getTime() / 1000),
  ...lines.map((l) => {
    const values = history.map(l.value);
    // Lines that stay at zero would cover each other.
    return l.fill ? values : values.map((v, i) => (v || values[i - 1] || values[i + 1] ? v : null));
  }),
];
