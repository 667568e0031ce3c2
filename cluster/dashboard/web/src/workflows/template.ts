// The JSON that a message's editor starts with.
import type { Field, Schema } from "../types";

/** own has the zero values of protobuf's own types, whose JSON is not an object of their fields. */
const own: Record<string, unknown> = {
  Timestamp: "1970-01-01T00:00:00Z", Duration: "0s", FieldMask: "", ListValue: [], Value: null,
  BoolValue: false, StringValue: "", BytesValue: "", Int32Value: 0, UInt32Value: 0, Int64Value: 0, UInt64Value: 0, FloatValue: 0, DoubleValue: 0,
};

/**
 * template returns a message with all its fields. Sent unchanged, it equals the empty message: fields
 * whose presence has a meaning are null, which leaves them unset.
 */
export function template(schema: Schema, message: string): unknown {
  const name = message.replace("google.protobuf.", "");
  if (name !== message && name in own) return own[name];
  return Object.fromEntries((schema.messages[message]?.fields ?? []).map((f) => [f.name, zero(schema, f)]));
}

function zero(schema: Schema, f: Field): unknown {
  if (f.map_key) return {};
  if (f.repeated) return [];
  if (f.type === "message" || f.optional || f.oneof) return null;
  if (f.type === "enum") return schema.enums[f.enum ?? ""]?.[0] ?? null;
  if (f.type === "bool") return false;
  return f.type === "string" || f.type === "bytes" ? "" : 0;
}
