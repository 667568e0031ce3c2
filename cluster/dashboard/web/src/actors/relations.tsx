// The other ends of an actor's subscriptions, watches and memberships.
import type { ComponentChildren } from "preact";
import { number } from "../format";
import { TopicLink } from "../pages/topics";
import { ActorLink, Ago, Panel, Text } from "../parts";
import { Table } from "../table";
import type { Actor, Relation } from "../types";

const hidden = "None can be named: your token is limited to other kinds, or a node runs an older version.";

/** List is the panel of a reserved bucket, which also counts the entries that the node has left out. */
function List({ actor, bucket, title, shown, children }: { actor: Actor; bucket: string; title: string; shown: number; children: ComponentChildren }) {
  const all = actor.buckets.find((b) => b.bucket === bucket);
  if (!all && shown === 0) return null;
  const aside = all && all.entries > shown ? `${number(shown)} of ${number(all.entries)}${all.more ? "+" : ""}` : number(shown);
  return (
    <Panel title={title} aside={aside}>
      {children}
    </Panel>
  );
}

export function Relations({ of: actor }: { of: Actor }) {
  const { topics = [], watches = [], watchers = [], members = [] } = actor;
  const topicColumn = { title: "Topic", wide: true, cell: (r: Relation) => <TopicLink name={r.name} /> };
  const actorColumn = { title: "Actor", wide: true, cell: (r: Relation) => <ActorLink id={r.name} /> };
  const lists = [
    { title: "Topics", bucket: "~topics", rows: topics, column: topicColumn },
    { title: "Watches", bucket: "~watched", rows: watches, column: actorColumn },
    { title: "Watched by", bucket: "~watchers", rows: watchers, column: actorColumn },
  ];
  return (
    <>
      {lists.map(({ title, bucket, rows, column }) => (
        <List key={bucket} actor={actor} bucket={bucket} title={title} shown={rows.length}>
          <Table label={title} rows={rows} id={(r) => r.name} empty={hidden} columns={[column, { title: "Method", cell: (r) => r.method }]} />
        </List>
      ))}
      <List actor={actor} bucket="~members" title="Members" shown={members.length}>
        <Table
          label="Members"
          rows={members}
          id={(m) => m.id}
          empty={hidden}
          columns={[
            { title: "Member", wide: true, cell: (m) => <Text of={m.id} /> },
            { title: "Caller", cell: (m) => <Text of={m.caller ?? "–"} /> },
            { title: "Present for", number: true, cell: (m) => <Ago time={m.since} /> },
          ]}
        />
      </List>
    </>
  );
}
