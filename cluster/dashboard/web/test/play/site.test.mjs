// What the playground has only on the site: its download, the site's colors, and the recording on the first page.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { after, test } from "node:test";
import { launch, open, patience } from "../browser.mjs";
import { shoot } from "./page.mjs";
import { root, serve } from "./site.mjs";

const browser = await launch();
after(() => browser.close());

/** serveHalf serves the site, but only the beginning of the simulator. It returns the address, and a promise of that response. */
async function serveHalf(t) {
  const half = Promise.withResolvers();
  const { server, url } = await serve((request, response) => {
    if (!request.url.endsWith(".bin")) return false;
    const file = readFileSync(join(root, "bin/site/play", basename(request.url)));
    response.writeHead(200, { "Content-Length": file.length }).write(file.subarray(0, 500_000));
    half.resolve(response);
    return true;
  });
  t.after(() => server.close().closeAllConnections());
  return { url, response: half.promise };
}

test("a stalled download is reported, and a cut one blames the connection", async (t) => {
  const { url, response } = await serveHalf(t);
  const page = await browser.newPage();
  page.setDefaultTimeout(patience);
  await page.clock.install();
  await page.goto(url);
  await page.getByText("Loading the simulator: 0.5 of").waitFor();
  const stalled = page.getByText("The download has stalled");
  // The last bytes may arrive after a jump of the clock.
  while ((await stalled.count()) === 0) await page.clock.fastForward(10_000);
  await shoot(page, "10-download-stalled");
  (await response).destroy();
  await page.getByRole("alert").getByText("The simulator's download has failed. Check your connection").waitFor();
  await shoot(page, "10-download-cut");
  await page.close();
});

test("the site's switch sets the playground's colors, whatever the system prefers", async (t) => {
  const { url } = await serveHalf(t);
  for (const [system, background] of [["light", "rgb(18, 20, 24)"], ["dark", "rgb(246, 247, 249)"]]) {
    const { page } = await open(browser, new URL("/", url).href, { colorScheme: system });
    await page.locator(".VPNavBarAppearance").getByRole("switch").and(page.locator("[title^=Switch]")).click();
    await page.getByRole("link", { name: "Break a cluster in your browser" }).click();
    await page.getByRole("heading", { name: "Break this cluster" }).waitFor();
    assert.equal(await page.evaluate(() => getComputedStyle(document.body).backgroundColor), background);
    await page.close();
  }
});

test("the first page's recording can be stopped, and starts only if motion is welcome", async (t) => {
  const { url } = await serveHalf(t);
  for (const [reducedMotion, first, second] of [["no-preference", "Stop", "Play"], ["reduce", "Play", "Stop"]]) {
    const { page, errors } = await open(browser, new URL("/", url).href, { reducedMotion });
    await page.locator(".VPNavBarAppearance [title^=Switch]").waitFor(); // the page's scripts have taken over
    for (const verb of [first, second]) {
      const button = page.getByRole("button", { name: `${verb} the recording` });
      await button.waitFor();
      const source = await page.locator(".recording img").evaluate((image) => image.decode().then(() => image.src));
      assert.equal(source.includes("-still"), verb === "Play", source);
      await shoot(page, `10-recording-${reducedMotion}-${verb}`);
      await button.click();
    }
    assert.deepEqual(errors, []);
    await page.close();
  }
});
