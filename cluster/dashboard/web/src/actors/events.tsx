import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { base } from "../api";
import { clock } from "../format";
import { Failure, Text } from "../parts";
import { type ServerEvent, keepFollowing, resumed } from "../sse";
import { Table } from "../table";

interface ActorEvent {
  id: string;
  type: string;
  time: string;
  event?: unknown;
  payload?: string;
  message?: string;
}

const eventsMax = 50;

/** Events follows what an actor emits. It starts again when revision changes. */
export function Events({ path, revision }: { path: string; revision: number }) {
  const list = useSignal<ActorEvent[]>([]);
  const error = useSignal<unknown>(undefined);
  useEffect(() => {
    const control = new AbortController();
    list.value = [];
    error.value = undefined;
    const take = ({ id, type, data }: ServerEvent) => {
      // A stream that resumes before a gap gets it again.
      const others = list.value.filter((e) => e.id !== id || e.type !== type);
      list.value = [{ ...(JSON.parse(data) as ActorEvent), id, type }, ...others].slice(0, eventsMax);
      return true;
    };
    keepFollowing(resumed(path), control.signal, take, (e) => (error.value = e));
    return () => control.abort();
  }, [path, revision, base.value]);
  if (error.value !== undefined) return <Failure error={error.value} />;
  return (
    <Table
      label="Events"
      rows={list.value}
      id={(e) => `${e.id} ${e.type}`}
      empty="This actor has emitted no events. Behaviors emit them with tx.Emit."
      columns={[
        { title: "Time", cell: (e) => (e.time ? clock(e.time, true) : "–") },
        { title: "Event", cell: (e) => e.type },
        { title: "Content", wide: true, cell: (e) => <Text of={e.message ?? e.payload ?? JSON.stringify(e.event)} class="code" /> },
      ]}
    />
  );
}
