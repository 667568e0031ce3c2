package sim

import (
	"cmp"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
)

// Gap is a period in which an actor acknowledged no command although clients sent some.
type Gap struct {
	Actor    actors.ActorID
	From, To time.Duration
	// Cause is the newest fault before its end, if it is not older than SettleTime.
	Cause *FaultRecord
}

// SettleTime is how long after a fault a gap may be due to it: other nodes have to detect
// the failure, and requests are retried.
const SettleTime = 3 * time.Second

// Long is the length of the gap.
func (g Gap) Long() time.Duration { return g.To - g.From }

// Gaps lists the longest gaps of all actors, the longest first. Only actors that get
// requests all the time have meaningful gaps.
func (r *Result) Gaps() []Gap {
	var gaps []Gap
	for _, ops := range r.History.ByActor() {
		var acks []time.Duration
		for _, op := range ops {
			if op.Outcome == consistency.Acked && !op.Method.Query && op.Cause == nil {
				acks = append(acks, time.Duration(op.ReturnTime))
			}
		}
		slices.Sort(acks)
		for i := 1; i < len(acks); i++ {
			g := Gap{Actor: ops[0].Actor, From: acks[i-1], To: acks[i]}
			g.Cause = r.causeOf(g)
			gaps = append(gaps, g)
		}
	}
	slices.SortFunc(gaps, func(a, b Gap) int { return cmp.Compare(b.Long(), a.Long()) })
	return gaps[:min(len(gaps), gapsKept)]
}

// gapsKept limits the list.
const gapsKept = 200

// causeOf returns the fault that may have caused a gap.
func (r *Result) causeOf(g Gap) *FaultRecord {
	for i := range slices.Backward(r.Schedule) {
		f := &r.Schedule[i]
		if f.At <= g.To && f.At >= g.From-SettleTime && abruptFaults[f.Class] {
			return f
		}
	}
	return nil
}

// abruptFaults are the faults that stop a node without warning, or disconnect it.
var abruptFaults = map[string]bool{
	FaultCrash: true, "machine-loss": true, FaultPowerLoss: true,
	FaultCrashPoint: true, FaultSplit: true, "one-way": true, "pair-cut": true,
	FaultPause: true, "broken-disk": true, FaultMoveCrash: true, FaultDestroy: true, FaultWipe: true, FaultOldCopy: true, FaultRename: true,
}
