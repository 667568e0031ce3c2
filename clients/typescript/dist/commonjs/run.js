"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Run = void 0;
const actor_js_1 = require("./actor.js");
const convert_js_1 = require("./convert.js");
const error_js_1 = require("./error.js");
/** One run of a workflow. It also has the workflow's queries and commands. */
class Run extends actor_js_1.Actor {
    /** Starts the run. A repeated start has no effect. */
    async start(...[input, options]) {
        return this.#decode(await this.send("Start", true, this.schema.input, input, options));
    }
    /** Sends a signal to the run. */
    async signal(name, ...[message, options]) {
        return this.#decode(await this.send(name, true, this.schema.signals?.[name]?.[0], message, options));
    }
    /** Cancels the run, which then compensates its steps. */
    async cancel(reason = "", options) {
        return this.#decode(await this.send("Cancel", true, "", { reason }, options));
    }
    /** Returns the run's status. */
    async status(options) {
        return this.#decode(await this.send("Status", false, "", {}, options));
    }
    /** Describes the query of the run's status, to follow it. */
    statusQuery() {
        return this.describe("Status", "", {}, (json) => this.#decode(json));
    }
    /** Waits for the run's result, without a time limit. If the run ends without one, the error has the code `run_failed`. */
    async result({ signal } = {}) {
        // Most runs end within a short wait. A longer one would keep a connection from other requests.
        const shortWait = this.session.transport.request(`/v1/workflows/${this.path()}?wait=1s`, { signal });
        let status = await shortWait.then((json) => this.#decode(json), () => undefined);
        if (!status?.ended) {
            for await (status of this.describe("Status", "", { endedOnly: true }, (json) => this.#decode(json)).follow({ signal })) {
                if (status.ended)
                    break;
            }
        }
        const { failure, result, status: end } = status;
        if (end === "completed")
            return result;
        const message = `the run ${this.kind}/${this.key} has the status ${end}: ${failure?.message}`;
        throw new error_js_1.RingmasterError({ code: "run_failed", message, rejection: failure ?? undefined });
    }
    #decode(json) {
        const status = json;
        if (!status.result)
            return status;
        // The result is an Any. That has the fields of an ordinary message, and any other value in one field.
        const { "@type": _, ...fields } = status.result;
        const { api } = this.session;
        const type = this.schema.result ?? "";
        return { ...status, result: (0, convert_js_1.decode)(api, type, api.messages[type] ? fields : fields.value) };
    }
}
exports.Run = Run;
