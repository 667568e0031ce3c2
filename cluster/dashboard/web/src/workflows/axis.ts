// A time axis on which steps of a millisecond stay visible beside waits of days. It is linear,
// except that long stretches in which no step starts or ends are shortened.

/** Stretch is the time between two consecutive events, and its place on the axis from 0 to 1. */
export interface Stretch {
  start: number;
  end: number;
  from: number;
  to: number;
  shortened: boolean;
}

export interface Axis {
  stretches: Stretch[];
  /** place returns the position, from 0 to 1, of one of the times that the axis was built from. */
  place: (time: number) => number;
}

/** shortShare is the part of the axis that a short stretch should get, unless there are too many. */
const shortShare = 1 / 50;

/** resolutionMs is the length below which a stretch may become invisible. */
const resolutionMs = 0.5;

/** width grows with the logarithm above the limit, so that a day still looks longer than a second. */
const width = (ms: number, limit: number) => (ms <= limit ? ms : limit * (1 + Math.log(ms / limit) / 6));

const sum = (lengths: number[], limit: number) => lengths.reduce((total, ms) => total + width(ms, limit), 0);

/** limitOf returns the highest limit that leaves the shortest quarter of the stretches their share. */
function limitOf(lengths: number[]): number {
  const sorted = lengths.toSorted((a, b) => a - b);
  const short = Math.max(sorted[Math.floor((sorted.length - 1) / 4)] ?? 0, resolutionMs);
  const budget = short * Math.max(1 / shortShare, 3 * lengths.length);
  let [low, high] = [short, sorted.at(-1) ?? 0];
  if (sum(lengths, high) <= budget) return high;
  while (high > low * 1.001) {
    const middle = Math.sqrt(low * high);
    if (sum(lengths, middle) > budget) high = middle;
    else low = middle;
  }
  return low;
}

/** axisOf builds an axis for times in milliseconds. A linear one shortens nothing. */
export function axisOf(times: number[], linear: boolean): Axis {
  const events = [...new Set(times)].sort((a, b) => a - b);
  const lengths = events.slice(1).map((time, i) => time - events[i]);
  const limit = linear ? Number.POSITIVE_INFINITY : limitOf(lengths);
  const total = sum(lengths, limit);
  let to = 0;
  const stretches = lengths.map((ms, i) => {
    const from = to;
    to += width(ms, limit) / total;
    return { start: events[i], end: events[i + 1], from, to, shortened: ms > 1.5 * width(ms, limit) };
  });
  const places = new Map(stretches.map((s) => [s.end, s.to]));
  return { stretches, place: (time) => places.get(time) ?? 0 };
}

/** instant converts an RFC 3339 time to milliseconds. Date would drop the microseconds. */
export const instant = (time: string) => Date.parse(time) + Number(`0.${/\.\d{3}(\d+)/.exec(time)?.[1] ?? 0}`);
