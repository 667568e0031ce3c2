// The state of the cluster, kept current by one event stream.
import { batch, computed, signal } from "@preact/signals";
import { ApiError, access, base, changeUser, get, onUserChange, prefix, readOnly, signIn } from "./api";
import { time } from "./format";
import { Silence, type Source, events, resumed } from "./sse";
import { announce } from "./tabs";
import type { About, Access, ContendedActor, Delta, Failover, FailingActor, Health, Lab, ListFigures, Load, Member, Method, Partition, Snapshot } from "./types";

export const about = signal<About | undefined>(undefined);
export const health = signal<Health | undefined>(undefined);
export const members = signal<Member[]>([]);
export const partitions = signal<Partition[]>([]);
export const load = signal<Load | undefined>(undefined);
export const loadHistory = signal<Load[]>([]);
export const rates = signal<number[]>([]);
export const methods = signal<Method[]>([]);
export const lists = signal<ListFigures[]>([]);
export const contended = signal<ContendedActor[]>([]);
export const failing = signal<FailingActor[]>([]);
export const failover = signal<Failover | null>(null);
export const lab = signal<Lab | undefined>(undefined);
export const latest = signal<Snapshot["history"]>(undefined);

/** pausedWork is set while timers, tasks or subscriptions are paused in the whole cluster. */
export const pausedWork = computed(() => health.value?.open_states?.find((s) => s.kind === "paused"));

/** ownerAnswers is false while the stream lacks what only the ring owner knows, such as the state of backups. */
export const ownerAnswers = computed(() => members.value.some((m) => m.name === about.value?.ring_owner && m.answers));

/** Link is the connection to the cluster, for the status bar. */
export type Link =
  | { state: "connecting" }
  | { state: "live" }
  /** The node stopped answering, and another one is being tried. */
  | { state: "lost"; node: string; why: string; trying: string }
  /** The node rejected the request, for example because a role is missing. */
  | { state: "refused"; why: string; explain?: string };
export const link = signal<Link>({ state: "connecting" });

/** moved is set while the page shows the cluster through another node than its own. */
export const moved = signal<{ from: string; to: string; at: number } | undefined>(undefined);

/** now ticks once a second, for relative times. */
export const now = signal(time.now());
setInterval(() => {
  if (!document.hidden) now.value = time.now();
}, 1000);

/** historyMs is how much of the stream the charts keep. */
const historyMs = 3_600_000;

/** apply merges a snapshot or a delta into the state. */
export function apply(d: Delta, whole: boolean) {
  batch(() => {
    if (d.time) time.ahead = Date.parse(d.time) - Date.now();
    if (whole || d.lab) {
      lab.value = d.lab;
      readOnly.value = d.lab !== undefined;
    }
    if (whole || "epoch" in d || "ring_owner" in d || "chaos" in d) {
      const { node, node_id, cluster_id, version, chaos, secure, epoch, partition_count, replication_factor, ring_owner } = { ...about.value, ...d } as About;
      about.value = { node, node_id, cluster_id, version, chaos, secure, epoch, partition_count, replication_factor, ring_owner };
    }
    if (whole || d.health) health.value = d.health;
    if (whole) members.value = sorted(d.members ?? []);
    else if (d.members || d.removed_members) {
      const changed = new Set(d.members?.map((m) => m.node_id));
      const gone = new Set(d.removed_members);
      members.value = sorted([...members.value.filter((m) => !changed.has(m.node_id) && !gone.has(m.node_id)), ...(d.members ?? [])]);
    }
    if (whole) partitions.value = d.partitions ?? [];
    else if (d.partitions) {
      const list = partitions.value.slice();
      for (const p of d.partitions) list[p.id] = p;
      partitions.value = list;
    }
    if (whole || d.load) load.value = d.load;
    if (whole) loadHistory.value = d.load_history ?? [];
    else if (d.load) {
      const from = Date.parse(d.load.time) - historyMs;
      const first = loadHistory.value.findIndex((l) => Date.parse(l.time) >= from);
      loadHistory.value = first < 0 ? [d.load] : [...loadHistory.value.slice(first), d.load];
    }
    if (whole || d.rates) rates.value = d.rates ?? [];
    if (whole || d.methods) methods.value = d.methods ?? [];
    if (whole || d.lists) lists.value = d.lists ?? [];
    if (whole || d.contended) contended.value = d.contended ?? [];
    if (whole || d.failing) failing.value = d.failing ?? [];
    if (whole || d.failover !== undefined) failover.value = d.failover ?? null;
    if (d.history) latest.value = d.history;
  });
}

/** forget drops all that the stream has brought. */
function forget() {
  batch(() => {
    apply({}, true);
    about.value = latest.value = undefined;
  });
}
onUserChange(forget);

const sorted = (list: Member[]) => list.sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));

/** originOf is the origin of a member's API, with the scheme of this page. */
export const originOf = (m: Member) => `${location.protocol}//${m.api_address}`;

/** node is the name of the node that the page reads from. */
export const node = computed(() => about.value?.node ?? location.host);

// The node sends at least a comment every two seconds.
const silenceMax = 6000;
const pause = (ms: number) => new Promise((done) => setTimeout(done, ms));

let restart = new AbortController();

/** reconnect starts the stream again, for example after a sign-in. */
export function reconnect(origin = base.value) {
  batch(() => {
    base.value = origin;
    if (link.value.state === "refused") link.value = { state: "connecting" };
  });
  restart.abort();
}

/** run keeps the stream open, on whichever node answers. */
export async function run(): Promise<never> {
  announce();
  signIn.subscribe((why) => {
    if (why === undefined) return;
    link.value = { state: "refused", why };
    restart.abort();
  });
  const source: Source = { request: (last) => resumed("/v1/dashboard/watch", base.value)(last), last: "", silenceMax };
  let failures = 0;
  for (;;) {
    restart = new AbortController();
    const { signal } = restart;
    const from = base.value;
    try {
      if (link.value.state === "refused") await new Promise((_, stop) => signal.addEventListener("abort", stop, { once: true }));
      await follow(source, signal, () => (failures = 0));
    } catch (error) {
      if (signal.aborted) source.last = "";
      else if (error instanceof ApiError && error.refused) {
        forget();
        link.value = { state: "refused", why: error.message, explain: error.problem.explain };
      } else {
        await elsewhere(error instanceof Silence ? "stopped answering" : "does not answer", ++failures);
        if (base.value !== from) source.last = "";
      }
    }
  }
}

/** follow reads the stream until it ends. The user's rights come first, so that no page asks for what it may not have. */
async function follow(source: Source, signal: AbortSignal, received: () => void) {
  const rights = await rightsOfUser(signal);
  if (access.value && JSON.stringify(rights) !== JSON.stringify(access.value)) changeUser();
  access.value = rights;
  if (!about.value) source.last = ""; // deltas need their snapshot
  let first = true;
  for await (const e of events(source, signal)) {
    if (e.type !== "snapshot" && e.type !== "delta") continue;
    batch(() => {
      apply(JSON.parse(e.data), e.type === "snapshot");
      if (first) connected();
    });
    first = false;
    received();
  }
  if (first) throw new ApiError(0, { code: "ended", message: `${node.value} ended the stream` });
}

async function rightsOfUser(signal: AbortSignal): Promise<Access> {
  const patience = AbortSignal.timeout(silenceMax);
  try {
    return await get<Access>("/v1/access", { signal: AbortSignal.any([signal, patience]) });
  } catch (error) {
    if (error instanceof SyntaxError || (error instanceof ApiError && error.status === 404)) return { mode: "open" }; // a lab has no such route
    throw patience.aborted ? new Silence() : error;
  }
}

/** home is the node that the page's own origin has led to. */
let home = "";

function connected() {
  if (!base.value) home = node.value;
  moved.value = base.value ? { from: home, to: node.value, at: moved.value?.at ?? time.now() } : undefined;
  link.value = { state: "live" };
}

/** elsewhere chooses the node for the next attempt: the same one once more, then the others in turn. */
async function elsewhere(why: string, failures: number) {
  const own = (m: Member) => (base.value ? originOf(m) === base.value : m.node_id === about.value?.node_id);
  const others = members.value.filter((m) => m.api_address && m.state !== "left" && !own(m));
  others.sort((a, b) => Number(b.state === "alive") - Number(a.state === "alive"));
  const lost = link.value.state === "lost" ? link.value.node : node.value;
  // A connection can break without a failed node, so the first retry goes to the same one.
  // The page's own origin has a turn too, and below a prefix every turn: it may be a proxy, whose
  // pages the members reject.
  const turn = failures > 1 && !prefix ? (failures - 2) % (others.length + 1) : undefined;
  const next = turn === undefined ? undefined : others[turn];
  link.value = { state: "lost", node: lost, why, trying: next?.name ?? lost };
  if (turn !== undefined) {
    // The page's own node is reached without a cross-origin request.
    base.value = !next || next.name === home || originOf(next) === location.origin ? "" : originOf(next);
  }
  await pause(failures < 3 ? 100 : Math.min(250 * failures, 3000));
}
