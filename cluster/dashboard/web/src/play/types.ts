// The requests and replies of Go's package playground, which documents the fields.
import type { Level } from "../parts";

export interface Request {
  link: string;
  tick: number;
  do?: string;
  solve?: boolean;
}

export interface Reply {
  error?: string;
  command?: string;
  link: string;
  end: number;
  shown: string;
  frame: Frame;
  sentences: Sentence[];
  differs: boolean;
  challenges: Challenge[];
  challenge: number;
  nodes_max: number;
  replicas: number;
}

export interface Frame {
  tick: number;
  nodes: Node[];
  partitions: Partition[];
  writes: { acknowledged: number; stored: number; lost: number; twice: number };
  waiting: number;
  call?: Call;
  violated?: string[];
  verdict?: string;
  fresh_start?: string;
  outage?: string;
  trace: string;
  last: boolean;
}

export interface Node {
  name: string;
  running: boolean;
  paused: boolean;
  isolated: boolean;
  masters?: number[];
  replaced?: number[];
}

export interface Partition {
  id: number;
  state: string;
  master: string;
  replicas: { node: string; up: boolean }[];
  target?: string[];
}

export interface Call {
  tick: number;
  hops?: Hop[];
  done: boolean;
}

export interface Hop {
  from?: string[];
  to: string[];
  text: string;
}

export interface Sentence {
  tick: number;
  tone: Level;
  text: string;
}

export interface Challenge {
  title: string;
  goal: string;
  hint: string;
  start: string;
}

/** Engine describes the site's WebAssembly: the names of its files, its compressed size, and Ringmaster's version. */
export interface Engine {
  worker: string;
  wasm: string;
  bytes: number;
  release: string;
}

/** FromWorker is what the worker posts: its progress, and then the reply to each request. */
export type FromWorker = { loaded: number } | { reply: string } | { failure: string; cause: Cause };

/** Cause is what has made the simulator fail. */
export type Cause = "download" | "browser" | "program";
