import { RingmasterError } from "./error.js";
import { notify } from "./listeners.js";
export const connecting = { connected: false };
/** One live query with all its listeners. */
export class Entry {
    call;
    decode;
    listeners = new Set();
    state = connecting;
    failures = 0;
    /** The digest of `state.data`. */
    #digest = "";
    constructor(
    /** The query in JSON, without the braces. */
    call, decode) {
        this.call = call;
        this.decode = decode;
    }
    /** Returns `call` with the digest. */
    request() {
        return `${this.call},"digest":"${this.#digest}"`;
    }
    accept(value, node) {
        const { digest, error } = value;
        const data = error ? undefined : "reply" in value ? this.decode(value.reply) : this.state.data;
        this.#digest = error ? "" : digest;
        this.failures = 0;
        this.#update({ data, error: error && new RingmasterError(error), connected: true, node });
    }
    disconnect(shown) {
        const isDenied = shown?.code === "forbidden" || shown?.code === "unauthenticated";
        if (isDenied)
            this.#digest = "";
        const data = isDenied ? undefined : this.state.data;
        this.#update({ data, error: shown ? new RingmasterError(shown) : this.state.error, connected: false });
    }
    reset() {
        this.#digest = "";
        this.failures = 0;
        this.#update(connecting);
    }
    #update(state) {
        const old = this.state;
        if (Object.is(state.data, old.data) && state.node === old.node && state.error?.message === old.error?.message)
            return;
        this.state = state;
        notify(this.listeners, state);
    }
}
