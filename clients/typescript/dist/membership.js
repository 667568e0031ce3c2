import { RingmasterError } from "./error.js";
import { notify } from "./listeners.js";
import { tooLarge } from "./socket.js";
export const absent = { connected: false, send: [], listen: [] };
/** A client sends 100 broadcasts at once, and then one in each interval. That leaves a margin to a node's limit. */
const broadcastInterval = 10;
const burstTime = 100 * broadcastInterval;
/** What the memberships of a client share. */
export class Memberships {
    socket;
    /** Those that are in use, by actor. */
    byActor = new Map();
    /** Counts the requests to join. */
    attempts = 0;
    #waiting = new Map();
    #nextAt = -burstTime;
    #timer;
    constructor(socket) {
        this.socket = socket;
    }
    of(actor) {
        const membership = this.byActor.get(actor) ?? new Membership(this, actor);
        this.byActor.set(actor, membership);
        return membership;
    }
    /** Sends a broadcast once the rate allows it, unless a newer one with the same key replaces it. */
    pace(key, send) {
        this.#waiting.set(key, send);
        this.#flush();
    }
    #flush() {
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
    #all;
    #actor;
    #holders = new Set();
    #listeners = new Set();
    #request = "";
    #subscription;
    #leaving = false;
    constructor(all, actor) {
        this.#all = all;
        this.#actor = actor;
    }
    join(request, holder) {
        // One more holder must not bring a dismissed member back.
        const isNew = !this.#holders.size || request !== this.#request;
        this.#request = request;
        if (isNew && !this.#subscription)
            this.#enter();
        if (this.state !== absent)
            notify(this.#holders, this.state, [holder]);
        return this.#keep(this.#holders, holder);
    }
    listen(listener) {
        return this.#keep(this.#listeners, listener);
    }
    broadcast(name, data) {
        if (!this.state.connected)
            return;
        const fields = `"type":"broadcast","name":${JSON.stringify(name)},"data":${data}`;
        this.#all.pace(this.#actor + name, () => {
            if (this.state.connected && !this.#all.socket.send(this.#subscription?.id, fields))
                this.#fail(true, tooLarge);
        });
    }
    #keep(set, member) {
        set.add(member);
        return () => {
            // React unsubscribes and subscribes again at once.
            if (set.delete(member))
                setTimeout(() => this.#release());
        };
    }
    async #release() {
        if (this.#holders.size || this.#leaving)
            return;
        this.state = absent;
        if (this.#subscription) {
            this.#leaving = true;
            await this.#all.socket.remove(this.#subscription);
            this.#subscription = undefined;
            this.#leaving = false;
        }
        if (this.#holders.size)
            this.#enter();
        else if (!this.#listeners.size && this.#all.byActor.get(this.#actor) === this)
            this.#all.byActor.delete(this.#actor);
    }
    #enter() {
        const { socket } = this.#all;
        let resumes = false;
        let failures = 0;
        const end = (problem) => {
            if (problem.code === "not_member" && resumes && !this.state.connected) {
                resumes = false; // the grace period is over
                socket.add(subscription);
            }
            else if (socket.retry(subscription, problem, ++failures)) {
                subscription.lost(problem, failures);
            }
            else {
                void socket.remove(subscription);
                this.#subscription = undefined;
                this.#update({ ...absent, error: new RingmasterError(problem) });
            }
        };
        const subscription = {
            request: () => {
                const how = resumes ? '"resume":true' : `"request":${this.#request}`;
                return `"type":"join",${this.#actor},${how},"attempt":${++this.#all.attempts}`;
            },
            lost: (problem, failures) => {
                if (socket.isLasting(failures))
                    this.#fail(false, problem);
                else if (this.state.connected)
                    this.#fail(false);
            },
            receive: (message) => {
                const { type, error, send = [], listen = [] } = message;
                if (type === "broadcast")
                    notify(this.#listeners, message);
                if (type === "refused")
                    this.#fail(this.state.connected, error);
                if (type === "end" && error)
                    end(error);
                if (type !== "joined")
                    return;
                resumes = true;
                failures = 0;
                this.#update({ connected: true, id: socket.hello?.client, send, listen });
            },
        };
        this.#subscription = subscription;
        if (this.state !== absent)
            this.#update(absent);
        socket.add(subscription);
    }
    #fail(connected, problem) {
        if (connected === this.state.connected && problem?.message === this.state.error?.message)
            return;
        this.#update({ ...this.state, connected, error: problem && new RingmasterError(problem) });
    }
    #update(state) {
        this.state = state;
        notify(this.#holders, state);
    }
}
