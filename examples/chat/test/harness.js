// What the browser tests of the chat and the cursors share. Their arguments are: CHROMIUM PAGE CONTROL [SCREENSHOTS]
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import axe from "axe-core";
import { chromium } from "playwright-core";

/** @typedef {import("playwright-core").Page} Page */

const [executablePath, pageURL, controlURL, screenshots] = process.argv.slice(2);
export { pageURL };
/** Limits each wait, and is long enough for an overloaded machine. */
export const patience = 120_000;

/** Calls a route of TestBrowser. @param {string} route @param {string | number} arg */
export async function control(route, arg = "") {
  const response = await fetch(`${controlURL}/${route}?arg=${encodeURIComponent(arg)}`, { signal: AbortSignal.timeout(patience) });
  assert(response.ok, route);
  return response.text();
}

/** @template T @param {string} name @param {() => Promise<T>} body */
export async function step(name, body) {
  const started = Date.now();
  const result = await body();
  console.log(`ok: ${name} (${Date.now() - started} ms)`);
  return result;
}

/** @param {string} what @param {() => unknown} done */
export async function until(what, done) {
  const deadline = Date.now() + patience;
  while (!(await done())) {
    assert(Date.now() < deadline, `timed out: ${what}`);
    await setTimeout(100);
  }
}

/** Checks accessibility and width, in both color schemes. @param {Page} page @param {string} name */
export async function inspect(page, name) {
  await page.evaluate(axe.source);
  for (const colorScheme of /** @type {const} */ (["dark", "light"])) {
    await page.emulateMedia({ colorScheme });
    /** @type {axe.AxeResults} */
    const { violations } = await page.evaluate(colorScheme === "dark" ? "axe.run({runOnly: ['color-contrast']})" : "axe.run()");
    assert.deepEqual(violations.map((v) => `${name}, ${colorScheme}: ${v.help}: ${v.nodes.map((n) => n.target)}`), []);
    if (screenshots) await screenshot(page, `${screenshots}/${name}-${colorScheme}.webp`);
  }
  assert(await page.evaluate(() => [...document.querySelectorAll("html, #scroller")].every((e) => e.scrollWidth <= e.clientWidth)), `${name} is too wide`);
}

/** @param {Page} page @param {string} file */
async function screenshot(page, file) {
  const devtools = await page.context().newCDPSession(page);
  const { data } = await devtools.send("Page.captureScreenshot", { format: "webp", quality: 90 });
  writeFileSync(file, Buffer.from(data, "base64"));
}

/** Starts Chromium, which throttles the timers of background tabs as it does for users. */
export function launch() {
  const ignoreDefaultArgs = ["--disable-background-timer-throttling"];
  return step("Chromium starts", () => chromium.launch({ executablePath, ignoreDefaultArgs }));
}
