// Makes calls or runs tasks for conformance_test.go. The first argument selects the role.
import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { PermanentError, type Task, worker } from "@ringmaster/client/worker";
import { WebSocket } from "ws";
import { api } from "../api.js";
import { drive, makeCalls, values } from "./calls.js";

const { CONTROL = "", CHROMIUM, WORKER_SECRET } = process.env;
const [role, argument] = process.argv.slice(2);

const errors: Record<string, Error> = {
  error: new Error("this failure is part of the test"),
  "error without text": Object.create(null),
  permanent: new PermanentError("never"),
  "long message": new PermanentError("a".repeat(5 << 20)),
  rejection: new PermanentError("no money", "declined"),
  "rejection among errors": new AggregateError([new Error("late"), new PermanentError("no money", "declined")]),
  "numeric code": new PermanentError("no money", 402),
};

async function obey(request: { optionalDouble?: number }, task: Task<bigint>): Promise<object> {
  if (!Object.is(request.optionalDouble, -0)) throw new PermanentError("the request has lost the sign of its zero");
  const order = await (await fetch(`${CONTROL}/order/${task.attempt}/${process.pid}/${task.key}`)).text();
  if (order in values) return values[order];
  if (order !== "await cancellation") throw errors[order];
  if (!task.signal.aborted) await once(task.signal, "abort");
  void task.report(1); // as a callback would
  return obey(request, task);
}

function serve(): void {
  const tasks = worker(api, WORKER_SECRET, { probe: { Remote: obey, RemoteLimited: obey } });
  const server = createServer(async (request, response) => {
    if (role === "parsing worker" && request.method === "POST") Object.assign(request, { body: await json(request) });
    tasks(request, response);
  }).listen(Number(argument), "127.0.0.1");
  process.on("SIGTERM", () => server.close());
}

async function callInBrowser(): Promise<unknown> {
  const { chromium } = await import("playwright-core");
  const browser = await chromium.launch({ executablePath: CHROMIUM });
  try {
    const page = await browser.newPage();
    await page.goto(CONTROL, { timeout: 0 });
    return await page.evaluate(`import("/out/calls.js").then(({ drive }) => drive("", ${argument}))`);
  } finally {
    await browser.close();
  }
}

if (role === "client") console.log(JSON.stringify(await drive(CONTROL, JSON.parse(argument))));
else if (role === "socket client") console.log(JSON.stringify(await makeCalls(JSON.parse(argument).calls, WebSocket)));
else if (role === "browser") console.log(JSON.stringify(await callInBrowser()));
else serve();
