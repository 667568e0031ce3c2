import type { Timer } from "./attempt.js";
import { type Problem, RingmasterError } from "./error.js";
import { notify } from "./listeners.js";
import { type Message, type Socket, type Subscription, tooLarge } from "./socket.js";

/** What is known about a membership. Each change creates a new object. */
export interface PresenceState {
  /** Whether the client is a member, and can exchange broadcasts now. */
  readonly connected: boolean;
  /** The ID under which the actor and other members know this client. It stays while the client reconnects. */
  readonly id?: string | undefined;
  /** The names of the broadcasts that the member may send, and of those that it gets. */
  readonly send: readonly string[];
  readonly listen: readonly string[];
  /** Why the client is not connected, or else why a node has refused a broadcast. */
  readonly error?: RingmasterError | undefined;
}

export const absent: PresenceState = { connected: false, send: [], listen: [] };

/** A client sends 100 broadcasts at once, and then one in each interval. That leaves a margin to a node's limit. */
const broadcastInterval = 10;
const burstTime = 100 * broadcastInterval;

/** What the memberships of a client share. */
export class Memberships {
  /** Those that are in use, by actor. */
  readonly byActor = new Map<string, Membership>();
  /** Counts the requests to join. */
  attempts = 0;
  readonly #waiting = new Map<string, () => void>();
  #nextAt = -burstTime;
  #timer: Timer;

  constructor(readonly socket: Socket) {}

  of(actor: string): Membership {
    const membership = this.byActor.get(actor) ?? new Membership(this, actor);
    this.byActor.set(actor, membership);
    return membership;
  }

  /** Sends a broadcast once the rate allows it, unless a newer one with the same key replaces it. */
  pace(key: string, send: () => void): void {
    this.#waiting.set(key, send);
    this.#flush();
  }

  #flush(): void {
    const now = performance.now();
    clearTimeout(this.#timer);
    for (const [key, send] of this.#waiting) {
      if (this.#nextAt > now) {
        this.#timer = setTimeout(() => this.#flush(), broadcastInterval);
        return;
      }
      this.#nextAt = Math.max(this.#nextAt, now - burstTime) + broadcastInterval;
      this.#waiting.delete(key);
      send();
    }
  }
}

/** Keeps a client in one actor while some code wants that. */
class Membership {
  state = absent;
  readonly #all: Memberships;
  readonly #actor: string;
  readonly #holders = new Set<(state: PresenceState) => void>();
  readonly #listeners = new Set<(message: Message) => void>();
  #request = "";
  #subscription: Subscription | undefined;
  #leaving = false;

  constructor(all: Memberships, actor: string) {
    this.#all = all;
    this.#actor = actor;
  }

  join(request: string, holder: (state: PresenceState) => void): () => void {
    // One more holder must not bring a dismissed member back.
    const isNew = !this.#holders.size || request !== this.#request;
    this.#request = request;
    if (isNew && !this.#subscription) this.#enter();
    if (this.state !== absent) notify(this.#holders, this.state, [holder]);
    return this.#keep(this.#holders, holder);
  }

  listen(listener: (message: Message) => void): () => void {
    return this.#keep(this.#listeners, listener);
  }

  broadcast(name: string, data: string): void {
    if (!this.state.connected) return;
    const fields = `"type":"broadcast","name":${JSON.stringify(name)},"data":${data}`;
    this.#all.pace(this.#actor + name, () => {
      if (this.state.connected && !this.#all.socket.send(this.#subscription?.id, fields)) this.#fail(true, tooLarge);
    });
  }

  #keep<T>(set: Set<T>, member: T): () => void {
    set.add(member);
    return () => {
      // React unsubscribes and subscribes again at once.
      if (set.delete(member)) setTimeout(() => this.#release());
    };
  }

  async #release(): Promise<void> {
    if (this.#holders.size || this.#leaving) return;
    this.state = absent;
    if (this.#subscription) {
      this.#leaving = true;
      await this.#all.socket.remove(this.#subscription);
      this.#subscription = undefined;
      this.#leaving = false;
    }
    if (this.#holders.size) this.#enter();
    else if (!this.#listeners.size && this.#all.byActor.get(this.#actor) === this) this.#all.byActor.delete(this.#actor);
  }

  #enter(): void {
    const { socket } = this.#all;
    let resumes = false;
    let failures = 0;
    const end = (problem: Problem) => {
      if (problem.code === "not_member" && resumes && !this.state.connected) {
        resumes = false; // the grace period is over
        socket.add(subscription);
      } else if (socket.retry(subscription, problem, ++failures)) {
        subscription.lost(problem, failures);
      } else {
        void socket.remove(subscription);
        this.#subscription = undefined;
        this.#update({ ...absent, error: new RingmasterError(problem) });
      }
    };
    const subscription: Subscription = {
      request: () => {
        const how = resumes ? '"resume":true' : `"request":${this.#request}`;
        return `"type":"join",${this.#actor},${how},"attempt":${++this.#all.attempts}`;
      },
      lost: (problem, failures) => {
        if (socket.isLasting(failures)) this.#fail(false, problem);
        else if (this.state.connected) this.#fail(false);
      },
      receive: (message) => {
        const { type, error, send = [], listen = [] } = message;
        if (type === "broadcast") notify(this.#listeners, message);
        if (type === "refused") this.#fail(this.state.connected, error);
        if (type === "end" && error) end(error);
        if (type !== "joined") return;
        resumes = true;
        failures = 0;
        this.#update({ connected: true, id: socket.hello?.client, send, listen });
      },
    };
    this.#subscription = subscription;
    if (this.state !== absent) this.#update(absent);
    socket.add(subscription);
  }

  #fail(connected: boolean, problem?: Problem): void {
    if (connected === this.state.connected && problem?.message === this.state.error?.message) return;
    this.#update({ ...this.state, connected, error: problem && new RingmasterError(problem) });
  }

  #update(state: PresenceState): void {
    this.state = state;
    notify(this.#holders, state);
  }
}
