package master

import (
	"fmt"
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestErasureGoesWhereItsKindHasLeftKeys(t *testing.T) {
	for _, tc := range []struct {
		kind, method string
		want         int
	}{
		{protocol.TopicKind, protocol.TopicPublish, 1},
		{protocol.TopicKind, protocol.TopicUnsubscribe, 1},
		{protocol.LeaseKind, protocol.LeaseHold, 1},
		{protocol.TopicKind, protocol.TopicAcknowledge, 0},
		{"room", protocol.TopicPublish, 0},
	} {
		r := newRooms(t, shared.Limits{})
		r.do("ann", "nothing")
		a := r.active.pool.Get(actors.ActorID{Kind: "room", Key: "ann"})
		r.recorder.noteTopics(a, []*messages.Send{{Kind: tc.kind, Key: "k", Method: tc.method}})
		if got := r.recorder.sendsToEraseFromTopics(a); len(got) != tc.want {
			t.Errorf("after %s.%s, an erasure sends %v", tc.kind, tc.method, got)
		}
		r.table.Upgrade.Finalized = ring.Level4
		if got := r.recorder.sendsToEraseFromTopics(a); len(got) > 0 {
			t.Errorf("below the level of topics, an erasure sends %v", got)
		}
	}
}

func (r *rooms) topicRowKey(name string) []byte {
	return rows.ActorKey(r.state.Partitions()[0].Space, actors.ActorID{Kind: protocol.TopicKind, Key: name})
}

func (r *rooms) storeTopic(name string, state []byte) {
	r.store.Edit(rows.PutMessage(r.topicRowKey(name), &messages.ActorRow{State: state}))
}

// topicsThatErase returns the receivers of the undelivered protocol.TopicErase sends.
func (r *rooms) topicsThatErase() (names []string) {
	r.outbox.EachStored(0, func(s *messages.Send) {
		if s.GetMethod() == protocol.TopicErase && s.GetSequence() != 0 {
			names = append(names, s.GetKey())
		}
	})
	return names
}

func TestErasureReachesEachTopicThatMayHaveMessages(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	r.storeTopic("drained", encode(&messages.TopicState{Newest: 1, Removed: 1}))
	r.storeTopic("bad-state", []byte{0xff})
	r.store.Edit(rows.Op{Kind: rows.Put, Key: r.topicRowKey("bad-row"), Value: []byte{0xff}})
	r.storeTopic("damaged", nil)
	r.store.Corrupt(r.topicRowKey("damaged"))
	want := []string{"bad-row", "bad-state", "damaged", "news"}
	for i := range actors.SendsMax {
		want = append(want, fmt.Sprintf("stored-%04d", i))
		r.storeTopic(want[len(want)-1], encode(&messages.TopicState{Newest: 1}))
	}
	r.do("reader", "subscribe")
	r.call(command("no-topic", "Add", 1, 0))
	r.do("ann", "publish nothing")
	r.erase("ann")
	erasure := r.inNetwork[len(r.inNetwork)-1].Call
	r.inNetwork = nil

	r.log.holdEntries = true // so news has its message only in memory
	r.runner.enqueueOwn(actors.ActorID{Kind: protocol.TopicKind, Key: "news"}, protocol.TopicPublish,
		&messages.TopicMessage{}, func(*messages.Reply) {})
	r.passes()
	r.call(erasure)
	r.log.holdEntries = false
	r.passes()
	if got := r.call(erasure); got.GetCode() != messages.Code_CODE_OK {
		t.Errorf("the repeated send got %v", got.Reply)
	}
	if got := r.topicsThatErase(); !slices.Equal(got, want) {
		t.Errorf("the erasure goes to %v, want %v", got, want)
	}
	r.state.EachWaiting(func(e *messages.Entry, _ uint64) {
		for _, turn := range e.GetTurns() {
			if len(turn.GetSends()) > actors.SendsMax {
				t.Errorf("a turn has %d sends", len(turn.GetSends()))
			}
		}
	})
	awaited := r.state.Erasures(r.state.Partitions()[0]).GetSends()
	if !slices.ContainsFunc(awaited, (*messages.ErasedSend).GetOfTopics) {
		t.Errorf("the erasure waits only for %v, not for the topics", awaited)
	}
}

func TestErasureIsRepeatedIfTopicsCannotBeListed(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	r.do("ann", "publish nothing")
	r.erase("ann")
	r.store.CorruptRange(r.topicRowKey("a"), r.topicRowKey("b"))
	if got := r.call(r.inNetwork[len(r.inNetwork)-1].Call); got.GetCode() != messages.Code_CODE_UNAVAILABLE {
		t.Errorf("got %v", got.Reply)
	}
	for _, e := range r.unflushedTurns() {
		wantExactly(t, "an erasure of topics is logged", e.GetKind() == actors.SubscriptionKind, false)
	}
}

func TestErasureGoesToThePartitionOfEachTopic(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	r.do("ann", "nothing")
	r.env.Cfg.PartitionOf = func(_, key string) uint64 { return uint64(len(key)) }
	r.table.PartitionCount = 4
	a := r.active.pool.Get(actors.ActorID{Kind: "room", Key: "ann"})
	r.recorder.noteTopics(a, []*messages.Send{
		{Kind: protocol.TopicKind, Key: "xx", Method: protocol.TopicPublish},
		{Kind: protocol.TopicKind, Key: "yyy", Method: protocol.TopicPublish},
	})
	sends := r.recorder.sendsToEraseFromTopics(a)
	wantExactly(t, "sends", len(sends), 2)
	for i, s := range sends {
		wantProtoText(t, s, "%v", sendToPartition(uint64(2+i), protocol.EraseFromTopicsMethod))
	}
}

func TestPartitionLogsOneErasureForAllItsTopics(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	r.do("ann", "publish nothing")
	r.erase("ann")
	r.flush()
	for _, name := range []string{"a", "b"} {
		row := &unwrittenRow{state: encode(&messages.TopicState{Newest: 1})}
		r.active.unwritten.put(actors.ActorID{Kind: protocol.TopicKind, Key: name}, row)
	}
	wantStatuses(t, "0", r.call(r.inNetwork[len(r.inNetwork)-1].Call))
	wantExactly(t, "topics", fmt.Sprint(r.topicsThatErase()), "[a b]")
	e := r.unflushedTurns()[0]
	wantExactly(t, "actor", actorOf(e), actors.ActorID{Kind: actors.SubscriptionKind, Key: ring.CursorKey(1, "")})
	wantExactly(t, "method", e.GetMethod(), protocol.EraseFromTopicsMethod)
}
