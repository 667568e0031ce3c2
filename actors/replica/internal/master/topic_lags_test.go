package master

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestBacklogHasTheLargestLagAndTheFirstFullTopics(t *testing.T) {
	var lags topicLags
	for _, name := range []string{"i", "h", "g", "f", "e", "d", "c", "caught up"} {
		lags.update(name, encode(&messages.TopicState{Subscribers: 1, Newest: actors.TopicLagMax + 1, Fastest: 1}))
	}
	lags.update("almost", encode(&messages.TopicState{Subscribers: 2, Newest: 3000, Handled: 1000, Fastest: 3001 - actors.TopicLagMax}))
	lags.update("caught up", encode(&messages.TopicState{Subscribers: 1, Current: 1, Newest: 5000}))
	lags.update("broken", append(encode(&messages.TopicState{Subscribers: 1, Newest: 5000}), 0xff))
	got, want := &messages.Backlog{}, &messages.Backlog{TopicLag: 2000, FullTopics: 7, FullTopicNames: []string{"c", "d", "e"}}
	lags.report(got)
	if !proto.Equal(got, want) {
		t.Errorf("got {%v}, want {%v}", got, want)
	}
}

func TestNextMasterLearnsTheLagOfATopic(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	want := func(lag uint64) {
		t.Helper()
		if got := r.backlog().GetTopicLag(); got != lag {
			t.Errorf("got the lag %d, want %d", got, lag)
		}
	}
	r.do("reader", "subscribe")
	r.do("ann", "publish fail")
	r.do("ann", "publish next")
	want(2)
	r.failOver()
	r.advance(protocol.ProbeInterval + time.Second)
	want(2)
	r.failOver()
	delta := &messages.StateChange{Change: &messages.StateChange_Delta{Delta: &messages.StateDelta{}}}
	r.topicLags.committed(r.state.Partitions()[0], &messages.Turn{Kind: protocol.TopicKind, Key: "news", State: delta})
	want(2)
	r.cured = true
	r.advance(time.Second)
	want(0)
}
