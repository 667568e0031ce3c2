// What attempts over HTTP and over the socket share.
import { textOf } from "./error.js";
/** The end of an attempt that did not succeed. `inDoubt` means that a command may have run. */
export class Failure {
    problem;
    inDoubt;
    constructor(problem, inDoubt = false) {
        this.problem = problem;
        this.inDoubt = inDoubt;
    }
}
/**
 * When a reused connection breaks, a browser sends the request again, and tells nobody. A refusal may then be that of
 * the copy, after the original ran. Only Node.js is known to send each request once; the other runtimes imitate its version.
 */
const runtimes = globalThis.process?.versions;
export const sendsOnce = runtimes?.node && !(runtimes.bun || runtimes.deno || globalThis.location);
/** Returns the delay after some failures in a row, with jitter. */
export function backoff(failures, problem, most = 2000) {
    return Math.max(Math.min(50 * 2 ** failures, most), problem.retry_after_ms ?? 0) * (1 + Math.random() / 2);
}
/** Waits for some time, or until a signal aborts. */
export function sleep(milliseconds, signal) {
    return new Promise((resolve) => {
        const end = () => {
            clearTimeout(timer);
            signal?.removeEventListener("abort", end);
            resolve();
        };
        const timer = setTimeout(end, signal?.aborted ? 0 : milliseconds);
        signal?.addEventListener("abort", end);
    });
}
/** Pages without HTTPS lack crypto.randomUUID. */
export function randomKey() {
    return Array.from(crypto.getRandomValues(new Uint32Array(4)), (word) => word.toString(36)).join("-");
}
export function parse(text) {
    try {
        return JSON.parse(text);
    }
    catch {
        return undefined;
    }
}
/** Yields the text of a body, and calls `alive` before it waits for each chunk. */
export async function* chunks(body, alive) {
    const reader = body.getReader();
    const decoder = new TextDecoder();
    for (;;) {
        alive();
        const { done, value } = await reader.read();
        if (done)
            return;
        yield decoder.decode(value, { stream: true });
    }
}
/** The codes of a certificate that Node.js does not trust, and of a dial that took too long. */
const setupCodes = /CERT|CRL|^UNABLE_TO_|^INVALID_(CA|PURPOSE)$|^PATH_LENGTH|CONNECT_TIMEOUT/;
/** Reports whether an error of Node.js comes from before a connection could carry a request. A name may have several addresses. */
function neverConnected(cause) {
    const { code = "", syscall, errors } = Object(cause);
    return errors?.every(neverConnected) ?? (syscall === "connect" || syscall === "getaddrinfo" || setupCodes.test(code));
}
/** Describes a broken connection. Only Node.js can tell that a request was never sent. */
export function unreachable(node, thrown) {
    const unsent = sendsOnce && neverConnected(thrown?.cause);
    const hint = globalThis.location ? `. If it runs, it may need --allow-origin ${location.origin}` : "";
    return new Failure({ code: "unreachable", message: `no answer from ${node}: ${textOf(thrown)}${hint}` }, !unsent);
}
