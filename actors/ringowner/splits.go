package ringowner

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/group"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// dueSplits returns the partitions that must start new groups to balance the members. An
// approved plan is applied first, and members that are dead or leaving are removed first: others
// may take their place.
func (o *owner) dueSplits() []uint64 {
	if o.table.GetApproved() != nil || slices.ContainsFunc(o.table.GetStandings(), func(s *messages.Standing) bool { return excluded(s.GetState()) }) {
		return nil
	}
	return o.plan().splits
}

// splitting reports whether a split is due or in progress. Balancing moves wait for it: they
// would copy partitions that are to stay.
func (o *owner) splitting() bool {
	return len(o.dueSplits()) > 0 || slices.ContainsFunc(o.groups, (*messages.Assignment).GetSplitting)
}

// startSplits splits the groups once all of them are complete and in place. A split copies no
// data, so it needs no approval.
func (o *owner) startSplits() bool {
	starts := o.dueSplits()
	if len(starts) == 0 || o.table.GetRestoring() != 0 || !ring.Allows(o.table, ring.Level2) || !o.canReconfigure() {
		return false
	}
	masters := o.masters()
	for _, a := range o.groups {
		m := masters[group.Of(a)]
		if a.GetSplitting() || len(a.GetTarget()) > 0 || !m.has(a.GetReplicas()) || len(m.GetCurrent()) < len(m.GetVoters()) {
			return false
		}
	}
	reason := fmt.Sprintf("%d nodes share the masterships", len(o.replicaHolders()))
	return o.command(Split.Name(), &messages.SplitRequest{Epoch: o.table.GetEpoch(), Starts: starts, Reason: reason}, func() {
		o.observe(Event{Kind: SplitStarted, Partition: starts[0], Detail: reason})
	})
}

// settleSplits ends the splits whose groups have all committed an entry, which proves that a
// majority has their rows. Until then, a move of the old group could delete these.
func (o *owner) settleSplits() bool {
	masters := o.masters()
	incomplete := slices.DeleteFunc(slices.Clone(o.groups), func(a *messages.Assignment) bool {
		m := masters[group.Of(a)]
		return !a.GetSplitting() || m.GetEstablished() && int(m.GetOthers())+1 == len(ring.Group(o.table, a.GetPartition()))
	})
	request := &messages.SplitRequest{Epoch: o.table.GetEpoch()}
	for _, a := range o.groups {
		related := func(b *messages.Assignment) bool { return sameReplicas(a.GetReplicas(), b.GetReplicas()) }
		if a.GetSplitting() && !slices.ContainsFunc(incomplete, related) {
			request.Complete = append(request.Complete, a.GetPartition())
		}
	}
	return len(request.GetComplete()) > 0 && o.command(Split.Name(), request, func() {
		o.observe(Event{Kind: SplitSettled, Partition: request.GetComplete()[0]})
	})
}
