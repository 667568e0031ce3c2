package master

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// A new master must know every lock before it runs a turn, so it reads all prepared turns at once. They pile up while their next
// actors accept requests and don't answer. So a master that has many prepares no more turns for the partitions at which
// transactions are stalled. A plain limit would be simpler, but one slow actor would then stop the transactions between all others.

// manyPrepared is the number of prepared turns from which that applies. A master loads them in about a tenth of a second.
func manyPrepared(env *shared.Env) int { return env.Cfg.Limits.ScanRows / 2 }

// findStalledPartitions updates transactions.stalledAt, after the decided turns have left transactions.open.
func (ts *transactions) findStalledPartitions() {
	ts.stalledAt = nil
	if len(ts.open) < manyPrepared(ts.env) {
		return
	}
	ts.stalledAt = map[uint64]bool{}
	for _, p := range ts.open {
		if p.stalled(ts.env) {
			ts.stalledAt[ts.partitionOf(p.lastOfSegment().row.GetSends()[0])] = true
		}
	}
}

func (ts *transactions) partitionOf(s *messages.Send) uint64 {
	return ts.env.Cfg.PartitionOf(s.GetKind(), s.GetKey())
}

// refusal returns why a turn may not prepare its atomic sends, or an empty string. The route may take any of them first.
func (ts *transactions) refusal(t *turn, sends []*messages.Send) string {
	if !ts.hasRoom(t) {
		return "the node of the actor's master has no memory for more transactions (--memory)"
	}
	for _, s := range sends {
		if len(ts.stalledAt) > 0 && ts.stalledAt[ts.partitionOf(s)] {
			return fmt.Sprintf("many transactions are stalled, some at partition %d; see 'ringmaster status'", ts.partitionOf(s))
		}
	}
	return ""
}
