package sim

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/messages"
)

// The log's own checks verify that each send arrives once and in order. Those below show that the run had a large backlog
// at the right moments, and that erasures have waited for it.

const (
	erasuresListSends = "an erasure waits for all sends of its actor"

	probeBacklogSplit    = "a group split with a large backlog"
	probeBacklogMoved    = "a replica moved with a large backlog"
	probeBacklogSaved    = "a backup had a large backlog"
	probeBacklogErased   = "an erased actor had waiting sends"
	probeBacklogGaps     = "a new master found the sends of three masters in a stream"
	probeBacklogDraining = "a master began while a large backlog drained"
)

var backlogProbes = []string{
	probeBacklogSplit, probeBacklogMoved, probeBacklogSaved, probeBacklogErased, probeBacklogGaps, probeBacklogDraining,
}

// check runs when the cluster has settled.
func (b *backlogRun) check(c *Client) {
	w := b.w
	deliveries := slices.DeleteFunc(slices.Clone(w.committed.Ordered()), func(t *committed.Turn) bool { return t.Send() == nil })
	ran := 0
	for _, t := range deliveries {
		if t.Method == inboxTake.Name() {
			ran++
		}
	}
	if sent := w.committed.Sends(); ran != sent || sent < backlogSends {
		w.Fail("the inboxes took %d of %d sends, want all of at least %d", ran, sent, backlogSends)
	}
	b.checkFailovers(deliveries)
	b.checkErasures()
	err := w.diariesPurged()
	for until := w.Now() + pendingTime; err != nil && w.Now() < until; err = w.diariesPurged() {
		c.Sleep(time.Second)
	}
	if err != nil {
		w.journal.Violate("erased data leaves all stores", "%v", err)
	}
}

// checkFailovers requires that a master of partition 1 began with a large backlog.
func (b *backlogRun) checkFailovers(deliveries []*committed.Turn) {
	var repaired int64
	for _, t := range b.w.committed.Ordered() {
		if t.Method == inboxBreak.Name() {
			repaired = t.At
		}
	}
	largest := 0
	for _, m := range b.w.fleet.Ring.Masters.List {
		if m.Partition != 1 {
			continue
		}
		waiting, terms := 0, map[uint64][]uint64{} // by the receivers' partition
		for _, t := range deliveries {
			if by := t.Origin; by.Partition == m.Partition && by.At < int64(m.At) && t.At > int64(m.At) {
				waiting++
				if !slices.Contains(terms[t.Partition], by.Term) {
					terms[t.Partition] = append(terms[t.Partition], by.Term)
					if len(terms[t.Partition]) == 3 {
						b.w.journal.Probe(probeBacklogGaps)
					}
				}
			}
		}
		largest = max(largest, waiting)
		drained := func(t *committed.Turn) bool { return t.At > repaired && t.At < int64(m.At) && t.Origin.At < repaired }
		if waiting >= largeBacklog && slices.ContainsFunc(deliveries, drained) {
			b.w.journal.Probe(probeBacklogDraining)
		}
	}
	if largest < largeBacklog {
		b.w.Fail("no master began with more than %d waiting sends, want %d", largest, largeBacklog)
	}
}

// checkErasures requires that an erasure lists the sends of its actor that arrive later. Otherwise, the nodes would purge their
// files while those rows exist.
func (b *backlogRun) checkErasures() {
	erasedBy := map[*committed.Turn]*committed.Turn{} // maps a sending turn to the next erasure of its actor
	sending := map[string][]*committed.Turn{}
	for _, t := range b.w.committed.Ordered() {
		switch {
		case t.Message.GetErasure() != nil:
			for _, by := range sending[t.Actor.Key] {
				erasedBy[by] = t
			}
			delete(sending, t.Actor.Key)
		case len(t.Message.GetSends()) > 0:
			sending[t.Actor.Key] = append(sending[t.Actor.Key], t)
		case erasedBy[t.Origin] != nil:
			b.w.journal.Probe(probeBacklogErased)
			e := erasedBy[t.Origin]
			number := t.Send().GetSequence()
			covers := func(s *messages.ErasedSend) bool { return s.GetPartition() == t.Partition && s.GetSequence() >= number }
			if !slices.ContainsFunc(e.Message.GetErasure().GetSends(), covers) {
				b.w.journal.Violate(erasuresListSends, "%s lacks send %d to partition %d", e.Place(), number, t.Partition)
				return
			}
		}
	}
}
