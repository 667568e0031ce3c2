// Measures the time to the first view, and what open pages cost a node. Needs Linux.
//
//   node test/cost.mjs [view] [idle] [calls]
import { readdirSync, readFileSync } from "node:fs";
import { get } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { launch } from "./browser.mjs";
import { start } from "./nodes.mjs";

const nodes = await start({});
const median = (list) => list.toSorted((a, b) => a - b)[list.length >> 1];

/** cpu returns the CPU time of the node that serves the pages, in seconds. */
function cpu() {
  const threads = `/proc/${nodes.pid("n1")}/task`;
  return readdirSync(threads).reduce((sum, id) => sum + Number.parseInt(readFileSync(`${threads}/${id}/schedstat`, "utf8"), 10), 0) / 1e9;
}

/** compare measures with each number of open pages in turn. To a node, a page is one stream. */
async function compare(counts, measure) {
  const results = counts.map(() => []);
  for (let round = 0; round < 5; round++) {
    await sleep(12_000); // a node keeps computing for ten seconds after the last page closes
    for (const [i, count] of counts.entries()) {
      const streams = await Promise.all(Array.from({ length: count }, () => new Promise((done) => get(`${nodes.url(0)}/v1/dashboard/watch`, (r) => done(r.resume())))));
      await sleep(2000);
      results[i].push(await measure());
      for (const s of streams) s.destroy();
    }
  }
  const medians = (list) => Object.fromEntries(Object.keys(list[0]).map((name) => [name, Number(median(list.map((r) => r[name])).toPrecision(3))]));
  console.table(counts.map((pages, i) => ({ pages, ...medians(results[i]) })));
}

const parts = {
  async view() {
    const browser = await launch();
    const page = await browser.newPage();
    const session = await page.context().newCDPSession(page);
    const painted = async (path, type) => {
      await page.goto("about:blank");
      await session.send("Network.clearBrowserCache");
      await sleep(300);
      await page.goto(nodes.url(0) + path);
      return page.evaluate((type) => new Promise((done) => new PerformanceObserver((l) => done(Math.round(l.getEntries()[0].startTime))).observe({ type, buffered: true })), type);
    };
    // A line of plain text shows how much of the time is the browser's own.
    const [verdict, plain] = [[], []];
    for (let i = 0; i < 7; i++) {
      plain.push(await painted("/healthz", "paint"));
      verdict.push(await painted("/", "element"));
    }
    await browser.close();
    console.log(`the verdict is painted after ${median(verdict)} ms (${verdict.join(", ")}), plain text after ${median(plain)} ms`);
  },
  idle: () =>
    compare([0, 1, 100], async () => {
      const before = cpu();
      await sleep(10_000);
      return { "% of a core": 10 * (cpu() - before) };
    }),
  calls: () =>
    compare([0, 100], async () => {
      const before = cpu();
      const result = JSON.parse(await text(nodes.exec("bench", "--duration", "5s", "--warmup", "0s", "--keys", "1000", "-o", "json").stdout));
      return { "calls/s": result.ops_per_s, "µs of CPU per call": (1e6 * (cpu() - before)) / (5 * result.ops_per_s) };
    }),
};

try {
  for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(parts)) await parts[name]();
} finally {
  await nodes.end();
}
