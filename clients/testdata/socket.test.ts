// No test closes a client, so this process ends only if idle sockets do.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { connect, type LiveState, type Options, type Presence, type PresenceState, type Query } from "@ringmaster/client";
import { WebSocket, WebSocketServer } from "ws";
import { api } from "./api.js";

const { NODES = "", CONTROL = "", TOKEN = "" } = process.env;
const nodes = NODES.split(",");
const timeout = 240_000;
const admin = connect(api, { nodes, token: TOKEN, timeout, WebSocket: false });
const big = 2n ** 63n - 1n;

/** Records values, for a test that waits for them in order. */
class Recorder<T> extends EventEmitter {
  readonly all: T[] = [];
  #read = 0;

  readonly add = (value: T): void => {
    this.all.push(value);
    this.emit("value");
  };

  async next(holds: (value: T) => unknown = () => true): Promise<T> {
    for (;;) {
      if (this.#read === this.all.length) await once(this, "value");
      const value = this.all[this.#read++];
      if (holds(value)) return value;
    }
  }
}

function join<Kind>(t: TestContext, presence: Presence<Kind>) {
  const states = new Recorder<PresenceState>();
  const leave = presence.join(states.add);
  t.after(leave);
  return Object.assign(states, { leave });
}

function follow<T>(t: TestContext, query: Query<T>): Recorder<LiveState<T>> {
  const states = new Recorder<LiveState<T>>();
  t.after(query.subscribe(states.add));
  return states;
}

const isConnected = ({ connected }: { connected: boolean }) => connected;
const hasError = ({ error }: { error?: unknown }) => error;
const failsWith = (code: string) => (state: { error?: { code: string } }) => state.error?.code === code;

function guest(user: string, socketClass: Options["WebSocket"] = WebSocket) {
  const token = async () => (await fetch(`${CONTROL}/room-ticket/${user}/3600`)).text();
  return connect(api, { nodes, timeout, token, WebSocket: socketClass });
}

/** Returns a client whose sockets the test answers, while HTTP reaches the nodes. */
async function scripted(t: TestContext, options?: Partial<Options>) {
  type Sent = Record<string, unknown> & { socket: WebSocket; answer(type: string, fields?: object): void };
  const sent = new Recorder<Sent>();
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  server.on("connection", (socket) =>
    socket.on("message", (text) => {
      const message = JSON.parse(String(text));
      const answer = (type: string, fields?: object) => socket.send(JSON.stringify({ id: message.id, type, ...fields }));
      if (message.type === "hello") answer("hello", hello);
      sent.add({ ...message, socket, answer });
    }),
  );
  t.after(() => {
    server.close();
    for (const socket of server.clients) socket.terminate();
  });
  const hello = { client: "me", heartbeat_ms: timeout, bytes_max: 1000 };
  const client = connect(api, { nodes: [nodes[0]], token: TOKEN, timeout, WebSocket: diverted(() => port), ...options });
  return { client, hello, sent, next: (type: string) => sent.next((message) => message.type === type) };
}

/** Returns a class whose sockets go to a local port, while there is one. */
function diverted(port: () => number | undefined, sockets: WebSocket[] = []) {
  return class extends WebSocket {
    constructor(url: string) {
      super(port() ? `ws://127.0.0.1:${port()}` : url);
      sockets.push(this);
    }
  };
}

/** Starts a server that refuses all upgrades, or never answers them. */
async function proxy(t: TestContext, hangs: boolean): Promise<number> {
  const server = createServer((_, response) => hangs || response.writeHead(404).end());
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

const problem = (code: string) => ({ error: { code, message: code } });

test("members exchange broadcasts, see refusals, leave, and are dismissed", async (t) => {
  const room = admin.actor("room", "open/ts-members");
  const [ann, bob] = ["ann", "bob"].map((user) => guest(user).actor("room", room.key));
  const rude = join(t, ann.presence({ text: "rude" }));
  assert.equal((await rude.next(failsWith("rejected"))).error?.rejection?.code, "rude");
  rude.leave();
  const anns = join(t, ann.presence());
  const { id, send, listen } = await anns.next(isConnected);
  assert.deepEqual([send, listen], [["Cursor"], ["Cursor", "Notice"]]);
  const bobs = join(t, bob.presence());
  await bobs.next(isConnected);

  const cursors = new Recorder<unknown>();
  const notices = new Recorder<unknown>();
  bob.presence().listen("Cursor", ({ number }, sender) => cursors.add([number satisfies bigint, sender]));
  bob.presence().listen("Notice", (text, { client }) => notices.add([text satisfies string, client]));
  // A broadcast may be lost.
  const repetition = setInterval(() => {
    ann.presence().broadcast("Cursor", { number: big });
    ann.presence().broadcast("Notice", "forged");
    void room.call("Say", { text: "hi" });
  }, 100);
  t.after(() => clearInterval(repetition));
  assert.deepEqual(await cursors.next(), [big, { client: id, caller: "ann" }]);
  assert.deepEqual(await notices.next(), ["hi", undefined]);
  assert((await anns.next(failsWith("forbidden"))).connected);
  clearInterval(repetition);

  await room.call("Dismiss", id as string);
  assert(!(await anns.next(failsWith("not_member"))).connected);
  bobs.leave();
  await follow(t, room.query("Log")).next(({ data }) => data?.includes("-ann:DISMISSED") && data.includes("-bob:CLOSED"));
});

test("mistakes in subscriptions are errors", async (t) => {
  const client = guest("eve");
  await join(t, client.actor("room", "closed").presence()).next(failsWith("forbidden"));
  await join(t, admin.actor("room", "a").presence()).next(failsWith("no_socket"));
  await follow(t, client.actor("room", "closed").query("Log")).next(failsWith("forbidden"));
  const errors = new Recorder<{ code: string }>();
  // @ts-expect-error: no such event
  const events = connect(api, { nodes, token: TOKEN, WebSocket }).actor("room", "a").events(["state.Leave"]);
  events.subscribe(() => assert.fail(), { onError: errors.add });
  await errors.next(({ code }) => code === "not_found");
});

test("while upgrades are blocked, HTTP serves calls and queries; then members and events resume", async (t) => {
  const sockets: WebSocket[] = [];
  let port: number | undefined;
  const room = guest(
    "ann",
    diverted(() => port, sockets),
  ).actor("room", "open/ts-blocked");
  const states = join(t, room.presence());
  const { id } = await states.next(isConnected);
  const numbers = new Recorder<bigint>();
  t.after(room.events(["state.Leaf"], { from: "start" }).subscribe(({ data }) => numbers.add(data.number), { onError: () => {} }));
  const log = follow(t, room.query("Log"));
  await room.call("Say", { number: 1 });
  await numbers.next();

  port = await proxy(t, false);
  sockets.at(-1)?.terminate();
  await states.next(failsWith("unreachable"));
  await room.call("Say", { number: 2 });
  join(t, guest("bob").actor("room", room.key).presence());
  await log.next(({ data }) => data?.includes("+bob"));

  port = undefined;
  assert.equal((await states.next(isConnected)).id, id);
  await room.call("Say", { number: 3 });
  await numbers.next((number) => number === 3n);
  assert.deepEqual(numbers.all, [1n, 2n, 3n]);
  join(t, guest("cat").actor("room", room.key).presence());
  await log.next(({ data }) => data?.includes("+cat"));
});

test("calls and queries don't depend on an upgrade that hangs", async (t) => {
  const port = await proxy(t, true);
  const echo = connect(api, { nodes, token: TOKEN, timeout, WebSocket: diverted(() => port) }).actor("echo", "ts-hanging");
  const states = follow(t, echo.query("Get"));
  await echo.call("Set", 1);
  await states.next(({ data }) => data === 1n);
});

test("what a socket can't serve uses HTTP", async (t) => {
  const { client, sent, next } = await scripted(t);
  const echo = client.actor("echo", "ts-elsewhere");
  const states = follow(t, echo.query("Get"));
  (await next("live")).answer("end", problem("not_found"));
  const reply = echo.call("Set", 7);
  (await next("call")).answer("result", problem("not_found"));
  assert.equal(await reply, 7n);
  await states.next(({ data }) => data === 7n);
  await echo.call("Value", "é".repeat(600));
  assert(!sent.all.some(({ method }) => method === "Value"));
});

test("another node gets the session, the membership and the position", async (t) => {
  const { client, next } = await scripted(t, { nodes });
  const room = client.actor("room", "a");
  const states = join(t, room.presence());
  const gaps = new Recorder<void>();
  t.after(room.events(["state.Leaf"]).subscribe(() => {}, { onGap: gaps.add }));
  const { session, socket } = await next("hello");
  const closed = once(socket, "close");
  (await next("join")).answer("joined");
  const events = await next("events");
  events.answer("position", { position: "p", gap: true });
  events.answer("end", problem("unavailable"));
  await gaps.next();
  assert.equal((await closed)[0], 4000);
  assert.equal((await next("hello")).session, session);
  const resumed = await next("join");
  assert.deepEqual([resumed.resume, resumed.attempt, (await next("events")).from], [true, 2, "p"]);

  resumed.answer("end", problem("not_member"));
  const fresh = await next("join");
  assert.deepEqual([fresh.resume, fresh.request, states.all.some(hasError)], [undefined, {}, false]);
  fresh.answer("joined");
  fresh.answer("end", problem("not_member"));
  await states.next(hasError);
  join(t, room.presence());
  assert.equal(room.presence().state.error?.code, "not_member", "a dismissed member stays out");
});

test("a silent socket is replaced, and its query keeps the digest", async (t) => {
  const { client, hello, next } = await scripted(t);
  hello.heartbeat_ms = 50;
  follow(t, client.actor("echo", "ts-silent").query("Get"));
  for (let live = await next("live"); live.digest !== "d"; live = await next("live")) {
    hello.heartbeat_ms *= 2;
    live.answer("value", { digest: "d", reply: "1" });
  }
});

test("a timer or a heartbeat renews the ticket of an open socket", async (t) => {
  const tickets = [0.1, 3600, 7200].map((exp) => `.${btoa(JSON.stringify({ iat: 0, exp }))}.`);
  let issued = 0;
  const { client, next } = await scripted(t, { token: () => tickets[issued++] });
  join(t, client.actor("room", "a").presence());
  const hellos = [await next("hello"), await next("hello")];
  const later = Date.now() + 3_000_000;
  t.mock.method(Date, "now", () => later);
  hellos[0].answer("heartbeat");
  hellos.push(await next("hello"));
  assert(hellos.every(({ token, socket }, i) => token === tickets[i] && socket === hellos[0].socket));
});

test("a flood of broadcasts keeps the newest, and a join waits for the last departure", async (t) => {
  const { client, sent, next } = await scripted(t);
  const presence = client.actor("room", "a").presence();
  const first = join(t, presence);
  (await next("join")).answer("joined");
  await first.next(isConnected);
  first.leave();
  const second = join(t, presence); // as in React's strict mode

  const now = performance.now();
  const clock = t.mock.method(performance, "now", () => now);
  for (let n = 1; n <= 1000; n++) presence.broadcast("Notice", `${n}`);
  presence.broadcast("Cursor");
  clock.mock.restore();
  await sent.next(({ data }) => data === "1000");
  await sent.next(({ name }) => name === "Cursor");
  assert(sent.all.length < 120);

  second.leave();
  const cancel = await next("cancel");
  join(t, presence);
  const reply = client.actor("room", "a").call("Log");
  (await next("call")).answer("result", { reply: "" });
  await reply;
  cancel.answer("end");
  await next("join");
  const types = sent.all.map(({ type }) => type).filter((type) => type !== "broadcast");
  assert.deepEqual(types, ["hello", "join", "cancel", "call", "join"]);
});

const jwt = (sub: string, exp = 3600) => `.${btoa(JSON.stringify({ sub, iat: 0, exp }))}.`;

test("broadcasts of different names keep their order, and none starves", async (t) => {
  const { client, sent, next } = await scripted(t);
  const presence = client.actor("room", "a").presence();
  const states = join(t, presence);
  (await next("join")).answer("joined");
  await states.next(isConnected);
  let now = performance.now();
  const clock = t.mock.method(performance, "now", () => now);
  for (let n = 1; n <= 1000; n += 2) {
    now++;
    presence.broadcast("Cursor", { text: `${n}` });
    presence.broadcast("Notice", `${n + 1}`);
  }
  clock.mock.restore();
  await sent.next(({ data }) => data === "1000");
  const numbers = sent.all.filter(({ name }) => name).map(({ data }) => Number(Object(data).text ?? data));
  assert.deepEqual(
    numbers,
    [...numbers].sort((a, b) => a - b),
  );
  assert.equal(new Set(numbers.filter((n) => n > 500 && n < 900).map((n) => n % 2)).size, 2);
});

test("a command is not repeated as another user", async (t) => {
  for (const tokens of [[jwt("ann"), jwt("bob")], ["ann's token", "bob's token"].map(btoa)]) {
    const { client, next } = await scripted(t, { token: () => tokens.shift() ?? "" });
    join(t, client.actor("room", "a").presence());
    await next("join");
    const call = client.actor("room", "a").call("Say");
    (await next("call")).answer("close", { ...problem("unauthenticated"), id: undefined });
    await assert.rejects(call, { code: "canceled", outcome: "unknown" });
  }
});

test("a call that waits for a token ends with its user's session", async () => {
  let issue = (_: string) => {};
  const slow = new Promise<string>((resolve) => {
    issue = resolve;
  });
  const client = connect(api, { nodes, timeout, WebSocket, token: () => slow });
  const call = client.actor("counter", "ts-signed-out").call("Add", { delta: 1 });
  await new Promise(setImmediate);
  client.setToken(TOKEN);
  issue(jwt("ann"));
  await assert.rejects(call, { code: "canceled", outcome: "not_run" });
  assert.deepEqual(await client.actor("counter", "ts-signed-out").call("Get"), { value: 0n });
});

test("a query loses its data with its user or its permission", async (t) => {
  const ticket = (path: string) => async () => (await fetch(`${CONTROL}/${path}/3600`)).text();
  for (const socketClass of [WebSocket, false] as const) {
    const client = connect(api, { nodes, timeout, WebSocket: socketClass });
    const states = follow(t, client.actor("counter", "dan/1").query("Get"));
    for (const token of [ticket("ticket/eve"), ticket("room-ticket/dan"), undefined, () => Promise.reject(new Error("down"))]) {
      client.setToken(ticket("ticket/dan"));
      assert.deepEqual((await states.next(isConnected)).data, { value: 0n });
      client.setToken(token);
      assert.equal((await states.next(hasError)).data, undefined);
    }
  }
});

test("a join right after a change of user is the new user's", async (t) => {
  const { client, next } = await scripted(t, { token: jwt("ann") });
  join(t, client.actor("room", "a").presence());
  const closed = once((await next("join")).socket, "close");
  client.setToken(async () => jwt("bob"));
  join(t, client.actor("room", "b").presence());
  const joins = [await next("join"), await next("join")];
  assert.equal((await closed)[0], 1000);
  assert.deepEqual(
    joins.map(({ key, socket }) => [key, socket.readyState]),
    [
      ["a", WebSocket.OPEN],
      ["b", WebSocket.OPEN],
    ],
  );
});

test("a call waits for the position of new events, or they have a gap", async (t) => {
  const { client, next } = await scripted(t);
  const room = client.actor("room", "a");
  for (const isLate of [false, true]) {
    const told = new Recorder<string>();
    t.after(room.events(["state.Leaf"]).subscribe(() => told.add("event"), { onGap: () => told.add("gap") }));
    const events = await next("events");
    const reply = room.call("Log");
    if (!isLate) events.answer("position", { position: "p" });
    (await next("call")).answer("result", { reply: "" });
    await reply;
    events.answer("event", { position: "q", name: "state.Leaf", data: {} });
    assert.equal(await told.next(), isLate ? "gap" : "event");
  }
});

test("a join outlasts a backoff, and a forbidden one is repeated with the next ticket", async (t) => {
  let lifetime = 3600;
  const { client, next } = await scripted(t, { token: () => jwt("ann", lifetime++) });
  const states = join(t, client.actor("room", "a").presence());
  (await next("join")).answer("end", { error: { code: "failed", message: "backing off", retry_after_ms: 1 } });
  const second = await next("join");
  second.answer("end", problem("forbidden"));
  assert.equal((await states.next(hasError)).error?.code, "forbidden");
  const later = Date.now() + 3_000_000;
  t.mock.method(Date, "now", () => later);
  second.answer("heartbeat");
  (await next("join")).answer("joined");
  assert.equal((await states.next(isConnected)).error, undefined);
});

test("the actor gets a changed request, whatever has become of the old one", async (t) => {
  const { client, next } = await scripted(t);
  const room = client.actor("room", "a");
  let states = join(t, room.presence({ text: "rejected" }));
  const change = (text: string) => {
    states.leave();
    states = join(t, room.presence({ text }));
  };
  const expectJoin = async (text: string) => {
    const message = await next("join");
    assert.deepEqual(message.request, { text });
    return message;
  };
  const rejected = await expectJoin("rejected");
  change("under way");
  rejected.answer("end", problem("rejected"));
  const underWay = await expectJoin("under way");
  change("accepted");
  underWay.answer("joined");
  (await next("cancel")).answer("end");
  (await expectJoin("accepted")).answer("joined");
  await states.next(isConnected);

  change("last");
  (await next("cancel")).socket.terminate();
  const resumed = await next("join");
  assert(resumed.resume, "a join would only move the old membership");
  resumed.answer("joined");
  (await next("cancel")).answer("end");
  await expectJoin("last");
});

test("calls use HTTP while a result is overdue", async (t) => {
  const { client, next } = await scripted(t);
  join(t, client.actor("room", "a").presence());
  await next("join");
  const echo = client.actor("echo", "ts-overdue");
  await assert.rejects(echo.call("Get", {}, { timeout: 200 }));
  assert.equal(await echo.call("Set", 7), 7n);
});
