// How the screens name and mark runs and steps.
import { useSignal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { bytes, millis, visible } from "../format";
import { Copy, Due, type Level, Status, Text } from "../parts";
import { pageOf } from "./data";
import { ItemCounts } from "./items";
import type { Packed, RunFailure, RunStatus, Step } from "./types";

export const levels: Record<RunStatus, Level> = { running: "note", parked: "warn", compensating: "warn", completed: "ok", failed: "bad", canceled: "idle", timed_out: "bad" };
export const statuses = Object.keys(levels) as RunStatus[];

export const spaced = (code: string) => code.replaceAll("_", " ");
export const titled = (code: string) => code.charAt(0).toUpperCase() + spaced(code.slice(1));

export const RunState = ({ of }: { of: RunStatus }) => <Status level={levels[of] ?? "idle"}>{spaced(of)}</Status>;

/** elapsed writes the time that a step or run took. */
export const elapsed = (ms: number) => (ms < 0.01 ? "0 ms" : millis(ms));

/** Target names what a step runs or waits for. With link, it leads to the called actor or the child. */
export function Target({ of: s, link }: { of: Pick<Step, "kind" | "key" | "method"> & Partial<Step>; link?: boolean }) {
  const actor = `${s.kind}/${s.key}`;
  if (!s.kind) return <Text of={s.method} />;
  return (
    <>
      {link ? <a href={pageOf(actor)}><Text of={actor} /></a> : <Text of={actor} />}
      {s.type !== "child" && ` ${s.method}`}
    </>
  );
}

/** typeOf is a step's type as a noun. The journal has queries as calls. */
export const typeOf = (s: Step) => (s.query ? "query" : s.type === "first" ? "race" : s.type);

/** Wait says what an open step waits for. */
export function Wait({ of: s, link }: { of: Step; link?: boolean }) {
  if (s.type === "sleep") return <>the end of <Text of={s.name} /> {s.dueTime && <Due time={s.dueTime} />}</>;
  return (
    <>
      {typeOf(s)} <Target of={s} link={link} />
      {s.cancelSent && <>, which is stopping{s.dueTime && <>; the run gives it up <Due time={s.dueTime} /></>}</>}
      {s.items && <> · <ItemCounts of={s.items} /></>}
      {s.type === "signal" && s.dueTime && <>, times out <Due time={s.dueTime} /></>}
    </>
  );
}

/** Lines shows text of users that may have several lines. */
export const Lines = ({ of }: { of: string }) => <bdi class="lines">{of.split("\n").map(visible).join("\n")}</bdi>;

/** Cause is an error with its code, unless the code only repeats a status. */
export const Cause = ({ of }: { of: RunFailure }) => (
  <>
    <Lines of={of.message} /> {!(of.message && of.code in levels) && <Text of={of.code} class="code tag" />}
  </>
);

/** previewMax is the number of characters that a message shows before "Show all". */
const previewMax = 8000;

/** Payload shows a message under its title and type. */
export function Payload({ of, title }: { of: Packed; title: string }) {
  const all = useSignal(false);
  const text = useMemo(() => {
    const { "@type": _, ...fields } = of;
    // An Any wraps the JSON of protobuf's own types in a field.
    return JSON.stringify(of["@type"]?.includes("/google.protobuf.") && "value" in fields ? fields.value : fields, null, 2);
  }, [of]);
  const cut = !all.value && text.length > previewMax;
  return (
    <div class="payload">
      <p class="label">
        {title} <small>{of["@type"]?.split("/").pop()}</small>
      </p>
      <div class="json">
        <pre tabIndex={0} role="group" aria-label={title} dir="ltr">
          <Lines of={cut ? `${text.slice(0, previewMax)}…` : text} />
        </pre>
        <Copy text={text} label={`Copy the ${title.toLowerCase()}`} />
      </div>
      {cut && (
        <button
          type="button"
          class="more"
          onClick={() => {
            all.value = true;
          }}
        >
          Show all {bytes(new Blob([text]).size)}
        </button>
      )}
    </div>
  );
}
