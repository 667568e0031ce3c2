// What the tasks of a run report, live.
import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { base, query } from "../api";
import { clock, number } from "../format";
import { Failure, Panel } from "../parts";
import { type ServerEvent, keepFollowing } from "../sse";
import { runPath } from "./data";
import { StepLink } from "./step";
import type { Packed, Report } from "./types";
import { Lines } from "./words";

/** The panel keeps the newest reportsMax reports, and charactersMax of each. */
const [reportsMax, charactersMax] = [500, 1000];

/** renderMs is the least time between two renderings. */
const renderMs = 100;

type Line = Omit<Report, "message"> & { text: string };

/** textOf joins messages that have only one text, such as tokens. Any other message is a line of JSON. */
function textOf({ "@type": _, ...fields }: Packed): string {
  const values = Object.values(fields);
  const text = values.length === 1 && typeof values[0] === "string" ? values[0] : `${JSON.stringify(fields)}\n`;
  return text.length > charactersMax ? `${text.slice(0, charactersMax)}…\n` : text;
}

/** attemptsOf groups lines by their attempt. A gap in the numbers ends all groups, so no text hides one. */
function attemptsOf(lines: Line[]): Line[][] {
  const groups: Line[][] = [];
  const open = new Map<string, Line[]>();
  lines.forEach((line, i) => {
    if (i > 0 && Number(line.number) !== Number(lines[i - 1].number) + 1) open.clear();
    const key = `${line.round} ${line.attempt} ${line.step}`;
    if (!open.has(key)) open.set(key, groups[groups.push([]) - 1]);
    open.get(key)?.push(line);
  });
  return groups;
}

/** Progress shows the newest reports of a run, if it has any. */
export function Progress({ kind, id }: { kind: string; id: string }) {
  const shown = useSignal<Line[]>([]);
  const error = useSignal<unknown>(undefined);
  useEffect(() => {
    const control = new AbortController();
    let lines: Line[] = [];
    const timer = setInterval(() => {
      if (lines.length > 0) shown.value = lines;
    }, renderMs);
    const take = ({ type, data }: ServerEvent) => {
      if (type !== "message") return type !== "done";
      const { message, ...report } = JSON.parse(data) as Report;
      lines = [...lines.slice(1 - reportsMax), { ...report, text: textOf(message) }];
      return true;
    };
    const request = (after: string) => ({ path: `${runPath(kind, id)}/progress${query({ after, last: reportsMax })}` });
    keepFollowing(request, control.signal, take, (e) => (error.value = e));
    return () => {
      clearInterval(timer);
      control.abort();
    };
  }, [kind, id, base.value]);
  const lines = shown.value;
  if (lines.length === 0) return null;
  return (
    <Panel title="Progress" aside={`reports ${number(Number(lines[0].number))} to ${number(Number(lines[lines.length - 1].number))}`}>
      {error.value !== undefined && <Failure error={error.value} />}
      <div class="reports" tabIndex={0} role="group" aria-label="Reports">
        <div>
          {attemptsOf(lines).map((group) => (
            <section key={group[0].number}>
              <p class="hint">
                <StepLink name={group[0].step} />
                {group[0].attempt > 1 && ` · attempt ${number(group[0].attempt)}`}
                {group[0].round !== "1" && ` · round ${number(Number(group[0].round))}`} · {clock(group[0].time)}
              </p>
              <Lines of={group.map((line) => line.text).join("")} />
            </section>
          ))}
        </div>
      </div>
    </Panel>
  );
}
