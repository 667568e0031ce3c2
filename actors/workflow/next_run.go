package workflow

import (
	"cmp"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// A signal of AcceptAndStart that its run can't take starts the next run at the same actor. A turn cannot delete its actor
// and write it anew, and a send to itself would let later signals overtake. So the actor holds all signals from then on,
// until the old run is over and its leftovers are deleted. Usually, that is the same turn.

// nextRunDelay lets waiting callers see the end of a run that holds signals.
const nextRunDelay = time.Second

// needsNewRun reports whether a signal of AcceptAndStart is for another run than the current one.
func needsNewRun(tx journal.Tx) bool {
	return tx.State.GetInfo() == nil || (whyClosed(tx) != "" && actors.ForLibrary(tx).Allows(feature.NextRuns))
}

// heldSignals counts the signals for the next run.
func heldSignals(s *runpb.Run) uint32 {
	if s.GetNext() == nil {
		return 0
	}
	return uint32(s.GetSignalsSeen() - s.GetNext().GetAfterSignal())
}

// signalNext stores a signal for the next run.
func (h handlers) signalNext(tx journal.Tx, next *runpb.NextRun, signal *runpb.Signal) error {
	if err := cmp.Or(checkInput(tx, next.GetInput()), checkQueue(tx, heldSignals(tx.State))); err != nil {
		return err
	}
	takeInput(h.definition, tx, func(t *turn) {
		t.state.Next = next
		t.enqueue(signal)
		t.beginNext()
	})
	return nil
}

// beginNext replaces a run that is over with the next one, if a signal has asked for it.
func (t *turn) beginNext() {
	s := t.state
	next := t.state.GetNext()
	if next == nil || !isOver(s) {
		return
	}
	if !journal.DropLeftovers(t.tx) {
		t.steps.again = true
		return
	}
	t.journal = t.journal.NextRound(s)
	noItems := s.GetNoItems()
	relatedKnown := s.GetRelatedKnown()
	*s = runpb.Run{
		Revision: s.GetRevision(), Wake: s.GetWake(), Level4: s.GetLevel4(), StaleSteps: s.GetStaleSteps(), StaleItems: s.GetStaleItems(),
		SignalsSeen: s.GetSignalsSeen(), SignalsQueued: heldSignals(s),
		BusyMap: s.GetBusyMap(), Related: s.GetRelated(), MoreRelated: s.GetMoreRelated(),
	}
	t.begin(next.GetInput(), newNonce(t.tx))
	s.NoItems, s.RelatedKnown = noItems, relatedKnown // an erasure covers all runs of the actor
	t.copying, t.steps.late = false, false
}

// reclaimSignals gives the held signals to a function that had returned, and waits again after a release.
func (t *turn) reclaimSignals() {
	if t.state.GetNext() != nil && !t.stopping() && !t.steps.again {
		t.state.SignalsQueued += heldSignals(t.state)
		t.state.Next, t.steps.again = nil, true
	}
}
