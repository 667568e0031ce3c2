// The values of cases.yaml, and the client's part of the driver, for Node.js and browsers.
import { connect, type Options, type PageOptions, type Presence, type RingmasterError } from "@ringmaster/client";
import { api } from "../api.js";

const { buffer } = Uint8Array.of(0, 255, 62);

class WithGetter {
  plainString = "a";
  readonly #number = 1;
  readonly describe = () => `${this.#number}`;
  get plainInt32() {
    return this.#number;
  }
  get doubled() {
    return 2 * this.#number;
  }
}

class WithToJSON {
  toJSON() {
    return { plainInt32: 1 };
  }
}

export const values: Record<string, object> = {
  "extreme integers": { plainInt64: -(2n ** 63n), plainUint64: 2n ** 64n - 1n },
  "floats that are not finite": { plainDouble: Number.NaN, repeatedFloat: [1 / 0, -1 / 0] },
  "negative zero": { optionalDouble: -0 },
  "unusual text": { plainString: "\0\n\u2028<é😀" },
  "optional zero": { optionalInt32: 0 },
  buffer: { plainBytes: buffer },
  "part of a buffer": { plainBytes: new DataView(buffer, 1, 1) },
  "map type": { toInt32: new Map([["a", 1]]), fromInt64: new Map([[7n, { number: 8n }]]) },
  set: { repeatedString: new Set(["a"]) },
  "array of numbers": { repeatedFloat: Float32Array.of(0.5), repeatedInt32: Int32Array.of(1, 2) },
  "instance with getters": new WithGetter(),
  "instance with toJSON": new WithToJSON(),
  time: { plainString: new Date("2027-01-02T16:04:05+01:00") },
  "invalid time": { plainString: new Date("soon") },
  "invalid text": { plainString: "\ud800" },
  "NaN as an integer": { plainInt32: Number.NaN },
  "NaN as text": { plainString: Number.NaN },
  "inexact integer": { plainInt64: 2 ** 53 },
  "text as bytes": { plainBytes: "text" },
  "text as bytes under the proto name": { plain_bytes: "text" },
  "bytes as text": { plainString: new Uint8Array(buffer) },
  "buffer of Node.js as text": { plainString: Object.assign(Uint8Array.of(1), { toJSON: () => ({ type: "Buffer" }) }) },
  "equal keys": { toInt32: new Map<unknown, number>().set(1, 1).set("1", 2) },
  "inexact key": { fromInt64: new Map([[2 ** 53, {}]]) },
  "pending message": { plainMessage: Promise.resolve({ plainInt32: 1 }) },
  "too large": { plainString: "a".repeat(20 << 20) },
};

type Call = { url: string; token: string; key: string; value: string };
type Load = { nodes: string[]; token: string; prefix: string; callers: number; timeout: number };
type List = { url: string; token: string; all: boolean; options: PageOptions };

export function drive(control: string, { calls, load, lists }: { calls: Call[]; load?: Load; lists?: string }) {
  if (lists) return makeLists(`${control}/${lists}`);
  return load ? makeLoad(control, load) : makeCalls(calls);
}

async function makeLists(url: string) {
  const lists = (await (await fetch(url)).json()) as List[];
  return Promise.all(lists.map((list) => makeList(list).catch(({ code, message }: RingmasterError) => ({ code, message }))));
}

async function makeList({ url, token, all, options }: List) {
  const client = connect(api, { nodes: [url], token, timeout: 120_000 });
  if (all) {
    const keys = [];
    for await (const { key } of client.list("book", options)) keys.push(key);
    return { keys };
  }
  const { actors, next, total } = await client.page("book", options);
  const numbers = actors.flatMap(({ state }) => (state ? [Number(state.number)] : []));
  return { keys: actors.map(({ key }) => key), numbers, next, total };
}

function resultOf(call: Promise<unknown>) {
  return call.then(
    () => ({ outcome: "ok" }),
    ({ outcome, code, message, idempotencyKey }: RingmasterError) => ({ outcome, code, message, idempotencyKey }),
  );
}

async function makeLoad(control: string, { prefix, callers, ...options }: Load) {
  const client = connect(api, options);
  const closing = new AbortController();
  const results: Record<string, object> = {};
  const loops = Array.from({ length: callers }, async (_, caller) => {
    for (let n = 0; !closing.signal.aborted; n++) {
      const key = `${prefix}${caller}/${n}`;
      results[key] = await resultOf(client.actor("counter", key).call("Add", { delta: 1 }, closing));
    }
  });
  await (await fetch(`${control}/order/0/0/${prefix}`)).text();
  closing.abort();
  await Promise.all(loops);
  return results;
}

/** Waits for a membership, which keeps the socket open. It returns the function that leaves. */
function join(presence: Presence): Promise<() => void> {
  return new Promise((resolve) => {
    const leave = presence.join(({ connected }) => connected && resolve(leave));
  });
}

export async function makeCalls(calls: Call[], WebSocket?: Options["WebSocket"]) {
  const results = [];
  for (const { url, token, key, value } of calls) {
    if (!values[value]) throw new Error(`the driver lacks the value ${value}`);
    const client = connect(api, { nodes: [url], token, timeout: 120_000, WebSocket });
    const actor = client.actor("store", key);
    await actor.call("Get"); // the command reuses this connection
    const leave = WebSocket ? await join(client.actor("room", key).presence()) : undefined;
    results.push(await resultOf(actor.call("Set", values[value])));
    leave?.();
  }
  return results;
}
