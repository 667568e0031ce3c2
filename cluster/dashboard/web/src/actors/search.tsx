// The form that selects actors of a kind. The URL holds its values.
import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { may } from "../api";
import { Text } from "../parts";
import { setParameters } from "../router";
import { type Index, fieldsOf } from "./indexes";

/** Search has the parameters of a list, under the names that the API and the page's URL share. */
export type Search = { prefix: string; where: string; order: string; states: string };

/** extended continues a filter with the next field of an index. A filter for other fields is replaced. */
function extended(filter: string, fields: string[]): string {
  const named = filter.split(/\s+and\s+/i).map((condition) => /^\s*([\w.]+)/.exec(condition)?.[1]);
  const next = fields.find((f) => !named.includes(f));
  if (!named.includes(fields[0])) return `${fields[0]} = `;
  return next && !/=\s*$/.test(filter) ? `${filter.trimEnd()} and ${next} = ` : filter;
}

export function SearchForm({ search: s, indexes }: { search: Search; indexes?: Index[] }) {
  // A filter is invalid while it is typed, so it applies only with Enter.
  const draft = useSignal(s.where);
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    draft.value = s.where;
  }, [s.where]);
  const usable = indexes?.filter((x) => x.state !== "unused");
  const reads = may("read-state");
  const filters = reads && (usable?.length !== 0 || s.where !== "");
  return (
    <>
      <form
        class="filters search"
        role="search"
        onSubmit={(e) => {
          e.preventDefault();
          if (draft.value.trim() || s.where) setParameters({ where: draft.value.trim(), prefix: "" });
        }}
      >
        <label class="grow">
          Key begins with
          <input type="search" value={s.prefix} spellcheck={false} autocomplete="off" dir="auto" placeholder="any key" onInput={(e) => setParameters({ prefix: e.currentTarget.value, where: "" })} />
        </label>
        {filters && (
          <div class="where">
            <label>
              Or state matches
              <input
                ref={input}
                class="code"
                type="search"
                value={draft.value}
                spellcheck={false}
                autocomplete="off"
                autocapitalize="off"
                aria-describedby="indexes"
                placeholder={usable?.[0] && fieldsOf(usable[0]).map((f) => `${f} = …`).join(" and ")}
                onInput={(e) => {
                  draft.value = e.currentTarget.value;
                  if (!draft.value) setParameters({ where: "" });
                }}
              />
            </label>
            <button type="submit">Search</button>
          </div>
        )}
        <label>
          Order
          <select value={s.order} onChange={(e) => setParameters({ order: e.currentTarget.value })}>
            <option value="">ascending</option>
            <option value="desc">descending</option>
          </select>
        </label>
        {reads && (
          <label class="check">
            <input type="checkbox" checked={s.states !== ""} onChange={(e) => setParameters({ states: e.currentTarget.checked ? "true" : "" })} />
            Show states
          </label>
        )}
      </form>
      <div id="indexes" class="hint indexes">
        {!reads && "Searching by state needs the permission read_state."}
        {reads && usable?.length === 0 && (
          <p>
            To search by state, declare an index in the behavior: <code>actors.Index("field")</code>
          </p>
        )}
        {reads && usable && usable.length > 0 && (
          <>
            <p class="actions" role="group" aria-label="Indexes">
              Indexes:
              {usable.map((x) => (
                <button
                  key={`${x.name} ${x.state}`}
                  type="button"
                  class="code"
                  onClick={() => {
                    draft.value = extended(draft.value, fieldsOf(x));
                    input.current?.focus();
                  }}
                >
                  <Text of={fieldsOf(x).join(", ")} />
                </button>
              ))}
            </p>
            <p>
              Name the first fields of one index, joined with <code>and</code>. Compare with <code>=</code> or <code>in (a, b)</code>; the last one also with <code>!=</code>, <code>&lt;</code>, <code>&lt;=</code>,{" "}
              <code>&gt;</code>, <code>&gt;=</code> or <code>starts with</code>.
            </p>
          </>
        )}
      </div>
    </>
  );
}
