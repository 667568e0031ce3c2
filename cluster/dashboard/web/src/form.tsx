// A form generated from protobuf messages. Its value is the message in protobuf's JSON format.
import { useRef } from "preact/hooks";
import type { Field, Schema, SchemaMethod } from "./types";
import { template } from "./workflows/template";

export type Value = unknown;
type Fields = Record<string, Value>;

interface InputProps {
  schema: Schema;
  field: Field;
  value: Value;
  set: (v: Value) => void;
  id: string;
}

const isNumber = (f: Field) => /^(u?int|s?fixed|sint)(32|64)$|^(double|float)$/.test(f.type);

/** placeholders of the well-known types that protobuf writes as a string. */
const texts: Record<string, string> = { timestamp: "2026-01-02T15:04:05Z", duration: "1.5s", field_mask: "name,address.city" };

/** initial is the value of a field that the user adds. */
function initial(f: Field, schema: Schema): Value {
  if (f.type === "bool") return false;
  if (f.type === "enum") return schema.enums[f.enum ?? ""]?.[0] ?? 0;
  if (f.type === "message" && !f.well_known) return {};
  return "";
}

/** Json edits a value that has no form of its own. The form can't be sent while the text is not JSON. */
function Json({ value, set, id }: Pick<InputProps, "value" | "set" | "id">) {
  // The text stays as it was typed, unless the value has changed in another way.
  const typed = useRef({ text: "", value: undefined as Value });
  if (value !== typed.current.value) typed.current = { text: value === undefined || value === "" ? "" : JSON.stringify(value), value };
  return (
    <textarea
      id={id}
      rows={2}
      spellcheck={false}
      placeholder="JSON"
      value={typed.current.text}
      onInput={({ currentTarget: area }) => {
        try {
          typed.current = { text: area.value, value: area.value.trim() ? JSON.parse(area.value) : undefined };
          area.setCustomValidity("");
          set(typed.current.value);
        } catch {
          typed.current.text = area.value;
          area.setCustomValidity("This is not valid JSON.");
        }
      }}
    />
  );
}

/** unwrapped is the field of a wrapper's value, such as that of a google.protobuf.Int32Value. Their JSON is the same. */
const unwrapped = (f: Field): Field => ({ ...f, type: f.message?.match(/(\w+)Value$/)?.[1].toLowerCase() ?? "string", message: undefined, well_known: undefined });

/** Single edits one value, without regard to repetition. */
function Single({ schema, field: f, value, set, id }: InputProps) {
  // A checkbox could not tell false from not set.
  if (f.well_known === "wrapper" && unwrapped(f).type !== "bool") return <Single schema={schema} field={{ ...unwrapped(f), optional: true }} value={value} set={set} id={id} />;
  if (f.type === "bool") return <input id={id} type="checkbox" checked={value === true} onChange={(e) => set(e.currentTarget.checked || undefined)} />;
  if (f.type === "enum")
    return (
      <select id={id} value={String(value ?? schema.enums[f.enum ?? ""]?.[0] ?? "")} onChange={(e) => set(e.currentTarget.value)}>
        {schema.enums[f.enum ?? ""]?.map((name) => (
          <option key={name} value={name}>
            {name}
          </option>
        ))}
      </select>
    );
  if (f.type === "message" && f.well_known && !texts[f.well_known]) return <Json value={value} set={set} id={id} />;
  if (f.type === "message" && !f.well_known) {
    if (value === undefined)
      return (
        <button id={id} type="button" onClick={() => set({})}>
          Add
        </button>
      );
    return (
      <div class="nested">
        <Message schema={schema} name={f.message ?? ""} value={value as Fields} set={set} id={id} />
        <button type="button" class="quiet" onClick={() => set(undefined)}>
          Remove
        </button>
      </div>
    );
  }
  const props = {
    id,
    value: value === undefined ? "" : String(value),
    spellcheck: false,
    autocomplete: "off",
    dir: "auto" as const,
    placeholder: f.well_known ? texts[f.well_known] : f.type === "bytes" ? "base64" : f.optional ? "not set" : isNumber(f) ? "0" : "",
    onInput: (e: { currentTarget: { value: string } }) => {
      const text = e.currentTarget.value;
      set(text === "" ? undefined : isNumber(f) ? toNumber(text) : text);
    },
  };
  if (f.type === "string" && !f.repeated && !f.map_key) return <textarea rows={1} {...props} />;
  return <input inputMode={isNumber(f) ? "decimal" : undefined} {...props} />;
}

/** toNumber keeps what is not exactly a number as text: 64-bit integers, and mistakes, which the node explains. */
function toNumber(text: string): number | string {
  const n = Number(text);
  return text.trim() !== "" && Number.isFinite(n) && String(n) === text.trim() && (!Number.isInteger(n) || Number.isSafeInteger(n)) ? n : text.trim();
}

function Repeated({ schema, field, value, set, id }: InputProps) {
  const list = Array.isArray(value) ? value : [];
  const single = { ...field, repeated: false };
  const change = (next: Value[]) => set(next.length > 0 ? next : undefined);
  return (
    <div class={list.length > 0 ? "nested" : ""}>
      {list.map((v, i) => (
        <div class="item" key={i}>
          <Single schema={schema} field={single} value={v} id={`${id}.${i}`} set={(n) => change(list.map((old, j) => (j === i ? (n ?? initial(field, schema)) : old)))} />
          <button type="button" class="quiet" aria-label={`Remove ${field.name} ${i + 1}`} onClick={() => change(list.filter((_, j) => j !== i))}>
            Remove
          </button>
        </div>
      ))}
      <button id={id} type="button" onClick={() => change([...list, initial(field, schema)])}>
        Add
      </button>
    </div>
  );
}

function Entries({ schema, field, value, set, id }: InputProps) {
  const list = Object.entries((value ?? {}) as Fields);
  const single = { ...field, map_key: undefined };
  const change = (next: [string, Value][]) => set(next.length > 0 ? Object.fromEntries(next) : undefined);
  return (
    <div class={list.length > 0 ? "nested" : ""}>
      {list.map(([key, v], i) => (
        <div class="item" key={i}>
          <input aria-label={`Key ${i + 1} of ${field.name}`} value={key} spellcheck={false} onChange={(e) => change(list.map((old, j) => (j === i ? [e.currentTarget.value, old[1]] : old)))} />
          <Single schema={schema} field={single} value={v} id={`${id}.${i}`} set={(n) => change(list.map((old, j) => (j === i ? [old[0], n ?? initial(field, schema)] : old)))} />
          <button type="button" class="quiet" aria-label={`Remove ${key} from ${field.name}`} onClick={() => change(list.filter((_, j) => j !== i))}>
            Remove
          </button>
        </div>
      ))}
      <button id={id} type="button" onClick={() => change([...list, [freeKey(list, field), initial(single, schema)]])}>
        Add
      </button>
    </div>
  );
}

function freeKey(list: [string, Value][], f: Field): string {
  const used = new Set(list.map(([key]) => key));
  for (let i = list.length + 1; ; i++) {
    const key = f.map_key === "string" ? `key${i}` : String(i);
    if (!used.has(key)) return key;
  }
}

function Row({ schema, field: f, value, set, id }: InputProps) {
  const Input = f.map_key ? Entries : f.repeated ? Repeated : Single;
  const type = (f.message ?? f.enum ?? f.type).split(".").pop();
  return (
    <div class="field">
      <label for={id}>
        {f.name} <small>{f.map_key ? `map<${f.map_key}, ${type}>` : `${f.repeated ? "repeated " : ""}${type}`}</small>
      </label>
      <Input schema={schema} field={f} value={value} set={set} id={id} />
      {f.comment && <small class="comment">{f.comment}</small>}
    </div>
  );
}

interface MessageProps {
  schema: Schema;
  name: string;
  value: Fields;
  set: (v: Fields) => void;
  id: string;
}

/** Message has one input per field. Of the fields of a oneof, only the chosen one is shown. */
function Message({ schema, name, value, set, id }: MessageProps) {
  const fields = schema.messages[name]?.fields ?? [];
  const change = (field: string, v: Value, drop: string[] = []) => {
    const next = { ...value };
    for (const other of drop) delete next[other];
    if (v === undefined) delete next[field];
    else next[field] = v;
    set(next);
  };
  const seen = new Set<string>();
  return (
    <>
      {fields.map((f) => {
        const row = (g: Field) => <Row key={g.name} schema={schema} field={g} value={value[g.name]} set={(v) => change(g.name, v)} id={`${id}.${g.name}`} />;
        if (!f.oneof) return row(f);
        if (seen.has(f.oneof)) return null;
        seen.add(f.oneof);
        const group = fields.filter((g) => g.oneof === f.oneof);
        const chosen = group.find((g) => g.name in value);
        return (
          <div class="oneof" key={f.oneof}>
            <div class="field">
              <label for={`${id}.${f.oneof}`}>
                {f.oneof} <small>one of</small>
              </label>
              <select
                id={`${id}.${f.oneof}`}
                value={chosen?.name ?? ""}
                onChange={(e) => {
                  const g = group.find((o) => o.name === e.currentTarget.value);
                  const drop = group.map((o) => o.name);
                  if (g) change(g.name, initial(g, schema), drop);
                  else change(f.name, undefined, drop);
                }}
              >
                <option value="">not set</option>
                {group.map((g) => (
                  <option key={g.name} value={g.name}>
                    {g.name}
                  </option>
                ))}
              </select>
            </div>
            {chosen && row(chosen)}
          </div>
        );
      })}
    </>
  );
}

/** Request edits the request of a method. One of protobuf's own types is a single value. */
export function Request({ schema, method: m, value, set }: { schema: Schema; method: SchemaMethod; value: Value; set: (v: Value) => void }) {
  if (m.request_well_known && m.request_well_known !== "empty") {
    const field = { name: "value", type: "message", json: "", message: m.request, well_known: m.request_well_known };
    return <Row schema={schema} field={field.well_known === "wrapper" ? unwrapped(field) : field} value={value} set={set} id="request.value" />;
  }
  if (!schema.messages[m.request]?.fields.length) return <p class="hint">This method has no parameters.</p>;
  return <Message schema={schema} name={m.request} value={(value ?? {}) as Fields} set={set} id="request" />;
}

/** bodyOf is the JSON of a request, given the value of its form. */
export const bodyOf = (schema: Schema, m: SchemaMethod, value: Value): Value => (value !== undefined ? value : m.request_well_known ? template(schema, m.request) : {});
