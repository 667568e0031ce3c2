import { textOf } from "./error.js";
/** How long a renewal may take, in milliseconds. After a failed one, the old token stays in use as long. */
const renewalTimeout = 5000;
/** Keeps a token until 80% of its lifetime has passed, or a node has refused it. */
export class Token {
    /** When the next request renews the token. */
    renewAt = Number.POSITIVE_INFINITY;
    #source;
    #text;
    #renewal;
    constructor(source) {
        this.#source = source;
    }
    /** Returns the token, or "" if there is none. Concurrent requests share one renewal. */
    async get() {
        const source = this.#source;
        if (typeof source !== "function") {
            const text = source?.trim() ?? "";
            if (/[^ -~]/.test(text))
                throw new Error("the token is not printable ASCII");
            return text;
        }
        if (this.#text !== undefined && Date.now() < this.renewAt)
            return this.#text;
        this.#renewal ??= this.#renew(source).finally(() => {
            this.#renewal = undefined;
        });
        return this.#renewal;
    }
    /** Whether a refused token can be replaced. */
    get renews() {
        return typeof this.#source === "function";
    }
    /** Reports whether `get` would return an earlier result again. */
    isCurrent(text) {
        return !this.renews || (text === this.#text && Date.now() < this.renewAt);
    }
    /** Forgets a token that a node has refused. */
    discard(text) {
        if (text === this.#text)
            this.#text = undefined;
    }
    async #renew(source) {
        const limit = new AbortController();
        let timer;
        const timeout = new Promise((_, reject) => {
            timer = setTimeout(() => reject(new Error("timed out")), renewalTimeout);
        });
        try {
            const text = (await Promise.race([source(limit.signal), timeout])).trim();
            // An error page is no token, and no header could carry it.
            if (!/^[!-~]*$/.test(text))
                throw new Error("its result is not a token");
            this.#text = text;
            this.renewAt = Date.now() + lifetimeOf(text) * 0.8;
        }
        catch (thrown) {
            if (this.#text === undefined)
                throw new Error(`the function for the token failed: ${textOf(thrown)}`);
            this.renewAt = Date.now() + renewalTimeout;
        }
        finally {
            clearTimeout(timer);
            limit.abort();
        }
        return this.#text;
    }
}
/** Returns the lifetime of a JWT in milliseconds. The expiry itself would need a correct clock on this device. */
function lifetimeOf(token) {
    try {
        const { iat, exp } = JSON.parse(atob((token.split(".")[1] ?? "").replace(/-/g, "+").replace(/_/g, "/")));
        if (exp > iat)
            return (exp - iat) * 1000;
    }
    catch {
        // Other tokens are renewed when a node refuses them.
    }
    return Number.POSITIVE_INFINITY;
}
