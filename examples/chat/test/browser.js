// Uses the chat in Chromium. TestBrowser runs it: node browser.js CHROMIUM PAGE CONTROL [SCREENSHOTS]
import assert from "node:assert/strict";
import { control, inspect, launch, pageURL, patience, step, until } from "./harness.js";

/** @typedef {import("playwright-core").Page} Page */

const all = 1000;

/** @param {string} user */
async function signIn(user) {
  const context = await browser.newContext({ viewport: { width: 1080, height: 660 } });
  context.setDefaultTimeout(patience);
  const page = await context.newPage();
  page.on("pageerror", (error) => pageErrors.push(error));
  page.on("websocket", (socket) => socket.on("framesent", ({ payload }) => sent.push(JSON.parse(String(payload)))));
  await page.clock.install();
  await page.goto(pageURL);
  await page.getByLabel("Name").fill(user);
  if (user === "ann") await inspect(page, "login");
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByText("Ask anything").waitFor();
  return page;
}

/** Sends a question, with the mock's stream held. @param {Page} page @param {string} question */
async function ask(page, question) {
  await control("allow", 0);
  await page.getByLabel("Question").fill(question);
  await page.keyboard.press("Enter");
  await page.locator("article:last-child .question", { hasText: question }).waitFor();
  await page.waitForFunction(() => document.querySelector("textarea")?.value === "");
}

/** Waits until the newest answer has a status and exactly the mock's first words. @param {Page} page @param {number} words @param {string} status */
async function shows(page, words, status) {
  const question = await page.locator("article:last-child .question").textContent();
  const want = (await control("answer", question ?? "")).split(/(?<= )/).slice(0, words).join("");
  const selector = `article:last-child[data-status=STATUS_${status}] .answer`;
  await page.waitForFunction(({ selector, length }) => (document.querySelector(selector)?.textContent.length ?? -1) >= length, { selector, length: want.length });
  assert.equal(await page.locator(selector).textContent(), want);
}

/** Lets the mock continue up to a word, and waits for it on the page. @param {Page} page @param {number} words */
async function streams(page, words) {
  await control("allow", words);
  await shows(page, words, words === all ? "COMPLETE" : "ANSWERING");
}

/** Returns the page's conversation with a ticket for it. @param {Page} page */
async function ticketOf(page) {
  /** @type {{ticket: string}} */
  const { ticket } = await (await page.request.post(`${pageURL}/ticket`)).json();
  return { ticket, kind: "conversation", key: `${await page.textContent("#user")}/${new URL(page.url()).hash.slice(1)}` };
}

/**
 * Calls a node as a program would. Without a request, it opens a stream.
 * @param {string} ticket
 * @param {{kind: string, key: string}} actor
 * @param {string} method
 * @param {object} [request]
 */
function call(ticket, { kind, key }, method, request) {
  const url = `${nodes[0]}/v1/actors/${kind}/${encodeURIComponent(key)}/${method}`;
  return fetch(url, { method: request ? "POST" : "GET", headers: { Authorization: `Bearer ${ticket}` }, body: JSON.stringify(request) });
}

/** @type {{nodes: string[]}} */
const { nodes } = await (await fetch(`${pageURL}/session`)).json();
/** @type {Error[]} */
const pageErrors = [];
/** What the pages have sent over their sockets. @type {Record<string, string>[]} */
const sent = [];
const browser = await launch();
try {
  await step("the nodes are ready", () => control("ready"));
  const page = await step("a user signs in", () => signIn("ann"));
  await inspect(page, "welcome");

  await step("an answer streams, and continues after a reload", async () => {
    await ask(page, "How does this answer reach me?");
    await streams(page, 3);
    await streams(page, 8);
    await page.reload();
    await shows(page, 8, "ANSWERING");
    await streams(page, 12);
  });

  await step("the ticket is renewed before it expires", async () => {
    const renewed = page.waitForResponse(/\/ticket$/);
    await page.clock.fastForward("04:01"); // of five minutes
    const { ticket } = await (await renewed).json();
    await until("the socket has the new ticket", () => sent.some(({ token }) => token === ticket));
    await streams(page, 16);
  });

  await step("the answer continues after kill -9 of the task's node", async () => {
    const node = await control("tasknode");
    await control("kill", node);
    await streams(page, 24);
    assert.notEqual(await control("tasknode"), node);
    await control("start", node);
    await control("ready");
  });

  await step("the answer continues after kill -9 of the stream's node", async () => {
    const host = await page.locator('#connection:not([data-node=""])').getAttribute("data-node");
    const node = nodes.indexOf(`http://${host}`);
    assert(node >= 0);
    await control("kill", node);
    await streams(page, all);
    assert.notEqual(await page.locator("#connection").getAttribute("data-node"), host);
    await control("start", node);
    await control("ready");
  });

  await step("a question whose reply is lost is asked once", async () => {
    /** @type {string[]} */
    const keys = [];
    // The first reply over the socket is lost, and so is the first over HTTP, which the page uses while it reconnects.
    sent.length = 0;
    await page.evaluate(() => {
      const { send } = WebSocket.prototype;
      WebSocket.prototype.send = function (text) {
        send.call(this, text);
        if (JSON.parse(String(text)).method !== "Ask") return;
        WebSocket.prototype.send = send;
        this.onmessage = ({ data }) => JSON.parse(data).type === "result" && this.close(4000);
      };
    });
    await page.route(/\/Ask$/, async (route) => {
      const response = await route.fetch();
      keys.push(route.request().headers()["idempotency-key"]);
      await (keys.length === 1 ? route.abort() : route.fulfill({ response }));
    });
    await ask(page, "Can I stop you?");
    await page.unrouteAll({ behavior: "wait" });
    keys.push(...sent.filter(({ method }) => method === "Ask").map((call) => call.idempotency_key));
    assert(keys.length >= 2 && new Set(keys).size === 1, `keys: ${keys}`);
    assert.equal(await page.locator("article").count(), 2);
  });

  await step("a second window is counted, and its typing is shown", async () => {
    await streams(page, 18);
    const second = await page.context().newPage();
    await second.goto(page.url());
    await second.getByText("Open in 2 windows").waitFor();
    await page.getByText("Open in 2 windows").waitFor();
    await second.evaluate(() => setInterval(() => document.querySelector("textarea")?.dispatchEvent(new Event("input")), 200));
    await page.getByText("ann is typing in another window").waitFor();
    await inspect(page, "streaming");
    assert.equal(await second.textContent("#typing"), "");
    await second.close();
    await page.locator("#windows").waitFor({ state: "hidden" });
    await page.getByText("is typing").waitFor({ state: "hidden" });
  });

  await step("Stop ends the model's stream and keeps the words", async () => {
    await page.getByRole("button", { name: "Stop" }).click();
    await control("idle");
    await control("allow", all);
    await page.reload();
    await shows(page, 18, "STOPPED");
  });

  await step("a retry is shown, and continues the answer", async () => {
    await control("allow", 12); // the mock breaks a flaky stream there
    await page.getByRole("link", { name: "New conversation" }).click();
    await page.getByRole("button", { name: "flaky" }).click();
    await page.getByText(/Attempt \d+ failed. Retrying/).waitFor();
    await shows(page, 12, "RETRYING");
    await inspect(page, "retrying");
    await streams(page, all);
  });

  await step("the final failure is shown, and the user tries again", async () => {
    await ask(page, "What happens in an outage?");
    await page.getByText("The model could not answer.").waitFor();
    await inspect(page, "failed");
    await page.getByRole("button", { name: "Try again" }).click();
    await streams(page, all);
  });

  await step("markup stays text, also on a phone", async () => {
    const markup = `<img src=x onerror="alert(1)"><b>${"wide".repeat(20)}</b>`;
    await page.setViewportSize({ width: 360, height: 660 });
    await page.getByRole("button", { name: "Conversations" }).click();
    await page.getByRole("link", { name: "New conversation" }).click();
    await page.getByText("Ask anything").waitFor();
    await ask(page, markup);
    await streams(page, 30);
    await page.locator("#title", { hasText: markup.slice(0, 60) }).waitFor();
    assert.equal(await page.locator("img, b").count(), 0);
    await inspect(page, "phone");
    await page.getByRole("button", { name: "Conversations" }).click();
    await inspect(page, "menu");
    assert.deepEqual(await page.locator("#entries a").allTextContents(), [markup.slice(0, 60), "What if the model is flaky?", "How does this answer reach me?"]);
    await page.getByRole("link", { name: "How does" }).click();
    await page.getByText("Stopped.").waitFor();
    assert.equal(await page.locator("article").count(), 2);
  });

  await step("a conversation of several pages loads whole", async () => {
    const actor = await ticketOf(page);
    await control("allow", 0);
    const added = Array.from({ length: 20 }, (_, i) => `Question ${i + 3}`);
    for (const question of added) {
      const exchange = await (await call(actor.ticket, actor, "Ask", { question })).json();
      assert((await call(actor.ticket, actor, "Stop", exchange)).ok);
    }
    await page.reload();
    await page.getByText("Question 22").waitFor();
    assert.deepEqual((await page.locator(".question").allTextContents()).slice(2), added);
  });

  await step("another user sees nothing of it", async () => {
    const other = await signIn("bob");
    await other.goto(page.url());
    await other.reload();
    await other.getByText("Ask anything").waitFor();
    assert.equal(await other.locator("article").count(), 0);
    await ask(other, "Is this mine?");
    await other.getByRole("link", { name: "Is this mine?" }).waitFor();
    assert.equal(await other.locator("#entries a").count(), 1);

    const [ann, bob] = [await ticketOf(page), await ticketOf(other)];
    assert.match(await (await call(ann.ticket, ann, "Read", {})).text(), /Can I stop you/);
    for (const method of ["Read", "Ask", "Stop", "Retry"]) {
      assert.equal((await call(bob.ticket, ann, method, {})).status, 403, method);
    }
    assert.equal((await call(bob.ticket, ann, "Read/live")).status, 403);
    assert.equal((await call(bob.ticket, { kind: "inbox", key: "ann" }, "List", {})).status, 403);
    assert.equal((await call("", ann, "Read", {})).status, 401);
  });
  assert.deepEqual(pageErrors, []);
} finally {
  await browser.close();
}
