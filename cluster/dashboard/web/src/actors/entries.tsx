import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { get, query } from "../api";
import { bytes, visible } from "../format";
import { Empty, Failure, Json, Panel, Text, useLoad } from "../parts";
import { go, parameters, setParameters } from "../router";
import { type Column, Table } from "../table";

interface Entry {
  key?: string;
  key_hex: string;
  bytes: number;
  type?: string;
  value?: unknown;
  payload?: string;
  note?: string;
}

interface EntryPage {
  entries: Entry[];
  next_hex?: string;
}

const pageSize = 25;

/** shortMax is the number of characters of a value that its row shows before it is opened. */
const shortMax = 200;

const binary = /^0x((?:[0-9a-f]{2})+)$/i;

/** written puts a key in quotes if it would look like a binary or a quoted one, or like another text. */
const written = (key: string) => (binary.test(key) || key.startsWith('"') || visible(key) !== key ? visible(JSON.stringify(key)) : key);

const keyText = (e: Entry): string => (e.key === undefined ? `0x${e.key_hex}` : written(e.key));

/** startOf reads a key as the table shows it. */
function startOf(text: string): { from?: string; from_hex?: string } {
  const hex = text.trim().match(binary)?.[1];
  if (hex) return { from_hex: hex.toLowerCase() };
  try {
    return { from: text.startsWith('"') ? JSON.parse(text) : text };
  } catch {
    return { from: text }; // the start of a key that begins with a quote
  }
}

function Value({ of: e }: { of: Entry }) {
  const opened = useSignal(false);
  const decoded = e.value !== undefined;
  const text = decoded ? JSON.stringify(e.value) : (e.payload ?? "");
  const long = text.length > shortMax;
  return (
    <>
      <code dir="ltr">{visible(long ? `${text.slice(0, shortMax)}…` : text)}</code>
      {e.note && <small>{e.note}</small>}
      {(long || (decoded && e.payload)) && (
        <details onToggle={(event) => (opened.value = event.currentTarget.open)}>
          <summary>Whole value</summary>
          {opened.value && decoded && <Json of={e.value} label={`value of ${keyText(e)}`} />}
          {opened.value && e.payload && <Json of={e.payload} label={`base64 of ${keyText(e)}`} />}
        </details>
      )}
    </>
  );
}

const columns: Column<Entry>[] = [
  { title: "Key", cell: (e) => <Text of={keyText(e)} class="code" /> },
  { title: "Value", wide: true, cell: (e) => <Value of={e} /> },
  { title: "Size", number: true, minor: true, cell: (e) => bytes(e.bytes) },
];

/** Entries pages through a bucket of the actor at a path. The page's position is in the URL. It reloads when revision changes. */
export function Entries({ path, bucket, revision }: { path: string; bucket: string; revision: number }) {
  const { from = "", from_hex = "" } = parameters.value;
  const url = path + query({ bucket, from, from_hex, limit: pageSize });
  const page = useLoad<EntryPage>(`${url} ${revision}`, (signal) => get(url, { signal }));
  const typed = useSignal("");
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => {
    typed.value = from_hex ? `0x${from_hex}` : written(from);
  }, [from, from_hex]);
  // The panel can be far below the list of buckets, and a new page starts at its top.
  useEffect(() => {
    if (!page.busy) form.current?.parentElement?.scrollIntoView({ block: "nearest" });
  }, [url, page.busy && revision === 0]);
  // Each page is an entry of the browser's history, so Back returns to the previous one.
  const startAt = (start: { from?: string; from_hex?: string }) => go(location.pathname + query({ ...parameters.value, from: "", from_hex: "", ...start }));
  const { entries, next_hex } = page.data ?? {};
  const types = [...new Set(entries?.flatMap((e) => e.type ?? []))].join(", ");
  return (
    <Panel title={`Entries of ${visible(bucket)}`} class="full entries" aside={types}>
      <form
        ref={form}
        class="filters"
        onSubmit={(e) => {
          e.preventDefault();
          startAt(startOf(typed.value));
        }}
      >
        <label class="grow">
          First key
          <input type="search" placeholder='text, "quoted text" or 0x00ff' value={typed.value} spellcheck={false} autocomplete="off" dir="auto" onInput={(e) => (typed.value = e.currentTarget.value)} />
        </label>
        <button type="submit">Go</button>
      </form>
      {page.error !== undefined && <Failure error={page.error} />}
      {!entries && page.busy && <Empty>Loading…</Empty>}
      {entries && <Table label="Entries" rows={entries} id={(e) => e.key_hex} columns={columns} empty={from || from_hex ? "The bucket has no entries from this key on." : "The bucket has no entries."} />}
      <div class="pages">
        <button type="button" disabled={!from && !from_hex} onClick={() => startAt({})}>
          First page
        </button>
        <button type="button" disabled={!next_hex} onClick={() => startAt({ from_hex: next_hex })}>
          Next page
        </button>
        <button type="button" class="quiet" onClick={() => setParameters({ bucket: "", from: "", from_hex: "" })}>
          Close
        </button>
      </div>
    </Panel>
  );
}
