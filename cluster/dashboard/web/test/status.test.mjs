// Tests with three real nodes that the dashboard says what 'ringmaster status' says, and promises only what will happen.
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { executable, launch, open, review, shot } from "./browser.mjs";
import { start } from "./nodes.mjs";
import { commandIn, paste } from "./terminal.mjs";

const skip = executable ? false : "no Chromium: apt-get install chromium, or set CHROMIUM";

let nodes;
let browser;
before(async () => {
  if (skip) return;
  nodes = await start({ flags: ["--allow-chaos", "--partitions", "16", "--zone", "here", "--master-zones", "elsewhere"] });
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await nodes?.end();
});

const command = (...args) => nodes.command(...args, "--addr", nodes.address(0));
const go = (page, name) => page.getByRole("navigation").getByRole("link", { name, exact: true }).click();

async function visit(t, path) {
  const { page, errors } = await open(browser, nodes.url(0) + path);
  t.after(async () => {
    await page.close();
    assert.deepEqual(errors, []);
  });
  return { page, dialog: page.getByRole("dialog") };
}

test("all screens count the same masters", { skip }, async (t) => {
  const { page } = await visit(t, "/nodes");
  const sum = (selector) => page.waitForFunction((s) => [...document.querySelectorAll(s)].reduce((n, e) => n + Number.parseInt(e.textContent, 10), 0) === 16, selector);
  await sum("tbody .bar");
  await shot(page, "15-masters-nodes");
  await go(page, "Overview");
  await sum(".shares li > span");
  await shot(page, "15-masters-overview");
});

test("a decommission that can't finish says so, before and after", { skip }, async (t) => {
  const { page, dialog } = await visit(t, "/nodes/n3");
  await page.getByRole("button", { name: "Decommission n3" }).click();
  await dialog.getByText("n3 cannot leave now: each partition needs 3 nodes, and 2 would remain").waitFor();
  assert.doesNotMatch(await dialog.textContent(), /is removed/);
  await shot(page, "02-dialog");
  await dialog.getByRole("button", { name: "Decommission n3" }).click();
  await page.locator(".notice").getByText("but cannot leave now").waitFor();
  const problem = page.locator(".findings li").filter({ hasText: "n3 cannot leave: 3 replicas need as many nodes" });
  await problem.waitFor();
  await shot(page, "02-node");
  await page.getByRole("button", { name: "Dismiss" }).click();
  for (const name of ["Nodes", "Overview"]) {
    await go(page, name);
    await problem.waitFor();
  }
  const { problems } = JSON.parse(command("status", "-o", "json"));
  assert.ok(problems.some((p) => p.includes("--master-zones")), problems.join());
  for (const p of problems) await page.locator(".findings").getByText(p.split(": ringmaster")[0]).waitFor();
  await review(page, "02-overview");
  await paste(nodes, await commandIn(problem));
  await problem.waitFor({ state: "detached" });
});

test("the drain of the last node promises no move, and its notice undoes it", { skip }, async (t) => {
  for (const name of ["n1", "n2"]) command("node", "drain", name, "--wait");
  const { page, dialog } = await visit(t, "/nodes");
  await page.getByRole("button", { name: "Drain n3" }).click();
  await dialog.getByText("n3 cannot be drained now: it keeps 16 masterships").waitFor();
  await shot(page, "02-drain-last");
  await dialog.getByRole("button", { name: "Drain n3" }).click();
  await page.locator(".findings").getByText(/n3 has been drained for .*16 masterships left/).waitFor();
  await shot(page, "13-notice");
  assert.match(await paste(nodes, await commandIn(page.locator(".notice"))), /n3 accepts masterships again/);
  for (const name of ["n1", "n2"]) await paste(nodes, await commandIn(page.locator(".findings li").filter({ hasText: `to end the drain of ${name}` })));
  await page.locator(".findings").getByText("has been drained").first().waitFor({ state: "detached" });
});

test("the history has one line for each backup and each fault", { skip }, async (t) => {
  const { page, dialog } = await visit(t, "/chaos");
  command("backup", "create", join(nodes.dir, "manual"));
  command("backup", "schedule", "set", join(nodes.dir, "scheduled"), "--every", "24h");
  await go(page, "Backups");
  await page.getByRole("row", { name: /verified/ }).waitFor();
  await go(page, "Chaos");
  await page.getByLabel("Faults last").selectOption("2m");
  await page.getByRole("button", { name: "Isolate n3" }).click();
  await dialog.getByText("Other nodes take over").waitFor();
  await paste(nodes, await commandIn(dialog));
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await page.getByRole("row", { name: /^n3 (unreachable|failed)/ }).waitFor();
  await page.getByRole("button", { name: "Stop n2" }).click();
  await dialog.getByText("That leaves 16 partitions without a majority").waitFor();
  await shot(page, "02-stop-without-majority");
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await page.getByRole("button", { name: "Heal n3" }).click();
  await dialog.getByRole("button", { name: "Heal n3" }).click();

  await page.goto(`${nodes.url(0)}/history?type=admin`);
  await page.getByText("n3 (heal)").waitFor();
  const lines = (await page.locator(".events .what").allTextContents()).filter((text) => /back up|scheduled backup|inject/.test(text));
  const requested = (what) => `a client at 127.0.0.1 requested: ${what}`;
  assert.deepEqual(lines, [requested("inject faults n3 (heal)"), requested("inject faults n3 (isolate)"), "the cluster started a scheduled backup", requested("back up")]);
  await shot(page, "12-history");
});
