"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Start = void 0;
exports.awaitStarts = awaitStarts;
const attempt_js_1 = require("./attempt.js");
/** How long a request waits for subscriptions, in milliseconds. */
const patience = 3000;
/** The start of a subscription to the events from now on. A node decides when "now" is. */
class Start {
    /** Whether a request has not waited for it, so that events may be missing. */
    overtaken = false;
    /** Lets requests pass. */
    release;
    released = new Promise((resolve) => {
        this.release = resolve;
    });
}
exports.Start = Start;
/** Keeps a request behind the pending starts. One that takes too long delays no further requests. */
async function awaitStarts(pending, limit, signal) {
    const starts = [...pending];
    const wait = new AbortController();
    const end = () => wait.abort();
    signal?.addEventListener("abort", end, { signal: wait.signal });
    void Promise.all(starts.map(({ released }) => released)).then(end);
    if (!signal?.aborted)
        await (0, attempt_js_1.sleep)(Math.min(patience, limit), wait.signal);
    end();
    if (signal?.aborted)
        return;
    for (const start of starts)
        start.overtaken ||= pending.delete(start);
}
