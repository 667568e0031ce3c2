// The JSON of the workflow routes. messages/ringmaster/workflow.proto documents the fields.

export type RunStatus = "running" | "parked" | "compensating" | "completed" | "failed" | "canceled" | "timed_out";

/** Packed is a google.protobuf.Any: the fields of a message, and its type. */
export type Packed = { "@type"?: string } & Record<string, unknown>;

export interface RunFailure {
  code: string;
  message: string;
  step: string;
}

export interface Parked {
  code: string;
  reason: string;
  step: string;
  since: string | null;
  retryTime: string | null;
  stack: string;
}

export interface Step {
  id: string;
  name: string;
  type: "task" | "call" | "child" | "sleep" | "signal" | "map" | "first" | "compensate" | "commit";
  status: "open" | "done" | "failed" | "canceled" | "interrupted" | "skipped";
  kind: string;
  key: string;
  method: string;
  query: boolean;
  startTime: string;
  endTime: string | null;
  dueTime: string | null;
  request: Packed | null;
  result: Packed | null;
  failure: RunFailure | null;
  attempts: number;
  winner: string;
  undo: { kind: string; key: string; method: string; request: Packed | null } | null;
  compensates: string;
  cancelSent: boolean;
  items: Items | null;
}

export interface Items {
  total: number;
  started: number;
  done: number;
  failed: number;
  canceled: number;
  firstFailure?: RunFailure | null;
}

export interface Report {
  number: string;
  step: string;
  round: string;
  attempt: number;
  time: string;
  message: Packed;
}

/** Run is the status of a run. Without the permission read-state, lists have only its first four fields. */
export interface Run {
  id: string;
  status: RunStatus;
  ended: boolean;
  startTime: string;
  endTime?: string | null;
  deadline?: string | null;
  version?: number;
  round?: string;
  steps?: number;
  waiting?: Step[];
  result?: Packed | null;
  failure?: RunFailure | null;
  parked?: Parked | null;
  parent?: string;
  signalsUnreceived?: number;
  attributes?: Record<string, string>;
  forkedFrom?: { id: string; step: string; steps: number; copying: boolean } | null;
}

export interface Timeline {
  info: Run;
  input: Packed | null;
  steps: Step[];
  /** offset is the number of steps before these. */
  offset: number;
  nextOffset: number;
  queued: { name: string; time: string }[];
  queuedCount: number;
  signals: string[];
}

export interface Workflow {
  kind: string;
  counts?: Partial<Record<RunStatus, number>>;
  /** more has the statuses whose counts are lower bounds. */
  more?: RunStatus[];
  count_error?: string;
}

export interface RunList {
  runs: Run[];
  next?: string;
}
