// Uses the board in Chromium, behind nginx. TestBrowser runs it.
import assert from "node:assert/strict";
import { control, inspect, launch, pageURL, patience, step, until } from "../../chat/test/harness.js";
import { openPlainTab } from "./background.mjs";

/** @typedef {Awaited<ReturnType<typeof signIn>>} User */
/** @typedef {{closed: boolean, error: string, sent: any[], received: any[]}} Socket */

/** Opens a page, and records its sockets. @param {string} name */
async function signIn(name, url = pageURL) {
  const context = await browser.newContext({ viewport: { width: 1080, height: 560 } });
  const page = await context.newPage();
  page.setDefaultTimeout(patience);
  page.on("pageerror", (error) => pageErrors.push(error));
  /** @type {Socket[]} */
  const sockets = [];
  page.on("websocket", (ws) => {
    /** @type {Socket} */
    const socket = { closed: false, error: "", sent: [], received: [] };
    sockets.push(socket);
    ws.on("framesent", ({ payload }) => socket.sent.push(JSON.parse(String(payload))));
    ws.on("framereceived", ({ payload }) => socket.received.push(JSON.parse(String(payload))));
    ws.on("socketerror", (error) => Object.assign(socket, { error, closed: true }));
    ws.on("close", () => (socket.closed = true));
  });
  await page.goto(url);
  await page.getByLabel("Name").fill(name);
  await page.getByRole("button", { name: "Sign in" }).click();
  return { name, page, sockets };
}

/** Returns the node's messages of a type. @param {Socket[]} sockets @param {string} type */
function received(sockets, type) {
  return sockets.flatMap((socket) => socket.received).filter((message) => message.type === type);
}

/** Waits until a page lists exactly these users. @param {User} user @param {string} names */
function lists({ page }, names) {
  return page.waitForFunction((names) => [...document.querySelectorAll("#users li")].map((e) => e.textContent).join(" ") === names, names);
}

/** Moves a mouse until another page shows it there; a broadcast can be lost. @param {User} from @param {User} to */
function points(from, to, x = 0, y = 0) {
  return until(`${to.name} sees the cursor of ${from.name}`, async () => {
    await from.page.mouse.move(x + 1, y);
    await from.page.mouse.move(x, y);
    const box = await to.page.locator(`#cursors [data-user=${from.name}]`).boundingBox();
    return box && Math.hypot(box.x - x, box.y - y) < 30;
  });
}

/** Pins a note, and waits for it and its event on another page. @param {User} from @param {User} to @param {string} text */
async function pins(from, to, text, x = 0, y = 0) {
  await from.page.mouse.click(x, y);
  await from.page.getByRole("textbox").fill(text);
  await from.page.keyboard.press("Enter");
  await to.page.locator("#notes li", { hasText: text }).waitFor();
  await to.page.locator("#news", { hasText: `${from.name} pinned “${text}”` }).waitFor();
}

/**
 * Checks that a revoked user has left once, and once more for each join at a node that did not know yet.
 * @param {User} user @param {number} departures
 */
function checkRevocation({ sockets }, departures) {
  const admitted = sockets.filter((socket) => received([socket], "hello").length);
  const first = admitted.findIndex((socket) => received([socket], "close").some(({ error }) => error.code === "unauthenticated"));
  const nodes = admitted.slice(first).map((socket) => received([socket], "hello")[0].node);
  assert.deepEqual(nodes, [...new Set(nodes)], "a node has admitted a user whom it had cut off");
  const joins = admitted.slice(first + 1).filter(({ sent }) => sent.some(({ type, resume }) => type === "join" && !resume));
  // A join that was cut off before its answer may or may not have run.
  const answered = joins.filter((socket) => received([socket], "joined").length);
  const counts = `${departures} departures after ${joins.length} further joins, of which ${answered.length} were answered`;
  console.log(counts);
  assert(departures >= 1 + answered.length && departures <= 1 + joins.length, counts);
}

/** @type {Error[]} */
const pageErrors = [];
const browser = await launch();
try {
  await step("the nodes are ready", () => control("ready"));
  const dave = await openPlainTab(browser, pageURL, "dave");
  const ann = await signIn("ann");
  const daveIsConnected = () => until("dave is connected", () => dave.evaluate("!!document.querySelector('.connected')"));
  const heartbeats = () => received(ann.sockets, "heartbeat").length;

  const frozenAt = await step("a tab freezes", async () => {
    await until("ann follows the events", () => received(ann.sockets, "position").length);
    await lists(ann, "ann dave");
    await daveIsConnected();
    await dave.evaluate("for (const type of ['freeze', 'resume']) document.addEventListener(type, () => (window.lifecycle = type))");
    await dave.freeze();
    return heartbeats();
  });
  const [cleo, bob, eve] = await Promise.all([signIn("cleo"), signIn("bob"), signIn("eve")]);

  await step("pages share cursors, notes and events", async () => {
    await lists(ann, "ann bob cleo dave eve");
    await pins(ann, ann, "Ship on Friday?", 170, 150);
    await pins(bob, ann, "Restart each node first", 480, 190);
    await pins(cleo, ann, "I'll write the release notes", 860, 370);
    await points(bob, ann, 600, 230);
    await points(cleo, ann, 660, 380);
    await points(eve, ann, 260, 330);
    await inspect(ann.page, "cursors");
  });

  await step("a revoked user is cut off", async () => {
    await control("revoke", "eve");
    await until("the node closes the socket", () => received(eve.sockets, "close").some(({ error }) => error.code === "unauthenticated"));
    await eve.page.getByText("You have no access.").waitFor();
    await lists(ann, "ann bob cleo dave");
    await pins(bob, ann, "<b>Markup</b> stays text", 300, 400);
    assert.equal(await eve.page.getByText("Markup").count(), 0);
    await eve.page.setViewportSize({ width: 360, height: 660 });
    await inspect(eve.page, "cursors-revoked");
    await eve.page.close();
  });

  await step("a page of another origin is refused, although its ticket is valid", async () => {
    const fred = await signIn("fred", await control("backend"));
    await until("the node refuses the socket", () => fred.sockets.some(({ error }) => error.includes("403")));
    assert.deepEqual(received(fred.sockets, "hello"), []);
    assert.equal(await fred.page.locator("li").count(), 0);
    await fred.page.close();
  });

  await step("short tickets are renewed without a gap", async () => {
    // By the second renewal, the socket's first ticket has expired.
    await until("a socket has its third ticket", () => cleo.sockets.some((socket) => received([socket], "hello").length >= 3));
    await points(cleo, ann, 700, 120);
    console.log(`sockets of the page with short tickets: ${cleo.sockets.length}`);
    await cleo.page.close();
    await lists(ann, "ann bob dave");
  });

  await step("the frozen tab stays present", async () => {
    // Two heartbeats are the limit for silence, and two more the grace period.
    await until("five heartbeats pass", () => heartbeats() >= frozenAt + 5);
    await lists(ann, "ann bob dave");
    assert.equal(await dave.evaluate("lifecycle"), "freeze");
    await dave.resume();
  });

  await step("cursors move during a rolling restart", async () => {
    const oldSockets = [...ann.sockets, ...bob.sockets];
    for (const node of [0, 1, 2]) {
      await control("restart", node);
      await Promise.all([points(ann, bob, 100 + 100 * node, 250), points(bob, ann, 900 - 100 * node, 150), control("ready")]);
    }
    await until("the old sockets are closed", () => oldSockets.every(({ closed }) => closed));
  });

  await step("nobody else has left, and each page has one socket", async () => {
    await pins(bob, ann, "Still here", 900, 150);
    await until("the hidden tab has the note", () => dave.evaluate("document.querySelector('#notes').textContent.includes('Still here')"));
    await daveIsConnected();
    assert.equal(await dave.evaluate("document.visibilityState"), "hidden");
    await lists(bob, "ann bob dave");
    const departures = received(ann.sockets, "event").filter(({ name }) => name === "board.Left");
    const users = departures.map(({ data }) => data.user);
    assert.deepEqual(users, [...Array(users.length - 1).fill("eve"), "cleo"]);
    checkRevocation(eve, users.length - 1);
    for (const { name, sockets } of [ann, bob]) {
      await until(`${name} has one socket`, () => sockets.filter(({ closed }) => !closed).length === 1);
    }
    for (const type of ["result", "value", "event", "broadcast"]) assert(received(bob.sockets, type).length, `no socket has a ${type}`);
  });

  await step("a closed tab leaves, without a grace period", async () => {
    await Promise.all([bob.page.close(), ann.page.getByText("bob left").waitFor(), lists(ann, "ann dave")]);
  });
  assert.deepEqual(pageErrors, []);
} finally {
  await browser.close();
}
