// Serves the dashboard with a generated cluster:
//
//   npm run mock -- --nodes 50 --partitions 1024 --busy --port 45700
//
// Each node of the first five has its own port. --busy sends ten updates per second.
// --token T requires a token. Chaos actions work.
import { createServer } from "node:http";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { bundle } from "../build.mjs";
import { Cluster } from "./cluster.mjs";
import * as data from "./data.mjs";

const types = { html: "text/html; charset=utf-8", js: "text/javascript", css: "text/css", txt: "text/plain; charset=utf-8" };

const schema = {
  version: 1, state: "examples.Everything",
  methods: [
    { name: "Add", query: false, request: "examples.AddRequest", reply: "examples.AddReply", go_request: "counterpb.AddRequest" },
    { name: "Get", query: true, request: "examples.GetRequest", reply: "examples.AddReply", go_request: "counterpb.GetRequest" },
    { name: "Configure", query: false, request: "examples.Everything", reply: "examples.AddReply", go_request: "counterpb.Everything" },
  ],
  messages: {
    "examples.AddRequest": { fields: [{ name: "delta", type: "int64", json: "string", comment: "Added to the value." }] },
    "examples.GetRequest": { fields: [] },
    "examples.AddReply": { fields: [{ name: "value", type: "int64", json: "string" }] },
    "examples.Part": { fields: [{ name: "label", type: "string", json: "string" }, { name: "part", type: "message", json: "object", message: "examples.Part" }] },
    "examples.Everything": {
      fields: [
        { name: "title", type: "string", json: "string" },
        { name: "enabled", type: "bool", json: "boolean" },
        { name: "color", type: "enum", json: "string", enum: "examples.Color" },
        { name: "tags", type: "string", json: "string", repeated: true },
        { name: "limits", type: "int32", json: "number", map_key: "string" },
        { name: "part", type: "message", json: "object", message: "examples.Part" },
        { name: "email", type: "string", json: "string", oneof: "contact" },
        { name: "phone", type: "string", json: "string", oneof: "contact" },
        { name: "due", type: "message", json: "string", message: "google.protobuf.Timestamp", well_known: "timestamp" },
        { name: "extra", type: "message", json: "object", message: "google.protobuf.Struct", well_known: "struct" },
        { name: "note", type: "string", json: "string", optional: true },
      ],
    },
  },
  enums: { "examples.Color": ["COLOR_UNSPECIFIED", "COLOR_RED", "COLOR_GREEN"] },
};

// Keys that would break a careless page.
const keys = ["alice", "bob", "<img src=x onerror=alert(1)>", "مرحبا/بالعالم", "two\nlines", "user-\u202egnp.exe", `long-${"x".repeat(4091)}`, "a/b c%2F?#"];

/** listen starts the nodes and returns a function that ends them. */
export async function listen({ port = 45700, busy = false, token = "", permissions = ["view", "operate", "admin"], ...options } = {}) {
  const files = await bundle();
  const cluster = new Cluster({ port, ...options });
  const counters = new Map([["alice", 41]]);
  const streams = new Set();
  const served = cluster.members.slice(0, 5);
  const origins = served.map((_, i) => `http://127.0.0.1:${port + i}`);

  const answer = (res, status, value, headers = {}) => {
    res.writeHead(status, { "Content-Type": "application/json", "Cache-Control": "no-store", ...headers });
    res.end(JSON.stringify(value));
  };
  const problem = (res, status, code, message) => answer(res, status, { code, message, explain: "RM-0102" });

  const serve = async (node, req, res) => {
    const url = new URL(req.url, "http://mock");
    const { origin } = req.headers;
    if (origin && origins.includes(origin)) {
      res.setHeader("Access-Control-Allow-Origin", origin);
      res.setHeader("Access-Control-Allow-Credentials", "true");
      res.setHeader("Access-Control-Allow-Headers", "authorization, content-type, last-event-id, idempotency-key");
      res.setHeader("Access-Control-Allow-Methods", "GET, POST, DELETE");
      res.setHeader("Access-Control-Expose-Headers", "Actor-Node, Actor-Version");
    }
    if (req.method === "OPTIONS") return res.writeHead(204).end();
    let body = "";
    for await (const part of req) body += part;
    if (!url.pathname.startsWith("/v1/")) return page(url.pathname, res);
    if (token && req.headers.authorization !== `Bearer ${token}`) return problem(res, 401, "unauthenticated", req.headers.authorization ? "the token is not valid" : "a token is required");
    const [, , first, second, third, fourth] = url.pathname.split("/").map(decodeURIComponent);
    const member = cluster.members.find((m) => m.name === second || m.name === third);
    if (first === "dashboard") {
      res.writeHead(200, { "Content-Type": "text/event-stream", "Cache-Control": "no-store" });
      const send = (type, data) => res.write(`id: ${data.seq}\nevent: ${type}\ndata: ${JSON.stringify(data)}\n\n`);
      send("snapshot", cluster.snapshot(node.name));
      const stream = { res, send };
      streams.add(stream);
      return res.on("close", () => streams.delete(stream));
    }
    if (first === "lab") return answer(res, 200, {});
    if (first === "access") return answer(res, 200, token ? { mode: "roles", name: "alice", roles: ["admin"], permissions } : { mode: "open" });
    if (first === "kinds") return answer(res, 200, { node: node.name, kinds: ["account", "counter", "room"].map((kind) => ({ kind, version: 1, state: "", methods: [], tasks: ["Charge"] })) });
    const ofKind = (list) => list.filter((x) => x.kind === (url.searchParams.get("kind") ?? x.kind));
    if (first === "counts") return answer(res, 200, { counts: ofKind(data.counts()) });
    if (first === "indexes") return answer(res, 200, { indexes: ofKind(data.indexes()) });
    if (first === "subscriptions") return answer(res, 200, second ? data.subscriptions().find((s) => s.name === url.searchParams.get("name")) : { subscriptions: data.subscriptions() });
    if (first === "load") return answer(res, 200, data.lastDay());
    if (first === "releases") return answer(res, 200, data.releases());
    if (first === "backups") return answer(res, 200, data.backups());
    if (first === "schema") return answer(res, 200, { kind: url.searchParams.get("kind"), ...schema });
    if (first === "masterships") return answer(res, 200, { node: node.name, changes: cluster.masterships.filter((c) => c.time >= (url.searchParams.get("since") ?? "")) });
    if (first === "history") {
      const q = url.searchParams;
      const events = cluster.events.filter((e) => (!q.get("type") || e.type.startsWith(q.get("type"))) && (!q.get("node") || e.node === q.get("node")) && (!q.get("partition") || String(e.partition) === q.get("partition")));
      return answer(res, 200, { node: node.name, events: events.reverse(), notes: [], more: false });
    }
    if ((first === "members" || (first === "chaos" && fourth)) && req.method === "GET") {
      return answer(res, 200, { stake: `Calls to the actors on ${member.name} wait for some milliseconds; none fails.`, command: `ringmaster node ${third} ${member.name}` });
    }
    if (first === "members" && req.method === "POST") {
      member.standing = { drain: "drained", decommission: "leaving" }[third] ?? "";
      cluster.event("standing", `${member.name} is ${member.standing || "back in service"}: requested in the dashboard`, member.name);
      return answer(res, 200, { message: `${member.name} is being drained: its ${member.masters} masterships move to other nodes. To undo: ringmaster node undrain ${member.name}` });
    }
    if (first === "chaos" && req.method === "GET" && !third) return answer(res, 200, { nodes: cluster.members.map((m) => ({ node: m.name, fault: m.fault ?? "" })) });
    if (first === "chaos" && req.method === "POST") {
      if (fourth === "heal") cluster.start(third);
      else cluster.stop(third);
      member.fault = { stop: "stopped", pause: "paused", isolate: "isolated", slow: "slow" }[fourth] ?? "";
      return answer(res, 200, { message: `${third}: ${member.fault || "healed"}` });
    }
    if (first === "workflows") return answer(res, 200, { node: node.name, workflows: [] });
    if (first === "topics") return topics(res, url);
    if (first === "tasks") return tasks(res, url);
    if (first === "failing") return failing(res, url, second);
    if (first === "actors") return actors(res, req, url, { kind: second, key: third, method: fourth, body });
    return problem(res, 404, "not_found", `there is nothing at ${url.pathname}`);
  };

  let work = keys.map((key, i) => ({ id: `${i + 1}-0a1b2c3d4e5f`, type: ["timer", "send", "task"][i % 3], actor: `counter/${key}`, method: "Add", name: key, request: { delta: "1" }, attempts: 8, since: iso(), reason: `no account ${key}` }));
  const failing = (res, url, action) => {
    const q = url.searchParams;
    const chosen = work.filter((w) => (!q.has("id") || q.getAll("id").includes(w.id)) && (!q.has("key") || w.actor === `counter/${q.get("key")}`));
    if (action === "discard") work = work.filter((w) => !chosen.includes(w));
    const counts = { retry: { failed: chosen.length }, discard: { discarded: chosen.length } }[action];
    const left = chosen.filter((w) => work.includes(w));
    return answer(res, 200, { total: left.length, work: left, ...counts });
  };

  const states = ["running", "retrying", "waiting", "finishing"];
  const open = keys.map((key, i) => {
    const state = states[i % states.length];
    const retry = state === "retrying" && { attempt: 3, failures: 3, retry_at: new Date(Date.now() + 3_600_000).toISOString(), last_error: `the provider refuses ${key}` };
    return { id: `task-${i}`, actor: `counter/${key}`, name: i % 3 ? "Charge" : "Notify", label: i % 5 ? undefined : key, state, node: `n${(i % 3) + 1}`, attempt: state === "waiting" ? 0 : 1, since: iso(), ...retry };
  });
  const topics = (res, url) => {
    const topic = { name: "news/orders", subscribers: 2, behind: 2, published: 5200, stored: 1100, full: true };
    const subscribers = [{ actor: "counter/bob", method: "Hear", lag: 1100, lag_ms: 93_000 }, { actor: "counter/alice", method: "Hear", lag: 1024, lag_ms: 81_000 }];
    return answer(res, 200, { topics: [topic], total: 1, subscribers: url.searchParams.get("name") === topic.name ? subscribers : undefined });
  };

  const tasks = (res, url) => {
    const fits = (name, value) => (url.searchParams.get(name) ?? value) === value;
    const list = open.filter((t) => fits("kind", "counter") && fits("key", t.actor.slice("counter/".length)) && fits("name", t.name) && fits("state", t.state));
    const counts = [...new Set(list.map((t) => t.name))].sort().map((name) => ({ kind: "counter", name, ...Object.fromEntries(states.map((s) => [s, list.filter((t) => t.name === name && t.state === s).length])) }));
    return answer(res, 200, { tasks: list.slice(0, 100), total: list.length, counts });
  };

  const actors = (res, req, url, { kind, key, method, body }) => {
    if (key === undefined) {
      const prefix = url.searchParams.get("prefix") ?? "";
      const index = url.searchParams.has("where") ? "owner,due" : undefined;
      const list = keys.filter((k) => k.startsWith(prefix)).map((k, i) => ({ key: k, version: 12 + i, state_bytes: 40 + i, behavior_version: 1, values: index && [k, iso()], state: { owner: k } }));
      const next = prefix || url.searchParams.has("after") ? "" : "more";
      return answer(res, 200, url.searchParams.has("count") ? { count: 1_000_003 } : { kind, actors: list, next, index });
    }
    if (method === "watch") {
      res.writeHead(200, { "Content-Type": "text/event-stream" });
      return res.write(`id: 1\nevent: room.Post\ndata: ${JSON.stringify({ kind, key, type: "room.Post", time: iso(), event: { author: "ann", text: "<b>hello</b>" } })}\n\n`);
    }
    if (method === "history") {
      const turns = Array.from({ length: 12 }, (_, i) => ({ index: 900 - i, term: 3, time: new Date(Date.now() - i * 5300).toISOString(), cause: i % 4 ? "call" : "timer", method: "Add", caller: "10.0.0.7", result: i === 3 ? "rejected" : "ok", message: i === 3 ? "the balance is too low" : "", duration_ms: 0.21 + i / 10, reply: { value: String(40 - i) }, version: 40 - i, events: i % 3, sends: 0, changes: i === 3 ? [] : [{ action: "changed", path: "value", before: String(39 - i), after: String(40 - i) }], state: { value: String(40 - i) } }));
      const transaction = { id: "5be1c07a93d4", actors: [`${kind}/${key}`, "account/bob"], forwarded_to: "account/bob" };
      if (key === "bob") turns.unshift({ index: 900, term: 3, time: iso(), cause: "call", method: "Pay", result: "prepared", message: "waits for account/bob", transaction });
      return answer(res, 200, { turns, log_begins: { index: 812, time: new Date(Date.now() - 7e5).toISOString() } });
    }
    if (method) {
      const value = (counters.get(key) ?? 0) + Number(JSON.parse(body || "{}").delta ?? 0);
      if (Number.isNaN(value)) return problem(res, 400, "invalid", `the request is not an AddRequest: invalid value for int64 field delta: ${JSON.stringify(JSON.parse(body).delta)}`);
      counters.set(key, value);
      return answer(res, 200, { value: String(value) }, { "Actor-Node": "n2", "Actor-Version": "43" });
    }
    if (!counters.has(key) && !keys.includes(key)) return problem(res, 404, "not_found", `there is no ${kind} with this key`);
    return answer(res, 200, {
      kind, key, partition: 29, version: 42, behavior_version: 1, state_bytes: 64, state: { value: String(counters.get(key) ?? 0), note: "<script>alert(1)</script>" },
      timers: [{ name: "reminder", due: new Date(Date.now() + 6e4).toISOString(), method: "Remind", every: "1m0s" }],
      buckets: [{ bucket: "orders", entries: 1200, more: true }, { bucket: "~watched", entries: 140, more: false }],
      topics: [{ name: "news/orders", method: "Hear" }], watches: [{ name: "counter/alice", method: "Noticed" }], watchers: [{ name: "counter/bob", method: "Noticed" }],
      members: [{ id: "5QJ2K7XW", caller: "<b>ann</b>", since: iso() }],
      sends: [{ to: "account/bob", method: "Deposit", attempts: 3, since: iso(), error: "n3 is unreachable" }],
      locked: key === "bob" ? { method: "Pay", waits_for: "account/bob", waits_for_partition: 12, since: iso(), error: "partition 12 has no majority" } : undefined,
    });
  };

  const page = (path, res) => {
    const name = path.startsWith("/assets/") ? path.slice(1) : "index.html";
    const content = files.get(name);
    if (!content) return res.writeHead(404).end("not found");
    res.writeHead(200, { "Content-Type": types[name.split(".").pop()], "Content-Security-Policy": `default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self' ${origins.join(" ")}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'` });
    return res.end(content);
  };

  const servers = await Promise.all(
    served.map(async (node, i) => {
      const server = createServer((req, res) => serve(node, req, res).catch((error) => problem(res, 500, "internal", String(error))));
      await new Promise((done) => server.listen(port + i, "127.0.0.1", done));
      return server;
    }),
  );
  const timer = setInterval(() => {
    if (streams.size === 0) return;
    const d = cluster.delta(busy);
    for (const s of streams) s.send("delta", d);
    for (const w of waiting) if (cluster.seq >= w.seq) w.done();
  }, busy ? 100 : 500);
  const waiting = [];
  const updated = (more) => new Promise((done) => waiting.push({ seq: cluster.seq + more, done }));
  const stop = (i) => {
    servers[i].close();
    servers[i].closeAllConnections();
  };
  return { cluster, origins, stop, updated, end: () => { clearInterval(timer); for (const i of servers.keys()) stop(i); } };
}

const iso = () => new Date().toISOString();

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const { values } = parseArgs({ options: { nodes: { type: "string" }, partitions: { type: "string" }, port: { type: "string" }, token: { type: "string" }, busy: { type: "boolean" } } });
  const { origins } = await listen({
    nodes: Number(values.nodes ?? 3), partitions: Number(values.partitions ?? 64), port: Number(values.port ?? 45700), token: values.token, busy: values.busy,
  });
  console.log(`dashboard of a generated cluster: ${origins[0]}`);
}
