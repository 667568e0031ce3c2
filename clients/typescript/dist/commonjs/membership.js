"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Memberships = exports.absent = void 0;
const error_js_1 = require("./error.js");
const listeners_js_1 = require("./listeners.js");
const socket_js_1 = require("./socket.js");
exports.absent = { connected: false, send: [], listen: [] };
/** A client sends 100 broadcasts at once, and then one in each interval. That leaves a margin to a node's limit. */
const broadcastInterval = 10;
const burstTime = 100 * broadcastInterval;
/** What the memberships of a client share. */
class Memberships {
    socket;
    token;
    /** Those that are in use, by actor. */
    byActor = new Map();
    /** Counts the requests to join. */
    attempts = 0;
    #waiting = new Map();
    #nextAt = -burstTime;
    #timer;
    constructor(socket, token) {
        this.socket = socket;
        this.token = token;
    }
    of(actor) {
        const membership = this.byActor.get(actor) ?? new Membership(this, actor);
        this.byActor.set(actor, membership);
        return membership;
    }
    /** Sends a broadcast once the rate allows it, unless a newer one with the same key replaces it. */
    pace(key, send) {
        this.#waiting.delete(key); // the newer one must not overtake those of other keys
        this.#waiting.set(key, send);
        this.#flush();
    }
    #flush() {
        const now = performance.now();
        clearTimeout(this.#timer);
        // Waiting broadcasts leave together, on credit. One by one, a key that keeps moving to the end would starve.
        const limit = this.#nextAt > now ? now : now + burstTime;
        for (const [key, send] of this.#waiting) {
            if (this.#nextAt > limit) {
                this.#timer = setTimeout(() => this.#flush(), broadcastInterval);
                return;
            }
            this.#nextAt = Math.max(this.#nextAt, now - burstTime) + broadcastInterval;
            this.#waiting.delete(key);
            send();
        }
    }
}
exports.Memberships = Memberships;
/** Keeps a client in one actor while some code wants that. */
class Membership {
    state = exports.absent;
    #all;
    #actor;
    /** Each has the request of its join. The newest is last. */
    #holders = new Map();
    #listeners = new Set();
    /** The request with which the client may be a member. The actor sees no other one until the client has left. */
    #sent;
    #subscription;
    #leaving = false;
    constructor(all, actor) {
        this.#all = all;
        this.#actor = actor;
    }
    join(request, holder) {
        // One more holder must not bring a dismissed member back.
        const isNew = request !== this.#newest();
        if (isNew && !this.#subscription && this.state !== exports.absent)
            this.#update(exports.absent);
        this.#holders.set(holder, request);
        if (this.state !== exports.absent)
            (0, listeners_js_1.notify)(this.#holders, this.state, [holder]);
        if (isNew && !this.#subscription)
            this.#enter();
        else if (isNew && !this.#leaving && this.#subscription?.needsToken)
            this.#all.socket.add(this.#subscription);
        return this.#remover(this.#holders, holder);
    }
    listen(listener) {
        this.#listeners.add(listener);
        return this.#remover(this.#listeners, listener);
    }
    /** Starts again for another user. The previous user's connection has ended. */
    reset() {
        this.#sent = undefined;
        if (this.#leaving)
            return;
        this.#stop();
        if (this.#holders.size)
            this.#enter();
    }
    retryIfForbidden() {
        if (this.#holders.size && !this.#subscription && this.state.error?.code === "forbidden")
            this.#enter();
    }
    broadcast(name, data) {
        if (!this.state.connected)
            return;
        const fields = `"type":"broadcast","name":${JSON.stringify(name)},"data":${data}`;
        this.#all.pace(this.#actor + name, () => {
            if (this.state.connected && !this.#all.socket.send(this.#subscription?.id, fields))
                this.#fail(true, socket_js_1.tooLarge);
        });
    }
    #newest() {
        return [...this.#holders.values()].pop();
    }
    /** Reports whether the client may be a member with a request that no holder has. */
    #isOutdated() {
        return this.#sent !== undefined && ![...this.#holders.values()].includes(this.#sent);
    }
    #remover(from, member) {
        return () => {
            // React unsubscribes and subscribes again at once.
            if (from.delete(member))
                setTimeout(() => this.#release());
        };
    }
    #release() {
        if (!this.#holders.size || (this.state.connected && this.#isOutdated()))
            void this.#leave();
    }
    /** Leaves the actor, and joins it again if there are holders by then. */
    async #leave() {
        if (this.#leaving)
            return;
        if (this.state !== exports.absent)
            this.#update(exports.absent);
        if (this.#subscription) {
            this.#leaving = true;
            if (await this.#all.socket.remove(this.#subscription))
                this.#sent = undefined;
            this.#subscription = undefined;
            this.#leaving = false;
        }
        const isNeeded = this.#listeners.size || this.#sent !== undefined;
        if (this.#holders.size)
            this.#enter();
        else if (!isNeeded && this.#all.byActor.get(this.#actor) === this)
            this.#all.byActor.delete(this.#actor);
    }
    #stop() {
        if (this.#subscription)
            void this.#all.socket.remove(this.#subscription);
        this.#subscription = undefined;
    }
    #enter() {
        const { socket, token } = this.#all;
        let resumes = false;
        let failures = 0;
        const end = (problem) => {
            if (socket.retry(subscription, problem, ++failures))
                return subscription.lost(problem, failures);
            const isForbidden = problem.code === "forbidden";
            const hasTimedOut = problem.code === "not_member" && resumes && !this.state.connected;
            const hasNewerRequest = !resumes && this.#sent !== this.#newest();
            // A node that forbids a resumption leaves the membership as it is.
            if (!isForbidden || !resumes)
                this.#sent = undefined;
            if (this.#holders.size && (hasTimedOut || hasNewerRequest)) {
                resumes = false;
                return socket.add(subscription);
            }
            // The socket repeats a forbidden request with the next token.
            if (!isForbidden || !token.renews)
                this.#stop();
            this.#update({ ...exports.absent, error: new error_js_1.RingmasterError(problem) });
        };
        const subscription = {
            request: () => {
                this.#sent ??= this.#newest();
                resumes ||= !this.#holders.size || this.#isOutdated(); // only to leave
                const how = resumes ? '"resume":true' : `"request":${this.#sent}`;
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
                    (0, listeners_js_1.notify)(this.#listeners, message);
                if (type === "refused")
                    this.#fail(this.state.connected, error);
                if (type === "end" && error)
                    end(error);
                if (type !== "joined")
                    return;
                resumes = true;
                failures = 0;
                if (this.#holders.size && this.#isOutdated())
                    void this.#leave();
                else
                    this.#update({ connected: true, id: socket.hello?.client, send, listen });
            },
        };
        this.#subscription = subscription;
        if (this.state !== exports.absent)
            this.#update(exports.absent);
        socket.add(subscription);
    }
    #fail(connected, problem) {
        if (connected === this.state.connected && problem?.message === this.state.error?.message)
            return;
        this.#update({ ...this.state, connected, error: problem && new error_js_1.RingmasterError(problem) });
    }
    #update(state) {
        this.state = state;
        (0, listeners_js_1.notify)(this.#holders, state);
    }
}
