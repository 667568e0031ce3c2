import { type Problem, RingmasterError } from "./error.js";
import { notify } from "./listeners.js";

/** What is known about a live query. Each change creates a new object. */
export interface LiveState<T> {
  /** The newest reply. It stays while the query reconnects, and is cleared by a rejection, a loss of access or a change of user. */
  readonly data?: T | undefined;
  /** A rejection, or why the query keeps failing. The client retries in any case, and clears it with the next reply. */
  readonly error?: RingmasterError | undefined;
  /** Whether `data` or the rejection is current. */
  readonly connected: boolean;
  /** The node that serves the query while it is connected. */
  readonly node?: string | undefined;
}

export const connecting: LiveState<never> = { connected: false };

/** A reply or a rejection. It has neither if the client has the reply with that digest. */
export interface Value {
  digest?: string;
  reply?: unknown;
  error?: Problem;
}

/** One live query with all its listeners. */
export class Entry {
  readonly listeners = new Set<(state: LiveState<unknown>) => void>();
  state: LiveState<unknown> = connecting;
  failures = 0;
  /** The digest of `state.data`. */
  #digest = "";

  constructor(
    /** The query in JSON, without the braces. */
    readonly call: string,
    readonly decode: (json: unknown) => unknown,
  ) {}

  /** Returns `call` with the digest. */
  request(): string {
    return `${this.call},"digest":"${this.#digest}"`;
  }

  accept(value: Value, node: string): void {
    const { digest, error } = value;
    const data = error ? undefined : "reply" in value ? this.decode(value.reply) : this.state.data;
    this.#digest = error ? "" : (digest as string);
    this.failures = 0;
    this.#update({ data, error: error && new RingmasterError(error), connected: true, node });
  }

  disconnect(shown?: Problem): void {
    const isDenied = shown?.code === "forbidden" || shown?.code === "unauthenticated";
    if (isDenied) this.#digest = "";
    const data = isDenied ? undefined : this.state.data;
    this.#update({ data, error: shown ? new RingmasterError(shown) : this.state.error, connected: false });
  }

  reset(): void {
    this.#digest = "";
    this.failures = 0;
    this.#update(connecting);
  }

  #update(state: LiveState<unknown>): void {
    const old = this.state;
    if (Object.is(state.data, old.data) && state.node === old.node && state.error?.message === old.error?.message) return;
    this.state = state;
    notify(this.listeners, state);
  }
}
