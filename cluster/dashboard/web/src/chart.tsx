import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { loadHistory } from "./cluster";
import type { Load } from "./types";

interface Line {
  label: string;
  value: (l: Load) => number;
  /** known reports whether the value has a meaning: without calls there is no latency. */
  known?: (l: Load) => boolean;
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
  /** recent limits the chart to the last two minutes. */
  recent?: boolean;
}

// The x axis always covers at least this time, in seconds.
const span = 120;

/** succeeded and retryable are the parts of the calls per second beside the failed ones. */
export const retryable = (l: Load) => l.retryable_per_s ?? 0;
export const succeeded = (l: Load) => Math.max(l.calls_per_s - l.failed_per_s - retryable(l), 0);

/** Chart draws figures of the last hour, with the values at the pointer above it. */
export function Chart({ label, lines, format, height = 132, recent = false }: Props) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const at = useSignal<number | undefined>(undefined);
  const all = loadHistory.value;
  const from = Date.parse(all[all.length - 1]?.time ?? "") - span * 1000;
  const history = recent ? all.filter((l) => Date.parse(l.time) >= from) : all;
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
          padding: [6, 20, 0, 0],
          legend: { show: false },
          cursor: { y: false, points: { size: 6 }, drag: { x: false, y: false } },
          scales: {
            x: { range: (_, min, max) => [Math.min(min ?? 0, (max ?? 0) - span), max ?? 0] },
            y: { range: (_, __, max) => [0, Math.max((max ?? 0) * 1.15, 1)] },
          },
          axes: [
            { ...axis, space: 70, size: 22, grid: { show: false }, values: (_, ticks) => ticks.map((t) => new Date(t * 1000).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit", second: "2-digit", hour12: false })) },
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
  useEffect(() => plot.current?.setData(data(history, lines)), [all, recent]);

  const point = (at.value !== undefined && history[at.value]) || history[history.length - 1];
  const figure = (l: Line) => (point && (l.known?.(point) ?? true) ? format(l.value(point)) : "–");
  const text = lines.map((l) => `${l.label} ${figure(l)}`).join(", ");
  const minutes = Math.round((from + span * 1000 - Date.parse(history[0]?.time ?? "")) / 60_000);
  return (
    <figure class="chart" aria-label={`${label}${minutes > span / 60 ? ` of the last ${minutes} minutes` : ""}: ${text}`}>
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

const data = (history: Load[], lines: Line[]): uPlot.AlignedData => [
  history.map((l) => new Date(l.time).getTime() / 1000),
  ...lines.map((l) => {
    const values = history.map(l.value);
    // Lines that stay at zero would cover each other.
    return l.fill ? values : values.map((v, i) => (v || values[i - 1] || values[i + 1] ? v : null));
  }),
];
