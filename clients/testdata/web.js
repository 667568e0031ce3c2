// Uses and changes the project in the working directory. TestWebProject runs it: node web.js PAGE [SCREENSHOTS]
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { chromium } from "playwright-core";

const [pageURL, screenshots] = process.argv.slice(2);

/** @param {string} file @param {string} old @param {string} replacement */
function edit(file, old, replacement) {
  const text = readFileSync(file, "utf8");
  assert(text.includes(old), `${file} lacks ${old}`);
  writeFileSync(file, text.replace(old, replacement));
}

/** @param {"light" | "dark"} colorScheme @param {number} width */
async function openPage(colorScheme, width) {
  const page = await browser.newPage({ colorScheme, viewport: { width, height: 520 } });
  page.setDefaultTimeout(240_000);
  page.on("pageerror", assert.fail);
  await page.goto(pageURL);
  await page.getByLabel("Name").fill("alice");
  if (screenshots) await page.screenshot({ path: `${screenshots}/web-login-${colorScheme}.png` });
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByText("Live.").waitFor();
  return page;
}

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM });
try {
  const [first, second] = [await openPage("light", 900), await openPage("dark", 360)];
  await first.getByRole("button").click();
  // The tally may close at any time, so either number shows the command.
  await second.getByText(/^1$|Closed so far: 1/).waitFor();
  if (screenshots) await Promise.all([first, second].map((page, i) => page.screenshot({ path: `${screenshots}/web-${i}.png` })));

  const refusal = await first.evaluate(async (module) => {
    const { client } = await import(module);
    const call = client.actor("my-shop", "bob").call("Add", { delta: 1 });
    return call.catch((/** @type {{ code: string }} */ error) => error.code);
  }, "/src/client.ts");
  assert.equal(refusal, "forbidden");
  const nameless = await fetch(`${pageURL}/ticket`, { method: "POST" });
  assert.equal(nameless.status, 401);
  const secret = await fetch(`${pageURL}/@fs${process.cwd()}/login.token`);
  assert.equal(secret.status, 403);

  edit("my-shop.proto", "message Count {", "message Count {\n  string note = 3;");
  edit("behavior.go", "Closed: t.Closed}", 'Closed: t.Closed, Note: "reloaded"}');
  edit("web/src/App.tsx", "</h1>", " {data?.note}</h1>");
  await second.getByRole("heading", { name: "reloaded" }).waitFor();
  await second.getByText("Closed so far: 1").waitFor();
} finally {
  await browser.close();
}
