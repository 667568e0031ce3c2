import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { connect, type LiveState, type Query, RingmasterError } from "@ringmaster/client";
import { api } from "./api.js";
import { addUnderKills, keys } from "./commands.js";

const { NODES = "", CONTROL = "", TOKEN = "", COMMANDS } = process.env;
const nodes = NODES.split(",");
const timeout = 240_000;
// These tests are about HTTP, so they hide Node's WebSockets.
Reflect.deleteProperty(globalThis, "WebSocket");
const client = connect(api, { nodes, token: TOKEN, timeout });
const big = 2n ** 63n - 1n;

type Handler = (request: IncomingMessage, response: ServerResponse) => void;

/** Starts a server whose handlers take one request each. The last one takes all others. */
async function mock(t: TestContext, ...handlers: Handler[]) {
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => handlers[Math.min(requests.push(request), handlers.length) - 1](request, response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const close = () => server.close().closeAllConnections();
  t.after(close);
  return { url: `127.0.0.1:${(server.address() as AddressInfo).port}`, requests, close };
}

const answer =
  (status: number, body: string): Handler =>
  (_, response) =>
    response.writeHead(status).end(body);
const hangUp: Handler = (request) => request.socket.destroy();

/** Waits until a live query has a state. */
function until<T>(query: Query<T>, holds: (state: LiveState<T>) => unknown): Promise<LiveState<T>> {
  return new Promise((resolve) => {
    const stop = query.subscribe((state) => {
      if (!holds(state)) return;
      stop();
      resolve(state);
    });
  });
}

async function errorOf(call: Promise<unknown>): Promise<RingmasterError> {
  const error = await call.then(
    (reply) => assert.fail(`it succeeded with ${reply}`),
    (thrown) => thrown,
  );
  assert(error instanceof RingmasterError, error);
  return error;
}

test("values keep their types in both directions", async () => {
  const echo = client.actor("echo", "café 100%/?#");
  const sent = {
    plainInt64: -big - 1n,
    plainUint64: 2n ** 64n - 1n,
    plainDouble: Number.NaN,
    plainBytes: Uint8Array.of(0, 255, 62),
    plainEnum: "COLOR_RED" as const,
    optionalSint64: 0n,
    repeatedFloat: [0.5, Number.NEGATIVE_INFINITY],
    repeatedBytes: [Uint8Array.of(), Uint8Array.of(1)],
    toInt64: { constructor: big, ["__proto__"]: 1n },
    fromInt64: { [`${big}`]: { text: "\u2028\n", number: big } },
  };
  const { plainMessage, optionalInt64, ...reply } = await echo.call("Kinds", { ...sent, plainMessage: { repeatedFixed64: [big, 7] } });
  assert.deepEqual({ ...reply, ...sent }, reply);
  assert.deepEqual([plainMessage?.repeatedFixed64, plainMessage?.plainMessage, optionalInt64], [[big, 7n], null, undefined]);
  assert.equal(await echo.call("Set", big), big);
  assert.deepEqual(await echo.call("Value", { a: [1, "2", null] }), { a: [1, "2", null] });
  assert.equal((await echo.call("Bytes", new Uint8Array(300_000))).length, 300_000);
  assert.equal(await echo.call("Get", {}, { maxLag: 1 }), big);
});

test("mistakes are errors of the type checker, and of calls that did not run", async () => {
  const counter = client.actor("counter", "mistakes");
  for (const [call, code, text] of [
    // @ts-expect-error: no such method
    [counter.call("Ad"), "not_found", 'Did you mean "Add"'],
    // @ts-expect-error: no such field
    [counter.call("Add", { delat: 1 }), "invalid", "delta"],
    // @ts-expect-error: no such kind
    [client.actor("count", "a").call("Get"), "not_found", "counter"],
    // @ts-expect-error: no key
    [client.actor("counter", undefined).call("Get"), "invalid", "cannot be a key"],
    [client.actor("counter", "..").call("Get"), "invalid", "cannot be a key"],
    [client.actor("counter", "\ud800").call("Get"), "invalid", "URI malformed"],
    [counter.call("Add", { delta: 2 ** 53 }), "invalid", "use a bigint"],
    [counter.call("Add", { delta: 1 }, { idempotencyKey: "é" }), "invalid", "ASCII"],
    // @ts-expect-error: a key that was not awaited
    [counter.call("Add", { delta: 1 }, { idempotencyKey: Promise.resolve("a") }), "invalid", "ASCII"],
    [connect(api, { nodes, token: "“a”", timeout: 200 }).actor("counter", "a").call("Add"), "no_token", "token"],
    [connect(api, { nodes }).actor("counter", "a").call("Add"), "unauthenticated", "token"],
  ].map(([call, code, text]) => [errorOf(call as Promise<unknown>), code, text] as const)) {
    const error = await call;
    assert.deepEqual([error.code, error.outcome, error.message.includes(text as string)], [code, "not_run", true], error.message);
  }
  await counter.call("Add", { delta: big }, { idempotencyKey: "once" });
  assert.deepEqual(await counter.call("Add", { delta: big }, { idempotencyKey: "once" }), { value: big });
  const { outcome, rejection } = await errorOf(counter.call("Add", { delta: 1 }));
  assert.deepEqual([outcome, rejection?.code], ["rejected", "overflow"]);
});

test("a node whose certificate is not trusted has run nothing", async () => {
  // The call ends after its first attempt.
  const cancellation = new AbortController();
  const failures: unknown[] = [];
  const original = globalThis.fetch;
  globalThis.fetch = (...request) =>
    original(...request).catch((thrown) => {
      failures.push(thrown.cause.code);
      cancellation.abort();
      throw thrown;
    });
  const counter = connect(api, { nodes: [process.env.UNTRUSTED ?? ""], timeout }).actor("counter", "a");
  const error = await errorOf(counter.call("Add", {}, cancellation)).finally(() => {
    globalThis.fetch = original;
  });
  assert.deepEqual([failures, error.outcome], [["DEPTH_ZERO_SELF_SIGNED_CERT"], "not_run"]);
});

test("a refused connection has run nothing, and a canceled call may have", async (t) => {
  const down = await mock(t, hangUp);
  down.close();
  const refused = await errorOf(
    connect(api, { nodes: [down.url], timeout: 300 })
      .actor("counter", "a")
      .call("Add"),
  );
  assert.deepEqual([refused.code, refused.outcome === "not_run" || refused.message.includes("timed out")], ["unreachable", true]);

  const cancellation = new AbortController();
  const silent = await mock(t, () => cancellation.abort());
  const canceled = await errorOf(
    connect(api, { nodes: [silent.url] })
      .actor("counter", "a")
      .call("Add", {}, cancellation),
  );
  assert.deepEqual([canceled.code, canceled.outcome], ["canceled", "unknown"]);
});

test("a device that wakes after the hour of deduplication does not retry", async (t) => {
  const { url, requests } = await mock(t, (request, response) => {
    const later = Date.now() + 3_600_000;
    t.mock.method(Date, "now", () => later);
    hangUp(request, response);
  });
  const error = await errorOf(
    connect(api, { nodes: [url], timeout: Number.POSITIVE_INFINITY })
      .actor("counter", "a")
      .call("Add"),
  );
  assert.deepEqual([error.outcome, requests.length], ["unknown", 1]);
});

test("an end user's ticket is renewed, and lists only that user's actors", async () => {
  const ticket = async (user: string) => (await fetch(`${CONTROL}/ticket/${user}/3600`)).text();
  const tickets = [() => Promise.reject(new Error("the backend is down")), () => "revoked", () => ticket("ann")];
  const ann = connect(api, { nodes, timeout, token: () => tickets.shift()?.() ?? assert.fail("one renewal too many") });
  const own = Array.from({ length: 3 }, (_, i) => `ann/${i}`);
  await Promise.all([
    ...own.map((key) => ann.actor("counter", key).call("Add", { delta: 1 })),
    client.actor("counter", "anna/1").call("Add", { delta: 1 }),
  ]);
  const listed = [];
  for await (const { key } of ann.list("counter")) listed.push(key);
  assert.deepEqual(listed, own);
  assert.equal((await errorOf(ann.actor("counter", "anna/1").call("Get"))).code, "forbidden");
});

test("a list has all pages", async () => {
  const names = Array.from({ length: 130 }, (_, i) => `page/${1000 - i}`)
    .sort()
    .reverse();
  await Promise.all(names.map((key) => client.actor("echo", key).call("Set", big)));
  const listed = [];
  for await (const { key, state } of client.list("echo", { prefix: "page/", descending: true, states: true })) listed.push([key, state]);
  assert.deepEqual(
    listed,
    names.map((key) => [key, big]),
  );
  const [count, number] = await client.readTogether([
    client.actor("counter", "none").query("Get"),
    client.actor("echo", names[0]).query("Get"),
  ]);
  assert.deepEqual([count.value satisfies bigint, number satisfies bigint], [0n, big]);
});

test("workflows start, take signals, and end", async () => {
  const run = client.workflow("job", "node-1");
  assert.equal((await errorOf(run.result())).outcome, "rejected");
  assert.equal((await run.start({ text: "a", number: big - 1n })).status, "running");
  const result = run.result();
  await until(run.statusQuery(), ({ data }) => data?.waiting[0]?.name === "approval");
  await run.signal("Approve", 1);
  assert.deepEqual(await result, { text: "a", number: big });
  assert.deepEqual((await run.status()).result, await run.result());

  const steps = client.workflow("steps", "node-2");
  await steps.start(3);
  assert.equal((await steps.result()) satisfies number, 3);

  const canceled = client.workflow("job", "node-3");
  await canceled.start();
  assert.equal((await errorOf(canceled.result({ signal: AbortSignal.timeout(1) }))).code, "canceled");
  await canceled.cancel("changed my mind");
  const { code, rejection } = await errorOf(canceled.result());
  assert.deepEqual([code, rejection?.code], ["run_failed", "canceled"]);
});

test("live queries share streams, and fail one at a time", async (t) => {
  const fetches = t.mock.method(globalThis, "fetch");
  const queries = Array.from({ length: 300 }, (_, i) => client.actor("echo", `live/${i}`).query("Get"));
  const changes = queries.map(() => 0);
  const stops = queries.map((query, i) => query.subscribe(() => changes[i]++));
  t.after(() => stops.map((stop) => stop()));
  await Promise.all(queries.map((query) => until(query, ({ connected }) => connected)));
  assert.equal(fetches.mock.callCount(), 2);

  const [echo, query] = [client.actor("echo", "live/0"), queries[0]];
  await echo.call("Set", -1);
  const rejected = await until(query, ({ error }) => error);
  assert.deepEqual([rejected.data, rejected.connected, rejected.error?.rejection?.code], [undefined, true, "negative"]);
  await assert.rejects(query.follow().next(), { code: "rejected" });
  await echo.call("Set", -2);
  assert.equal((await until(query, ({ error }) => error?.code === "failed")).connected, false);
  await echo.call("Set", big);
  assert.equal((await until(query, ({ data }) => data === big)).error, undefined);
  assert.deepEqual(new Set(changes.slice(1)), new Set([1]), "the new streams have changed other queries");

  const seen = [];
  for await (const number of queries[1].follow()) {
    if (seen.push(number) === 3) break;
    await client.actor("echo", "live/1").call("Set", number + 1n);
  }
  assert.deepEqual(seen, [0n, 1n, 2n]);
});

test("a reply of NaN is yielded once", async () => {
  const store = client.actor("store", "nan");
  await store.call("Set", { plainDouble: Number.NaN });
  const replies = store.query("Double").follow();
  assert.equal((await replies.next()).value, Number.NaN);
  const second = replies.next();
  await store.call("Set", { plainDouble: 1 });
  const { value } = await second;
  await replies.return(undefined as never);
  assert.equal(value, 1);
});

test("a live query says why it cannot connect", async (t) => {
  const { url } = await mock(t, answer(404, "Not Found"));
  const { error } = await until(
    connect(api, { nodes: [url] })
      .actor("counter", "a")
      .query("Get"),
    (state) => state.error,
  );
  assert.match(error?.message ?? "", /status 404, but not as a node/);
});

test(`${COMMANDS} commands under kills take effect once, and a live query never goes back`, async () => {
  const query = client.actor("counter", "node/0").query("Get");
  const values: bigint[] = [];
  const last = until(query, ({ data }) => data && values.push(data.value) && data.value === BigInt(Number(COMMANDS) / keys));
  await addUnderKills(client, "node", Number(COMMANDS), CONTROL);
  await last;
  assert(values.every((value, i) => i === 0 || value >= values[i - 1]));
});
