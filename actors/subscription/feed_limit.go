package subscription

import "github.com/ringmaster/ringmaster/messages"

// batchLimit adapts the batches of a feed to what its endpoint accepts. The zero value sets no limit.
type batchLimit struct {
	// See ReadChanges.max_changes and split_turn.
	changes   int
	splitTurn bool
}

// halve makes the next batch smaller than one that was too large, and reports whether that is possible. It splits a turn
// only if that turn was too large by itself.
func (l *batchLimit) halve(refused []*messages.Change) bool {
	if len(refused) == 1 {
		return false
	}
	half := len(refused) / 2
	*l = batchLimit{changes: half, splitTurn: true}
	for n := 1; n < len(refused); n++ {
		if endsTurn := !refused[n-1].GetContinued(); endsTurn && (n <= half || l.splitTurn) {
			*l = batchLimit{changes: n}
		}
	}
	return true
}

// isolate limits the next batch to one turn. The feed then advances up to the turn that fails, and can name its actor.
func (l *batchLimit) isolate() { l.changes = 1 }

// grow raises a limit that an accepted batch has reached.
func (l *batchLimit) grow(accepted []*messages.Change) {
	if l.changes > 0 && len(accepted) >= l.changes {
		l.changes += l.changes/2 + 1
	}
	l.splitTurn = l.splitTurn && accepted[len(accepted)-1].GetContinued()
}
