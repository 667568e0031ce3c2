package ringowner

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/group"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// startSplits splits the groups once all of them are complete and in place. A split copies no
// data, so it needs no approval.
func (mv *mover) startSplits() *command {
	starts, reason := mv.planner.dueSplits()
	if len(starts) == 0 || mv.cluster.table.GetRestoring() != 0 ||
		!ring.Allows(mv.cluster.table, ring.Level2) || !mv.cluster.canReconfigure() {
		return nil
	}
	masters := mv.cluster.masters()
	for _, a := range mv.cluster.groups {
		if a.GetSplitting() || len(a.GetTarget()) > 0 || !masters[group.Of(a)].complete(a) {
			return nil
		}
	}
	request := &messages.SplitRequest{Epoch: mv.cluster.table.GetEpoch(), Starts: starts, Reason: reason}
	return newCommand(Split.Name(), request, func() {
		mv.observe(Event{Kind: SplitStarted, Partition: starts[0], Detail: reason})
	})
}

// settleSplits ends the splits whose groups have all committed an entry, which proves that a
// majority has their rows. Until then, a move of the old group could delete these.
func (mv *mover) settleSplits() *command {
	masters := mv.cluster.masters()
	incomplete := slices.DeleteFunc(slices.Clone(mv.cluster.groups), func(a *messages.Assignment) bool {
		m := masters[group.Of(a)]
		return !a.GetSplitting() || m.GetEstablished() && int(m.GetOthers())+1 == len(ring.Group(mv.cluster.table, a.GetPartition()))
	})
	request := &messages.SplitRequest{Epoch: mv.cluster.table.GetEpoch()}
	for _, a := range mv.cluster.groups {
		related := func(b *messages.Assignment) bool { return sameReplicas(a.GetReplicas(), b.GetReplicas()) }
		if a.GetSplitting() && !slices.ContainsFunc(incomplete, related) {
			request.Complete = append(request.Complete, a.GetPartition())
		}
	}
	if len(request.GetComplete()) == 0 {
		return nil
	}
	return newCommand(Split.Name(), request, func() {
		mv.observe(Event{Kind: SplitSettled, Partition: request.GetComplete()[0]})
	})
}
