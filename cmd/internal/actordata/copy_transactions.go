package actordata

import (
	"iter"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Locked reports whether the actor of a copy with a key has a prepared turn. The copy then needs all partitions,
// because any of them may have the decision.
func (c *KindCopy) Locked() bool { return c.decisions.Locks(actors.ActorID{Kind: c.kind, Key: c.key}) }

// FinishTransactions gives the actors the effects of their prepared turns, where these are committed. Call it once,
// after the last chunk.
func (c *KindCopy) FinishTransactions() {
	for _, t := range c.decisions.CommittedTurns() {
		own := c.selects(t.GetKind(), t.GetKey())
		if own {
			c.committed = append(c.committed, t)
			c.totals.Tasks += len(t.GetWorks())
			c.totals.Timers += timersAdded(t)
		}
		for _, s := range t.GetSends() {
			if IsOwnSend(s) && (own || c.selects(s.GetKind(), s.GetKey())) {
				c.totals.Sends++
			}
		}
	}
}

// timersAdded returns how many more timers a turn sets than it removes, without those of the runtime.
func timersAdded(t *messages.Turn) (added int) {
	for _, c := range t.GetTimers() {
		switch {
		case !isOwnTimer(c):
		case c.GetTimer() != nil && c.GetWasDue() == 0:
			added++
		case c.GetTimer() == nil && c.GetWasDue() != 0:
			added--
		}
	}
	return added
}

// Empty reports whether the copy has no actor. An unreadable copy is not empty.
func (c *KindCopy) Empty() bool {
	for range c.Actors() { //nolint:errcheck // the caller gets the error when it reads the actors
		return false
	}
	return true
}

// Actors iterates over the actors in the order of their keys. An error is the last element.
func (c *KindCopy) Actors() iter.Seq2[CopiedActor, error] {
	return func(yield func(CopiedActor, error) bool) {
		turns := c.committed
		finishNext := func(stored CopiedActor) bool {
			a, exists, err := afterTurn(stored, turns[0])
			turns = turns[1:]
			return (!exists && err == nil) || (yield(a, err) && err == nil)
		}
		for a, err := range c.stored() {
			if err != nil {
				yield(a, err)
				return
			}
			for len(turns) > 0 && turns[0].GetKey() < a.Key {
				if !finishNext(CopiedActor{}) {
					return
				}
			}
			if len(turns) > 0 && turns[0].GetKey() == a.Key {
				if !finishNext(a) {
					return
				}
			} else if !yield(a, nil) {
				return
			}
		}
		for len(turns) > 0 && finishNext(CopiedActor{}) {
		}
	}
}

// afterTurn returns an actor with the effects of a prepared turn. stored is the zero value for a new actor.
func afterTurn(stored CopiedActor, t *messages.Turn) (a CopiedActor, exists bool, err error) {
	s := &Snapshot{
		Actor:  Actor{Kind: t.GetKind(), Key: t.GetKey(), Version: stored.Version, State: stored.State},
		Exists: stored.Key != "", saved: stored.Buckets,
	}
	if !s.Exists && len(t.GetBuckets())+len(t.GetTimers()) > 0 { // its master will store an empty state
		s.Exists = true
		s.Version = t.GetBehaviorVersion()
	}
	if err := s.apply(t); err != nil {
		return a, false, err
	}
	for _, err := range s.entries {
		if err != nil {
			return a, false, err
		}
		s.Entries++
	}
	return CopiedActor{Actor: s.Actor, Buckets: s.entries, Relations: stored.Relations.after(t)}, s.Exists, nil
}
