package term

import (
	"fmt"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// LockedActor describes an actor that waits for a transaction.
func LockedActor(l *apitypes.LockedActor) string {
	return fmt.Sprintf("%s is locked: its %s has waited %s for %s in partition %d",
		Printable(l.Actor), l.Method, Ago(l.Since), Printable(l.WaitsFor), l.Partition)
}

// LockedActors adds a line for each of the oldest locked actors, up to a limit, and counts the others.
func (p *Page) LockedActors(locked *apitypes.LockedActors, limit int) {
	shown := locked.Oldest[:min(len(locked.Oldest), limit)]
	for i := range shown {
		p.Data("  " + LockedActor(&shown[i]))
	}
	if more := locked.Count - uint64(len(shown)); more > 0 && len(shown) > 0 {
		p.Linef("  and %d more", more)
	}
}

// ContendedActor describes what an actor's locks have cost recently.
func ContendedActor(c apitypes.ContendedActor) string {
	return fmt.Sprintf("contended: %s, %s of %.1f ms on average, %s", Printable(c.Actor), Quantity(int(c.Waits), "wait"),
		float64(c.WaitedMillis)/float64(max(c.Waits, 1)), Quantity(int(c.Conflicts), "conflict"))
}
