// A generated cluster that behaves enough like a real one to develop and test the pages.

const iso = (ms) => new Date(ms).toISOString();

/** random returns a generator that repeats exactly from its seed. */
function random(seed) {
  return () => {
    seed = (seed + 0x6d2b79f5) | 0;
    let t = Math.imul(seed ^ (seed >>> 15), 1 | seed);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296;
  };
}

export class Cluster {
  constructor({ nodes = 3, partitions = 64, groupSize = 8, replicas = 3, port = 45700, seed = 1, chaos = true, lab } = {}) {
    this.draw = random(seed);
    this.seq = 1;
    this.chaos = chaos;
    this.lab = lab;
    this.replicas = Math.min(replicas, nodes);
    this.started = Date.now();
    this.members = Array.from({ length: nodes }, (_, i) => ({
      name: `n${i + 1}`, node_id: `id-${i + 1}`, zone: "abc"[i % 3], state: "alive", since: iso(this.started - 3_600_000), standing: "",
      api_address: `127.0.0.1:${port + i}`, version: "0.1.0", started: iso(this.started - 3_600_000 - i * 70_000), rtt_ms: 0.3 + i * 0.07,
      masters: 0, copies: 0, arriving: 0, leaving: 0, memory_bytes: 48e6 + i * 3.1e6, fsync_p99_ms: 1.2 + (i % 5) * 0.3, answers: true,
      sockets: 400 + i, memberships: 700 + i,
    }));
    this.partitions = Array.from({ length: partitions + 1 }, (_, id) => {
      const first = Math.floor(this.draw() * nodes);
      const list = Array.from({ length: this.replicas }, (_, i) => this.members[(first + i * (1 + (id % Math.max(1, Math.floor(nodes / 3))))) % nodes].name);
      const names = [...new Set(list)];
      for (let i = 0; names.length < this.replicas; i++) if (!names.includes(this.members[i].name)) names.push(this.members[i].name);
      return {
        id, master: names[0], term: 1 + Math.floor(this.draw() * 5), state: "ok", bytes: Math.floor(this.draw() * 4e6),
        replicas: names.map((node, i) => ({ node, role: i ? "slave" : "master", up: true })),
      };
    });
    for (const p of this.partitions.slice(1)) {
      p.group = p.id - ((p.id - 1) % groupSize);
      const { master, term, replicas } = structuredClone(this.partitions[p.group]);
      Object.assign(p, { master, term, replicas });
    }
    this.openStates = [];
    this.weights = this.partitions.map(() => this.draw() ** 3);
    this.history = [];
    this.events = [];
    this.masterships = [];
    this.failover = null;
    this.failing = [
      { actor: "account/‮evil <b>bold</b>", node: "n2", panics: 7, overstays: 0, quarantined: 1, reason: "runtime error: index out of range [3] with length 3", stack: "goroutine 71 [running]:\nexample.com/bank.(*account).Withdraw(0xc000123400, {0x1, 0x2})\n\t/src/bank/account.go:87 +0x1d4\n", ago_ms: 4200, rests_ms: 1600 },
    ];
    const past = [["member-joined", "joined the cluster"], ["standing", "is drained: masterships move away, replicas stay: rolling upgrade"], ["move-settled", "finished moving after 0.8 s"], ["admin", "alice drained n2"]];
    for (let i = 0; i < 24; i++) {
      const [type, text] = past[i % past.length];
      const node = `n${1 + (i % nodes)}`;
      this.event(type, type === "move-settled" ? `partition ${i} ${text}` : type === "admin" ? text : `${node} ${text}`, node, type === "move-settled" ? i : undefined, this.started - (25 - i) * 47_000);
    }
    for (let i = 1800; i > 120; i -= 10) this.load(this.started - i * 1000);
    for (let i = 120; i > 0; i--) this.load(this.started - i * 1000);
    this.count();
    this.changed = new Set();
  }

  event(type, text, node, partition, time = Date.now()) {
    const e = { time: iso(time), type, level: /failed/.test(type) ? "error" : "info", node, partition, text };
    this.events.push(e);
    this.fresh = true;
  }

  latest() {
    return { revision: this.events.length, events: this.events.slice(-50).reverse() };
  }

  count() {
    for (const m of this.members) {
      m.masters = this.partitions.filter((p) => p.master === m.name).length;
      m.copies = this.partitions.filter((p) => p.replicas.some((r) => r.node === m.name)).length;
    }
  }

  load(time) {
    const wave = 1 + 0.2 * Math.sin(time / 9000) + 0.1 * this.draw();
    const down = this.partitions.filter((p) => !p.master).length / this.partitions.length;
    const total = 4200 * wave * (1 - down);
    const l = { time: iso(time), calls_per_s: total + 4200 * down, failed_per_s: this.draw() < 0.1 ? 3 : 0, retryable_per_s: 4200 * down, waiting: Math.round(3 + 900 * down), p50_ms: 0.9 * wave, p99_ms: 3.1 * wave + this.draw() + 400 * down, ok: 1e6, failed: 12 };
    this.history.push(l);
    if (this.history.length > 2000) this.history.shift();
    return l;
  }

  rates() {
    const total = this.history.at(-1).calls_per_s;
    const sum = this.weights.reduce((a, b) => a + b, 0);
    return this.partitions.map((p, i) => (p.master ? Math.round((100 * total * this.weights[i] * (0.9 + 0.2 * this.draw())) / sum) / 100 : 0));
  }

  health() {
    const up = this.members.filter((m) => m.state === "alive").length;
    const served = this.partitions.filter((p) => p.master).length;
    const full = this.partitions.filter((p) => p.replicas.every((r) => r.up)).length;
    const down = this.members.filter((m) => m.state !== "alive").map((m) => m.name);
    const n = this.partitions.length;
    const all = (k) => (k === n ? `all ${n}` : `${k} of ${n}`);
    return {
      verdict: down.length === 0 ? "HEALTHY" : served ? "DEGRADED" : "UNAVAILABLE",
      headline: `${up} of ${this.members.length} nodes up, ${all(served)} partitions have a master, ${all(full)} have all replicas`,
      can_lose: down.length ? 0 : 1, failure_tolerance: down.length ? "none" : "any 1 node",
      reasons: down.map((name) => `${name} is not reachable; its replicas are rebuilt on other nodes in 9 min`),
      fixes: down.map((name) => `start ${name} again; its data is intact`),
      nodes_up: up, nodes: this.members.length, with_master: served, fully_copied: full, moves_running: 0, open_states: this.openStates,
      backup: { last_good: iso(this.started - 4_000_000), running: true, failures_in_a_row: 1 },
    };
  }

  methods() {
    const list = [["counter", "Add", false], ["counter", "Get", true], ["account", "Withdraw", false], ["account", "Transfer", false], ["room", "Post", false], ["room", "Join", false], ["lock", "Acquire", false]];
    return list.map(([kind, method, query], i) => ({
      kind, method, query, calls: 912_345 - i * 113_217, failed: i === 2 ? 412 : 0, errors: i === 2 ? { rejected: 400, failed: 12 } : {},
      calls_per_s: 2100 / (i + 1), failed_per_s: i === 2 ? 1.5 : 0, mean_ms: 1.1, p50_ms: 0.8 + i * 0.2, p99_ms: 3 + i * 2.5, handler_ms: 0.05,
    })).sort((a, b) => b.p99_ms - a.p99_ms);
  }

  about(node) {
    const m = this.members.find((x) => x.name === node);
    return { node, node_id: m.node_id, cluster_id: "mock", version: "0.1.0", chaos: this.chaos, epoch: 12, partition_count: this.partitions.length - 1, replication_factor: this.replicas, ring_owner: this.partitions[0].master };
  }

  snapshot(node) {
    return {
      seq: this.seq, time: iso(Date.now()), ...this.about(node), health: this.health(), members: this.members, partitions: this.partitions, load: this.history.at(-1),
      load_history: this.history, rates: this.rates(), methods: this.methods(), failing: this.failing, failover: this.failover, history: this.latest(), lab: this.lab,
    };
  }

  /** delta returns what changed since the last call. busy changes a tenth of the partitions, too. */
  delta(busy) {
    this.seq++;
    const d = { seq: this.seq, time: iso(Date.now()), rates: this.rates() };
    if (Date.now() - Date.parse(this.history.at(-1).time) >= 1000) d.load = this.load(Date.now());
    if (busy) {
      for (let i = 0; i < this.partitions.length / 10; i++) {
        const p = this.partitions[1 + Math.floor(this.draw() * (this.partitions.length - 1))];
        if (!p.master) continue;
        p.state = ["ok", "ok", "behind", "moving"][Math.floor(this.draw() * 4)];
        p.bytes += 1000;
        this.changed.add(p.id);
      }
    }
    if (this.changed.size > 0) {
      d.partitions = [...this.changed].map((id) => this.partitions[id]);
      this.changed.clear();
    }
    if (this.fresh) {
      d.history = this.latest();
      d.members = this.members;
      d.health = this.health();
      d.failover = this.failover;
    }
    this.fresh = false;
    return d;
  }

  /** stop fails a node. Its partitions get new masters one after the other. */
  stop(name) {
    const m = this.members.find((x) => x.name === name);
    if (!m || m.state !== "alive") return;
    m.state = "failed";
    m.since = iso(Date.now());
    const lost = this.partitions.filter((p) => p.master === name);
    for (const p of this.partitions) {
      const r = p.replicas.find((x) => x.node === name);
      if (!r) continue;
      r.up = false;
      r.role = "slave";
      p.state = p.master === name ? "no master" : "copy missing";
      this.changed.add(p.id);
    }
    const began = Date.now();
    this.failover = { node: name, started: iso(began), partitions: lost.length, recovered: 0, duration_ms: 0, done: lost.length === 0 };
    for (const p of lost) {
      p.master = "";
      this.masterships.push({ time: iso(began), partition: p.id, from: name, to: "" });
    }
    this.event("member-failed", `${name} does not answer; its ${lost.length} partitions elect new masters`, name);
    this.count();
    lost.forEach((p, i) => setTimeout(() => {
      const next = p.replicas.find((r) => r.up);
      if (!next) {
        p.state = "no majority";
      } else {
        p.master = next.node;
        next.role = "master";
        p.state = "copy missing";
        p.term++;
        this.masterships.push({ time: iso(Date.now()), partition: p.id, from: "", to: next.node });
      }
      this.changed.add(p.id);
      this.failover.recovered++;
      this.failover.duration_ms = Date.now() - began;
      this.failover.done = this.failover.recovered === lost.length;
      if (this.failover.done) this.event("masters-elected", `all ${lost.length} partitions of ${name} have a new master after ${this.failover.duration_ms} ms`, name);
      this.count();
    }, 350 + i * 12));
  }

  /** start brings a node back. */
  start(name) {
    const m = this.members.find((x) => x.name === name);
    if (!m || m.state === "alive") return;
    m.state = "alive";
    for (const p of this.partitions) {
      const r = p.replicas.find((x) => x.node === name);
      if (!r) continue;
      r.up = true;
      if (!p.master) p.master = name;
      p.state = p.replicas.every((x) => x.up) ? "ok" : "copy missing";
      this.changed.add(p.id);
    }
    this.event("member-returned", `${name} is back`, name);
    this.count();
  }
}
