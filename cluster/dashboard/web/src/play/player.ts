// The run on the page: its link, its clock, and the requests that keep the frame at that clock.
import { batch, signal } from "@preact/signals";
import type { Level } from "../parts";
import { type Ask, connect } from "./simulator";
import type { Reply } from "./types";

export const ticksPerSecond = 10;
export const seconds = (tick: number) => `${(tick / ticksPerSecond).toFixed(1)} s`;

export const reply = signal<Reply | undefined>(undefined);
export const playing = signal(true);
export const speed = signal<"0.25" | "1">("1");
/** position is the tick to show. The frame is behind it while the simulator catches up. */
export const position = signal(0);
/** replayEnd is where the opened link ends, until the user takes over or gets there. */
export const replayEnd = signal(0);
export const notice = signal<{ level: Level; text: string } | undefined>(undefined);
/** refused is why the link in the address bar was not opened, with the command that replays it. It outlasts other notices. */
export const refused = signal<{ text: string; command?: string } | undefined>(undefined);
/** failure is why the page can't continue. */
export const failure = signal("");

/** lagMax is how many ticks the clock may run ahead of the frame. On a slow machine, time then passes more slowly. */
export const lagMax = 5;
// Longer links are damaged anyway, and the simulator says so.
const linkMax = 9000;
const replayEnds = "The replay ends here.";

let link = "";
/** opened counts the links so far, and is answered once the newest has a reply. */
let opened = 0;
let answered = -1;
/** partial is the part of a tick that has passed since position. */
let partial = 0;
const commands: string[] = [];
let wantsSolution = false;
/** keepsAddress is set while the address bar has a refused link, which may be the visitor's only copy. */
let keepsAddress = false;

/** open shows the run of a link from its beginning. */
export function open(next: string) {
  link = next.slice(0, linkMax);
  opened++;
  commands.length = 0;
  wantsSolution = false;
  batch(() => {
    seek(0);
    replayEnd.value = 0;
    notice.value = undefined;
    refused.value = undefined;
    playing.value = true;
  });
}

/** switchTo opens a link as a new entry of the browser's history, so that Back returns to the current run. */
export function switchTo(next: string) {
  remember();
  history.pushState(null, "", `#${next}`);
  open(next);
}

/** watchSolution switches to a run that wins the current challenge, on the same cluster. */
export function watchSolution() {
  wantsSolution = true;
  notice.value = { level: "note", text: "Looking for a solution on this cluster…" };
}

/** seek moves the clock, and stops it. */
export function seek(tick: number) {
  partial = 0;
  position.value = Math.max(0, tick);
  playing.value = false;
}

/** give queues a command, such as "kill.n2". It replaces the rest of a rewound run. */
export function give(command: string) {
  if (!reply.value?.frame.last) commands.push(command);
}

/** remember puts the link into the address bar. Each change adds to the browser's history, so frames alone don't. */
export function remember() {
  if (keepsAddress) history.pushState(null, "", `#${link}`);
  else history.replaceState(null, "", `#${link}`);
  keepsAddress = false;
}

function openAddress() {
  const text = location.hash.slice(1);
  keepsAddress = false;
  try {
    open(decodeURIComponent(text));
  } catch {
    open(text);
  }
}

/** run keeps the frame at the clock, until the simulator fails. */
export async function run(): Promise<void> {
  openAddress();
  addEventListener("hashchange", openAddress);
  try {
    const ask = connect();
    for (let last = performance.now(); ; ) {
      const now = performance.now();
      advance(now - last);
      last = now;
      if (wantsSolution) await solve(ask);
      const [command, tick, asked] = [commands.shift(), position.value, opened];
      if (!command && answered === opened && reply.value?.frame.tick === tick) {
        await new Promise((done) => setTimeout(done, 15));
        continue;
      }
      const a = await ask({ link, tick, do: command });
      if (asked === opened) batch(() => (a.error ? refuse(a, command) : accept(a, command ? tick : undefined)));
    }
  } catch (error) {
    failure.value = error instanceof Error ? error.message : String(error);
  }
}

async function solve(ask: Ask) {
  const asked = opened;
  const a = await ask({ link, tick: 0, solve: true });
  if (asked !== opened) return;
  wantsSolution = false;
  if (a.error) notice.value = { level: "warn", text: sentence(a.error) };
  else switchTo(a.link);
}

/** advance lets real time pass. A hidden page waits. */
function advance(ms: number) {
  const frame = reply.value?.frame;
  if (!frame || answered !== opened || !playing.value || document.hidden) return;
  partial += (ms / 1000) * ticksPerSecond * Number(speed.value);
  const whole = Math.floor(partial);
  partial -= whole;
  const limit = Math.min(frame.tick + lagMax, replayEnd.value || Number.POSITIVE_INFINITY);
  position.value = Math.max(position.value, Math.min(position.value + whole, limit));
}

/** accept shows a reply. commandAt is the tick of its request's command. */
function accept(a: Reply, commandAt?: number) {
  const first = answered !== opened;
  answered = opened;
  const before = reply.value?.frame;
  const concluded = a.frame.verdict !== before?.verdict || a.frame.last !== before?.last;
  link = a.link;
  reply.value = a;
  if (first) replayEnd.value = a.end;
  else if (a.frame.tick !== before?.tick && notice.value?.text.startsWith(replayEnds)) notice.value = undefined;
  if (commandAt !== undefined) {
    position.value = commandAt + 1;
    replayEnd.value = 0;
    notice.value = undefined;
  }
  if (commandAt !== undefined || (!keepsAddress && (first ? location.hash : concluded))) remember();
  if (replayEnd.value > 0 && a.frame.tick >= replayEnd.value) {
    replayEnd.value = 0;
    playing.value = false;
    notice.value = { level: "note", text: `${replayEnds}${a.frame.last ? "" : " Press Play to continue it yourself."}` };
  }
  if (a.differs) notice.value = { level: "warn", text: "This run differs from the link's, because another build of Ringmaster made it." };
  if (a.frame.last && position.value >= a.frame.tick) seek(a.frame.tick);
}

const sentence = (error: string) => `${error[0]?.toUpperCase()}${error.slice(1)}.`;

function refuse(a: Reply, command?: string) {
  const text = sentence(a.error!);
  if (answered === opened) {
    if (!command) seek(reply.value?.frame.tick ?? 0);
    notice.value = { level: "warn", text };
    return;
  }
  if (!link) throw new Error(text);
  open("");
  keepsAddress = true;
  refused.value = { text, command: a.command };
  scrollTo(0, 0);
}
