// Uses the playground in Chromium: the site's page, and that of 'lab --play'. LINKS sets the number of random links.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { launch, open, review } from "../browser.mjs";
import { nativeTrace, randomLink, release, startLab } from "./links.mjs";
import { serve } from "./site.mjs";

const { server, url } = await serve();
const browser = await launch();
const { page, errors } = await open(browser, url);
after(async () => {
  await browser.close();
  server.close();
});

const button = (name, on = page) => on.getByRole("button", { name, exact: true });
const follow = (link) => page.evaluate((hash) => location.assign(hash), `#${link}`);
const trace = () => page.locator("[data-trace]").textContent();

test("a link gives the same trace in the browser as in the program", async () => {
  for (let seed = 1; seed <= Number(process.env.LINKS ?? 1); seed++) {
    const link = randomLink(seed);
    await follow(link);
    await page.getByText("This is a replay").waitFor();
    await page.getByRole("slider", { name: "Time" }).press("End");
    await page.getByText("The replay ends here").waitFor();
    assert.equal(await trace(), nativeTrace(link), link);
    assert.equal(await page.getByText("broken guarantee").count(), 0, link);
  }
});

test("a damaged link, and one of another release, get a message and a new run", async () => {
  await follow(randomLink(1).slice(0, -12));
  await page.getByRole("alert").getByText("The link is damaged or incomplete").waitFor();
  await follow(randomLink(1).replace(release, "0.1.0"));
  await page.getByRole("alert").getByText(`from Ringmaster 0.1.0, and this is ${release}`).waitFor();
  await follow("%<img src=x onerror=alert(1)>");
  await page.getByRole("alert").getByText("Here is a new run").waitFor();
  assert.deepEqual(errors, []);
});

test("the keyboard is enough to charge an order twice", async () => {
  await button("3. Charge an order twice").press("Enter");
  await page.getByRole("log").getByText("The defect no-dedup is planted").waitFor();
  await button("Stop time").press("Enter");
  await page.getByRole("slider", { name: "Time" }).press("Home");
  await button("Pause n1").press("Enter");
  await button("Resume n1").and(page.locator(":focus")).waitFor();
  for (let step = 0; step < 35; step++) await button("Step").press("Enter");
  await button("Resume n1").press("Enter");
  await button("Play").press("Enter");
  await page.getByText("Solved.").first().waitFor();
  await button("Stop time").press("Enter");
  await review(page, "playground");
  assert.deepEqual(errors, []);
});

test("a double click gives one command, and Back returns to the previous run", async () => {
  await button("1. Lose a write").click();
  await button("Kill n2").dblclick();
  await button("Restart n2").waitFor();
  await button("2. Lose one with a defect").click();
  await button("Kill n2").waitFor();
  await page.goBack();
  assert.match(page.url(), /\/\/\d+\.kill\.n2\//);
  await button("Restart n2").waitFor();
});

test("'lab --play' serves the same page, whose command replays the run", async (t) => {
  const local = await open(browser, await startLab(t, "split"));
  await button("Kill n5", local.page).click();
  await button("Send a call", local.page).click();
  await local.page.getByRole("log").getByText("Your call is acknowledged").waitFor();
  await local.page.getByText("Share this run").click();
  await button("Play", local.page).waitFor();
  const [link, shown] = await local.page.evaluate(() => [
    /--replay (\S+)/.exec(document.querySelector(".share").textContent)[1],
    document.querySelector("[data-trace]").textContent,
  ]);
  assert.equal(nativeTrace(link), shown);
  assert.deepEqual(local.errors, []);
});
