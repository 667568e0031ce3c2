import { get, may, post } from "../api";
import { health, ownerAnswers } from "../cluster";
import { cli } from "../commands";
import { bytes, clock, millis, number, plural, shell, visible } from "../format";
import { Ago, Command, Copy, Due, Empty, Fact, Failure, Mark, Panel, Status, Text, confirm, useLoad, useRefresh } from "../parts";
import { type Column, Table } from "../table";
import type { BackupSummary } from "../types";
import { Alerts, concernsBackups } from "./alerts";

interface Schedule {
  location: string;
  cron?: string;
  zone?: string;
  every_ms?: number;
  recipients?: string[];
  keep: number;
  max_age_ms: number;
  local?: boolean;
}

interface Backup {
  number: number;
  name: string;
  url: string;
  time: string;
  node: string;
  bytes: number;
  rows: number;
  took_ms: number;
  partial?: boolean;
  unavailable?: string;
}

interface View {
  schedule?: Schedule;
  next_run?: string;
  running?: { name: string; node: string; started: string; phase?: string; bytes: number };
  last_good?: Backup;
  backups: Backup[];
  failures: { number: number; time: string; node: string; cause: string }[];
  failures_in_a_row: number;
  archive?: BackupSummary["archive"];
}

export function Backups() {
  const h = health.value;
  return (
    <>
      <h1 tabIndex={-1}>Backups</h1>
      <Alerts of={h?.alerts?.filter(concernsBackups)} />
      {may("admin") ? (
        <Details />
      ) : h?.backup ? (
        <Panel title="Status">
          <Summary of={h.backup} />
          <p class="hint links">The schedule and the list of backups need the role admin.</p>
        </Panel>
      ) : ownerAnswers.value ? (
        <Unscheduled />
      ) : (
        <Empty>The state of backups is unknown, because the ring owner does not answer.</Empty>
      )}
    </>
  );
}

const Unscheduled = () => (
  <Panel title="No backups are scheduled">
    <div class="fixes">
      <p>Replicas protect against the loss of a node, but not against a bad release or the loss of the cluster. With a schedule, the cluster writes, verifies and prunes backups by itself.</p>
      <p>To back up every six hours to an S3-compatible store, with the credentials in the nodes' environment:</p>
      <Command text={cli("backup schedule set s3://BUCKET/PREFIX --every 6h --keep 28")} />
      <p>A directory works too. Backups from "ringmaster backup" do not appear here.</p>
    </div>
  </Panel>
);

const Summary = ({ of: s }: { of: BackupSummary }) => (
  <dl class="facts large">
    <Fact name="Last good backup">{s.last_good ? <><Ago time={s.last_good} /> ago</> : "none"}</Fact>
    {s.archive && <Fact name="Recovery point">{s.archive.recovery_point ? <><Ago time={s.archive.recovery_point} /> ago</> : "none"}</Fact>}
    <Fact name={s.failures_in_a_row ? "Next attempt" : "Next backup"}>{s.running ? "running" : s.next_run ? <Due time={s.next_run} /> : "–"}</Fact>
    {Boolean(s.failures_in_a_row) && <Fact name="Failures in a row"><Status level="bad">{number(s.failures_in_a_row)}</Status></Fact>}
    {s.last_failure && <Fact name="Last failure"><Text of={s.last_failure} /></Fact>}
    {s.archive?.problem && <Fact name="Archive failure"><Text of={s.archive.problem} /></Fact>}
  </dl>
);

function Details() {
  const loaded = useLoad<View>("backups", (signal) => get("/v1/backups", { signal }));
  const v = loaded.data;
  useRefresh(loaded, v?.running ? 1000 : 3000);
  const start = () =>
    confirm({
      title: "Back up now?",
      stake: <p>Calls wait for a moment while the masters open their snapshots. The new backup counts toward the retention rule, so the oldest one may be deleted.</p>,
      command: cli("backup schedule run"),
      verb: "Back up",
      run: async () => {
        await post("/v1/backups/run");
        loaded.again();
        return "The backup is requested.";
      },
    });
  return (
    <>
      {loaded.error !== undefined && <Failure error={loaded.error} />}
      {!v && loaded.busy && <Empty>Loading…</Empty>}
      {v && !v.schedule && <Unscheduled />}
      {v?.schedule && (
        <>
          <div class="columns even">
            <Panel title="Status" aside={!v.running && <span class="actions"><button type="button" onClick={start}>Back up now</button></span>}>
              <Summary of={{ ...v, last_good: v.last_good?.time, running: v.running !== undefined }} />
              {v.running && (
                <p class="move">
                  <Status level="note">{v.running.phase || "waiting for its node"}</Status> {v.running.bytes > 0 && bytes(v.running.bytes)} on <Text of={v.running.node} />, started <Ago time={v.running.started} /> ago
                </p>
              )}
            </Panel>
            <Plan of={v.schedule} />
          </div>
          {v.failures_in_a_row > 0 && <Failures of={v} />}
          <Panel title="Kept backups" aside={number(v.backups.length)}>
            <Table label="Backups" rows={v.backups} id={(b) => b.number} page={10} empty="No backup has finished yet." columns={columns} />
          </Panel>
          {v.last_good && (
            <Panel title="Restore">
              <div class="fixes">
                <p>To restore the last good backup, start a new cluster and run this with the address of one of its nodes:</p>
                <Command text={`ringmaster restore ${shell(v.last_good.url)}${v.schedule.recipients?.length ? " --identity-file KEY_FILE" : ""} --addr NEW_NODE`} />
              </div>
            </Panel>
          )}
          {v.failures_in_a_row === 0 && v.failures.length > 0 && <Failures of={v} />}
        </>
      )}
    </>
  );
}

/** exactly writes a configured duration without rounding, in its largest whole unit. */
function exactly(ms: number): string {
  const units = [[86_400_000, "day"], [3_600_000, "hour"], [60_000, "minute"], [1000, "second"]] as const;
  const [size, name] = units.find(([size]) => ms % size === 0) ?? [1, "millisecond"];
  return `${number(ms / size)} ${name}${ms === size ? "" : "s"}`;
}

const Plan = ({ of: s }: { of: Schedule }) => (
  <Panel title="Schedule">
    <dl class="facts">
      <Fact name="When">{s.cron ? <><code>{visible(s.cron)}</code> {s.zone}</> : `every ${exactly(s.every_ms ?? 0).replace(/^1 /, "")}`}</Fact>
      <Fact name="Location"><Text of={s.location} /></Fact>
      <Fact name="Keeps">{[s.keep > 0 && `the newest ${number(s.keep)}`, s.max_age_ms > 0 && `for ${exactly(s.max_age_ms)}`].filter(Boolean).join(", ")}</Fact>
      <Fact name="Encryption">{s.recipients?.length ? `to ${plural(s.recipients.length, "recipient")}` : "none"}</Fact>
    </dl>
    {s.local && (
      <p class="move">
        <Mark level="warn" /> The nodes do not share this directory. Each backup is only on the node that wrote it.
      </p>
    )}
  </Panel>
);

const Failures = ({ of: v }: { of: View }) => (
  <Panel title={v.failures_in_a_row > 0 ? "Recent failures" : "Earlier failures"}>
    <ul class="failing">
      {v.failures.map((f, i) => (
        <li key={f.number}>
          <p>
            <Mark level={i < v.failures_in_a_row ? "bad" : "idle"} />
            <span>{clock(f.time)}</span>
            {f.node && <span class="count">on <Text of={f.node} /></span>}
          </p>
          <p class="reason">
            <bdi>{visible(f.cause)}</bdi>
          </p>
        </li>
      ))}
    </ul>
  </Panel>
);

const columns: Column<Backup>[] = [
  { title: "Time", cell: (b) => clock(b.time) },
  { title: "State", cell: (b) => <Status level={b.unavailable ? "bad" : b.partial ? "warn" : "ok"}>{b.unavailable ? "unavailable" : b.partial ? "partial" : "verified"}</Status> },
  {
    title: "Name",
    wide: true,
    minor: true,
    cell: (b) => (
      <>
        <span class="bar"><Text of={b.name} /><Copy text={b.url} label={`Copy the URL of ${b.name}`} /></span>
        {b.unavailable && <small class="errors"><Text class="preview" of={b.unavailable} /></small>}
      </>
    ),
  },
  { title: "Node", minor: true, cell: (b) => <Text of={b.node} /> },
  { title: "Size", number: true, minor: true, cell: (b) => bytes(b.bytes) },
  { title: "Rows", number: true, minor: true, cell: (b) => number(b.rows) },
  { title: "Duration", number: true, minor: true, cell: (b) => millis(b.took_ms) },
];
