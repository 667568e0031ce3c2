// Tests the screens of actors, groups, subscriptions and backups with three real nodes.
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { executable, launch, open, review, violations } from "./browser.mjs";
import { start } from "./nodes.mjs";

const skip = executable ? false : "no Chromium: apt-get install chromium, or set CHROMIUM";
const markup = "<img src=x onerror=alert(1)>";

let nodes;
let browser;
before(async () => {
  if (skip) return;
  nodes = await start({});
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await nodes?.end();
});

const command = (...args) => nodes.command(...args, "--addr", nodes.address(0));

async function batch(calls) {
  const response = await fetch(`${nodes.url(1)}/v1/batch`, { method: "POST", body: JSON.stringify({ calls }), headers: { "Request-Timeout": "1m" } });
  assert.equal((await response.json()).failed, 0);
}

async function visit(t, path) {
  const { page, errors } = await open(browser, nodes.url(0) + path);
  t.after(async () => {
    await page.close();
    assert.deepEqual(errors, []);
  });
  return page;
}

test("find actors by kind, filter and order, and share the URL", { skip }, async (t) => {
  await batch(Array.from({ length: 180 }, (_, i) => ({ kind: "user", key: `u${100 + i}`, method: "Update", request: { country: ["NZ", "DE", markup][i % 3], age: i } })));
  const page = await visit(t, "/actors");
  const firstRow = (text) => page.getByRole("region", { name: "Actors" }).getByRole("row").nth(1).filter({ hasText: text }).waitFor();
  const total = (text) => page.getByText(text, { exact: true }).waitFor();
  await page.getByRole("row", { name: "user 180 country, age · email" }).getByRole("link").click();
  await total("180 actors");

  // The buttons of the indexes write the fields, and return the focus.
  const index = page.getByRole("group", { name: "Indexes" }).getByRole("button", { name: "country, age" });
  await index.click();
  await page.keyboard.type("NZ");
  await page.keyboard.press("Enter");
  await total("60 actors");
  await page.getByRole("button", { name: "Show more" }).click();
  await page.getByRole("row", { name: "u277 NZ 177" }).waitFor();
  await index.click();
  await page.keyboard.type("6");
  await page.keyboard.press("Enter");
  await firstRow("u106");
  assert.equal(new URL(page.url()).searchParams.get("where"), "country = NZ and age = 6");

  const search = async (filter) => {
    await page.getByLabel("state matches").fill(filter);
    await page.keyboard.press("Enter");
  };
  await search(`country in (DE, "${markup}")`);
  await total("120 actors");
  await page.getByLabel("Order").selectOption("desc");
  await page.getByLabel("Show states").check();
  await page.reload();
  await firstRow(`"country":"${markup}","age":179`);
  assert.deepEqual(await violations(page), []);

  for (const [filter, error] of [["country is NZ", /invalid at .*is NZ/], ["age > 3", /country,\s?age/]]) {
    await search(filter);
    await page.getByRole("alert").getByText(error).waitFor();
  }
  await search("country = nz");
  await page.getByText("No user matches this filter").waitFor();
  await page.getByLabel("Key begins with").fill("u10");
  await total("10 actors");
  await firstRow("u109");
  assert.equal(await page.getByLabel("state matches").inputValue(), "");
});

test("the slowest lists are named with their index, and without their filter", { skip }, async (t) => {
  await batch([{ kind: "user", key: "listed", method: "Update", request: { country: "Atlantis", age: 30 } }]);
  command("actors", "user", "--where", "country = Atlantis");
  command("actors", "room");
  const page = await visit(t, "/");
  const lists = page.getByRole("region", { name: "Slowest lists" });
  await lists.getByRole("row", { name: /^user index country, age/ }).first().waitFor();
  await lists.getByRole("row", { name: /^room by key/ }).first().waitFor();
  assert.doesNotMatch(await page.getByRole("main").innerText(), /Atlantis/);
  await review(page, "lists");
});

test("page through a bucket, with each page in the URL", { skip }, async (t) => {
  await batch([{ kind: "room", key: "paged", method: "Join", request: { member: "ann" } }]);
  for (let i = 1; i <= 27; i++) await batch([{ kind: "room", key: "paged", method: "Post", request: { author: "ann", text: { 26: markup, 27: `${"long ".repeat(100)}end` }[i] ?? `post ${i}` } }]);
  const page = await visit(t, "/actors/room/paged");
  const entries = page.getByRole("region", { name: "Entries" });
  await page.getByRole("button", { name: "posts" }).click();
  await entries.getByRole("row", { name: /^0x0000000000000001 .*"text":"post 1"/ }).waitFor();
  assert.equal(await entries.locator("tbody tr").count(), 25);
  await page.getByRole("button", { name: "Next page" }).click();
  await page.reload();
  await entries.getByText(markup).waitFor();
  assert.ok(await page.getByRole("button", { name: "Next page" }).isDisabled());
  await entries.getByText("Whole value").click();
  await entries.getByText(/long end/).waitFor();
  await review(page, "entries");
  await page.goBack();
  await entries.getByText('"post 1"').waitFor();
  await page.getByLabel("First key").fill("a");
  await page.keyboard.press("Enter");
  await page.getByText("no entries from this key on").waitFor();
  await page.goto(`${nodes.url(0)}/actors/room/paged?bucket=~members`);
  await page.getByRole("alert").getByText("belongs to the cluster").waitFor();
});

test("the ring has a row for each group, and leads down to a partition", { skip }, async (t) => {
  const page = await visit(t, "/ring");
  const groups = page.getByRole("region", { name: "Groups" });
  await groups.getByRole("link", { name: "86–170" }).waitFor();
  assert.equal(await groups.locator("tbody tr").count(), 4);
  const shares = await page.getByRole("group", { name: "Highlight a node" }).locator("small").allInnerTexts();
  assert.equal(shares.reduce((sum, n) => sum + Number(n), 0), 256, "the system partition is no part of the ring");
  await groups.getByRole("link", { name: "86–170" }).click();
  await page.getByRole("heading", { name: "Group 86", exact: true }).waitFor();
  await page.getByRole("region", { name: "Partitions" }).getByRole("link", { name: "100", exact: true }).click();
  await page.getByRole("heading", { name: "Partition 100", exact: true }).waitFor();
  assert.equal(new URL(page.url()).search, "?partition=100");

  // At nine o'clock: first the group, then its partition.
  const ring = page.getByRole("slider", { name: "Partition" });
  const { width, height } = await ring.boundingBox();
  for (const name of [/^Group 171$/, /^Partition 19\d$/]) {
    await ring.click({ position: { x: width * 0.07, y: height / 2 } });
    await page.getByRole("heading", { name }).waitFor();
  }
  await page.getByRole("link", { name: "All groups" }).click();
  await groups.waitFor();
});

test("a subscription shows why it fails, and its lag until it recovers", { skip }, async (t) => {
  let status = 500;
  const endpoint = createServer((_, response) => response.writeHead(status).end()).listen(0, "127.0.0.1");
  await once(endpoint, "listening");
  t.after(() => endpoint.close().closeAllConnections());
  const page = await visit(t, "/subscriptions");
  await page.getByText("subscription create NAME").waitFor();
  command("subscription", "create", "chat", "--kind", "room", "--url", `http://127.0.0.1:${endpoint.address().port}/?token=hidden`);
  await batch([{ kind: "room", key: markup, method: "Join", request: { member: "ann" } }]);
  await batch([{ kind: "room", key: markup, method: "Post", request: { author: "ann", text: "hello" } }]);
  await page.getByRole("row", { name: /chat failing room .*\?\.\.\. HTTP 500.* \d+ s 1 1 0 0 0/ }).getByRole("link").click();
  await page.getByRole("link", { name: `room/${markup}` }).waitFor();
  status = 204;
  const advice = await page.getByText(/^ringmaster subscription resend/).innerText();
  nodes.command(...advice.split(" ").slice(1));
  await page.getByText("No event is failing.").waitFor();
  await page.getByRole("definition").getByText("none", { exact: true }).waitFor();
  await page.goto(nodes.url(0));
  await page.getByRole("navigation").getByRole("link", { name: "Subscriptions" }).waitFor();
});

test("backups: from no schedule to a good backup, and to a failure with its cause", { skip }, async (t) => {
  const page = await visit(t, "/backups");
  await page.getByRole("heading", { name: "No backups are scheduled" }).waitFor();
  const location = join(nodes.dir, "backups");
  symlinkSync(mkdtempSync(location), location);
  command("backup", "schedule", "set", location, "--every", "24h", "--keep", "5");
  await page.getByText("every day").waitFor();
  await page.getByRole("row", { name: /verified/ }).waitFor();
  const restore = await page.getByText(/^ringmaster restore/).innerText();
  nodes.command("backup", "verify", restore.split(" ")[2]);
  assert.deepEqual(await violations(page), []);

  // The nodes keep writing there, so one rename replaces the link.
  writeFileSync(`${location}.new`, "not a directory");
  renameSync(`${location}.new`, location);
  await page.getByRole("button", { name: "Back up now" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Back up" }).click();
  await page.locator("section", { has: page.getByRole("heading", { name: "Recent failures" }) }).getByText(/directory/).first().waitFor();
  await page.getByRole("navigation").getByRole("link", { name: "Overview" }).click();
  await page.getByRole("region", { name: "Cluster health" }).getByRole("link", { name: /ago|none/ }).waitFor();
});
