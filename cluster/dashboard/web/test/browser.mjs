// Helpers for tests in a browser.
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { chromium } from "playwright-core";

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

const firstInstalled = (...paths) => paths.find((path) => path && existsSync(path));

/** executable is the installed Chromium; undefined if there is none. */
export const executable = firstInstalled(process.env.CHROMIUM, "/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome");

// The full browser draws its own toolbar for each page, which costs more than most tests.
const headless = firstInstalled(process.env.CHROMIUM, "/usr/bin/chromium-headless-shell", executable);

/** patience is how long tests wait for a page, in milliseconds. */
export const patience = Number(process.env.PATIENCE ?? 120_000);

export const launch = () => chromium.launch({ executablePath: headless, args: process.getuid?.() === 0 ? ["--no-sandbox"] : [] });

/** open loads a page and records its errors. Requests to other hosts than this one fail the test. */
export async function open(browser, url, options = {}) {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, ...options });
  page.setDefaultTimeout(patience);
  const errors = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  page.on("console", (message) => /Content.Security.Policy/.test(message.text()) && errors.push(message.text()));
  page.on("dialog", (dialog) => {
    errors.push(`a script in user text ran: ${dialog.message()}`);
    dialog.dismiss();
  });
  page.on("request", (request) => {
    const { protocol, hostname } = new URL(request.url());
    if (protocol.startsWith("http") && !["127.0.0.1", "localhost"].includes(hostname)) errors.push(`request to ${request.url()}`);
  });
  await page.goto(url);
  await page.waitForSelector("main h1");
  return { page, errors };
}

/** violations are the accessibility problems that axe finds. */
export async function violations(page) {
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(`${axe}; undefined`);
  const found = await page.evaluate(async () => (await window.axe.run(document, { resultTypes: ["violations"] })).violations);
  return found.map((v) => `${v.id}: ${v.nodes.map((n) => `${n.html.slice(0, 160)} ${n.any.map((a) => a.message).join(" ")}`).join(" | ")}`);
}

export const tooWide = (page) => page.evaluate(() => document.documentElement.scrollWidth - innerWidth);

/** call submits and confirms the form of a command. */
export async function call(page) {
  await page.getByRole("button", { name: "Call", exact: true }).click();
  await page.getByRole("dialog").getByRole("button", { name: /^Call / }).click();
}

/** shot saves a screenshot, if SHOTS names a directory. */
export async function shot(page, name) {
  if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/${name}.png`, fullPage: await page.evaluate(() => !document.querySelector("dialog[open]") && document.body.scrollHeight < 2000) });
}

/** review checks a page in both themes and on a phone. SHOTS names a directory for its screenshots. */
export async function review(page, name) {
  for (const [colorScheme, width] of [["dark", 1280], ["light", 360], ["light", 1280]]) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 800 });
    if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/${name}-${width}-${colorScheme}.png`, fullPage: true });
    assert.equal(await tooWide(page), 0, `${name} scrolls sideways at ${width} px`);
    assert.deepEqual(await violations(page), [], `${name}, ${colorScheme}, ${width} px`);
  }
}
