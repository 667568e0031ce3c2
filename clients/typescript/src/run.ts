import { Actor, type CallOptions } from "./actor.js";
import { decode } from "./convert.js";
import { RingmasterError } from "./error.js";
import type { Query } from "./query.js";
import type { RequestOptions } from "./transport.js";
import type { Arguments, Input, Part, RequestOf } from "./types.js";

/** The status of a run. */
export interface RunStatus<Result> {
  id: string;
  status: "running" | "parked" | "compensating" | "completed" | "failed" | "canceled" | "timed_out";
  ended: boolean;
  startTime: string | null;
  endTime: string | null;
  /** The number of steps so far, and the first ten that the run waits for. */
  steps: number;
  waiting: { name: string; type: string }[];
  attributes: Record<string, string>;
  /** Set once the run has completed. */
  result: Result | null;
  /** Why the run does not complete. */
  failure: { code: string; message: string; step: string } | null;
}

type Signals<Kind> = Part<Kind, "signals">;
type Status<Kind> = RunStatus<Part<Kind, "result">>;

/** One run of a workflow. It also has the workflow's queries and commands. */
export class Run<Kind = unknown> extends Actor<Kind> {
  /** Starts the run. A repeated start has no effect. */
  async start(...[input, options]: Arguments<Input<Part<Kind, "input">>, [options?: CallOptions]>): Promise<Status<Kind>> {
    return this.#decode(await this.send("Start", true, this.schema.input, input, options));
  }

  /** Sends a signal to the run. */
  async signal<Name extends keyof Signals<Kind> & string>(
    name: Name,
    ...[message, options]: Arguments<RequestOf<Signals<Kind>[Name]>, [options?: CallOptions]>
  ): Promise<Status<Kind>> {
    return this.#decode(await this.send(name, true, this.schema.signals?.[name]?.[0], message, options));
  }

  /** Cancels the run, which then compensates its steps. */
  async cancel(reason = "", options?: CallOptions): Promise<Status<Kind>> {
    return this.#decode(await this.send("Cancel", true, "", { reason }, options));
  }

  /** Returns the run's status. */
  async status(options?: RequestOptions): Promise<Status<Kind>> {
    return this.#decode(await this.send("Status", false, "", {}, options));
  }

  /** Describes the query of the run's status, to follow it. */
  statusQuery(): Query<Status<Kind>> {
    return this.describe("Status", "", {}, (json) => this.#decode(json));
  }

  /** Waits for the run's result, without a time limit. If the run ends without one, the error has the code `run_failed`. */
  async result({ signal }: { signal?: AbortSignal | undefined } = {}): Promise<Part<Kind, "result">> {
    // Most runs end within a short wait. A longer one would keep a connection from other requests.
    const shortWait = this.session.transport.request(`/v1/workflows/${this.path()}?wait=1s`, { signal });
    let status = await shortWait.then(
      (json) => this.#decode(json),
      () => undefined, // the live query has the same error, or outlasts it
    );
    if (!status?.ended) {
      for await (status of this.describe("Status", "", { endedOnly: true }, (json) => this.#decode(json)).follow({ signal })) {
        if (status.ended) break;
      }
    }
    const { failure, result, status: end } = status as Status<Kind>;
    if (end === "completed") return result as Part<Kind, "result">;
    const message = `the run ${this.kind}/${this.key} has the status ${end}: ${failure?.message}`;
    throw new RingmasterError({ code: "run_failed", message, rejection: failure ?? undefined });
  }

  #decode(json: unknown): Status<Kind> {
    const status = json as RunStatus<Record<string, unknown>>;
    if (!status.result) return status as Status<Kind>;
    // The result is an Any. That has the fields of an ordinary message, and any other value in one field.
    const { "@type": _, ...fields } = status.result;
    const { api } = this.session;
    const type = this.schema.result ?? "";
    return { ...status, result: decode(api, type, api.messages[type] ? fields : fields.value) };
  }
}
