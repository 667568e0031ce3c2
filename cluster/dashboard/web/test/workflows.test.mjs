// Tests the screens of workflows with three real nodes, which run the program in testdata.
import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { executable, launch, open, review, tooWide } from "./browser.mjs";
import { start, workflowProgram } from "./nodes.mjs";

const skip = executable ? false : "no Chromium: apt-get install chromium, or set CHROMIUM";
const markup = "<img src=x onerror=alert(1)>";

let nodes;
let browser;
before(async () => {
  if (skip) return;
  nodes = await start({ source: workflowProgram });
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await nodes?.end();
});

const pathOf = (kind, id) => `/workflows/${kind}/${encodeURIComponent(id)}`;

async function post(path, body) {
  const response = await fetch(`${nodes.url(1)}/v1${path}`, { method: "POST", body: JSON.stringify(body), headers: { "Request-Timeout": "1m" } });
  assert.ok(response.ok, await response.text());
}

/** begin starts a run, and opens its page. */
async function begin(t, kind, id, input) {
  await post(pathOf(kind, id), input);
  return visit(t, pathOf(kind, id));
}

async function visit(t, path) {
  const { page, errors } = await open(browser, nodes.url(0) + path);
  t.after(async () => {
    await page.close();
    assert.deepEqual(errors, []);
  });
  return { page, summary: page.getByRole("region", { name: "Status of the run" }), dialog: page.getByRole("dialog") };
}

/** fault makes the program fail until the returned function is called. */
function fault(t, name) {
  const end = () => rmSync(join(nodes.dir, name), { force: true });
  writeFileSync(join(nodes.dir, name), "");
  t.after(end);
  return end;
}

const step = (page, name) => page.locator("button.step").filter({ has: page.locator(".name > .text").getByText(name, { exact: true }) });
const confirmTrip = (id) => post(`${pathOf("trip", id)}/signal/Confirm`, { approved: true });

test("a workflow without runs says how to start one, and a run's page waits for its start", { skip }, async (t) => {
  const { page, summary } = await visit(t, "/workflows?kind=batch");
  await page.getByText("ringmaster workflow start batch/ID").waitFor();
  await review(page, "empty");
  await page.getByLabel("Run ID").fill("a/b?c");
  await page.keyboard.press("Enter");
  await page.getByText("There is no run with this ID").waitFor();
  await post(pathOf("batch", "a/b?c"), {});
  await summary.getByText("Completed").waitFor();
});

test("follow a run through its child and its signal to its result", { skip }, async (t) => {
  const { page, summary, dialog } = await begin(t, "trip", "trip-1001", { approver: "bob@example.com", cents: 84_000, ms: 40 });
  await step(page, "hotel").getByText("3 attempts").waitFor();
  await summary.getByRole("link", { name: "approval/trip-1001" }).click();
  await summary.getByText(/signal Decide, times out in (3 d|2 d 23 h)/).waitFor();
  await page.getByRole("button", { name: "Send signal" }).click();
  await dialog.getByText(`workflow signal approval/trip-1001 Decide '{"approved": false,"comment": ""}'`).waitFor();
  await review(page, "signal");
  await dialog.getByLabel("Message").fill('{"approved": "maybe"}');
  await dialog.getByRole("button", { name: "Send signal" }).click();
  await dialog.getByRole("alert").getByText("approved").waitFor();
  await dialog.getByLabel("Message").fill('{"approved": true, "comment": "enjoy"}');
  await dialog.getByRole("button", { name: "Send signal" }).click();
  await page.getByRole("group", { name: "Result" }).getByText('"comment": "enjoy"').waitFor();

  await summary.getByRole("link", { name: "trip/trip-1001" }).click();
  await summary.getByText("signal Confirm").waitFor();
  await post(`${pathOf("trip", "trip-1001")}/signal/Note`, "a window seat");
  await page.getByRole("region", { name: "Queued signals" }).getByText("Note").waitFor();
  await review(page, "waiting");
  await confirmTrip("trip-1001");
  await summary.getByText("Completed").waitFor();
  assert.equal(await page.getByRole("button", { name: "Cancel run" }).count(), 0);
  await step(page, "count the trip").click();
  await page.getByRole("group", { name: "Request", exact: true }).getByText('"delta": "1"').waitFor();
  await review(page, "completed");
  await page.getByRole("link", { name: "counter/trips" }).first().click();
  await page.getByRole("region", { name: "state" }).waitFor();
});

test("a failing task shows its error, leads from the tasks to its step, and is retried", { skip }, async (t) => {
  const repair = fault(t, "Charge-down");
  await post(pathOf("trip", "trip-1002"), { cents: 61_500 });
  await confirmTrip("trip-1002");
  const { page, summary, dialog } = await visit(t, "/tasks?kind=trip&name=Charge");
  await page.locator('a[href^="/workflows/trip/trip-1002"]').click();
  await summary.getByText(/503 Service Unavailable · next attempt in/).waitFor();
  assert.equal(await step(page, "charge").getAttribute("aria-expanded"), "true");
  await review(page, "retrying");
  repair();
  await summary.getByRole("button", { name: "Retry now" }).click();
  await dialog.getByText("workflow retry trip/trip-1002 --step charge").waitFor();
  await dialog.getByRole("button", { name: "Retry" }).click();
  await summary.getByText("Completed").waitFor();
});

test("a retrying task appears as failing, and among the methods with its internal command", { skip }, async (t) => {
  await post("/actors/mailer/first/Send", "hello");
  await post("/actors/mailer/second/Send", "nobody");
  const { page } = await visit(t, "/failing");
  await page.locator(".tasks li", { hasText: "mailer/second" }).getByText("503 Service Unavailable").waitFor();
  assert.equal(await page.getByText("No timer, send or task is failing").count(), 0);
  await review(page, "failing-tasks");

  await page.goto(`${nodes.url(0)}/actors/mailer/first?method=Delivered`);
  await page.getByLabel("Method").waitFor();
  assert.deepEqual(await page.getByLabel("Method").locator("option").allInnerTexts(), ["Send"]);

  await page.goto(`${nodes.url(0)}/actors?kind=mailer`);
  await page.getByRole("row", { name: /mailer\.Deliver task attempts: failed 1 / }).waitFor();
  await page.getByRole("row", { name: /mailer\.Delivered .* 1 0$/ }).waitFor();
  await page.goto(nodes.url(0));
  await page.getByRole("row", { name: /mailer\.Deliver task attempts/ }).waitFor();
  await review(page, "overview");
});

test("compensations are retried and skipped", { skip }, async (t) => {
  const repair = fault(t, "Release-down");
  const { page, summary, dialog } = await begin(t, "trip", "trip-1003", { cents: 129_900, ms: 90, decline: "the card's limit is too low" });
  await confirmTrip("trip-1003");
  await summary.getByText("Step undo hotel is failing").waitFor();
  await review(page, "compensating");
  const alert = JSON.parse(nodes.command("status", "-o", "json", "--addr", nodes.address(0))).alerts.find((a) => a.name === "failing_compensations");
  await (await visit(t, "/")).page.getByText(alert.message.split(";")[0]).waitFor();
  await summary.getByRole("button", { name: "Skip undo hotel" }).click();
  await dialog.getByText("workflow retry trip/trip-1003 --skip --step 'undo hotel' --yes").waitFor();
  await dialog.getByRole("button", { name: "Skip" }).click();
  await summary.getByRole("button", { name: "Retry now: undo flight" }).click();
  await dialog.getByRole("button", { name: "Retry" }).click();
  await page.getByText("Started undo flight again").waitFor();
  await page.getByRole("button", { name: "Dismiss" }).click();
  repair();
  await summary.getByText("2 compensations ran, and an operator skipped 1.").waitFor();
  await summary.getByText("the card's limit is too low").waitFor();
  await review(page, "failed");
});

test("a parked run shows its panic, and is retried or canceled by force", { skip }, async (t) => {
  const repair = fault(t, "panic");
  const { page, summary, dialog } = await begin(t, "trip", "trip-1004", { fragile: true });
  await summary.getByText(/no rate for the currency NOK/).first().waitFor();
  await page.getByRole("group", { name: "Stack of the panic" }).getByText("main.travel").waitFor();
  await step(page, "hotel").getByText("The run is parked here.").waitFor();
  await review(page, "parked");
  await page.setViewportSize({ width: 360, height: 800 });
  await page.locator(".journal .grid").evaluate((grid) => {
    const lastTick = Object.assign(document.createElement("div"), { className: "tick", innerHTML: "<span>500 ms</span>" });
    lastTick.style.left = "99%";
    grid.style.width = "100%";
    grid.append(lastTick);
  });
  assert.equal(await tooWide(page), 0, "the label of the last tick widens the page");
  await page.getByRole("button", { name: "Retry now" }).click();
  await dialog.getByRole("button", { name: "Retry" }).click();
  await page.getByText("The run is still parked.").waitFor();

  const other = await begin(t, "trip", "trip-1005", { fragile: true });
  await other.summary.getByText("Parked", { exact: true }).waitFor();
  await other.page.getByRole("button", { name: "Cancel run" }).click();
  await other.dialog.getByLabel("Reason").fill("booked twice");
  await other.dialog.getByLabel("Force").check();
  await other.dialog.getByText("workflow cancel trip/trip-1005 --reason 'booked twice' --force --yes").waitFor();
  await review(other.page, "cancel");
  await other.dialog.getByRole("button", { name: "Cancel run" }).click();
  await other.summary.getByText("Canceled", { exact: true }).waitFor();

  const list = await visit(t, "/workflows?kind=trip");
  await list.page.getByRole("row", { name: /trip-1005 canceled .*booked twice/ }).waitFor();
  await list.page.getByRole("link", { name: "1 parked: trip" }).waitFor();
  await review(list.page, "list");
  await list.page.getByRole("link", { name: "1 parked: trip" }).click();
  await list.page.getByRole("row", { name: /trip-1005/ }).waitFor({ state: "detached" });
  await list.page.getByRole("row", { name: /trip-1004 parked .*no rate/ }).waitFor();
  const overview = await visit(t, "/");
  await overview.page.getByText("workflow trip has 1 parked run").waitFor();
  assert.equal(await overview.page.getByRole("link", { name: "Show parked runs" }).getAttribute("href"), "/workflows?kind=trip&status=parked");
  repair();
  await post(`${pathOf("trip", "trip-1004")}/signal/Note`, "any input makes a parked run try again");
  await list.page.getByText("No run matches this filter.").waitFor();
});

test("lists have pages, and the actors of a workflow lead to its runs", { skip }, async (t) => {
  for (let i = 0; i < 51; i++) await post(pathOf("approval", `laptop-${i}`), { title: "A laptop" });
  const { page, summary } = await visit(t, "/workflows?kind=approval&status=open&since=1h");
  await page.getByRole("row", { name: /laptop-50 running waiting for signal Decide/ }).waitFor();
  await page.getByRole("button", { name: "Older" }).click();
  await page.getByRole("link", { name: "laptop-0", exact: true }).waitFor();
  await page.goto(`${nodes.url(0)}/actors?kind=approval&prefix=laptop-7`);
  await page.getByText("This kind is a workflow.").waitFor();
  await page.getByRole("link", { name: "laptop-7", exact: true }).click();
  await summary.getByText("signal Decide").waitFor();
});

test("a full journal with large messages and markup in its names stays usable, and ends with its round", { skip }, async (t) => {
  const { page, summary, dialog } = await begin(t, "batch", `${markup}مرحبا${"x".repeat(200)}`, { steps: 999, bytes: 255 * 1024, name: markup, wait: true });
  await summary.getByText("signal Next").waitFor();
  await step(page, `${markup} 1`).click();
  await page.getByRole("button", { name: "Show all 255 KiB" }).first().click();
  assert.equal((await page.getByRole("group", { name: "Request" }).innerText()).length, 255 * 1024 + 2);
  await review(page, "long");
  await page.getByRole("button", { name: "Show 965 more steps" }).click();
  await step(page, `${markup} 500`).waitFor();
  assert.equal(await page.locator("button.step").count(), 1000);

  // The CPU time of the page, so other programs on the machine do not matter much.
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const busy = async () => (await session.send("Performance.getMetrics")).metrics.find((m) => m.name === "TaskDuration").value;
  const before = await busy();
  const began = Date.now();
  for (let i = 0; i < 5; i++) assert.match((await page.waitForResponse(/timeline/)).url(), /offset=999$/, "an update reads steps that have ended");
  t.diagnostic(`1,000 live rows take ${((1e6 * ((await busy()) - before)) / (Date.now() - began)).toFixed(0)} ms per second`);

  await page.getByLabel("Find steps").fill("> 777");
  await page.getByText("2 of 1,000 steps").waitFor();
  await page.getByLabel("Find steps").fill("");

  await page.getByRole("button", { name: "Send signal" }).click();
  await dialog.getByText("google.protobuf.Struct").waitFor();
  await dialog.getByLabel("Message").fill('{"steps": 2, "name": "second", "wait": true}');
  await dialog.getByRole("button", { name: "Send signal" }).click();
  await page.getByRole("heading", { name: "Timeline 3 steps" }).waitFor();
  await step(page, "second 1").waitFor();
  await page.getByRole("group", { name: "Input of this round" }).getByText('"second"').waitFor();
});

test("a journal that the page cannot hold has pages", { skip }, async (t) => {
  const { page, summary } = await begin(t, "batch", "long", { steps: 1100, name: "part", wait: true });
  await summary.getByText("signal Next").waitFor();
  await page.getByRole("heading", { name: "steps 102 to 1,101 of 1,101" }).waitFor();
  await review(page, "paged");
  await page.getByRole("button", { name: "Earlier" }).click();
  await page.getByRole("heading", { name: "steps 1 to 101 of 1,101" }).waitFor();
  await summary.getByText("signal Next").waitFor();
  await page.getByRole("button", { name: "Newest" }).click();
  await step(page, "part 1100").waitFor();
});

test("a run shows its reports live, the items of its map, and what is stopping", { skip }, async (t) => {
  const [think, fetch] = [fault(t, "Think-slow"), fault(t, "Fetch-slow")];
  const { page, summary } = await begin(t, "agent", "oslo", { answer: `Take the ${markup} train, and then the ferry.` });
  const progress = page.getByRole("group", { name: "Reports" });
  await progress.getByText(`Take the ${markup} train, and`).waitFor();
  think();
  await progress.getByText("and then the ferry.").waitFor();
  await step(page, "sources").getByText("5 of 10 done, 1 failed, 2 running").waitFor();
  await post(`${pathOf("agent", "oslo")}/signal/Hint`, "by night");
  await review(page, "progress");
  await post(`${pathOf("agent", "oslo")}/cancel`, {});
  await summary.getByText("which is stopping").waitFor();
  await review(page, "stopping");
  const tasks = await visit(t, "/tasks?kind=agent");
  await tasks.page.getByText("stopping", { exact: true }).first().waitFor();
  await tasks.page.locator('a[href^="/actors/agent/map"]').first().waitFor();
  await review(tasks.page, "stopping-tasks");
  fetch();
  await summary.getByText("The run ended with 1 signal that no step has received.").waitFor();
});

test("attributes filter the list, and a fork leads to its source", { skip }, async (t) => {
  const { page, summary } = await begin(t, "approval", "chair", { title: "A chair" });
  const more = { attributes: { customer: "ann & bob", region: markup }, forkedFrom: { id: "stool", step: "ask", steps: 1 } };
  await page.route("**/timeline*", async (route) => {
    const json = await (await route.fetch()).json();
    await route.fulfill({ json: { ...json, info: { ...json.info, ...more } } });
  });
  await page.route("**/v1/workflows/approval?*", (route) => {
    const matches = new URL(route.request().url()).searchParams.get("attribute") === "customer=ann & bob";
    return route.fulfill({ json: { runs: matches ? [{ id: "chair", status: "running", startTime: new Date().toISOString(), ...more }] : [] } });
  });
  assert.equal(await summary.getByRole("link", { name: "stool" }).getAttribute("href"), "/workflows/approval/stool?step=ask");
  await review(page, "fork");
  await summary.getByRole("link", { name: "customer=ann & bob" }).click();
  await page.getByRole("row", { name: /chair running .*customer=ann & bob/ }).waitFor();
  await review(page, "attributes");
  await page.getByLabel("Attribute", { exact: true }).fill("customer=eve");
  await page.keyboard.press("Enter");
  await page.getByText("No run matches this filter.").waitFor();
});

test("the buttons follow the permissions", { skip }, async (t) => {
  const { page, summary } = await begin(t, "approval", "desk", { title: "A desk" });
  for (const [permission, buttons] of [["view", []], ["operate", ["Cancel run"]], ["call", ["Send signal", "Cancel run"]]]) {
    await page.route("**/v1/access", (route) => route.fulfill({ json: { mode: "roles", permissions: ["describe", "read-state", permission] } }));
    await page.reload();
    await summary.getByText("signal Decide").waitFor();
    await page.waitForFunction((want) => [...document.querySelectorAll(".title button")].map((b) => b.textContent).join() === want, buttons.join());
  }
  await page.route("**/timeline*", (route) => route.fulfill({ status: 403, json: { code: "forbidden", message: "ops needs the role caller" } }));
  await page.getByText("needs the permission read_state or call").waitFor();
});
