// Shares the browser's connections among the dashboard's tabs. Over HTTP/1.1, a browser opens only six to a node, for all
// tabs together. So a tab keeps its streams open only while it is the only visible one. Otherwise it reads what is new,
// closes the stream, and resumes it after a pause.

const multiplexed = /^h[23]/.test((performance.getEntriesByType("navigation")[0] as PerformanceNavigationTiming | undefined)?.nextHopProtocol ?? "");

/** A visible tab announces itself every announceMs, and is forgotten after forgetMs. */
const [announceMs, forgetMs] = [1000, 3500];

/** others has the time of each other visible tab's last announcement. */
const others = new Map<number, number>();

/** announce makes this tab known to the others, from now on. */
export function announce() {
  if (multiplexed) return;
  const id = Math.random();
  const channel = new BroadcastChannel("ringmaster-tabs");
  const tell = () => channel.postMessage({ id, visible: !document.hidden });
  channel.onmessage = ({ data }: MessageEvent<{ id: number; visible: boolean }>) => {
    if (data.visible) others.set(data.id, performance.now());
    else others.delete(data.id);
  };
  document.addEventListener("visibilitychange", tell);
  setInterval(() => document.hidden || tell(), announceMs);
  tell();
}

function visibleTabs(): number {
  for (const [id, heard] of others) if (performance.now() - heard > forgetMs) others.delete(id);
  return others.size + 1;
}

export const mustGiveWay = () => document.hidden || visibleTabs() > 1;

/** awaitTurn waits until a stream may resume. The pause is such that the same stream of all tabs needs two connections at most. */
export async function awaitTurn(heldMs: number, signal: AbortSignal) {
  const until = (start: (done: () => void, signal: AbortSignal) => void) => {
    const waiting = new AbortController();
    return new Promise<void>((done) => {
      signal.addEventListener("abort", () => done(), { signal: waiting.signal });
      start(done, waiting.signal);
    }).finally(() => waiting.abort());
  };
  if (!document.hidden) await until((done) => setTimeout(done, Math.max(700, (Math.min(heldMs, 1500) * visibleTabs()) / 2)));
  while (document.hidden && !signal.aborted) await until((done, signal) => document.addEventListener("visibilitychange", done, { signal }));
  signal.throwIfAborted();
}
