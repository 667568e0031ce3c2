// The values of cases.yaml, and the client's part of the driver, for Node.js and browsers.
import { connect, type RingmasterError } from "@ringmaster/client";
import { api } from "../api.js";

const { buffer } = Uint8Array.of(0, 255, 62);

export const values: Record<string, object> = {
  "extreme integers": { plainInt64: -(2n ** 63n), plainUint64: 2n ** 64n - 1n },
  "floats that are not finite": { plainDouble: Number.NaN, repeatedFloat: [1 / 0, -1 / 0] },
  "unusual text": { plainString: "\0\n\u2028<é😀" },
  "optional zero": { optionalInt32: 0 },
  buffer: { plainBytes: buffer },
  "part of a buffer": { plainBytes: new DataView(buffer, 1, 1) },
  "map type": { toInt32: new Map([["a", 1]]), fromInt64: new Map([[7n, { number: 8n }]]) },
  set: { repeatedString: new Set(["a"]) },
  time: { plainString: new Date("2027-01-02T16:04:05+01:00") },
  "invalid time": { plainString: new Date("soon") },
  "invalid text": { plainString: "\ud800" },
  "NaN as an integer": { plainInt32: Number.NaN },
  "NaN as text": { plainString: Number.NaN },
  "inexact integer": { plainInt64: 2 ** 53 },
  "text as bytes": { plainBytes: "text" },
  "text as bytes under the proto name": { plain_bytes: "text" },
  "bytes as text": { plainString: new Uint8Array(buffer) },
  "pending message": { plainMessage: Promise.resolve({ plainInt32: 1 }) },
  "too large": { plainString: "a".repeat(20 << 20) },
};

export async function makeCalls(calls: { url: string; token: string; key: string; value: string }[]) {
  const results = [];
  for (const { url, token, key, value } of calls) {
    if (!values[value]) throw new Error(`the driver lacks the value ${value}`);
    const actor = connect(api, { nodes: [url], token, timeout: 120_000 }).actor("store", key);
    await actor.call("Get"); // the command reuses this connection
    const result = await actor.call("Set", values[value]).then(
      () => ({ outcome: "ok" }),
      ({ outcome, code, message, idempotencyKey }: RingmasterError) => ({ outcome, code, message, idempotencyKey }),
    );
    results.push(result);
  }
  return results;
}
