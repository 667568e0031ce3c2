import { number, plural } from "../format";
import { Mark, Panel, Status } from "../parts";
import type { Frame } from "./types";

const Figure = ({ name, value, bad }: { name: string; value: number; bad?: boolean }) => (
  <div class={bad && value > 0 ? "broken" : undefined}>
    <dt>{name}</dt>
    <dd>
      {bad && value > 0 && <Mark level="bad" />} {value.toLocaleString("en")}
    </dd>
  </div>
);

/** Counter shows what the simulator's checker has found. defect says that violations are expected. */
export function Counter({ frame: { writes, waiting, violated }, defect }: { frame: Frame; defect: boolean }) {
  const clients = waiting ? `${number(waiting)} ${waiting === 1 ? "client waits" : "clients wait"}` : "all clients get answers";
  return (
    <Panel title="Writes" class="counter" aside={<Status level={waiting ? "warn" : "ok"}>{clients}</Status>}>
      <dl>
        <Figure name="acknowledged" value={writes.acknowledged} />
        <Figure name="stored" value={writes.stored} />
        <Figure name="lost" value={writes.lost} bad />
        <Figure name="charged twice" value={writes.twice} bad />
      </dl>
      {violated ? (
        <details>
          <summary>
            The checker finds {plural(violated.length, "broken guarantee")}.{" "}
            {!defect && <b>That is a bug in Ringmaster: please report this run's link.</b>}
          </summary>
          {violated.map((guarantee) => `Broken: ${guarantee}.`).join(" ")}
        </details>
      ) : (
        <p class="hint">Counted by the simulator's checker.</p>
      )}
    </Panel>
  );
}
