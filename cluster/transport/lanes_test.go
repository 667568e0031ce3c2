package transport

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// The lane of snapshots is full and blocked. All other messages are delivered as usual,
// and the peer stays up. Afterwards the pieces arrive in order.
func TestSnapshotDoesNotDelayOthers(t *testing.T) {
	const pieces, others = 40, 2000
	held := make(chan struct{})
	hold := func(c *Config) {
		c.Intercept = func(_ string, lane Lane, size int) (bool, time.Duration) {
			if lane == Bulk && size > 0 {
				<-held
			}
			return false, 0
		}
	}
	b := newBook()
	one := startNode(t, b, "one", hold)
	two := startNode(t, b, "two")
	for i := range pieces {
		one.send("two", "inbox", &messages.SnapshotChunk{Number: uint64(i), Rows: []*messages.Row{{Value: make([]byte, 1<<20)}}})
	}
	for i := range others {
		one.send("two", "inbox", &messages.RaftBatch{Frames: []byte{byte(i), byte(i >> 8)}})
	}
	for i := range others {
		m, ok := receive(t, two.inbox, "a raft frame").message.(*messages.RaftBatch)
		if !ok || int(m.GetFrames()[0])|int(m.GetFrames()[1])<<8 != i {
			t.Fatalf("message %d is %v; want raft frame %d, before any piece", i, m, i)
		}
	}
	if queued := one.Peers()[0].Queued[Bulk]; queued < (pieces-1)<<20 {
		t.Errorf("%d bytes wait on the lane of snapshots, want all pieces", queued)
	}
	close(held)
	for i := range pieces {
		m, ok := receive(t, two.inbox, "a piece").message.(*messages.SnapshotChunk)
		if !ok || m.GetNumber() != uint64(i) {
			t.Fatalf("got %v, want piece %d", m, i)
		}
	}
	one.wantNotice(t, "two", true)
	if len(one.notices)+len(one.drops) != 0 {
		t.Errorf("%d more notices about the peer, %d drops; want none", len(one.notices), len(one.drops))
	}
}
