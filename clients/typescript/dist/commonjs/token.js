"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Token = void 0;
exports.subjectOf = subjectOf;
exports.userOf = userOf;
const error_js_1 = require("./error.js");
/** How long a renewal may take, in milliseconds. After a failed one, the old token stays in use as long. */
const renewalTimeout = 5000;
/** Keeps a token until 80% of its lifetime has passed, or a node has refused it. */
class Token {
    /** When the next request renews the token. */
    renewAt = Number.POSITIVE_INFINITY;
    /** Counts the calls of `set`. */
    generation = 0;
    /** The newest token of the current source, even if a node has refused it. */
    newest;
    /** Runs before any request gets the token of another user. */
    onUserChange = () => { };
    #source;
    #text;
    /** The newest token of any source. */
    #last;
    #renewal;
    constructor(source) {
        this.set(source);
    }
    /** Replaces the source, and forgets its token. */
    set(source) {
        this.generation++;
        this.#source = source;
        this.#text = this.#renewal = this.newest = undefined;
        this.renewAt = Number.POSITIVE_INFINITY;
        if (typeof source !== "function")
            this.#accept(source?.trim?.() ?? "");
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
        this.#renewal ??= this.#renew(source);
        await this.#renewal;
        return this.#text ?? this.get(); // `set` may have replaced the source
    }
    /** Whether a refused token can be replaced. */
    get renews() {
        return typeof this.#source === "function";
    }
    /** Reports whether `get` would return an earlier result again. */
    isCurrent(text) {
        return text === this.#text && Date.now() < this.renewAt;
    }
    /** Forgets a token that a node has refused. */
    discard(text) {
        if (this.renews && text === this.#text)
            this.#text = undefined;
    }
    async #renew(source) {
        const { generation } = this;
        const result = await fetchToken(source).catch((thrown) => new Error(`the function for the token failed: ${(0, error_js_1.textOf)(thrown)}`));
        if (generation !== this.generation)
            return;
        this.#renewal = undefined;
        if (typeof result === "string") {
            this.renewAt = Date.now() + lifetimeOf(result) * 0.8;
            this.#accept(result);
        }
        else if (this.#text !== undefined) {
            this.renewAt = Date.now() + renewalTimeout;
        }
        else {
            if (this.newest === undefined && this.#last)
                this.#compare(""); // the user of a replaced source must not stay
            throw result;
        }
    }
    #accept(text) {
        this.#text = text;
        this.#compare(text);
        this.newest = text;
    }
    #compare(text) {
        const last = this.#last ?? text;
        this.#last = text;
        // One source may rotate tokens that name no user.
        const isRotation = this.newest && text && !subjectOf(last) && !subjectOf(text);
        if (userOf(last) !== userOf(text) && !isRotation)
            this.onUserChange();
    }
}
exports.Token = Token;
async function fetchToken(source) {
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
        return text;
    }
    finally {
        clearTimeout(timer);
        limit.abort();
    }
}
/** Returns the claims of a JWT. Other tokens have none. */
function claimsOf(token) {
    try {
        return JSON.parse(atob((token.split(".")[1] ?? "").replace(/-/g, "+").replace(/_/g, "/"))) ?? {};
    }
    catch {
        return {};
    }
}
/** Returns the issuer and the subject of a JWT. */
function subjectOf(token) {
    const { iss, sub } = claimsOf(token);
    return sub && JSON.stringify([iss, sub]);
}
/** Returns equal texts for tokens that are known to belong to one user. */
function userOf(token) {
    return subjectOf(token) || token;
}
/** Returns the lifetime of a JWT in milliseconds. The expiry itself would need a correct clock on this device. */
function lifetimeOf(token) {
    const { iat = Number.NaN, exp = Number.NaN } = claimsOf(token);
    return exp > iat ? (exp - iat) * 1000 : Number.POSITIVE_INFINITY; // other tokens are renewed when a node refuses them
}
