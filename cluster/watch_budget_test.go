package cluster

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

func TestPartitionLimitsBytesOfEvents(t *testing.T) {
	inVirtualTime(t, testPartitionLimitsBytesOfEvents)
}

func testPartitionLimitsBytesOfEvents(t *testing.T) {
	l, c := startFeed(t, 1)
	ask := func(w *messages.WatchEvents) <-chan *messages.EventList {
		w.Kind = "feed"
		lists := make(chan *messages.EventList, 1)
		c.Go(&messages.Call{
			Partition: ring.Partition("feed", "a", l.Node("n1").backend().Route().GetPartitionCount()), Query: true, TimeoutMs: 60_000,
			Question: &messages.Question{Question: &messages.Question_Watch{Watch: w}},
		}, func(r *messages.Reply) {
			list := &messages.EventList{}
			if r.GetCode() != actors.CodeOK || proto.Unmarshal(r.GetPayload(), list) != nil {
				t.Errorf("%v: %v", w, r)
			}
			lists <- list
		})
		return lists
	}
	waiting := ask(&messages.WatchEvents{MaxBytes: 1, Strict: true, WaitMs: 20_000})
	<-ask(&messages.WatchEvents{}) // the first poll waits by now
	for range 3 {
		tell(t, c, "a", 1)
	}
	first := <-waiting
	size := first.GetNextBytes()
	if len(first.GetEvents()) > 0 || size == 0 {
		t.Fatalf("a strict poll got %v, want only the size of the event", first)
	}
	for limit, want := range map[uint32]int{1: 1, 2 * size: 2, 3 * size: 3} {
		got := <-ask(&messages.WatchEvents{After: first.GetNext(), MaxBytes: limit})
		if len(got.GetEvents()) != want || (got.GetNextBytes() > 0) != (want < 3) {
			t.Errorf("%d bytes: got %v, want %d events", limit, got, want)
		}
	}
}
