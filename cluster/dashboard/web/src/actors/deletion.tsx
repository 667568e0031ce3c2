// The dialog that deletes an actor.
import { ApiError, actorPath, get, open } from "../api";
import { cli } from "../commands";
import { bytes, plural, shell } from "../format";
import { type Question, confirm } from "../parts";
import type { Actor } from "../types";
import { cancel, mayChange } from "../workflows/actions";
import { isMapWorker, isRun, loadWorkflows, runPath } from "../workflows/data";
import type { Run } from "../workflows/types";

/** openRun returns the run that an actor is, unless it has ended. */
async function openRun({ kind, key }: Actor): Promise<Run | undefined> {
  await loadWorkflows();
  if (!isRun(kind, key)) return undefined;
  try {
    const info = await get<Run>(runPath(kind, key));
    return info.ended ? undefined : info;
  } catch (error) {
    if (error instanceof ApiError && error.problem.rejection?.code === "no_run") return undefined;
    throw error;
  }
}

/** askToDelete calls changed after each attempt: one that fails may have deleted the actor. */
export async function askToDelete(a: Actor, changed: () => void) {
  const id = `${a.kind}/${a.key}`;
  const buckets = a.buckets.filter((b) => !b.bucket.startsWith("~")).length;
  const effect = `This permanently deletes its state (${bytes(a.state_bytes)}), its ${plural(buckets, "bucket")} and its ${plural(a.timers.length, "timer")}.`;
  const question: Question = {
    title: `Delete ${a.key.length > 60 ? `this ${a.kind}` : id}?`,
    stake: <p>{effect} The next call creates an empty actor with the same key. Its past turns and events stay until the log drops them.</p>,
    command: cli(`actor delete ${shell(id)} --yes`),
    verb: "Delete",
    dangerous: true,
    run: async () => {
      await open(actorPath(a.kind, a.key), { method: "DELETE" }).finally(changed);
      return `${id.slice(0, 80)} is deleted`;
    },
  };
  const info = await openRun(a);
  if (info) {
    const run = { kind: a.kind, info, changed };
    question.verb = "Delete anyway";
    question.dismiss = "Close";
    question.instead = mayChange(run) ? { verb: "Cancel the run instead", act: () => cancel(run) } : undefined;
    question.stake = (
      <>
        <p>
          <b>Cancel an open run instead of deleting it.</b> A deletion skips the run's compensations, so its earlier steps are never undone. Its tasks, calls and children keep running.
          {info.parent && " The step of its parent fails with no_run."}
        </p>
        <p>{effect}</p>
      </>
    );
  } else if (isMapWorker(a.key)) {
    question.verb = "Delete anyway";
    question.stake = (
      <p>
        <b>This actor runs items of a workflow's map.</b> Its run is not told of a deletion, and keeps waiting for them. Cancel the run instead. {effect}
      </p>
    );
  }
  confirm(question);
}
