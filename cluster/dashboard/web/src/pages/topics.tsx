import { get, query } from "../api";
import { number } from "../format";
import { ActorLink, Failure, Panel, Status, Text, useLoad, useRefresh } from "../parts";
import { path } from "../router";
import { Table } from "../table";

/** topicKind is the kind under which sends, transactions and failing work name a topic. */
export const topicKind = "ringmaster-topic";

interface TopicList {
  topics: { name: string; subscribers: number; behind: number; published: number; stored: number; full: boolean }[];
  total: number;
  subscribers?: { actor: string; method: string; lag: number; lag_ms: number }[];
}

export const TopicLink = ({ name }: { name: string }) => (
  <a href={path("actors", topicKind, name)}>
    <Text of={name} />
  </a>
);

const share = (shown: number, all: number): string => (all > shown ? `${number(shown)} of ${number(all)}` : number(shown));

/** Topics lists all topics, or one topic with its subscribers. */
export function Topics({ name }: { name?: string }) {
  const list = useLoad<TopicList>(`topics ${name}`, async (signal) => get(`/v1/topics${query({ name })}`, { signal }));
  useRefresh(list, 15_000);
  const { topics = [], total = 0, subscribers } = list.data ?? {};
  return (
    <>
      <p class="crumbs">
        <a href="/actors">Actors</a>
        {name && <> / <a href={path("actors", topicKind)}>Topics</a></>}
      </p>
      <h1 tabIndex={-1}>{name ? <Text of={name} /> : "Topics"}</h1>
      {list.error !== undefined && <Failure error={list.error} />}
      {list.data && (
        <Panel title="Messages" aside={name ? "" : `topics: ${share(topics.length, total)}`}>
          <Table
            label="Topics"
            rows={topics}
            id={(t) => t.name}
            empty={name ? "This topic has no subscribers." : "No topic has subscribers."}
            columns={[
              { title: "Topic", wide: true, cell: (t) => <TopicLink name={t.name} /> },
              { title: "State", cell: (t) => (t.full ? <Status level="bad">full</Status> : "open") },
              { title: "Subscribers", number: true, cell: (t) => number(t.subscribers) },
              { title: "Behind", number: true, minor: true, cell: (t) => number(t.behind) },
              { title: "Published", number: true, minor: true, cell: (t) => number(t.published) },
              { title: "Stored", number: true, cell: (t) => number(t.stored) },
            ]}
          />
        </Panel>
      )}
      {subscribers && (
        <Panel title="Subscribers" aside={share(subscribers.length, topics[0]?.subscribers ?? 0)}>
          <Table
            label="Subscribers"
            rows={subscribers}
            id={(s) => s.actor}
            empty=""
            columns={[
              { title: "Actor", wide: true, cell: (s) => <ActorLink id={s.actor} /> },
              { title: "Method", cell: (s) => s.method },
              { title: "Lag", number: true, cell: (s) => number(s.lag) },
              { title: "Oldest message", number: true, minor: true, cell: (s) => (s.lag > 0 ? `${number(Math.round(s.lag_ms / 1000))} s` : "–") },
            ]}
          />
        </Panel>
      )}
    </>
  );
}
