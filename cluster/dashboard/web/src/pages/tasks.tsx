import { useEffect } from "preact/hooks";
import { get, query } from "../api";
import { number, plural, visible } from "../format";
import { Ago, Due, Empty, Failure, Mark, Panel, Status, Text, useLoad, useRefresh, type Level, type Loaded } from "../parts";
import { parameters, path, setParameters } from "../router";
import { Table, type Column } from "../table";
import type { Task, TaskCount, TaskList, TaskState } from "../types";
import { pageOf } from "../workflows/data";

const levels: Record<TaskState, Level> = { running: "ok", waiting: "idle", retrying: "warn", finishing: "note", stuck: "bad" };
const states = Object.keys(levels) as TaskState[];

/** refreshMs is the pause between two loads. Each one asks every node. */
const refreshMs = 2000;

type Filter = { kind?: string; key?: string; name?: string; state?: string };

/** useTasks loads the tasks that match a filter, and keeps them current while the page is visible. */
function useTasks(filter: Filter): Loaded<TaskList> {
  const list = useLoad<TaskList>("tasks", async (signal) => {
    // Typing a filter sends one request, not one per letter.
    await new Promise((done) => setTimeout(done, 150));
    signal.throwIfAborted();
    return get(`/v1/tasks${query(filter)}`, { signal });
  });
  useEffect(list.again, [query(filter)]);
  useRefresh(list, refreshMs);
  return list;
}

export function Tasks() {
  const { kind = "", key = "", name = "", state = "" } = parameters.value;
  const list = useTasks({ kind, key, name, state });
  const field = (label: string, parameter: string, value: string) => (
    <label class="grow">
      {label}
      <input type="search" value={value} spellcheck={false} autocomplete="off" dir="auto" placeholder={`any ${parameter}`} onInput={(e) => setParameters({ [parameter]: e.currentTarget.value })} />
    </label>
  );
  const { total = 0, counts = [], unanswered = [] } = list.data ?? {};
  return (
    <>
      <h1 tabIndex={-1}>Tasks</h1>
      <form class="filters" role="search" onSubmit={(e) => e.preventDefault()}>
        {field("Kind", "kind", kind)}
        {field("Key", "key", key)}
        {field("Task", "name", name)}
        <label>
          State
          <select value={state} onChange={(e) => setParameters({ state: e.currentTarget.value })}>
            <option value="">any state</option>
            {states.map((s) => (
              <option key={s}>{s}</option>
            ))}
          </select>
        </label>
      </form>
      {counts.length > 0 && (
        <Panel title="By task">
          <Table label="Tasks by name" rows={counts} id={(c) => `${c.kind}/${c.name}`} empty="" columns={countColumns} />
        </Panel>
      )}
      <Panel title={list.data ? plural(total, "task") : "Tasks"}>
        {list.error !== undefined && <Failure error={list.error} />}
        {!list.data && list.busy && <Empty>Loading…</Empty>}
        {list.data && total + unanswered.length === 0 && list.error === undefined && <Empty>{kind || key || name || state ? "No task matches this filter." : "No task is running, waiting or retrying."}</Empty>}
        {list.data && <Items of={list.data} actors />}
      </Panel>
    </>
  );
}

/** ActorTasks shows the tasks of one actor, if it has any. */
export function ActorTasks({ kind, name }: { kind: string; name: string }) {
  const { data } = useTasks({ kind, key: name });
  if (!data?.total) return null;
  return (
    <Panel title="Tasks" aside={number(data.total)}>
      <Items of={data} />
    </Panel>
  );
}

/** useFailingTasks loads the stuck attempts, and the open tasks of which an attempt has failed. Of each state, it sees the oldest 100. */
export function useFailingTasks(filter: Filter): Loaded<TaskList> {
  const list = useLoad<TaskList>("failing tasks", async (signal) => {
    await new Promise((done) => setTimeout(done, 150));
    signal.throwIfAborted();
    const all = await get<TaskList>(`/v1/tasks${query({ ...filter, limit: "0" })}`, { signal });
    const present = states.filter((state) => all.counts.some((c) => c[state]));
    const lists = await Promise.all(present.map((state) => get<TaskList>(`/v1/tasks${query({ ...filter, state })}`, { signal })));
    const fails = (t: Task) => Boolean(t.failures) || t.state === "retrying" || t.state === "stuck";
    const tasks = lists.flatMap((l) => l.tasks.filter(fails)).sort((a, b) => (b.failures ?? 0) - (a.failures ?? 0));
    const retrying = lists[present.indexOf("retrying")];
    return { ...all, tasks, total: tasks.length + (retrying ? retrying.total - retrying.tasks.length : 0) };
  });
  useRefresh(list, 2 * refreshMs);
  return list;
}

/** FailingTasks shows those tasks, if there are any. */
export function FailingTasks({ of: list }: { of: Loaded<TaskList> }) {
  if (!list.data?.total && !list.data?.unanswered && list.error === undefined) return null;
  return (
    <Panel title="Tasks with failed attempts" aside={<a href="/tasks">All tasks</a>}>
      {list.error !== undefined && <Failure error={list.error} />}
      {list.data && <Items of={list.data} actors />}
    </Panel>
  );
}

const countColumns: Column<TaskCount>[] = [
  {
    title: "Task",
    wide: true,
    sort: (c) => `${c.kind}/${c.name}`,
    cell: (c) => (
      <a href={`/tasks${query({ kind: c.kind, name: c.name })}`}>
        <Text of={`${c.kind}.${c.name}`} />
      </a>
    ),
  },
  ...states.map((s) => ({ title: s.charAt(0).toUpperCase() + s.slice(1), number: true, sort: (c: TaskCount) => c[s] ?? 0, cell: (c: TaskCount) => number(c[s] ?? 0) })),
];

function Items({ of: list, actors = false }: { of: TaskList; actors?: boolean }) {
  return (
    <>
      {list.unanswered && (
        <p class="incomplete">
          <Mark level="warn" /> The list leaves out the tasks of {visible(list.unanswered.join(", "))}. {visible(list.problem ?? "")}
        </p>
      )}
      <ul class="failing tasks">
        {list.tasks.map((t) => (
          <Item key={`${t.id}/${t.node}/${t.state}/${t.attempt}`} of={t} actor={actors} />
        ))}
      </ul>
      {list.total > list.tasks.length && <p class="hint">These are the oldest {number(list.tasks.length)}. Use the filters to see others.</p>}
    </>
  );
}

function Item({ of: t, actor }: { of: Task; actor: boolean }) {
  return (
    <li>
      <p>
        <Status level={levels[t.state]}>{t.state}</Status>
        {t.stopping && <span class="tag" title="Its workflow has canceled it, and waits until its function has returned.">stopping</span>}
        {actor && (
          <a href={pageOf(t.actor, t.id)}>
            <Text of={t.actor} />
          </a>
        )}
        <Text of={t.label ? `${t.name} (${t.label})` : t.name} />
        <span class="count" title={`ID ${t.id}`}>
          {t.attempt > 0 && `attempt ${number(t.attempt)} · `}on <a href={path("nodes", t.node)}>{visible(t.node)}</a> · for <Ago time={t.since} />
          {t.retry_at && <> · next attempt <Due time={t.retry_at} /></>}
        </span>
      </p>
      {t.last_error && (
        <p class="reason">
          <bdi>{visible(t.last_error)}</bdi>
        </p>
      )}
    </li>
  );
}
