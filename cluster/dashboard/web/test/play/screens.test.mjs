// Holds the page of 'lab --play' to what has happened, and to small screens. SHOTS names a directory for screenshots.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { launch, open, tooWide, violations } from "../browser.mjs";
import { nativeTrace, release, signed, startLab } from "./links.mjs";
import { act, button, inSight, seek, shoot } from "./page.mjs";

const browser = await launch();
const failover = await startLab({ after }, "failover");
after(() => browser.close());

/** visit opens a link's body, or else a new run, until the test ends. */
async function visit(t, body, options, address = failover) {
  const { page, errors } = await open(browser, body ? `${address}#${signed(body)}` : address, options);
  t.after(async () => {
    await page.close();
    assert.deepEqual(errors, []);
  });
  await page.getByRole("timer").waitFor();
  return page;
}

async function toEnd(page) {
  await page.getByRole("slider", { name: "Time" }).press("End");
  await page.getByText(/The replay ends here|The run has ended/).first().waitFor();
}

/** showHop turns the call's replay to the first step with a text. */
async function showHop(page, text) {
  const caption = page.locator(".caller p");
  do await button(page, "Previous step of the call").click();
  while (!(await caption.textContent()).startsWith("1."));
  for (let step = 1; !(await caption.textContent()).includes(text); step++) {
    assert.ok(step < 20, `no step says: ${text}`);
    await button(page, "Next step of the call").click();
  }
  return caption.textContent();
}

/** circled waits until the newest arrow's first circle is around a place. */
const circled = (page, place) =>
  page.waitForFunction((selector) => {
    const [a, b] = [".arrows .now rect", selector].map((s) => document.querySelector(s)?.getBoundingClientRect());
    return a && b && Math.hypot(a.x + a.width / 2 - b.x - b.width / 2, a.y + a.height / 2 - b.y - b.height / 2) < 2;
  }, `[data-place="${place}"]`);

const phone = (width, height) => ({ viewport: { width, height }, hasTouch: true, isMobile: true });

test("the second challenge says when it needs a fresh start", async (t) => {
  const blackout = "204.kill.n1,211.kill.n2,222.kill.n3,246.restart.n1,261.restart.n2,268.restart.n3";
  const page = await visit(t, `failover/1/ack-before-fsync/39.kill.n1,74.restart.n1,119.kill.n3,154.restart.n3,${blackout}/600/`);
  const challenge = page.getByRole("region", { name: "Challenges" });
  await seek(page, 195);
  await challenge.getByText("Time for a fresh start").waitFor();
  await page.getByRole("log").getByText("gives up all its data").first().waitFor();
  await shoot(page, "1a-fresh-start");
  await toEnd(page);
  await shoot(page, "1b-end");
  assert.equal(await page.getByText("Calls wait, on purpose").count(), 0);
  await button(challenge, "Start again").click();
  await challenge.getByText("Challenge:").waitFor();
});

test("Share after a rewind names the trace that its command prints", async (t) => {
  const page = await visit(t, "failover/1//5.kill.n2,35.restart.n2/45/");
  await toEnd(page);
  for (let i = 0; i < 3; i++) await act(page, "Back 1 s");
  await page.getByText("Share this run").click();
  await page.getByText("It ends at 1.5 s").scrollIntoViewIfNeeded();
  await shoot(page, "2-share");
  const link = /--replay (\S+)/.exec(await page.locator(".share").textContent())[1];
  assert.equal(nativeTrace(link), await page.locator("[data-trace]").textContent());
  assert.doesNotMatch(link, /restart/);
});

test("a call's replay says what became of a lost attempt, and of the wait", async (t) => {
  const page = await visit(t, "failover/1//13.kill.n1,14.kill.n2,15.call,37.kill.n3,50.restart.n1,59.restart.n2/99/");
  await toEnd(page);
  assert.match(await showHop(page, "runs the handler"), /on n3 .* By now, n3 is dead/);
  await showHop(page, "again and again");
  await shoot(page, "6-retries");
  await showHop(page, "wins an election");
  await shoot(page, "6-election");
  await showHop(page, "it was discarded, and charged nothing");
  await shoot(page, "3-discarded");
});

test("arrows stay on the roles of their time, in any window, and a rewind replays nothing", async (t) => {
  const page = await visit(t, "failover/1//10.kill.n3,30.restart.n3,35.call,90.call/100/");
  await seek(page, 100);
  await seek(page, 80);
  assert.match(await page.locator(".caller p").textContent(), /You get the acknowledgment/);
  assert.equal(await page.getByText("The replay ends here").count(), 0);
  await page.locator(".arrows g").first().waitFor({ state: "detached" });
  await shoot(page, "5c-rewound");
  const [, master] = /master on (n\d) runs .* By now, \1 is no longer the master/.exec(await showHop(page, "runs the handler"));
  await circled(page, `${master}/master/1`);
  await shoot(page, "5a-former-master");
  await page.setViewportSize({ width: 390, height: 720 });
  await circled(page, `${master}/master/1`);
  await page.locator(".caller").scrollIntoViewIfNeeded();
  await shoot(page, "5b-resized");
});

test("a double click sends one call, which then plays from its first step", async (t) => {
  const page = await visit(t);
  await seek(page, 0);
  await page.clock.install();
  await page.clock.pauseAt(Date.now() + 60_000); // the replay stays at its step, and the page's loop needs runFor
  const box = await button(page, "Send a call").boundingBox();
  await page.mouse.move(box.x + 10, box.y + 10);
  const frameAt = async (time) => {
    while ((await page.getByRole("timer").textContent()) !== time) await page.clock.runFor(15);
  };
  for (const clickCount of [1, 2]) {
    await page.mouse.down({ clickCount });
    await page.mouse.up({ clickCount });
    await frameAt("0.1 s");
  }
  assert.match(await page.locator(".caller p").textContent(), /^1\. Your client sends/);
  await page.clock.resume();
  await act(page, "Kill n1");
  assert.match(page.url(), /\/0\.call,1\.kill\.n1\//);
});

test("a replaced master looks different, and the legend says why", async (t) => {
  const page = await visit(t, "failover/1//5.pause.n1/30/");
  await toEnd(page);
  assert.equal(await page.locator(".cards .master:not(.replaced)").count(), 8);
  assert.ok((await page.locator(".card.paused .master.replaced").count()) > 0);
  await page.getByText("was replaced, but doesn't know it yet").waitFor();
  assert.deepEqual(await violations(page), []);
  await shoot(page, "10-replaced-master");
});

test("a link of another release stays in the address bar and the history, and has its command", async (t) => {
  const old = signed("failover/1//20.kill.n2/50/").replace(release, "0.6.0");
  const page = await visit(t);
  await page.goto(`${failover}#${old}`);
  const command = page.getByRole("alert").getByText(`ringmaster lab --replay ${old}`, { exact: true });
  await command.waitFor();
  await page.getByRole("timer").filter({ hasNotText: /^0\./ }).waitFor();
  assert.equal(page.url(), `${failover}#${old}`);
  await shoot(page, "7-old-link");
  await button(page, "Kill n1").click();
  await page.waitForURL(/\.kill\.n1/);
  assert.equal(await command.count(), 1);
  await page.goBack();
  await button(page, "Kill n1").waitFor();
  assert.equal(page.url(), `${failover}#${old}`);
});

test("the solution and a new start stay on the lab's cluster and seed", async (t) => {
  const page = await visit(t, "", {}, await startLab(t, "split", "--seed", "5"));
  await page.getByText("Hint").click();
  await button(page, "Watch the solution").click();
  await page.getByText("This is a replay").waitFor();
  await toEnd(page);
  await page.getByText("The cluster held.").first().waitFor();
  assert.match(page.url(), /\/split\/5\/\/.*kill\.n5/);
  await shoot(page, "9-split-solution");
  await button(page, "Start again").click();
  await page.waitForURL(/\/split\/5\/\/\//);
});

test("a lab with one copy speaks of no slaves or majorities", async (t) => {
  const page = await visit(t, "hashing/1//5.kill.n1,20.restart.n1/60/");
  await page.getByText("Hint").click();
  await seek(page, 15);
  assert.doesNotMatch(await page.locator("main").innerText(), /majority|on several|are its slaves|\d slave/);
  await shoot(page, "9-hashing");
});

for (const [width, height] of [[390, 720], [360, 640], [320, 568]]) {
  test(`a phone of ${width}x${height} has the buttons and the outcome in sight`, async (t) => {
    const page = await visit(t, "", phone(width, height));
    await shoot(page, `8-${width}-first-screen`);
    assert.ok(await inSight(button(page, "Kill n1")), "Kill is not on the first screen");
    const [kill, pause] = await Promise.all(["Kill n1", "Pause n1"].map((name) => button(page, name).boundingBox()));
    assert.ok(kill.height >= 44 && pause.y - kill.y - kill.height >= 8, JSON.stringify([kill, pause]));
    assert.equal(await tooWide(page), 0);

    await page.goto(`${failover}#${signed("failover/1//5.kill.n1,6.kill.n2,20.restart.n1,21.restart.n2,60.call/90/")}`);
    await page.getByText("This is a replay").waitFor();
    await seek(page, 10);
    await page.locator(".cards").evaluate((cards) => cards.scrollIntoView());
    const bar = page.getByRole("region", { name: "Time" });
    await shoot(page, `8-${width}-replay`);
    assert.ok((await bar.boundingBox()).height <= 100, "the time bar is too high");
    await seek(page, 80);
    await bar.getByText("The cluster held.").waitFor();
    assert.ok(await inSight(button(bar, "Next challenge")));
    await shoot(page, `8-${width}-verdict`);
    await button(bar, "Close").click();
    await showHop(page, "to its slaves");
    await shoot(page, `8-${width}-call`);
    await button(page, "Previous step of the call").focus();
    assert.deepEqual(await violations(page), []);
  });
}

test("a phone has a notice in sight, wherever it has scrolled to", async (t) => {
  const page = await visit(t, `failover/1//${Array(200).fill("1.heal.n1")}/3/`, phone(390, 720));
  await page.getByText("The replay ends here").waitFor();
  await page.locator(".cards").evaluate((cards) => cards.scrollIntoView());
  await button(page, "Kill n1").click();
  const notice = page.getByRole("alert").getByText("at most 200 commands");
  await notice.waitFor();
  assert.ok(await inSight(notice));
  await shoot(page, "8-limit");
});
