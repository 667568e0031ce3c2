package master

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Topics have the keys of their subscribers and the messages of their publishers, in rows, logs and sends. An actor's own
// rows can't say which topics it has used, because it may have been deleted long before its erasure. So:
//
//  1. A turn that publishes or unsubscribes notes the topic's partition, for its whole kind; see erase_rejections.go.
//  2. An erasure sends protocol.EraseFromTopicsMethod to each noted partition, behind all its earlier sends.
//  3. That partition sends protocol.TopicErase to its topics that store messages.
//  4. With each of these turns, the partition logs the erasure of an actor that stands for all its topics. So it is purged,
//     and the erasure is pending until the topics' sends so far have ended.
//
// Leases have the keys of their holders, so their partitions are noted and purged in the same way.

func topicNotes(kind string) []byte { return protocol.TopicNotes(protocol.ActorTag(kind, "")) }

// allTopics returns the actor of step 4.
func allTopics(partition uint64) actors.ActorID {
	return actors.ActorID{Kind: actors.SubscriptionKind, Key: ring.CursorKey(partition, "")}
}

// noteTopics takes step 1.
func (rc *recorder) noteTopics(a *activation, sends []*messages.Send) {
	for _, s := range sends {
		method := s.GetMethod()
		leavesKey := method == protocol.TopicPublish || method == protocol.TopicUnsubscribe || method == protocol.LeaseHold
		if leavesKey && protocol.IsHiddenKind(s.GetKind()) {
			rc.addNote(a.pt, topicNotes(a.ID.Kind), rc.env.Cfg.PartitionOf(s.GetKind(), s.GetKey()))
		}
	}
}

// sendsToEraseFromTopics returns the sends of step 2.
func (rc *recorder) sendsToEraseFromTopics(a *activation) (sends []*messages.Send) {
	if !rc.env.Writes(feature.Relations) {
		return nil
	}
	for _, p := range rc.notedPartitions(a.pt, topicNotes(a.ID.Kind)) {
		sends = append(sends, sendToPartition(p, protocol.EraseFromTopicsMethod))
	}
	return sends
}

// eraseFromTopics takes step 3.
func (m *Master) eraseFromTopics(t *turn) {
	if !m.dedup.check(t) {
		return
	}
	names, err := m.active.topicsWithMessages(t.pt)
	if err != nil {
		m.ledger.abandon(t, m.env.ErrorReply(t.req.Call, rows.ReadError(err)))
		return
	}
	request := &messages.TopicErasure{Publisher: protocol.ActorHash(t.From().Kind, t.From().Key), Send: t.Delivery.GetSequence()}
	payload := encode(request)
	for len(names) > actors.SendsMax { // one entry may not hold all
		e := m.recorder.erasureOfTopics(t.pt, names[:actors.SendsMax], payload)
		m.outbox.Number(t.pt.Offset, e.GetSends())
		m.recorder.appendUnanswered(t, e, otherEffectsBytes(e))
		names = names[actors.SendsMax:]
	}
	e := m.recorder.erasureOfTopics(t.pt, names, payload)
	m.recorder.appendTurn(t, e, &messages.Reply{Code: messages.Code_CODE_OK}, 0, &actors.Effects{})
	m.env.Wake()
}

// erasureOfTopics returns a turn of step 4 for the open entry, which sends a request to some topics.
func (rc *recorder) erasureOfTopics(pt *apply.Partition, names []string, request []byte) *messages.Turn {
	id := allTopics(pt.Number)
	e := &messages.Turn{Kind: id.Kind, Key: id.Key, Method: protocol.EraseFromTopicsMethod, Erasure: &messages.Erasure{}}
	for _, name := range names {
		e.Sends = append(e.Sends, &messages.Send{Kind: protocol.TopicKind, Key: name, Method: protocol.TopicErase, Payload: request})
	}
	b := rc.pipeline.open
	b.erases, b.otherEffects = true, true
	return e
}

// topicsWithMessages returns the sorted names of a partition's topics that store messages.
func (as *activations) topicsWithMessages(pt *apply.Partition) ([]string, error) {
	names := map[string]bool{}
	// A topic whose state is unreadable may have messages.
	note := func(name string, state []byte) {
		if s := (&messages.TopicState{}); proto.Unmarshal(state, s) != nil || s.GetRemoved() < s.GetNewest() {
			names[name] = true
		}
	}
	err := pt.ScanActors(protocol.TopicKind, "", func(key string, value []byte, damage error) error {
		row := &messages.ActorRow{}
		if damage != nil || proto.Unmarshal(value, row) != nil {
			names[key] = true
		}
		note(key, row.GetState())
		return nil
	})
	for id, row := range as.unwritten.all() {
		if id.Kind == protocol.TopicKind && row.offset == pt.Offset {
			note(id.Key, row.state)
		}
	}
	return slices.Sorted(maps.Keys(names)), err
}
