// Nodes speak protobuf's JSON format, in which 64-bit integers, bytes and some floats are strings. A conversion is
// "int64", "bytes", "float", the name of a message, or one of these after "map:". It also applies to lists.
import type { Api } from "./types.js";

type Scalars = Record<string, (value: never) => unknown>;

const decoders: Scalars = {
  int64: BigInt,
  float: Number,
  bytes: (text: string) => Uint8Array.from(atob(text), (char) => char.charCodeAt(0)),
};

const encoders: Scalars = {
  int64(value: bigint | number) {
    if (typeof value === "number" && !Number.isSafeInteger(value)) throw new RangeError(`${value} is not a safe integer; use a bigint`);
    return String(value);
  },
  float: (value: number) => (Number.isFinite(value) ? value : String(value)),
  bytes: (value: Uint8Array) => btoa(Array.from(value, (byte) => String.fromCharCode(byte)).join("")),
};

function convert(api: Api, scalars: Scalars, conversion: string | undefined, value: unknown): unknown {
  if (!conversion || value === null || value === undefined) return value;
  if (Array.isArray(value)) return value.map((element) => convert(api, scalars, conversion, element));
  const scalar = scalars[conversion];
  if (scalar) return scalar(value as never);
  if (typeof value !== "object") return value; // the node explains the mistake
  const fields = api.messages[conversion];
  const conversionOf = (name: string) => (fields ? (Object.hasOwn(fields, name) ? fields[name] : "") : conversion.slice("map:".length));
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, convert(api, scalars, conversionOf(name), field)]));
}

/** Converts a message from its JSON form. */
export function decode<T>(api: Api, conversion: string | undefined, json: unknown): T {
  return convert(api, decoders, conversion, json) as T;
}

/** Returns the JSON text of a message. */
export function encode(api: Api, conversion: string | undefined, message: unknown = {}): string {
  return JSON.stringify(convert(api, encoders, conversion, message));
}
