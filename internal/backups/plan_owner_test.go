package backups

import (
	"errors"
	"slices"
	"testing"
)

// site is a location that copies of a cluster share.
type site struct {
	tokens []Token
	nonce  uint64
}

// look lets a cluster observe the site, and writes its token.
func (l *site) look(w *world, seen Sighting) {
	l.nonce++
	seen.Location = w.Schedule.Location
	seen.Tokens = l.tokens
	seen.Nonce = l.nonce
	seen.Time = w.now
	switch {
	case !w.Observe(&seen):
	case w.Role() == Owner:
		l.tokens = []Token{w.Ownership.Token}
	case w.Role() == Candidate:
		l.tokens = append(l.tokens, w.Ownership.Token)
	}
}

func (l *site) start(w *world) { l.look(w, Sighting{First: true}) }

func (l *site) endWait(w *world, chains ...uint64) {
	l.look(w, Sighting{Unanswered: w.Ownership.Token, Chains: chains})
}

func (w *world) wantRole(role Role, backups int) {
	w.t.Helper()
	if w.Role() != role || len(w.Backups) != backups {
		w.t.Fatalf("the cluster is %s with %d backups, want %s with %d", w.Role(), len(w.Backups), role, backups)
	}
}

// copied returns an owner with one backup, and a copy of its disks.
func copied(t *testing.T) (l *site, original, clone *world) {
	l = &site{}
	original = newWorld(t, hourly(1, 0))
	l.start(original)
	original.wantRole(Owner, 0)
	original.backUp(Result{})
	l.look(original, Sighting{})
	clone = new(*original)
	clone.Backups = slices.Clone(original.Backups)
	return l, original, clone
}

func TestRestartsKeepTheLocation(t *testing.T) {
	l, w, _ := copied(t)
	undeleted := l.tokens[0]
	for range 2 * tokensKept {
		l.tokens = append(l.tokens, undeleted)
		l.start(w)
		w.wantRole(Candidate, 1)
		l.endWait(w)
		w.wantRole(Owner, 1)
	}
	if len(w.Ownership.Known) > tokensKept || !w.Ownership.WentBack.IsZero() {
		t.Errorf("after restarts: %+v", w.Ownership)
	}
}

func TestCloneIsDisplaced(t *testing.T) {
	l, original, clone := copied(t)
	for range 2 {
		l.start(clone)
		l.look(original, Sighting{})
		l.endWait(clone)
		original.wantRole(Owner, 1)
		clone.wantRole(Displaced, 0)

		l.start(clone) // the original may have failed by now
		l.endWait(clone)
		if err := clone.Request(); !errors.Is(err, ErrDisplaced) {
			t.Fatalf("a request for a backup after a restart: %v", err)
		}
		clone.set(hourly(1, 0))
	}
}

func TestClusterThatWentBackKeepsTheAbandonedHistory(t *testing.T) {
	for name, goBack := range map[string]func(l *site, original, restored *world){
		"a later backup": func(l *site, original, restored *world) {
			original.backUp(Result{})
			l.look(original, Sighting{})
			l.start(restored)
		},
		"a later segment": func(l *site, _, restored *world) { l.look(restored, Sighting{Diverged: 4}) },
		"a recovery":      func(l *site, _, restored *world) { l.look(restored, Sighting{Recovered: 1007}) },
	} {
		t.Run(name, func(t *testing.T) {
			l, original, restored := copied(t)
			goBack(l, original, restored)
			restored.wantRole(Candidate, 0)
			l.endWait(restored, 4, 9)
			restored.backUp(Result{})
			restored.sweep()
			restored.wantRole(Owner, 1)
			if o := restored.Ownership; len(restored.Garbage) > 0 || !o.Keeps(4) || !o.Keeps(9) || o.WentBack.IsZero() {
				t.Errorf("the garbage is %v, and the ownership %+v", restored.Garbage, o)
			}
			l.look(original, Sighting{}) // it was only cut off from the location
			original.wantRole(Displaced, 0)
		})
	}
}

func TestCloneOfAStoppedOriginalDeletesNothingInherited(t *testing.T) {
	for _, originalStarts := range []bool{true, false} {
		l, original, clone := copied(t)
		clone.Ownership.Addresses = []string{"original:7421"}
		l.look(clone, Sighting{First: true, Self: "clone:7421"})
		l.endWait(clone)
		for range 3 {
			clone.backUp(Result{})
			clone.sweep()
			clone.wantRole(Owner, 2)
		}
		want := 1
		if originalStarts {
			l.start(original)
			l.look(clone, Sighting{})
			want = 2
		}
		clone.pass(movedHold)
		clone.sweep()
		clone.wantRole(Owner, want)
	}
}

// The nodes that a recovery has removed return while the recovered cluster is down.
func TestRemovedNodesLeaveTheLocationAlone(t *testing.T) {
	l, removed, recovered := copied(t)
	l.look(recovered, Sighting{Recovered: 1007})
	l.look(recovered, Sighting{Recovered: 1007, Unanswered: recovered.Ownership.Token})
	l.start(removed)
	l.endWait(removed)
	removed.wantRole(Displaced, 0)

	removed.set(hourly(1, 0)) // the operator wants this history after all
	l.start(removed)
	l.endWait(removed)
	removed.wantRole(Owner, 0)
}
