// Compares the playground's traces in Firefox with the program's. Playwright can't drive a stock Firefox, so a page does the steps.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import { patience } from "../browser.mjs";
import { nativeTrace, randomLink } from "./links.mjs";
import { serve } from "./site.mjs";

// The browser reaches only the test's server, which needs no name.
const settings = {
  "network.dns.disabled": true,
  "network.trr.mode": 5,
  "network.proxy.type": 0,
  "network.captive-portal-service.enabled": false,
  "network.connectivity-service.enabled": false,
  "dom.push.connection.enabled": false,
  "datareporting.policy.dataSubmissionEnabled": false,
};

/** drive runs in Firefox. It opens each link in a frame, moves the time to the end, and posts what the page then shows. */
async function drive(url, links) {
  const traces = [];
  const frame = document.querySelector("iframe");
  const until = async (text) => {
    while (!frame.contentDocument?.body?.textContent.includes(text)) {
      const failure = frame.contentDocument?.querySelector(".play-notice .bad");
      if (failure) throw new Error(failure.textContent);
      await new Promise((done) => setTimeout(done, 20));
    }
  };
  try {
    for (const link of links) {
      frame.src = `${url}#${link}`;
      await until("This is a replay");
      const slider = frame.contentDocument.querySelector("input[type=range]");
      slider.value = slider.max;
      slider.dispatchEvent(new Event("input"));
      await until("The replay ends here");
      traces.push(frame.contentDocument.querySelector("[data-trace]").textContent);
    }
  } catch (error) {
    traces.push(String(error));
  }
  await fetch("/result", { method: "POST", body: JSON.stringify({ agent: navigator.userAgent, traces }) });
}

const links = Array.from({ length: Number(process.env.LINKS ?? 1) }, (_, i) => randomLink(i + 1));

test("a link gives the same trace in Firefox as in the program", { timeout: (2 + links.length) * patience }, async (t) => {
  const result = Promise.withResolvers();
  const { server, url } = await serve((request, response) => {
    if (request.url === "/result") result.resolve(json(request).finally(() => response.end()));
    if (request.url === "/driver") {
      response.writeHead(200, { "Content-Type": "text/html; charset=utf-8" });
      response.end(`<iframe width="1200" height="800"></iframe><script>(${drive})(...${JSON.stringify([url, links])})</script>`);
    }
    return ["/result", "/driver"].includes(request.url);
  });
  const profile = mkdtempSync(join(tmpdir(), "firefox-"));
  writeFileSync(join(profile, "user.js"), Object.entries(settings).map(([name, value]) => `user_pref("${name}", ${value});\n`).join(""));
  const args = ["--no-remote", "--profile", profile, "--headless", new URL("/driver", url).href];
  // With a pipe, "close" also waits for the child processes, which write to the profile.
  const options = { env: { ...process.env, HOME: profile }, stdio: ["ignore", "ignore", "pipe"] };
  const firefox = spawn(process.env.FIREFOX ?? "firefox-esr", args, options);
  firefox.stderr.resume();
  const closed = once(firefox, "close").then(([code]) => result.reject(new Error(`Firefox has ended with ${code}`)), result.reject);
  t.after(async () => {
    firefox.kill();
    await closed;
    server.close();
    rmSync(profile, { recursive: true });
  });
  const { agent, traces } = await result.promise;
  assert.match(agent, /Firefox/);
  assert.deepEqual(traces, links.map(nativeTrace), links.join(" "));
});
