// Tests with three real node processes.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { call, executable, launch, open, violations } from "./browser.mjs";
import { start } from "./nodes.mjs";

const skip = executable ? false : "no Chromium: apt-get install chromium, or set CHROMIUM";

let nodes;
let browser;
before(async () => {
  if (skip) return;
  nodes = await start({ flags: ["--allow-chaos"] });
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await nodes?.end();
});

const go = (page, name) => page.getByRole("navigation").getByRole("link", { name, exact: true }).click();

test("call actors from the form, whatever their keys", { skip }, async () => {
  const { page, errors } = await open(browser, nodes.url(0));
  for (const key of ["alice", "<img src=x onerror=alert(1)>", "مرحبا/بالعالم", "x".repeat(512)]) {
    await page.goto(`${nodes.url(0)}/actors/counter/${encodeURIComponent(key)}`);
    await page.getByLabel("delta").fill("5");
    await call(page);
    await page.getByRole("region", { name: "reply" }).getByText('"value": "5"').waitFor();
    await page.getByRole("region", { name: "state" }).getByText('"value": "5"').waitFor();
    await page.getByRole("region", { name: "Recent turns" }).getByText("Add").first().waitFor();
  }
  assert.deepEqual(await violations(page), []);
  for (const [key, why] of [["two\nlines", "control character"], ["x".repeat(4096), "at most 512"]]) {
    await page.goto(`${nodes.url(0)}/actors/counter/${encodeURIComponent(key)}`);
    await page.getByText(why).first().waitFor();
  }
  await page.goto(`${nodes.url(0)}/actors?kind=counter&prefix=%3C`);
  await page.getByRole("link", { name: "<img src=x onerror=alert(1)>" }).waitFor();
  assert.deepEqual(errors, []);
  await page.close();
});

test("open WebSockets are counted for each node and in total", { skip }, async () => {
  const pages = [];
  for (const node of [0, 1]) {
    const { page } = await open(browser, nodes.url(node));
    await page.evaluate(() => {
      const socket = new WebSocket(`ws://${location.host}/v1/socket`);
      socket.onopen = () => socket.send(JSON.stringify({ type: "hello", session: crypto.randomUUID() }));
      globalThis.socket = socket;
    });
    pages.push(page);
  }
  const [first, second] = pages;
  const fact = (text) => first.locator(".facts > div").filter({ hasText: text }).waitFor();
  await fact(/^WebSockets2$/);
  await first.locator(".shares").getByRole("link", { name: "n2" }).click();
  await fact(/^WebSockets1$/);
  await second.close();
  await fact(/^WebSockets0$/);
  await first.close();
});

test("an actor's turns show their changes and earlier states", { skip }, async () => {
  const markup = "<img src=x onerror=alert(1)>";
  const run = (method, request) => nodes.command("call", "room/history", method, JSON.stringify(request), "--addr", nodes.address(0));
  run("Join", { member: "alice" });
  run("Join", { member: markup });
  run("Post", { author: "alice", text: "hello" });
  const { page, errors } = await open(browser, `${nodes.url(0)}/actors/room/history`);
  const rows = page.getByRole("region", { name: "Recent turns" }).getByRole("row");
  await rows.filter({ hasText: "posts: 0 → 1" }).filter({ hasText: 'text:"hello"' }).waitFor();
  await rows.filter({ hasText: `added "${markup}"` }).waitFor();
  await rows.filter({ hasText: "created" }).getByText("State after this turn").click();
  const first = await page.getByRole("region", { name: /^version 1 in entry/ }).textContent();
  assert.deepEqual(JSON.parse(first).members, ["alice"]);
  await page.getByText("actor history room/history --diff --since 24h").waitFor();
  assert.deepEqual(await violations(page), []);
  assert.deepEqual(errors, []);
  await page.close();
});

test("a transaction is one row, with links to its actors", { skip }, async () => {
  const other = "b/<img src=x onerror=alert(1)>";
  const run = (key, method, request) => nodes.command("call", `account/${key}`, method, JSON.stringify(request), "--addr", nodes.address(0));
  for (const key of ["payer", other]) run(key, "Open", { deposit: 10 });
  run("payer", "Pay", { to: other, amount: 3 });
  const { page, errors } = await open(browser, `${nodes.url(0)}/actors/account/payer`);
  const rows = page.getByRole("region", { name: "Recent turns" }).getByRole("row").filter({ hasText: "transaction" });
  const id = await rows.filter({ hasText: "balance: 10 → 7" }).locator("code").textContent();
  assert.equal(await rows.count(), 1);
  await rows.getByRole("link", { name: `account/${other}` }).click();
  await rows.filter({ hasText: id }).filter({ hasText: "balance: 10 → 13" }).waitFor();
  assert.deepEqual(await violations(page), []);
  assert.deepEqual(errors, []);
  await page.close();
});

test("contended actors are listed, and counted in the metrics", { skip }, async () => {
  const { page, errors } = await open(browser, nodes.url(0));
  nodes.command("bench", "--workload", "transfer", "--keys", "8", "--duration", "1s", "--warmup", "0s", "--addr", nodes.address(0));
  await page.getByRole("link", { name: /^account\/bench-/ }).first().waitFor();
  const metrics = await Promise.all([0, 1, 2].map(async (i) => (await fetch(`${nodes.url(i)}/metrics`)).text()));
  assert.match(metrics.join(""), /^ringmaster_transactions_total\{outcome="committed"\} [1-9]/m);
  assert.match(metrics.join(""), /^ringmaster_lock_waits_total [1-9]/m);
  assert.deepEqual(await violations(page), []);
  assert.deepEqual(errors, []);
  await page.close();
});

test("an actor's page shows its schedule", { skip }, async () => {
  const schedule = { cron: "0 9 * * MON-FRI", zone: "Europe/Berlin", missed: "all", missed_max: 3, times: 10 };
  nodes.command("call", "schedule/report", "Start", JSON.stringify(schedule), "--addr", nodes.address(0));
  const { page } = await open(browser, `${nodes.url(0)}/actors/schedule/report`);
  await page.getByRole("row", { name: "0 9 * * MON-FRI Europe/Berlin all up to 3" }).waitFor();
  await page.close();
});

test("actions ask for confirmation and appear in the history of other nodes", { skip }, async () => {
  const { page, errors } = await open(browser, `${nodes.url(0)}/nodes`);
  const { page: history } = await open(browser, `${nodes.url(1)}/history?node=n3`);
  const act = async (name, command, event) => {
    await page.getByRole("button", { name, exact: true }).click();
    await page.getByRole("dialog").getByText(command).last().waitFor();
    await page.getByRole("dialog").getByRole("button", { name }).click();
    await history.getByText(event).first().waitFor();
  };
  await act("Drain n3", "node drain n3", "requested: drain n3");
  await act("Undrain n3", "node undrain n3", "n3 is back in service");
  await go(page, "Chaos");
  await act("Slow down n3", "n3/slow", "n3 (slow)");
  await page.getByLabel("Faults last").selectOption("2m");
  await act("Isolate n3", "n3/isolate", "n3 failed or was cut off");
  await act("Heal n3", "n3/heal", "n3 is reachable again");
  assert.deepEqual(await violations(history), []);
  assert.deepEqual(errors, []);
  await Promise.all([page.close(), history.close()]);
});

test("kill nodes, and continue at another one", { skip }, async (t) => {
  const { page, errors } = await open(browser, `${nodes.url(0)}/ring`);
  const verdict = page.getByRole("banner");
  await verdict.getByText("HEALTHY").waitFor();
  const killed = Date.now();
  await nodes.kill("n3");
  await Promise.all([verdict.getByText("DEGRADED").waitFor(), page.getByText("n3 (down)").first().waitFor()]);
  t.diagnostic(`verdict and ring changed ${Date.now() - killed} ms after kill -9`);
  await nodes.restart(2);
  await go(page, "Overview");
  await page.getByText("n3 restarted after").waitFor();
  await verdict.getByText("HEALTHY").waitFor();

  // The node that served the page.
  await nodes.kill("n1");
  await page.getByText(/n1 stopped answering.* This page now reads from n[23]/).waitFor();
  await verdict.getByText("DEGRADED").waitFor();
  await page.getByText("n1 failed or was cut off").first().waitFor();
  assert.deepEqual(errors, []);
  await page.close();
});
