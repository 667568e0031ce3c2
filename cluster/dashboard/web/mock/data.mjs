// Generated indexes, subscriptions and backups. Each function returns the body of a response.

const ago = (seconds) => new Date(Date.now() - seconds * 1000).toISOString();
const markup = `<img src=x onerror=alert(1)>\u202e ${"x".repeat(300)}`;

export const counts = () => [
  { kind: "account", count: 0, precision: "exact" },
  { kind: "counter", count: 1_012_480, precision: "estimate" },
  { kind: "room", count: 203_117, precision: "minimum" },
];

export const indexes = () => [
  { kind: "counter", name: "value", state: "ready", ready_partitions: 64, partitions: 64, built: 0, total: 0 },
  { kind: "counter", name: "owner,due", state: "building", ready_partitions: 12, partitions: 64, built: 410_000, total: 1_000_000 },
  { kind: "room", name: "topic", state: "partial", detail: "the nodes declare different indexes; run the same program on every node", ready_partitions: 20, partitions: 64, built: 0, total: 0 },
];

export function subscriptions() {
  const idle = { kind: "counter", delivered: 120_400, queued: 0, failing: 0, skipped: 0, gaps: 0 };
  const event = { key: markup, type: "counter.Changed", time: ago(400), attempts: 9, error: markup, blocked: 0 };
  const events = [{ ...event, id: "12-40-0-18864a3c5e1f2b00", skipped: false, blocked: 4, next_attempt: ago(-90) }, { ...event, id: "9-7-0-18864a3c5e1f2000", skipped: true }];
  const feed = { ...idle, changes: true, url: "https://mirror.example/", state: "failing", queued: 5, failing: 1 };
  return [
    { ...idle, name: "archive", url: "https://archive.example/events?...", state: "paused", paused: true, gone: true, gaps: 2, oldest_pending: ago(90_000) },
    { ...idle, name: "billing", url: `https://billing.example/${"hooks/".repeat(40)}`, state: "failing", queued: 5, failing: 1, skipped: 1, oldest_pending: ago(400), error: markup, events },
    { ...feed, name: "mirror", events: [{ ...events[0], key: "", type: "(conflict)" }] },
    { ...feed, name: "reports", events: [events[0]] },
    { ...idle, name: "search", url: "https://search.example/", state: "unknown", unavailable: [3, 4] },
  ];
}

export function backups() {
  const location = "s3://backups/shop";
  const list = Array.from({ length: 24 }, (_, i) => {
    const name = `backup-${String(40 - i).padStart(6, "0")}.tar.age`;
    return { number: 40 - i, name, url: `${location}/${name}`, time: ago(4000 + i * 3600), node: "n1", bytes: 4.1e9 - i * 2e6, rows: 9_200_000, took_ms: 131_000, unavailable: i === 2 ? markup : undefined };
  });
  return {
    schedule: { location, every_ms: 3_600_000, recipients: ["age1"], keep: 24, max_age_ms: 0 },
    running: { number: 42, name: "backup-000042.tar.age", node: "n2", started: ago(40), phase: "writing", bytes: 1.2e9 },
    last_good: list[0], backups: list, failures: [{ number: 41, time: ago(300), node: "n1", cause: markup }], failures_in_a_row: 1,
  };
}

const hoursAgo = (hours) => new Date(Date.now() - hours * 3_600_000).toISOString();
const longRelease = `registry.example/shop:${"0123456789".repeat(4)}`;

export function lastDay() {
  const load = (i) => ({ time: hoursAgo(24 - (i + 0.5) / 12), calls_per_s: 9000 + 6000 * Math.sin(i / 46), failed_per_s: 0, p50_ms: 1.2, p99_ms: 6 + (i % 3) });
  const deploys = [{ time: hoursAgo(15), release: "v1.4.0" }, { time: hoursAgo(3), release: longRelease }];
  return { loads: Array.from({ length: 288 }, (_, i) => load(i)), deploys, missing: [] };
}

export function releases() {
  const figures = (turns, failed) => ({ turns, failed, rejected: 12, p50_ms: 0.01, p99_ms: 0.2 });
  return {
    releases: [{ name: longRelease, started: hoursAgo(3), nodes: ["n1"], ...figures(9000, 800) }, { name: "v1.4.0", started: hoursAgo(15), nodes: ["n2"], ...figures(4e8, 0) }],
    old: "v1.4.0",
    new: longRelease,
    methods: [{ kind: "counter", method: "Add", old: figures(4e8, 0), new: figures(9000, 800), change: "fails more" }],
    missing: ["n3"],
  };
}
