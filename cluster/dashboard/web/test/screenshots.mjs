// Takes the screenshots of the documentation, from real nodes under load. With a directory as
// its argument, it also saves every screen there, in both themes and on a phone.
import { mkdirSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { call, launch, open } from "./browser.mjs";
import { start, workflowProgram } from "./nodes.mjs";

const dir = fileURLToPath(new URL("../../../../docs/images/", import.meta.url));
mkdirSync(dir, { recursive: true });
const nodes = await start({ flags: ["--allow-chaos"] });
const browser = await launch();
const encoder = await browser.newPage();

/** save converts a screenshot to WebP, which is a third of the size. */
async function save(page, name) {
  const png = (await page.screenshot()).toString("base64");
  const webp = await encoder.evaluate(async (data) => {
    const image = new Image();
    image.src = `data:image/png;base64,${data}`;
    await image.decode();
    const canvas = document.createElement("canvas");
    canvas.width = image.width;
    canvas.height = image.height;
    canvas.getContext("2d").drawImage(image, 0, 0);
    return canvas.toDataURL("image/webp", 0.92).split(",")[1];
  }, png);
  const content = Buffer.from(webp, "base64");
  if (content.length > 150 * 1024) throw new Error(`${name} has ${content.length} bytes`);
  writeFileSync(`${dir}${name}.webp`, content);
  console.log(`docs/images/${name}.webp: ${(content.length / 1024).toFixed(0)} KB`);
}

const desktop = { width: 1280, height: 800 };
const { page } = await open(browser, nodes.url(0), { viewport: desktop });

/** show opens a screen and lets its requests end. */
async function show(path, colorScheme = "light") {
  await page.emulateMedia({ colorScheme });
  await page.goto(nodes.url(0) + path);
  await page.waitForSelector("main h1");
  await page.waitForTimeout(2500);
}

async function review(screens) {
  const to = process.argv[2];
  for (const [name, path] of Object.entries(to ? screens : {})) {
    await show(path);
    for (const [colorScheme, viewport] of [["light", desktop], ["dark", desktop], ["light", { width: 360, height: 800 }]]) {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize(viewport);
      await page.waitForTimeout(300);
      await page.screenshot({ path: `${to}/${name}-${viewport.width}-${colorScheme}.png` });
    }
    await page.setViewportSize(desktop);
  }
}

/** failedRun shows a trip whose card is declined after a wait for the traveler. */
async function failedRun() {
  const cluster = await start({ source: workflowProgram });
  try {
    const send = (method, request) => cluster.command("call", "trip/trip-1003", method, JSON.stringify(request), "--addr", cluster.address(0));
    send("Start", { cents: 129_900, ms: 90, decline: "the card's limit is too low" });
    const { page } = await open(browser, `${cluster.url(0)}/workflows/trip/trip-1003`, { viewport: desktop });
    await page.waitForTimeout(Number(process.env.WATCH_SECONDS ?? 75) * 1000);
    send("Confirm", { approved: true });
    await page.getByText("3 compensations ran").waitFor();
    await save(page, "dashboard-run");
  } finally {
    await cluster.end();
  }
}

try {
  await failedRun();
  const workloads = [["--workload", "counter"], ["--workload", "register"], ["--actor", "counter", "--method", "Get"], ["--actor", "register", "--method", "Read"]];
  const loads = workloads.map((flags) => nodes.exec("bench", "--duration", "10m", "--clients", "2", "--keys", "500", ...flags));
  // The charts show the last two minutes, with a crash and a planned restart.
  const fifth = Number(process.env.WATCH_SECONDS ?? 125) * 200;
  for (const step of [() => nodes.kill("n3"), () => nodes.restart(2), () => nodes.kill("n2", "SIGTERM"), () => nodes.restart(1), () => save(page, "dashboard-overview")]) {
    await page.waitForTimeout(fifth);
    await step();
  }
  await review({ overview: "/", load: "/ring?view=load&partition=17" });
  for (const load of loads) load.kill("SIGKILL");
  await show("/actors/counter/alice");
  await page.getByLabel("delta").fill("1");
  for (let i = 0; i < 3; i++) {
    await call(page);
    await page.getByRole("region", { name: "state" }).getByText(`"value": "${i + 1}"`).waitFor();
  }
  await save(page, "dashboard-actor");
  const countries = ["NZ", "DE", "BR", "JP"];
  const calls = Array.from({ length: 800 }, (_, i) => ({ kind: "user", key: `u${1000 + i}`, method: "Update", request: { country: countries[i % 4], age: 16 + ((i * 7) % 61) } }));
  await fetch(`${nodes.url(0)}/v1/batch`, { method: "POST", body: JSON.stringify({ calls }) });
  await show(`/actors?${new URLSearchParams({ kind: "user", where: "country in (NZ, JP) and age >= 65", order: "desc", states: "true" })}`);
  await save(page, "dashboard-search");
  await show("/history");
  await save(page, "dashboard-history");
  await review({ kinds: "/actors", actors: "/actors?kind=counter", subscriptions: "/subscriptions", backups: "/backups", actor: "/actors/counter/alice", node: "/nodes/n2" });
  await show("/ring", "dark");
  await nodes.kill("n3");
  await page.getByText("n3 (down)").first().waitFor();
  await page.waitForTimeout(3000);
  await page.getByRole("button", { name: "Replay the last failover" }).click();
  await page.getByRole("button", { name: "Pause" }).click();
  await page.getByRole("slider", { name: "Time since the failure" }).fill("20");
  await save(page, "dashboard-ring");
  await review({ nodes: "/nodes", chaos: "/chaos" });
  await nodes.kill("n2");
  await review({ state: "/ring?view=state", unavailable: "/", history: "/history" });
} finally {
  await browser.close();
  await nodes.end();
}
