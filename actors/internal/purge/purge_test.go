package purge

import (
	"math"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// oneReplica is a node with a replica of partition 1.
type oneReplica struct {
	erased int64
	// finish ends the purge in progress.
	finish func()
}

func (n *oneReplica) EachErasure(visit func(uint64, *messages.Erasures)) {
	visit(1, &messages.Erasures{Newest: n.erased})
}

func (*oneReplica) Holds(uint64) bool                    { return true }
func (*oneReplica) PurgeLogs(uint64) int64               { return math.MaxInt64 }
func (n *oneReplica) PurgeFiles(_ []uint64, done func()) { n.finish = done }
func (*oneReplica) Submit(*rows.Write)                   {}

// A purge waits for earlier backups, however long they take.
func TestLongPurgeDoesNotDelayTheNext(t *testing.T) {
	now := int64(1)
	clock := func() int64 { return now }
	isMember := func(string) bool { return true }
	n := &oneReplica{erased: 1}
	tracker := New(n, "n1", clock, clock)
	tracker.Tick(isMember)
	now += int64(time.Hour)
	n.finish()

	n.erased, n.finish = 2, nil
	tracker.Tick(isMember)
	if n.finish != nil {
		t.Fatal("the next purge has started without a pause")
	}
	now += int64(2 * time.Second)
	tracker.Tick(isMember)
	if n.finish == nil {
		t.Fatal("the next purge has not started after 2 s")
	}
}
