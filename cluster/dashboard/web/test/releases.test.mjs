// Follows a bad release through its rehearsal, its deploy and its repair, with three real nodes.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { executable, launch, open, patience, review } from "./browser.mjs";
import { start, workflowProgram } from "./nodes.mjs";

const skip = executable ? false : "no Chromium: apt-get install chromium, or set CHROMIUM";
const [good, bad, fixed] = ["v1.4.0", "v1.5.0", "v1.5.1"].map((name) => ({ RINGMASTER_RELEASE: name }));
const receivers = Array.from({ length: 20 }, (_, i) => (i < 2 ? `gold${i}` : `plain${i}`));

test("a wrong bonus in 2 of 40 wallets is found, traced to its release, and undone", { skip, timeout: 600_000 }, async (t) => {
  const nodes = await start({ source: workflowProgram, env: good, flags: ["--partitions", "12"] });
  t.after(nodes.end);
  const browser = await launch();
  t.after(() => browser.close());

  const run = (release, line) =>
    new Promise((done) => {
      execFile(nodes.program, [...line.split(" "), "--addr", nodes.address(0)], { env: { ...process.env, ...release } }, (error, out, said) => {
        if (process.env.VERBOSE) console.log(`$ ${line}\n${said}${out}`);
        done({ code: error?.code ?? 0, out, all: said + out });
      });
    });
  const awaitOutput = async (line, pattern) => {
    for (const end = Date.now() + patience; ; await pause(200)) {
      const { out, all } = await run(good, line);
      if (pattern.test(out)) return;
      assert.ok(Date.now() < end, `'${line}' does not print ${pattern}:\n${all}`);
    }
  };
  let rounds = 0;
  const payAll = async () => {
    for (const [i, to] of receivers.entries()) {
      const request = { method: "POST", body: JSON.stringify({ to, amount: 100 }), headers: { "Request-Timeout": "1m" } };
      const response = await fetch(`${nodes.url(i % 3)}/v1/actors/wallet/payer${i}/Pay`, request);
      assert.ok(response.ok, await response.text());
    }
    rounds++;
  };
  const rehearse = async (release) => {
    let result;
    run(release, "rehearse --live --kind wallet --share 1 --limit 600 --duration 5m").then((r) => (result = r));
    while (!result) await payAll();
    return result;
  };
  const deploy = async (release, ...indexes) => {
    for (const i of indexes) {
      await nodes.kill(`n${i + 1}`, "SIGTERM");
      await nodes.restart(i, release);
    }
  };

  await awaitOutput(`backup schedule set ${join(nodes.dir, "archive")} --every 24h --log-every 1s`, /archive/);
  await awaitOutput("backup schedule show -o json", /recovery_point/);
  assert.equal((await rehearse(good)).code, 0);
  const rehearsal = await rehearse(bad);
  assert.equal(rehearsal.code, 8, rehearsal.all);
  assert.match(rehearsal.out, /BREAKS {2}turn\/wallet\/Credit\/state\.balance.*\n.*\n.*wallet\/gold\d/);

  await deploy(bad, 2);
  await awaitOutput("status", /releases: v1\.4\.0 on n1 and n2; v1\.5\.0 on n3/);
  await deploy(bad, 1, 0);
  await payAll();
  await awaitOutput("releases", /wallet\.Receipt .* fails more/);
  await deploy(fixed, 2, 1, 0);
  await awaitOutput("status", /^HEALTHY/);
  const repair = await run(fixed, "actor undo wallet --release v1.5.0 --if-different --yes");
  assert.equal(repair.code, 0, repair.all);
  const lines = (await run(fixed, "export wallet")).out.trim().split("\n").map((line) => JSON.parse(line));
  const balances = Object.fromEntries(lines.filter((line) => line.state).map((line) => [line.key, Number(line.state.balance)]));
  for (const [i, to] of receivers.entries()) {
    const kept = i < 2 ? rounds - 1 : rounds;
    assert.deepEqual([balances[`payer${i}`], balances[to]], [-100 * kept, 101 * kept], to);
  }

  const { page, errors } = await open(browser, nodes.url(0));
  await page.getByRole("figure", { name: /^Calls per second.*deploy of v1\.5\.0 .*deploy of v1\.5\.1/ }).waitFor();
  await page.locator(".events").first().getByText(/^repair \S+ sent 4 changes to actors/).waitFor();
  await page.locator(".events").first().getByText(/^n\d runs release v1\.5\.1 instead of/).first().waitFor();
  await review(page, "after-repair");
  await page.goto(`${nodes.url(0)}/actors/wallet/gold0`);
  const wrongTurn = page.getByRole("row", { name: /Credit.*v1\.5\.0/ });
  await wrongTurn.waitFor();
  await review(page, "wrong-turn");
  await wrongTurn.getByRole("link", { name: "v1.5.0" }).click();
  await page.getByRole("row", { name: /wallet\.Receipt fails more/ }).waitFor();
  await review(page, "releases");
  assert.deepEqual(errors, []);
});
