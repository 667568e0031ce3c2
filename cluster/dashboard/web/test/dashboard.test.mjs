// Tests of all screens with generated data. Tests with real nodes are in nodes.test.mjs.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { listen } from "../mock/server.mjs";
import { call, executable, launch, open, tooWide, violations } from "./browser.mjs";

const skip = executable ? false : "no Chromium: apt-get install chromium, or set CHROMIUM";
const port = Number(process.env.FIRST_PORT ?? 32_100); // above the blocks of ports that other tests claim
const strange = '<img src=x onerror=alert(1)>مرحبا\n' + "x".repeat(4000);
const screens = {
  overview: "/", ring: "/ring?partition=17&view=state", load: "/ring?view=load", nodes: "/nodes", node: "/nodes/n2", actors: "/actors?kind=counter",
  actor: "/actors/counter/bob?method=Configure", "a strange key": `/actors/counter/${encodeURIComponent(strange)}`, history: "/history?node=n2", chaos: "/chaos", "an unknown node": "/nodes/n77",
  "failing work": "/failing", tasks: "/tasks", "no workflows": "/workflows", groups: "/ring", group: "/ring?group=9", kinds: "/actors",
  search: "/actors?kind=counter&where=owner+%3D+ann&states=true", subscriptions: "/subscriptions", subscription: "/subscriptions/billing", backups: "/backups",
  releases: "/releases", topic: "/actors/ringmaster-topic/news%2Forders",
};

let mock;
let browser;
before(async () => {
  if (skip) return;
  mock = await listen({ port });
  browser = await launch();
});
after(async () => {
  await browser?.close();
  mock?.end();
});

for (const [name, path] of Object.entries(screens)) {
  test(`${name}: accessible in both themes, fits all widths`, { skip }, async () => {
    const { page, errors } = await open(browser, mock.origins[0] + path, { reducedMotion: "reduce" });
    await page.waitForLoadState("load");
    for (const colorScheme of ["light", "dark"]) {
      await page.emulateMedia({ colorScheme });
      assert.deepEqual(await violations(page), [], colorScheme);
    }
    for (const width of [768, 360]) {
      await page.setViewportSize({ width, height: 740 });
      assert.equal(await tooWide(page), 0, `scrolls sideways at ${width} px`);
    }
    assert.deepEqual(await violations(page), [], "360 px");
    assert.deepEqual(errors, []);
    await page.close();
  });
}

test("follow an actor's watch, its topic and a subscriber", { skip }, async () => {
  const { page, errors } = await open(browser, `${mock.origins[0]}/actors/counter/bob`);
  await page.getByText("1 of 140").waitFor();
  await page.getByRole("cell", { name: "<b>ann</b>" }).waitFor();
  assert.equal(await page.getByText("~watched").count(), 0);
  for (const [list, link, heading] of [["Watches", "counter/alice", "alice"], ["Topics", "news/orders", "news/orders"], ["Subscribers", "counter/bob", "bob"]]) {
    await page.getByRole("region", { name: list }).getByRole("link", { name: link }).click();
    await page.getByRole("heading", { level: 1, name: heading }).waitFor();
  }
  assert.deepEqual(errors, []);
  await page.close();
});

test("a turn that has forwarded links to the receiver", { skip }, async () => {
  const { page, errors } = await open(browser, `${mock.origins[0]}/actors/counter/bob`);
  const forwarded = page.getByRole("region", { name: "Recent turns" }).getByText("forwarded to");
  assert.equal(await forwarded.getByRole("link", { name: "account/bob" }).getAttribute("href"), "/actors/account/bob");
  assert.deepEqual(errors, []);
  await page.close();
});

test("keyboard: select a partition, drain a node after a confirmation", { skip }, async () => {
  const { page } = await open(browser, `${mock.origins[0]}/ring`);
  const ring = page.getByRole("slider", { name: "Partition" });
  await ring.focus();
  await page.keyboard.press("ArrowRight");
  await page.keyboard.press("ArrowRight");
  await page.getByRole("heading", { name: "Partition 2", exact: true }).waitFor();
  assert.match(await ring.getAttribute("aria-valuetext"), /^2: master n\d/);
  assert.equal(await ring.evaluate((e) => e === document.activeElement), true, "an update moved the focus");

  await page.getByRole("navigation").getByRole("link", { name: "Nodes" }).focus();
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Drain n3" }).focus();
  await page.keyboard.press("Enter");
  const dialog = page.getByRole("dialog", { name: "Drain n3?" });
  await dialog.getByText("ringmaster node drain n3").waitFor();
  assert.equal(await dialog.getByRole("button", { name: "Cancel" }).evaluate((e) => e === document.activeElement), true);
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await page.getByRole("status").getByText(/n3 is (being )?drained/).waitFor();
  await page.getByText("alive, drained").waitFor();
  await page.close();
});

test("call an actor, and see mistakes explained", { skip }, async () => {
  const { page } = await open(browser, `${mock.origins[0]}/actors/counter/alice`);
  await page.getByLabel("delta").fill("1");
  await page.getByText(`ringmaster call counter/alice Add '{"delta":1}'`).waitFor();
  await page.getByRole("button", { name: "Go", exact: true }).click();
  await page.getByText('counter.Add.Call(ctx, c, "alice", &counterpb.AddRequest{Delta: 1})').waitFor();
  await call(page);
  await page.getByRole("region", { name: "reply" }).getByText('"value": "42"').waitFor();
  await page.getByRole("region", { name: "state" }).getByText('"value": "42"').waitFor();
  await page.getByLabel("delta").fill("one");
  await call(page);
  await page.getByRole("alert").getByText("invalid value for int64 field delta").waitFor();
  await page.close();
});

test("a token is requested, kept for the tab, and forgotten after signing out", { skip }, async () => {
  const secured = await listen({ port: port + 10, token: "secret" });
  const { page } = await open(browser, `${secured.origins[0]}/nodes`);
  await page.getByLabel("Token").fill("wrong");
  await page.keyboard.press("Enter");
  await page.getByRole("alert").getByText("the token is not valid").waitFor();
  await page.getByLabel("Token").fill(" Bearer secret\n");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "Nodes", exact: true }).waitFor();
  await page.reload();
  await page.getByRole("heading", { name: "Nodes", exact: true }).waitFor();
  await page.getByRole("button", { name: "Sign out alice" }).click();
  await page.getByLabel("Token").waitFor();
  await page.close();
  secured.end();
});

test("a recorded simulation has steps and controls instead of calls and changes", { skip }, async () => {
  const steps = [{ at_ms: 1000, text: "three nodes form a cluster" }, { at_ms: 5500, text: "n2 is killed; its partitions elect new masters" }];
  const recording = await listen({ port: port + 15, lab: { name: "failover", title: "Replication and failover", seed: 1, steps } });
  const { page, errors } = await open(browser, recording.origins[0]);
  const bar = page.getByRole("region", { name: "Lab" });
  await bar.getByText("n2 is killed").waitFor();
  await bar.getByRole("button", { name: "Pause" }).click();
  await bar.getByRole("button", { name: "Continue" }).waitFor();
  assert.equal(await page.getByRole("link", { name: "Actors" }).count(), 0);
  await page.getByRole("link", { name: "Nodes" }).click();
  assert.equal(await page.getByRole("button", { name: "Drain n1" }).count(), 0);
  assert.deepEqual(await violations(page), []);
  if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/lab.png` });
  assert.deepEqual(errors, []);
  await page.close();
  recording.end();
});

test("the page continues at another node after its own fails", { skip }, async () => {
  const failing = await listen({ port: port + 20 });
  const { page } = await open(browser, `${failing.origins[0]}/nodes`);
  failing.stop(0);
  failing.cluster.stop("n1");
  await page.getByText("This page now reads from n2").waitFor();
  await page.getByRole("row", { name: /n1 failed/ }).waitFor();
  await page.close();
  failing.end();
});

test("a replay of a failover shows only the masters of the past", { skip }, async () => {
  const failing = await listen({ port: port + 25 });
  const mastered = failing.cluster.partitions.filter((p) => p.id > 0 && p.master === "n3").map((p) => p.id);
  const { page, errors } = await open(browser, `${failing.origins[0]}/ring?partition=${mastered[0]}`);
  const legend = page.getByRole("group", { name: "Highlight a node" });
  const masters = (count) => legend.getByRole("button", { name: `n3 ${count}`, exact: true });
  await masters(mastered.length).waitFor();
  failing.cluster.stop("n3");
  await masters(0).waitFor();
  await page.getByRole("button", { name: "Replay the last failover" }).click();
  await page.getByRole("slider", { name: "Time since the failure" }).fill("-300");
  await masters(mastered.length).waitFor();
  assert.equal(await page.getByRole("slider", { name: "Partition" }).getAttribute("aria-valuetext"), `${mastered[0]}: master n3`);
  assert.equal(await page.getByRole("table").count(), 0);
  await page.getByRole("button", { name: "Back to live" }).click();
  await masters(0).waitFor();
  await page.getByRole("table").first().waitFor();
  assert.deepEqual(errors, []);
  await page.close();
  failing.end();
});

test("1,024 partitions on 50 nodes, ten updates a second", { skip }, async () => {
  const large = await listen({ port: port + 30, nodes: 50, partitions: 1024, groupSize: 1, busy: true });
  const { page, errors } = await open(browser, `${large.origins[0]}/ring`);
  // The time that the browser needs for updates, as a share of the time that passes. It is measured
  // in CPU time of the page, so other programs on the machine do not matter much.
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const busy = async () => {
    const { metrics } = await session.send("Performance.getMetrics");
    const value = (name) => metrics.find((m) => m.name === name).value;
    return { task: value("TaskDuration"), script: value("ScriptDuration"), layout: value("LayoutDuration") + value("RecalcStyleDuration") };
  };
  const updates = () => large.cluster.seq;
  const before = { ...(await busy()), updates: updates() };
  await large.updated(30);
  const now = { ...(await busy()), updates: updates() };
  const each = (1000 * (now.task - before.task)) / (now.updates - before.updates);
  console.log(`${each.toFixed(1)} ms per update (script ${((1000 * (now.script - before.script)) / (now.updates - before.updates)).toFixed(1)}, layout ${((1000 * (now.layout - before.layout)) / (now.updates - before.updates)).toFixed(1)})`);
  assert.ok(each < 100, `an update takes ${each} ms`);
  assert.deepEqual(errors, []);
  await page.close();
  large.end();
});

test("tasks are filtered, stay current, and are not reported as absent while a node does not answer", { skip }, async () => {
  const { page, errors } = await open(browser, `${mock.origins[0]}/tasks`);
  await page.getByLabel("State").selectOption("retrying");
  await page.getByLabel("Key").fill("bob");
  await page.getByRole("heading", { name: "1 task", exact: true }).waitFor();
  assert.match(await page.locator(".tasks li").innerText(), /attempt 3 · on n2 .* next attempt in .*the provider refuses bob/s);
  await page.getByRole("link", { name: "counter/bob" }).click();
  await page.getByRole("heading", { name: "bob", exact: true }).waitFor();
  await page.getByText("the provider refuses bob").waitFor();
  await page.goBack();
  await page.getByRole("heading", { name: "1 task", exact: true }).waitFor();
  await page.route("**/v1/tasks?*", (route) => route.fulfill({ json: { total: 0, tasks: [], counts: [], unanswered: ["n2"], problem: "n2: no route" } }));
  await page.getByText("leaves out the tasks of n2").waitFor();
  assert.equal(await page.getByText("No task matches").count(), 0);
  assert.deepEqual(errors, []);
  await page.close();
});

test("the charts reach back a day and mark deploys, unless the viewer narrows them", { skip }, async () => {
  const { page, errors } = await open(browser, `${mock.origins[0]}/`);
  await page.getByRole("figure", { name: /^Calls per second of the last 24 hours: succeeded .*, asked to retry .*, failed .*; deploy of v1\.4\.0 at/ }).waitFor();
  await page.getByRole("button", { name: "1 h" }).click();
  await page.getByRole("figure", { name: /^Calls per second of the last \d\d minutes: [^;]*$/ }).waitFor();
  await page.getByRole("button", { name: "2 min" }).click();
  await page.reload();
  await page.getByRole("figure", { name: /^Latency: p99 \d/ }).waitFor();
  assert.deepEqual(errors, []);
  await page.close();
});

test("failing work is discarded only after a confirmation", { skip }, async () => {
  const { page, errors } = await open(browser, `${mock.origins[0]}/failing?kind=counter&key=alice`);
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Discard all" }).click();
  await dialog.getByText("will never run").waitFor();
  await dialog.getByText("ringmaster failing discard --all counter/alice --yes").waitFor();
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await page.getByRole("button", { name: "Retry all" }).click();
  await dialog.getByRole("button", { name: "Retry" }).click();
  await page.getByText("1 failed again.").waitFor();
  await page.getByRole("button", { name: "Discard the timer Add of counter/alice" }).click();
  await dialog.getByRole("button", { name: "Discard" }).click();
  await page.getByText("1 discarded.").waitFor();
  await page.getByText("No failing work matches").waitFor();
  assert.deepEqual(errors, []);
  await page.close();
});

test("failing work is not reported as absent while partitions do not answer", { skip }, async () => {
  const { page } = await open(browser, `${mock.origins[0]}/`);
  await page.route("**/v1/failing", (route) => route.fulfill({ json: { total: 0, work: [], unanswered: [3, 4], problem: "no master" } }));
  await page.getByRole("link", { name: "Failing work" }).click();
  await page.getByText("2 partitions did not answer: no master").waitFor();
  assert.equal(await page.getByText("No timer, send or task is failing").count(), 0);
  await page.close();
});

test("large kinds are estimated until the viewer asks, and index builds show their progress", { skip }, async () => {
  const { page, errors } = await open(browser, `${mock.origins[0]}/ring`);
  const counted = [];
  page.on("request", (r) => /actors.*count=true/.test(r.url()) && counted.push(r.url()));
  await page.getByRole("navigation").getByRole("link", { name: "Actors" }).click();
  await page.getByRole("row", { name: "room at least 203,117" }).waitFor();
  assert.deepEqual(await page.getByRole("region", { name: "Kinds" }).getByRole("link").allInnerTexts(), ["counter", "room", "account"], "empty kinds come last");
  await page.getByText("the nodes declare different indexes").waitFor();
  await page.getByRole("row", { name: "counter about 1,000,000" }).getByRole("link").click();
  await page.getByText("about 1,000,000 actors", { exact: true }).waitFor();
  assert.equal(await page.getByRole("progressbar").evaluate((e) => e.position), 0.41);
  assert.deepEqual(counted, []);
  await page.getByRole("button", { name: "Count exactly" }).click();
  await page.getByText("1,000,003 actors").waitFor();
  assert.deepEqual(errors, []);
  await page.close();
});

test("a search that waits for an index runs when the build ends", { skip }, async () => {
  const { page } = await open(browser, `${mock.origins[0]}/actors?kind=counter`);
  await page.getByRole("progressbar").waitFor();
  await page.route(/\/v1\/actors.*where=/, (route) => route.fulfill({ status: 503, json: { code: "unavailable", message: "the index is not ready" } }), { times: 1 });
  await page.getByLabel("state matches").fill("owner = ann");
  await page.keyboard.press("Enter");
  await page.getByRole("alert").getByText("the index is not ready").waitFor();
  await page.route("**/v1/indexes?*", (route) => route.fulfill({ json: { indexes: [{ kind: "counter", name: "owner,due", state: "ready" }] } }));
  await page.getByRole("columnheader", { name: "owner" }).waitFor();
  await page.close();
});

test("a change feed's advice fits the cause of its failure", { skip }, async () => {
  for (const [name, want] of Object.entries({ mirror: ["resend mirror all"], reports: ["resend reports failing"] })) {
    const { page, errors } = await open(browser, `${mock.origins[0]}/subscriptions/${name}`);
    const commands = page.getByText(/^ringmaster subscription (resend|skip)/);
    await commands.first().waitFor();
    assert.deepEqual((await commands.allInnerTexts()).map((text) => text.split(" ").slice(2, 5).join(" ")), want);
    assert.deepEqual(errors, []);
    await page.close();
  }
});

test("a viewer sees paused work on every screen, and no control that needs another role", { skip }, async () => {
  const secured = await listen({ port: port + 40, token: "secret", permissions: ["view"] });
  secured.cluster.openStates = [{ kind: "paused", text: "timers and tasks are paused", since: new Date().toISOString(), ended_by: ["ringmaster resume"], work: ["timers", "tasks"] }];
  const { page, errors } = await open(browser, `${secured.origins[0]}/actors?kind=counter&states=true`, { viewport: { width: 360, height: 740 } });
  await page.getByLabel("Token").fill("secret");
  await page.keyboard.press("Enter");
  await page.getByText("Searching by state needs the permission read_state").waitFor();
  await page.getByRole("link", { name: "alice" }).waitFor();
  assert.equal(await page.getByLabel(/state matches|Show states/).count(), 0);
  for (const [name, text] of [["subscriptions", "needs the role admin"], ["backups", /1 h \d+ min ago/]]) {
    await page.goto(`${secured.origins[0]}/${name}`);
    await page.getByText(text).waitFor();
    await page.getByRole("region", { name: "Paused work" }).getByText("ringmaster resume --addr").waitFor();
  }
  assert.equal(await page.getByRole("main").getByRole("button").count(), 0);
  assert.equal(await tooWide(page), 0);
  assert.deepEqual([...errors, ...(await violations(page))], []);
  await page.close();
  secured.end();
});

test("the menu hides unused features, but none that may have data", { skip }, async () => {
  const nothing = { workflows: { workflows: [] }, kinds: { kinds: [{ kind: "counter" }] }, tasks: { tasks: [], total: 0, counts: [] }, subscriptions: { subscriptions: null } };
  const { page, errors } = await open(browser, "data:text/html,<main><h1>blank");
  const tabs = page.getByRole("navigation").getByRole("link", { name: /^(Workflows|Tasks|Subscriptions)$/ });
  // The tabs appear in any order, so the page first counts the answers that it has read.
  await page.addInitScript(() => {
    const { json } = Response.prototype;
    window.read = new Set();
    Response.prototype.json = function () {
      return json.call(this).finally(() => window.read.add(new URL(this.url).pathname));
    };
  });
  const shown = async (path, changes) => {
    const answers = { ...nothing, ...changes };
    await page.unrouteAll();
    for (const [name, json] of Object.entries(answers)) await page.route(`**/v1/${name}`, (route) => route.fulfill(json ? { json } : { status: 503 }));
    await page.goto(mock.origins[0] + path);
    const awaited = ["workflows", "subscriptions", "kinds", !changes.kinds && "tasks"].filter((name) => answers[name]);
    await page.waitForFunction((names) => names.every((name) => window.read.has(`/v1/${name}`)), awaited);
    if (Object.keys(changes).length > 0) await tabs.first().waitFor();
    return tabs.allInnerTexts();
  };
  assert.deepEqual(await shown("/nodes", {}), []);
  assert.deepEqual(await shown("/tasks", {}), ["Tasks"], "a direct link");
  await page.getByRole("heading", { name: "Tasks", level: 1 }).waitFor();
  for (const [tab, changes] of [
    ["Workflows", { workflows: { workflows: [{ kind: "order" }] } }],
    ["Tasks", { kinds: { kinds: [{ kind: "counter", tasks: ["Charge"] }] } }],
    ["Tasks", { tasks: { total: 1 } }],
    ["Tasks", { tasks: { total: 0, unanswered: ["n2"] } }],
    ["Subscriptions", { subscriptions: { subscriptions: [{ name: "billing" }] } }],
    ["Subscriptions", { subscriptions: undefined }],
  ])
    assert.deepEqual(await shown("/nodes", changes), [tab], JSON.stringify(changes));
  assert.deepEqual(errors, []);
  await page.close();
});
