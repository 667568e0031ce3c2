// Requests to a node. The page starts with the node that served it. After that node fails,
// all requests go to another member.
import { signal } from "@preact/signals";
import type { Access, Problem } from "./types";

const tokenKey = "ringmaster-token";

/** prefix is the path below which a proxy serves the node, such as "/rm"; usually empty. The script is in its folder assets. */
export const prefix = new URL("..", import.meta.url).pathname.slice(0, -1);

/** base is the origin of the node in use; empty for the one that served the page. */
export const base = signal("");
/** signIn is why the node requests a token; undefined if it does not. */
export const signIn = signal<string | undefined>(undefined);
export const access = signal<Access | undefined>(undefined);

const stored = () => {
  try {
    return sessionStorage.getItem(tokenKey) ?? "";
  } catch {
    return ""; // the browser blocks storage
  }
};
export const token = signal(stored());

export function setToken(text: string) {
  // People paste tokens with their scheme and line ends.
  const clean = text.replace(/^\s*bearer\s+/i, "").replace(/\s+/g, "");
  token.value = clean;
  try {
    if (clean) sessionStorage.setItem(tokenKey, clean);
    else sessionStorage.removeItem(tokenKey);
  } catch {
    // The token then lasts as long as the page.
  }
}

/** ApiError is an error response, or a node that did not answer (status 0). */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    readonly problem: Problem,
  ) {
    super(problem.message);
  }
}

export interface Options {
  method?: string;
  body?: string;
  headers?: Record<string, string>;
  signal?: AbortSignal;
  /** from replaces base. */
  from?: string;
}

/** open sends a request and returns its successful response. */
export async function open(path: string, o: Options = {}): Promise<Response> {
  const headers: Record<string, string> = { ...o.headers };
  if (token.value) headers.Authorization = `Bearer ${token.value}`;
  const from = o.from ?? base.value;
  let response: Response;
  try {
    response = await fetch((from || prefix) + path, {
      method: o.method ?? "GET",
      headers,
      body: o.body,
      signal: o.signal,
      cache: "no-store",
      // Another member needs the browser's client certificate, too.
      credentials: from ? "include" : "same-origin",
    });
  } catch (error) {
    if (o.signal?.aborted) throw error;
    throw new ApiError(0, { code: "unreachable", message: `${new URL(from || location.origin).host} does not answer` });
  }
  if (response.ok) return response;
  const problem = await problemOf(response);
  if (response.status === 401) signIn.value = token.value ? problem.message : "";
  throw new ApiError(response.status, problem);
}

async function problemOf(response: Response): Promise<Problem> {
  const text = await response.text().catch(() => "");
  try {
    const body = JSON.parse(text) as Problem;
    if (typeof body.message === "string") return body;
  } catch {
    // A proxy answered, not a node.
  }
  return { code: "http", message: text.trim().slice(0, 300) || `HTTP status ${response.status}` };
}

export async function get<T>(path: string, o: Options = {}): Promise<T> {
  return (await (await open(path, o)).json()) as T;
}

export const post = <T>(path: string, body = "", o: Options = {}) =>
  get<T>(path, { ...o, method: "POST", body, headers: { "Content-Type": "application/json", ...o.headers } });

/** newKey is a random idempotency key. crypto.randomUUID exists only on https and localhost. */
export const newKey = () => Array.from(crypto.getRandomValues(new Uint8Array(12)), (b) => b.toString(16).padStart(2, "0")).join("");

/** readOnly is set if the page shows a recording. */
export const readOnly = signal(false);

/** may reports whether the caller has a permission. The node has the last word. */
export const may = (permission: string) => {
  if (readOnly.value) return false;
  const granted = access.value?.permissions;
  return !granted || access.value?.mode === "open" || granted.includes(permission);
};

/** query builds the parameters of a URL and omits empty ones. */
export function query(values: Record<string, string | number | undefined>): string {
  const q = new URLSearchParams();
  for (const [name, value] of Object.entries(values)) if (value !== undefined && value !== "") q.set(name, String(value));
  const text = q.toString();
  return text && `?${text}`;
}

/** actorPath is the API path of an actor. */
export function actorPath(kind: string, key: string): string {
  // A key named "watch" would request events. Browsers remove dot segments, even encoded ones.
  const encoded = key === "watch" ? "%77atch" : encodeURIComponent(key);
  if (key === "." || key === "..") throw new ApiError(0, { code: "invalid", message: `browsers cannot request an actor with the key "${key}"; use: ringmaster actor inspect` });
  return `/v1/actors/${encodeURIComponent(kind)}/${encoded}`;
}
