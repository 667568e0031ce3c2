// Requests to a node. The page starts with the node that served it. After that node fails,
// all requests go to another member.
import { batch, signal } from "@preact/signals";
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

/** user changes whenever the page may no longer show what it has loaded: after a sign-in, a sign-out or a change of rights. */
export const user = signal(0);
const forgetters: (() => void)[] = [];

/** onUserChange registers a function that drops data outside of components. Those of the pages are recreated. */
export const onUserChange = (forget: () => void) => forgetters.push(forget);

export function changeUser() {
  batch(() => {
    user.value++;
    access.value = undefined;
    for (const forget of forgetters) forget();
  });
}

/** askForToken replaces the page with the form for a token. */
export function askForToken(why: string) {
  batch(() => {
    changeUser();
    signIn.value = why;
  });
}

/** setToken changes the user. It throws for a text that no request could carry. */
export function setToken(text: string) {
  // People paste tokens with their scheme and line ends.
  const clean = text.replace(/^\s*bearer\s+/i, "").replace(/\s+/g, "");
  if (/[^!-~]/.test(clean)) throw new Error("invalid token: a token has only ASCII letters, digits and punctuation");
  changeUser();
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

  /** refused means that the same request would fail again. */
  get refused() {
    return this.status >= 400 && this.status < 500 && ![408, 429].includes(this.status);
  }
}

export interface Options {
  method?: string;
  body?: string;
  headers?: Record<string, string>;
  signal?: AbortSignal;
  /** from replaces base. */
  from?: string;
  /** opened is called when a successful response begins. */
  opened?: () => void;
}

/** open sends a request and returns its successful response. */
export async function open(path: string, o: Options = {}): Promise<Response> {
  const headers: Record<string, string> = { ...o.headers };
  if (token.value) headers.Authorization = `Bearer ${token.value}`;
  const from = o.from ?? base.value;
  const asker = user.peek();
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
  const problem = response.ok ? undefined : await problemOf(response, o.method);
  if (asker !== user.peek()) throw new ApiError(0, { code: "signed_out", message: "the user has changed since this request began" });
  if (!problem) {
    o.opened?.();
    return response;
  }
  if (response.status === 401) askForToken(token.value ? problem.message : "");
  throw new ApiError(response.status, problem);
}

/** proxyError is the code of an answer that is not from a node. */
export const proxyError = "proxy_error";

async function problemOf(response: Response, method = "GET"): Promise<Problem> {
  const text = await response.text().catch(() => "");
  try {
    const body = JSON.parse(text) as Problem;
    if (typeof body.code === "string" && typeof body.message === "string") return body;
  } catch {
    // A proxy answered, not a node.
  }
  const status = `${response.status} ${response.statusText}`.trim();
  const detail = response.headers.get("Content-Type")?.startsWith("text/plain") && text.trim() ? `: ${text.trim().slice(0, 300)}` : "";
  const unknown = method !== "GET" && response.status >= 500 ? ". The request may have taken effect." : "";
  return { code: proxyError, message: `a proxy answered with the status ${status}${detail}${unknown}` };
}

/** polling marks a request that the page repeats by itself, so that the nodes don't count it among the lists of clients. */
export const polling = { Accept: "application/json;poll=dashboard" };

export async function get<T>(path: string, o: Options = {}): Promise<T> {
  return (await (await open(path, o)).json()) as T;
}

export const post = <T>(path: string, body = "", o: Options = {}) =>
  get<T>(path, { ...o, method: "POST", body, headers: { "Content-Type": "application/json", ...o.headers } });

/** newKey is a random idempotency key. crypto.randomUUID exists only on https and localhost. */
export const newKey = () => Array.from(crypto.getRandomValues(new Uint8Array(12)), (b) => b.toString(16).padStart(2, "0")).join("");

/** readOnly is set if the page shows a recording. */
export const readOnly = signal(false);

/** may reports whether the user has a permission, for a kind and its method if they are given. The node has the last word. */
export function may(permission: string, kind?: string, method?: string): boolean {
  const a = access.value;
  if (readOnly.value || !a) return false;
  if (a.mode === "open") return true;
  const within = (list?: string[] | null, name?: string) => !list || name === undefined || list.includes(name);
  return Boolean(a.permissions?.includes(permission)) && within(a.kinds, kind) && within(a.methods, method);
}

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
