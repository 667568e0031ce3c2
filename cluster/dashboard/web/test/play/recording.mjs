// Records the site's playground for the README, as an animated WebP and a still. It needs img2webp, from Debian's package webp.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { launch, open } from "../browser.mjs";
import { act, button } from "./page.mjs";
import { root, serve } from "./site.mjs";

const { server, url } = await serve();
const browser = await launch();
const { page } = await open(browser, url, { viewport: { width: 1290, height: 770 }, reducedMotion: "reduce" });
const folder = mkdtempSync(join(tmpdir(), "recording-"));
const frames = [];

const click = (name) => button(page, name).click();

async function shoot(ms) {
  const path = join(folder, `${frames.length}.png`);
  await page.evaluate(() => scrollTo(0, 0));
  await page.screenshot({ path });
  frames.push(["-d", String(ms), path]);
}

/** film records virtual time at its real speed, however long a screenshot takes. */
async function film(seconds) {
  for (let i = 0; i < 2 * seconds; i++) {
    for (let step = 0; step < 5; step++) await act(page, "Step");
    await shoot(500);
  }
}

await page.addStyleTag({ content: ".time .mode, .share, main > .hint { display: none }" });
await click("Stop time");
await film(1);
await act(page, "Send a call");
for (let hop = 1; hop <= 7; hop++) {
  if (hop === 1) await click("Previous step of the call"); // stops the call's own clock
  else await click("Next step of the call");
  await page.locator(".caller b").getByText(`${hop}.`).waitFor();
  await shoot(1300);
}
const still = frames.at(-4).at(-1); // the master sends the result to its slaves
await page.locator(".arrows g").first().waitFor({ state: "detached" });
await act(page, "Kill n2");
await shoot(1200);
await film(3);
await act(page, "Restart n2");
await film(4);
await browser.close();
server.close();
execFileSync("img2webp", [still, "-o", join(root, "docs/images/playground-still.webp")]);
execFileSync("img2webp", ["-loop", "0", "-min_size", ...frames.flat(), "-o", join(root, "docs/images/playground.webp")]);
rmSync(folder, { recursive: true });
