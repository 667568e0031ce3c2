// Tests a secure cluster with a client certificate in the browser's own store.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { chromium } from "playwright-core";
import { executable, patience, shot } from "./browser.mjs";
import { start } from "./nodes.mjs";
import { commandIn, paste } from "./terminal.mjs";

const skip = executable && !spawnSync("pk12util").error ? false : "apt-get install chromium libnss3-tools";

/** browserOf starts a browser that trusts the cluster's CA. With a role, it has a client certificate. */
async function browserOf(nodes, name, role) {
  const home = join(nodes.dir, name);
  const run = (command, ...args) => execFileSync(command, args, { cwd: nodes.dir, stdio: "pipe" });
  const store = `sql:${home}/.pki/nssdb`;
  for (const dir of [".pki/nssdb", "profile/Default"]) mkdirSync(join(home, dir), { recursive: true });
  run("certutil", "-d", store, "-N", "--empty-password");
  run("certutil", "-d", store, "-A", "-n", "ringmaster", "-t", "C,,", "-i", "certs/ca.crt");
  if (role) {
    nodes.command("certs", "client", name, "--role", role);
    run("openssl", "pkcs12", "-export", "-in", `certs/clients/${name}/client.crt`, "-inkey", `certs/clients/${name}/client.key`, "-out", `${name}.p12`, "-passout", "pass:test");
    run("pk12util", "-d", store, "-i", `${name}.p12`, "-W", "test");
  }
  // This setting replaces the dialog in which a person selects the certificate.
  const exceptions = { auto_select_certificate: { "https://127.0.0.1:*,*": { setting: { filters: [{}] } } } };
  writeFileSync(join(home, "profile/Default/Preferences"), JSON.stringify({ profile: { content_settings: { exceptions } } }));
  const browser = await chromium.launchPersistentContext(join(home, "profile"), { executablePath: executable, env: { ...process.env, HOME: home } });
  browser.setDefaultTimeout(patience);
  return browser;
}

test("a client certificate signs in, limits the page to its role, and works at other nodes", { skip }, async (t) => {
  const nodes = await start({ secure: true });
  let browser;
  t.after(async () => {
    await browser?.close();
    await nodes.end();
  });
  nodes.command("node", "drain", "n3", "--certs-dir", "certs", "--addr", nodes.address(1));

  browser = await browserOf(nodes, "guest");
  let [page] = browser.pages();
  assert.doesNotMatch(await (await page.goto(nodes.url(0))).text(), /partitions/, "the page has the verdict before the sign-in");
  await page.getByLabel("Token").fill(nodes.token);
  await page.keyboard.press("Enter");
  await page.getByRole("navigation").getByRole("link", { name: "History" }).click();
  await page.getByText("requested: drain n3").waitFor();
  await browser.close();

  browser = await browserOf(nodes, "alice", "viewer");
  [page] = browser.pages();
  await page.goto(`${nodes.url(0)}/history`);
  await page.getByText("n3 is drained").waitFor();
  assert.equal(await page.getByText("requested: drain n3").count(), 0, "a viewer sees administrative actions");
  assert.match(await (await page.goto(nodes.url(0))).text(), /partitions/);
  await page.getByRole("navigation").getByRole("link", { name: "Nodes" }).click();
  await page.getByRole("row", { name: /n2/ }).waitFor();
  await page.getByRole("button", { name: "Drain n2" }).waitFor({ state: "detached" });
  await page.getByRole("banner").getByText("as alice").waitFor();
  await shot(page, "10-certificate");
  const undrain = await commandIn(page.locator(".findings li").filter({ hasText: "to end the drain of n3" }));
  await assert.rejects(paste(nodes, undrain, { RINGMASTER_CERTS_DIR: "certs/clients/alice" }), /alice needs the role operator/);
  assert.match(await paste(nodes, undrain), /n3 accepts masterships again/);
  await nodes.kill("n1");
  await page.getByText(/This page now reads from n[23]/).waitFor();
});
