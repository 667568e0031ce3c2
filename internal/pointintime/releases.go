package pointintime

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// releases finds the release that ran each turn; see messages.Entry.Release.
type releases struct {
	byGroup map[uint64]termRelease
	// prepared has the locked actors. Another master may decide their turns.
	prepared map[actors.ActorID]string
}

type termRelease struct {
	term uint64
	name string
}

func newReleases() *releases {
	return &releases{byGroup: map[uint64]termRelease{}, prepared: map[actors.ActorID]string{}}
}

// enter takes a group's next entry.
func (r *releases) enter(e *entry) {
	if next := (termRelease{e.effects.GetTerm(), e.effects.GetRelease()}); next.name != "" || next.term > r.byGroup[e.group].term {
		r.byGroup[e.group] = next
	}
}

// turn takes the next turn of that entry.
func (r *releases) turn(e *entry, t *messages.Turn) Turn {
	turn := e.turn(t)
	turn.Release = r.byGroup[e.group].name
	id := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
	if t.GetPrepared() != nil {
		r.prepared[id] = turn.Release
	} else if name, locked := r.prepared[id]; locked && t.GetDecides() {
		turn.Release = name
		delete(r.prepared, id)
	}
	return turn
}
