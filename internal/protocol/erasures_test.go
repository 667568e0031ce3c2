package protocol

import (
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

// A wait ends although erasures keep coming, but not before the purge that follows the last delivery.
func TestWaitIgnoresLaterErasures(t *testing.T) {
	var wait ErasureWait
	for i, step := range []struct {
		newest, purged  int64
		sends, complete bool
	}{
		{10, 10, true, false},
		{20, 10, false, false},
		{30, 15, true, false},
		{40, 20, true, true},
	} {
		e, s := &messages.Erasures{Newest: step.newest}, ErasureStatus{}
		if step.sends {
			e.Sends = []*messages.ErasedSend{{Since: step.newest}}
		}
		s.Add(7, e, []ErasureMember{
			{Name: "n1", Purges: &messages.Purges{Partitions: []*messages.PartitionPurge{{Partition: 7, Purged: step.purged}}}},
		})
		if i > 0 {
			s.Add(8, e, []ErasureMember{{Name: "n1"}})
		}
		if left := wait.Left(s); left.Complete != step.complete {
			t.Errorf("step %d: %+v", i, left)
		}
	}
}
