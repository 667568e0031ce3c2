// Playwright keeps its own pages visible, and a visible page does not freeze. So this tab bypasses Playwright.
import assert from "node:assert/strict";

/**
 * Opens a user's page through the DevTools protocol.
 * @param {Awaited<ReturnType<typeof import("../../chat/test/harness.js").launch>>} browser
 * @param {string} url
 * @param {string} user
 */
export async function openPlainTab(browser, url, user) {
  const devtools = await browser.newBrowserCDPSession();
  await devtools.send("Storage.setCookies", { cookies: [{ name: "demo-user", value: user, url }] });
  const { targetId } = await devtools.send("Target.createTarget", { url });
  const { sessionId } = await devtools.send("Target.attachToTarget", { targetId, flatten: false });
  /** @type {((answer: any) => void)[]} */
  const waiting = [];
  devtools.on("Target.receivedMessageFromTarget", ({ message }) => {
    const answer = JSON.parse(message);
    waiting[answer.id - 1]?.(answer);
  });

  /** @param {string} method @param {object} params */
  async function send(method, params) {
    const answer = new Promise((resolve) => waiting.push(resolve));
    await devtools.send("Target.sendMessageToTarget", { sessionId, message: JSON.stringify({ id: waiting.length, method, params }) });
    const { result, error } = await answer;
    assert.ifError(error);
    return result;
  }

  return {
    /** @param {string} expression */
    evaluate: async (expression) => (await send("Runtime.evaluate", { expression })).result.value,
    /** Hides the tab, and stops its scripts. */
    freeze: () => send("Page.setWebLifecycleState", { state: "frozen" }),
    /** Lets the scripts run again. The tab stays hidden. */
    resume: () => send("Page.setWebLifecycleState", { state: "active" }),
  };
}
