import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { connect } from "@ringmaster/client";
import { chromium, type Page, type Request } from "playwright-core";
import { WebSocket } from "ws";
import { api } from "./api.js";

const { NODES = "", CONTROL = "", TOKEN = "", CHROMIUM = "", COMMANDS } = process.env;
const nodes = NODES.split(",");
const timeout = 240_000;
const admin = connect(api, { nodes, token: TOKEN, timeout });
const browser = await chromium.launch({ executablePath: CHROMIUM });
after(() => browser.close());

async function newPage(t: TestContext): Promise<Page> {
  const page = await browser.newPage();
  page.setDefaultTimeout(timeout);
  page.on("pageerror", assert.fail);
  t.after(() => page.close());
  return page;
}

const pageURL = `${CONTROL}/page.html?${nodes.map((node) => `node=${node}`).join("&")}`;

test("pages with 50 hooks make calls and recover, with and without a socket", async (t) => {
  const pages = [await newPage(t), await newPage(t)];
  const [plain, withSocket] = pages;
  await plain.addInitScript("delete globalThis.WebSocket");
  const streams: Request[] = [];
  plain.on("request", (request) => request.url().endsWith("/v1/live") && streams.push(request));
  const usesSocket = new Promise<void>((resolve) =>
    withSocket.on("websocket", (socket) => socket.on("framereceived", ({ payload }) => payload.includes('"type":"value"') && resolve())),
  );
  const each = (step: (page: Page) => Promise<unknown>) => Promise.all(pages.map(step));
  const shows = (id: string, text: string) => each((page) => page.locator(`[id="${id}"]`, { hasText: new RegExp(`^${text}$`) }).waitFor());
  const connected = (count: number) =>
    each((page) => page.waitForFunction((count) => document.querySelectorAll("[data-connected=true]").length === count, count));

  await each((page) => page.goto(pageURL));
  await connected(50);
  await usesSocket;
  assert.equal(streams[0].postDataJSON().calls.length, 50, "one stream has all queries, although React mounts them twice");
  await each((page) => page.locator('[id="bob/7"]').click());
  await shows("bob/7", "2");

  // While the backend is down, the ticket expires.
  await each((page) => page.route("**/ticket/**", (route) => route.abort()));
  await connected(0);
  await admin.actor("counter", "bob/8").call("Add", { delta: 8 });
  await each((page) => page.unrouteAll());
  await shows("bob/8", "8");
  await connected(50);

  const restart = fetch(`${CONTROL}/restart/012`);
  await connected(0);
  await each((page) => page.locator('[id="bob/7"]').click());
  await restart;
  await shows("bob/7", "4");
  await connected(50);

  await each((page) => page.locator("input").fill("eve/1"));
  await shows("eve/1", "forbidden");
  await admin.actor("counter", "bob/49").call("Add", { delta: 2n ** 62n + 1n });
  await shows("bob/49", `${2n ** 62n + 1n}`);
  await plain.waitForRequest((request) => request.url().endsWith("/v1/live") && !request.postData()?.includes('"bob/0"'));
});

for (const major of [18, 19]) {
  test(`the guide's components work with React ${major}`, async (t) => {
    const page = await newPage(t);
    await page.goto(CONTROL);
    const values = JSON.stringify([nodes, TOKEN, timeout]);
    const version = await page.evaluate<string>(`import("/out/react${major}.js").then(({ show }) => show(...${values}))`);
    assert.equal(Number.parseInt(version, 10), major);
    await page.getByRole("button", { name: "0" }).click();
    await page.getByRole("button", { name: "1" }).waitFor();

    const room = connect(api, { nodes, token: TOKEN, timeout, WebSocket }).actor("room", `react/${version}`);
    await room.call("Say", { text: "an event" });
    await page.getByText("an event").waitFor();
    t.after(room.presence().join());
    const repetition = setInterval(() => room.presence().broadcast("Cursor", { text: "hi" }), 100); // a broadcast may be lost
    t.after(() => clearInterval(repetition));
    await page.getByText("admin types hi").waitFor();
    await page.getByRole("textbox", { disabled: false }).waitFor();
    assert.doesNotMatch(await room.call("Log"), /CLOSED/, "the page has not left, although React mounts it twice");
  });
}

// Playwright would record each request, which takes most of the time.
test(`${COMMANDS} commands under kills take effect once`, async (t) => {
  const profile = await mkdtemp(join(tmpdir(), "chromium-"));
  const offline = ["--disable-background-networking", "--disable-component-update", "--disable-sync", "--disable-quic", "--no-first-run"];
  const flags = ["--headless", "--disable-gpu", `--user-data-dir=${profile}`, ...offline];
  if (process.getuid?.() === 0) flags.push("--no-sandbox");
  const child = spawn(CHROMIUM, [...flags, `${pageURL}&token=${TOKEN}&commands=${COMMANDS}`], { stdio: "ignore" });
  const exit = once(child, "exit");
  t.after(async () => {
    child.kill();
    await exit;
    await rm(profile, { recursive: true, force: true, maxRetries: 10 });
  });
  // The page stores its result as the key of an actor.
  for await (const { value } of admin.actor("counter", "browser-ended").query("Get").follow()) if (value) break;
  const { value: result } = await admin.list("echo", { prefix: "browser:" }).next();
  assert.equal(result?.key, "browser: passed");
});
