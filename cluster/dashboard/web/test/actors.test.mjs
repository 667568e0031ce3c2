// Tests with three real nodes that the pages of actors and runs stay true: after deletions, behind a proxy, and in many tabs.
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { call, executable, launch, open, shot, violations } from "./browser.mjs";
import { freePorts, start, workflowProgram } from "./nodes.mjs";
import { commandIn, paste } from "./terminal.mjs";

const skip = executable ? false : "no Chromium: apt-get install chromium, or set CHROMIUM";
const nginx = ["nginx", "/usr/sbin/nginx"].find((name) => !spawnSync(name, ["-v"]).error);

let nodes;
let browser;
before(async () => {
  if (skip) return;
  nodes = await start({ source: workflowProgram, flags: ["--partitions", "16"] });
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await nodes?.end();
});

async function api(path, body, method = body === undefined ? "GET" : "POST") {
  const response = await fetch(`${nodes.url(1)}/v1${path}`, { method, body: JSON.stringify(body), headers: { "Request-Timeout": "1m" } });
  const text = await response.text();
  assert.ok(response.ok, text);
  return text && JSON.parse(text);
}

async function until(condition) {
  while (!(await condition().catch(() => false))) await new Promise((done) => setTimeout(done, 100));
}

async function visit(t, path, origin = nodes.url(0)) {
  const { page, errors } = await open(browser, origin + path);
  t.after(async () => {
    await page.close();
    assert.deepEqual(errors, []);
  });
  return { page, dialog: page.getByRole("dialog"), state: page.getByRole("region", { name: "state", exact: true }) };
}

/** fault makes the program fail until the returned function is called. */
function fault(t, name) {
  const end = () => rmSync(join(nodes.dir, name), { force: true });
  writeFileSync(join(nodes.dir, name), "");
  t.after(end);
  return end;
}

const post = (room, text) => api(`/actors/room/${room}/Post`, { author: "ann", text });

async function openRoom(room) {
  await api(`/actors/room/${room}/Join`, { member: "ann" });
  await post(room, `welcome to ${room}`);
}

test("a deleted actor leaves the page, whoever deletes it", { skip }, async (t) => {
  for (const room of ["mine", "theirs"]) {
    await openRoom(room);
    const { page, dialog, state } = await visit(t, `/actors/room/${room}?bucket=posts`);
    await page.getByRole("region", { name: "Entries" }).getByText("welcome").waitFor();
    await state.getByText("ann").waitFor();
    if (room === "mine") {
      await page.getByRole("button", { name: "Delete" }).click();
      await dialog.getByRole("button", { name: "Delete" }).click();
    } else {
      await api(`/actors/room/${room}`, undefined, "DELETE");
      await page.getByRole("button", { name: "Refresh" }).click();
    }
    await page.getByText("This actor does not exist").waitFor();
    for (const gone of [state, page.getByRole("button", { name: "Delete" }), page.getByRole("heading", { name: /Buckets|Entries/ }), page.locator(".summary")]) {
      await gone.waitFor({ state: "detached" });
    }
    await shot(page, `01-deleted-${room}`);
  }
});

test("an error replaces the data of a page", { skip }, async (t) => {
  await openRoom("shaky");
  for (const [path, route, data] of [["/actors/room/shaky", "**/v1/actors/room/shaky", ".summary"], ["/releases", "**/v1/releases*", "table"], ["/workflows?kind=trip", "**/v1/workflows/trip?*", ".runs .command"]]) {
    const { page } = await visit(t, path);
    await page.locator(data).first().waitFor();
    await page.route(route, (r) => r.fulfill({ status: 503, json: { code: "unavailable", message: "no majority" } }));
    if (path.startsWith("/actors")) await page.getByRole("button", { name: "Refresh" }).click();
    await page.getByRole("alert").getByText("no majority").waitFor();
    assert.equal(await page.locator(data).count(), 0, path);
  }
});

test("a request of a well-known type has a form, and a command that works", { skip }, async (t) => {
  const { page } = await visit(t, "/actors/mailer/x?method=Send");
  const reply = page.getByRole("region", { name: "reply" });
  await page.getByLabel("value").fill("42");
  await call(page);
  assert.equal(await reply.textContent(), '"42"');
  await shot(page, "06-well-known-type");
  for (const [method, input, want] of [
    ["Number", "-7", "-7"], ["Number", "", "0"], ["Flag", true, true], ["Flag", false, false], ["Span", "1.5s", "1.500s"],
    ["Object", '{"a": [1]}', { a: [1] }], ["Anything", '"text"', "text"], ["Anything", "-1", -1], ["Nothing", undefined, {}],
  ]) {
    await page.goto(`${nodes.url(0)}/actors/probe/x?method=${method}`);
    if (input === undefined) await page.getByText("This method has no parameters").waitFor();
    else await (typeof input === "boolean" ? page.getByLabel("value").setChecked(input) : page.getByLabel("value").pressSequentially(input));
    await page.getByRole("button", { name: "Query" }).click();
    assert.deepEqual(JSON.parse(await reply.textContent()), want, method);
    assert.deepEqual(JSON.parse(await paste(nodes, await page.getByRole("region", { name: "Same call as code" }).textContent())), want, method);
  }
});

test("a call that a proxy has timed out is retried with its key", { skip: skip || (!nginx && "apt-get install nginx-light") }, async (t) => {
  const [front, back] = await freePorts(2);
  // Between nginx and the node: it delivers each request, but while it is deaf, no answer to a call.
  let deaf = true;
  const link = createServer((client) => {
    const node = connect(Number(nodes.address(0).split(":")[1]), "127.0.0.1");
    let muted = false;
    client.on("data", (data) => (muted ||= deaf && data.includes("POST /v1/actors/"))).pipe(node);
    node.on("data", (data) => muted || client.write(data)).on("end", () => muted || client.end());
    for (const [a, b] of [[client, node], [node, client]]) a.on("error", () => b.destroy());
    client.on("close", () => node.destroy());
  }).listen(back, "127.0.0.1");
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path nginx-${name};`).join(" ");
  writeFileSync(
    join(nodes.dir, "nginx.conf"),
    `daemon off; master_process off; pid nginx.pid; events {}
    http { access_log off; ${temporary} server {
      listen 127.0.0.1:${front};
      proxy_http_version 1.1; proxy_set_header Host $http_host; proxy_set_header X-Forwarded-Prefix /rm;
      location /rm/ { proxy_pass http://127.0.0.1:${back}/; }
      location = /rm/v1/actors/counter/proxied/Add { proxy_pass http://127.0.0.1:${back}/v1/actors/counter/proxied/Add; proxy_read_timeout 2s; }
    } }`,
  );
  const proxy = spawn(nginx, ["-p", nodes.dir, "-c", "nginx.conf", "-e", "nginx.log"], { stdio: "ignore" });
  t.after(async () => {
    proxy.kill("SIGKILL");
    await once(proxy, "exit");
    link.close();
  });
  const origin = `http://127.0.0.1:${front}/rm`;
  await until(async () => (await fetch(`${origin}/healthz`)).ok);

  const { page, state } = await visit(t, "/actors/counter/proxied?method=Add", origin);
  await page.getByLabel("delta").fill("5");
  await call(page);
  await page.getByRole("alert").getByText("a proxy answered with the status 504").waitFor();
  assert.doesNotMatch(await page.getByRole("alert").textContent(), /<html|<title/);
  await until(async () => (await api("/actors/counter/proxied")).state.value === "5");
  await shot(page, "07-proxy-504");

  // A refusal of the retry says nothing about the first attempt, and neither does a look at another method.
  await page.route("**/Add", (r) => r.fulfill({ status: 429, json: { code: "overloaded", message: "too many calls" } }), { times: 1 });
  await page.getByRole("button", { name: "Retry safely" }).click();
  await page.getByRole("alert").getByText("too many calls").waitFor();
  for (const method of ["Get", "Add"]) await page.getByLabel("Method").selectOption(method);
  await page.getByLabel("delta").fill("5");
  deaf = false;
  await page.getByRole("button", { name: "Retry safely" }).click();
  await page.getByRole("region", { name: "reply" }).getByText('"value": "5"').waitFor();
  await state.getByText('"value": "5"').waitFor();
  await shot(page, "07-retried");

  // Commands can't use a prefix, so they go to the node.
  assert.match(await paste(nodes, await page.getByRole("region", { name: "Same call as code" }).textContent()), /"10"/);
});

for (const hidden of [true, false]) {
  test(`eight ${hidden ? "hidden" : "visible"} tabs leave connections for the ninth`, { skip }, async (t) => {
    const context = await browser.newContext({ viewport: { width: 1280, height: 900 } });
    t.after(() => context.close());
    // A browser that a test controls never hides a tab.
    const hide = (page, value) =>
      page.evaluate((value) => {
        Object.defineProperty(document, "hidden", { value, configurable: true });
        document.dispatchEvent(new Event("visibilitychange"));
      }, value);
    const event = (page, text) => page.getByRole("region", { name: "Events" }).getByText(text);
    const tabs = [];
    for (let i = 0; i < 9; i++) {
      const room = `tab-${hidden}-${i}`;
      await openRoom(room);
      if (hidden && i > 0) await hide(tabs.at(-1).page, true);
      tabs.push({ room, ...(await open(context, `${nodes.url(0)}/actors/room/${room}`)) });
      await event(tabs[i].page, `welcome to ${room}`).waitFor();
    }
    for (const { room, page, errors } of [tabs[8], tabs[0]]) {
      await post(room, "still here");
      await hide(page, false);
      await event(page, "still here").waitFor();
      assert.equal(await event(page, "welcome").count(), 1, "a stream that resumes repeats no event");
      await page.getByRole("button", { name: "Refresh" }).click();
      await page.getByRole("region", { name: "state", exact: true }).getByText('"posts": "2"').waitFor();
      assert.deepEqual(errors, []);
    }
    await event(tabs[8].page, "still here").waitFor();
    await shot(tabs[8].page, `05-ninth-of-${hidden ? "hidden" : "visible"}-tabs`);
  });
}

test("a bucket starts at a key as the table shows it", { skip }, async (t) => {
  await openRoom("long");
  await api("/batch", { calls: Array.from({ length: 54 }, () => ({ kind: "room", key: "long", method: "Post", request: { author: "ann", text: "more" } })) });
  const { page } = await visit(t, "/actors/room/long?bucket=posts");
  const rows = page.getByRole("region", { name: "Entries" }).locator("tbody tr");
  await page.getByLabel("First key").fill("0x0000000000000020");
  await page.keyboard.press("Enter");
  await rows.first().getByText("0x0000000000000020").waitFor();
  assert.equal(await rows.count(), 24);
  await shot(page, "11-binary-key");
  await page.getByLabel("First key").fill('"0x20"');
  await page.keyboard.press("Enter");
  await page.waitForURL(/from=0x20$/);
});

test("failing work appears by itself, and an actor without a state shows its sends", { skip }, async (t) => {
  const { page: failing } = await visit(t, "/failing");
  await failing.getByText("No timer, send or task is failing").waitFor();
  await failing.waitForResponse("**/v1/failing"); // the page asks again without an alert
  const end = fault(t, "Take-down");
  await api("/actors/probe/sender/Relay", "receiver");
  await failing.getByText("the shelf is locked").waitFor();
  await shot(failing, "14-failing-work");
  const { page } = await visit(t, "/actors/probe/sender");
  await page.getByRole("region", { name: "Pending sends" }).getByText("probe/receiver", { exact: true }).waitFor();
  await page.getByText("This actor does not exist").waitFor();
  assert.match(await paste(nodes, await commandIn(page.locator(".empty"))), /probe\/receiver/);
  await shot(page, "15-pending-sends");

  // An ordinary send needs no warning about runs.
  await failing.getByRole("button", { name: "Discard all" }).click();
  assert.doesNotMatch(await failing.getByRole("dialog").textContent(), /workflow/);
  end();
  await api("/failing/retry?all=true", undefined, "POST");
  await failing.getByText("No timer, send or task is failing").waitFor();
});

test("slowest lists leave out mistyped filters and the dashboard's own polling", { skip }, async (t) => {
  const { page } = await visit(t, "/workflows?kind=batch");
  await page.getByText("This workflow has no run").waitFor();
  await page.goto(`${nodes.url(0)}/actors?kind=room&where=${encodeURIComponent("mistyped == = 1")}`);
  await page.getByRole("alert").waitFor();
  await api("/workflows/agent");
  await page.goto(`${nodes.url(0)}/actors`);
  const lists = page.getByRole("region", { name: "Slowest lists" });
  await lists.getByRole("row", { name: /^agent runs by status/ }).waitFor();
  assert.doesNotMatch(await lists.textContent(), /batch|unknown|reverse_start/);
  await shot(page, "15-slowest-lists");
});

test("the deletion of an open run offers its cancellation, which compensates", { skip }, async (t) => {
  const trips = async () => Number((await api("/actors/counter/trips/Get", {})).value);
  const before = await trips();
  await api("/workflows/trip/open", {});
  await until(async () => (await api("/workflows/trip/open")).waiting.some((s) => s.type === "signal"));
  assert.equal(await trips(), before + 1);
  const { page, dialog } = await visit(t, "/actors/trip/open");
  await page.getByRole("button", { name: "Delete" }).click();
  await dialog.getByText("skips the run's compensations").waitFor();
  await shot(page, "04-delete-open-run");
  assert.deepEqual(await violations(page), []);
  await dialog.getByRole("button", { name: "Cancel the run instead" }).click();
  await dialog.getByRole("button", { name: "Cancel run" }).click();
  await until(async () => (await api("/workflows/trip/open")).ended);
  assert.equal(await trips(), before);
  await page.getByRole("button", { name: "Delete" }).click();
  await dialog.getByText("The next call creates an empty actor").waitFor();
});

test("a discard warns of stranded runs, whose pages then show the loss and repair it", { skip }, async (t) => {
  const restart = async (env) => {
    await Promise.all(["n1", "n2", "n3"].map((name) => nodes.kill(name)));
    await Promise.all([0, 1, 2].map((i) => nodes.restart(i, env)));
  };
  const waitsFor = (run, name) => until(async () => (await api(`/workflows/${run}`)).waiting.some((s) => s.name === name));
  const command = (...args) => nodes.command(...args, "--addr", nodes.address(0));
  const mend = fault(t, "Take-down");
  await api("/workflows/trip/task", { ms: 3_600_000 });
  await api("/workflows/trip/task/signal/Confirm", { approved: true });
  await api("/workflows/trip/child", { approver: "bob" });
  await api("/workflows/errand/reply", {});
  await Promise.all([waitsFor("trip/task", "charge"), waitsFor("trip/child", "approval"), waitsFor("errand/reply", "take")]);
  command("pause", "timers");
  await api("/workflows/errand/timer", { sleep: true });
  await restart({ WITHOUT_TRIPS: "1" });
  mend();
  command("resume");

  const { page, dialog } = await visit(t, "/failing");
  for (const actor of ["trip/task", "errand/reply", "errand/timer"]) {
    await page.getByRole("button", { name: new RegExp(`^Discard the .* (to|of) ${actor}$`) }).click();
    await dialog.getByText("Don't discard a workflow run's work").waitFor();
    if (actor === "trip/task") await shot(page, "03-discard-one");
    await dialog.getByRole("button", { name: "Cancel" }).click();
  }
  await page.getByRole("button", { name: "Discard all" }).click();
  await dialog.getByText("3 of the listed items belong to workflows").waitFor();
  await shot(page, "03-discard-all");
  await dialog.getByRole("button", { name: "Discard anyway" }).click();
  await page.getByText("3 discarded").waitFor();
  await restart();

  const summary = page.getByRole("region", { name: "Status of the run" });
  const stranded = async (run, cause) => {
    await page.goto(`${nodes.url(0)}/workflows/${run}`);
    await summary.getByText(cause).waitFor();
    await summary.getByText("but stranded").waitFor();
    await shot(page, `03-stranded-${run.split("/")[1]}`);
  };
  await stranded("trip/task", "No node has its task");
  assert.deepEqual(await violations(page), []);
  await summary.getByRole("button", { name: "Retry now" }).click();
  await dialog.getByRole("button", { name: "Retry" }).click();
  await summary.getByText("Waiting for").waitFor();
  assert.equal((await api("/tasks?kind=trip&key=task")).total, 1);

  await stranded("errand/timer", "the run has no timer");
  await summary.getByRole("button", { name: "Retry now" }).click();
  await dialog.getByRole("button", { name: "Retry" }).click();
  await summary.getByText("Completed").waitFor();

  // The end of a child fails only while its parent's function hangs, so these answers stand for such a child.
  await page.route("**/v1/workflows/approval/child", (r) => r.fulfill({ json: { ended: true } }));
  await page.route("**/v1/actors/approval/child", (r) => r.fulfill({ json: { timers: [], state: { watchers: [] } } }));
  await stranded("trip/child", "Its child has ended");
  await page.unrouteAll();
  await summary.getByText("Waiting for").waitFor();

  await stranded("errand/reply", "Neither its call nor the reply");
  for (const line of await summary.locator(".command code").allTextContents()) await paste(nodes, line);
  await summary.getByText("Canceled", { exact: true }).waitFor();
});

test("events continue at another node, and the banner ends with the return", { skip }, async (t) => {
  await openRoom("moving");
  const { page } = await visit(t, "/actors/room/moving");
  const events = page.getByRole("region", { name: "Events" });
  await events.getByText("welcome").waitFor();
  await nodes.kill("n1");
  await page.getByText(/This page now reads from n[23]/).waitFor();
  await post("moving", "after the failure");
  await events.getByText("after the failure").waitFor();
  await shot(page, "09-events-after-failover");
  await nodes.restart(0);
  await page.getByRole("button", { name: "Return to n1" }).click();
  await page.getByRole("banner").getByText("via n1").waitFor();
  assert.equal(await page.locator(".banner").count(), 0);
  await post("moving", "after the return");
  await events.getByText("after the return").waitFor();
  await shot(page, "08-returned");
});
