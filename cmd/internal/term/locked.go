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
