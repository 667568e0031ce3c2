// The JSON of the API, as far as the dashboard reads it. docs/reference documents it.

export interface Health {
  verdict: string;
  headline?: string;
  can_lose: number;
  failure_tolerance: string;
  reasons: string[];
  fixes: string[];
  nodes_up: number;
  nodes: number;
  with_master: number;
  fully_copied: number;
  moves_running: number;
  alerts?: Alert[];
  open_states?: OpenState[] | null;
  backup?: BackupSummary;
  findings?: Finding[];
  locked?: { count: number; oldest?: { actor: string; method: string; waits_for: string; waits_for_partition: number; since: string }[] };
}

/** Finding is a line of 'ringmaster status' besides the verdict and the alerts. */
export interface Finding {
  topic: string;
  text: string;
  then?: string;
  since?: string;
  warning?: boolean;
}

/** BackupSummary is what every viewer may know about scheduled backups. */
export interface BackupSummary {
  last_good?: string;
  next_run?: string;
  running?: boolean;
  failures_in_a_row?: number;
  last_failure?: string;
  archive?: { recovery_point?: string; problem?: string };
}

/** OpenState is a state of the cluster that lasts until a command ends it. */
export interface OpenState {
  kind: string;
  text: string;
  since?: string;
  ended_by: string[];
  /** work is what the kind "paused" stops: timers, tasks or subscriptions. */
  work?: string[];
}

export interface Alert {
  name: string;
  message: string;
  fix?: string;
  /** fails_calls marks the alerts that are among the reasons and fixes of the verdict, too. */
  fails_calls?: boolean;
}

export interface Member {
  name: string;
  node_id: string;
  zone: string;
  state: string;
  since?: string;
  standing: string;
  standing_since?: string;
  standing_reason?: string;
  api_address: string;
  version: string;
  release?: string;
  started?: string;
  rtt_ms?: number;
  masters: number;
  copies: number;
  arriving?: number;
  leaving?: number;
  memory_bytes?: number;
  sockets?: number;
  memberships?: number;
  fsync_p99_ms?: number;
  answers?: boolean;
}

export interface Replica {
  node: string;
  role: string;
  up: boolean;
  arriving?: boolean;
  leaving?: boolean;
}

export interface Partition {
  id: number;
  /** group is the first of the partitions that share its log. */
  group?: number;
  master: string;
  term: number;
  state: string;
  replicas: Replica[];
  bytes?: number;
  target?: string[];
  move_reason?: string;
  move_since?: string;
  step?: string;
}

/** PastLoad is what the nodes keep of a load for a day. */
export type PastLoad = Omit<Load, "waiting" | "ok" | "failed"> & Partial<Load>;

export interface Deploy {
  time: string;
  release: string;
}

export interface LastDay {
  loads: PastLoad[];
  deploys: Deploy[];
  missing: string[];
}

export interface Load {
  time: string;
  calls_per_s: number;
  failed_per_s: number;
  /** retryable_per_s counts the answers that ask the caller to try again. Earlier releases lack it. */
  retryable_per_s?: number;
  failed_turns_per_s?: number;
  waiting: number;
  p50_ms: number;
  p99_ms: number;
  ok: number;
  failed: number;
}

export interface Method {
  kind: string;
  method: string;
  query: boolean;
  /** source is absent for the calls of clients. */
  source?: "cluster" | "task";
  calls: number;
  failed: number;
  failed_turns?: number;
  errors?: Record<string, number>;
  calls_per_s: number;
  failed_per_s: number;
  mean_ms: number;
  p50_ms: number;
  p99_ms: number;
  handler_ms?: number;
}

export interface ContendedActor {
  actor: string;
  waits: number;
  waited_ms: number;
  conflicts: number;
}

export interface FailingActor {
  actor: string;
  node: string;
  panics: number;
  overstays: number;
  quarantined: number;
  reason: string;
  stack?: string;
  ago_ms: number;
  rests_ms: number;
}

export type TaskState = "running" | "waiting" | "retrying" | "finishing" | "stuck";

/** Task is a task that has not ended. */
export interface Task {
  id: string;
  actor: string;
  name: string;
  label?: string;
  state: TaskState;
  stopping?: boolean;
  node: string;
  attempt: number;
  failures?: number;
  since: string;
  retry_at?: string;
  last_error?: string;
}

export type TaskCount = { kind: string; name: string } & Partial<Record<TaskState, number>>;

export interface TaskList {
  tasks: Task[];
  total: number;
  counts: TaskCount[];
  unanswered?: string[];
  problem?: string;
}

/** Work is a timer, send or task that keeps failing. */
export interface Work {
  id: string;
  type: string;
  actor: string;
  method: string;
  name?: string;
  request?: unknown;
  attempts: number;
  since: string;
  reason: string;
  needs_program?: boolean;
  behind?: number;
}

export interface WorkList {
  total: number;
  work: Work[];
  /** unanswered are the partitions that the response leaves out, and problem is why. */
  unanswered?: number[];
  problem?: string;
}

export interface WorkResult extends WorkList {
  succeeded?: number;
  discarded?: number;
  failed?: number;
  pending?: number;
  not_found?: string[];
}

export interface Failover {
  node: string;
  started: string;
  partitions: number;
  recovered: number;
  duration_ms: number;
  done: boolean;
}

export interface HistoryEvent {
  time: string;
  type: string;
  level: string;
  partition?: number;
  node?: string;
  text: string;
  /** notable marks recent failures, repairs and deploys. */
  notable?: boolean;
}

/** ListFigures describe the lists of one kind and index. With questions, they describe Go clients' questions to single groups. */
export interface ListFigures {
  kind: string;
  index: string;
  questions?: boolean;
  count: number;
  failed: number;
  per_s: number;
  p50_ms: number;
  p99_ms: number;
}

export interface About {
  node: string;
  node_id: string;
  cluster_id: string;
  version: string;
  chaos: boolean;
  /** secure is absent in earlier releases. */
  secure?: boolean;
  epoch: number;
  partition_count: number;
  replication_factor: number;
  ring_owner: string;
}

/** Lab is set while the page shows a recorded simulation instead of a cluster. */
export interface Lab {
  name: string;
  title: string;
  seed: number;
  steps: { at_ms: number; text: string }[];
  paused?: boolean;
  speed?: number;
}

export interface Snapshot extends About {
  seq: number;
  time: string;
  health: Health;
  members: Member[];
  partitions: Partition[];
  load: Load;
  load_history: Load[];
  rates: number[];
  methods: Method[];
  lists?: ListFigures[];
  failing: FailingActor[];
  contended?: ContendedActor[];
  failover: Failover | null;
  history?: { revision: number; events: HistoryEvent[] };
  lab?: Lab;
}

export type Delta = Partial<Snapshot> & { removed_members?: string[] };

/** Problem is the body of every error response. */
export interface Problem {
  code: string;
  message: string;
  explain?: string;
  rejection?: { code: string; message: string };
  did_you_mean?: string;
  known?: string[];
  retry_after_ms?: number;
  /** sends are the undelivered sends of an actor that was not found. */
  sends?: Send[];
}

export interface Access {
  mode: string;
  name?: string;
  roles?: string[];
  permissions?: string[];
  kinds?: string[] | null;
  methods?: string[] | null;
}

export interface Timer {
  name: string;
  due: string;
  method: string;
  every?: string;
  cron?: string;
  zone?: string;
  missed_max?: number;
  policy?: string;
  request?: unknown;
}

export interface Send {
  to?: string;
  kind?: string;
  key?: string;
  method: string;
  attempts?: number;
  since?: string;
  error?: string;
  request?: unknown;
}

export interface Actor {
  kind: string;
  key: string;
  partition: number;
  version: number;
  behavior_version: number;
  state_bytes: number;
  state?: unknown;
  payload?: string;
  note?: string;
  timers: Timer[];
  buckets: { bucket: string; entries: number; more: boolean }[];
  sends?: Send[];
  sends_total?: number;
  locked?: { method: string; waits_for: string; waits_for_partition: number; since: string; error?: string };
  topics?: Relation[];
  watches?: Relation[];
  watchers?: Relation[];
  members?: { id: string; caller?: string; since: string }[];
}

export interface Relation {
  name: string;
  method: string;
}

export interface Listed {
  key: string;
  version: number;
  state_bytes: number;
  behavior_version: number;
  /** values are those of the index that answered a filter. */
  values?: string[];
  /** note says why a requested state is absent. */
  state?: unknown;
  note?: string;
}

export interface Turn {
  index: number;
  term: number;
  time?: string;
  cause: string;
  method?: string;
  caller?: string;
  from?: string;
  result: string;
  message?: string;
  duration_ms?: number;
  timer?: string;
  reply?: unknown;
  version?: number;
  release?: string;
  events?: number;
  sends?: number;
  tasks?: number;
  interactions?: string[];
  repair?: string;
  transaction?: { id?: string; actors: string[]; forwarded_to?: string };
  changes?: TurnChange[];
  more_changes?: number;
  state?: unknown;
  note?: string;
}

export interface TurnChange {
  action: "created" | "deleted" | "changed" | "added" | "removed" | "set";
  path?: string;
  before?: string;
  after?: string;
}

export interface Turns {
  turns: Turn[];
  log_begins?: { index: number; time?: string };
  next?: number;
}

export interface Field {
  name: string;
  type: string;
  json: string;
  repeated?: boolean;
  map_key?: string;
  message?: string;
  enum?: string;
  oneof?: string;
  optional?: boolean;
  comment?: string;
  well_known?: string;
  go?: string;
}

export interface SchemaMethod {
  name: string;
  query: boolean;
  internal?: boolean;
  request: string;
  reply: string;
  request_well_known?: string;
  go_request?: string;
}

export interface Schema {
  kind: string;
  version: number;
  state: string;
  methods: SchemaMethod[];
  messages: Record<string, { fields: Field[] }>;
  enums: Record<string, string[]>;
}
