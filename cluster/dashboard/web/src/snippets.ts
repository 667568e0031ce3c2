// A call as code that users can paste.
import { actorPath } from "./api";
import { curl as post, goDial } from "./commands";
import { shell } from "./format";
import type { Field, Schema, SchemaMethod } from "./types";

export interface CallParts {
  kind: string;
  key: string;
  method: SchemaMethod;
  value: unknown;
  schema: Schema;
}

export const curl = ({ kind, key, method, value }: CallParts) => post(`${actorPath(kind, key)}/${method.name}`, JSON.stringify(value));

export function commandLine({ kind, key, method, value }: CallParts): string {
  // Without the space, a negative number would be a flag.
  return `call ${shell(`${kind}/${key}`)} ${method.name} ${shell(JSON.stringify(value).replace(/^-/, " -"))}`;
}

const goName = (f: Field) => f.go ?? f.name.charAt(0).toUpperCase() + f.name.slice(1);

/** literal is a field's value in Go; undefined if it needs more than a literal. */
function literal(f: Field, v: unknown): string | undefined {
  if (f.repeated || f.map_key || f.oneof || f.optional) return undefined;
  if (f.type === "string") return JSON.stringify(v);
  if (f.type === "bool") return String(v);
  return /^(u?int|s?fixed|sint)(32|64)$|^(double|float)$/.test(f.type) && /^-?\d+(\.\d+)?$/.test(String(v)) ? String(v) : undefined;
}

export function go({ kind, key, method, value, schema }: CallParts): string {
  const type = method.go_request ?? `${kind}pb.${method.request.split(".").pop()}`;
  const fields = schema.messages[method.request]?.fields ?? [];
  const parts = method.request_well_known ? [undefined] : Object.entries(value as object).map(([name, v]) => {
    const f = fields.find((x) => x.name === name);
    const text = f && literal(f, v);
    return text === undefined ? undefined : `${goName(f!)}: ${text}`;
  });
  const dial = goDial();
  const call = (request: string) => `reply, err := ${kind}.${method.name}.Call(ctx, c, ${JSON.stringify(key)}, ${request})`;
  if (parts.every((p) => p !== undefined)) return `${dial}${call(`&${type}{${parts.join(", ")}}`)}`;
  return `${dial}request := new(${type})\nerr = protojson.Unmarshal([]byte(${JSON.stringify(JSON.stringify(value))}), request)\n${call("request")}`;
}
