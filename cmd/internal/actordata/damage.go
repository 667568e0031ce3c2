package actordata

import (
	"iter"
	"time"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Damage is what some selected turns did to one actor, and what happened to it later.
type Damage struct {
	// Before is the actor before the first selected turn, and Newest the actor after all archived turns.
	Before, Newest *Snapshot
	// After is the actor after the last selected turn. It is valid only if Later is absent.
	After *Snapshot
	// Later is the first turn that changed the actor again; its message is nil if none did. Putting Before back
	// would lose that change. A repair counts only if a selected turn follows it; otherwise the actor's data decides.
	Later Turn
	// RepairedBy is the ID of the repair that has put the actor back already. Later turns are then no concern.
	RepairedBy string
	// Erased is when the actor was erased; zero if it was not. RevivedBy is the ID of a repair that wrote to it afterwards.
	Erased    time.Time
	RevivedBy string
	// Repair is the newest later turn of any repair; its message is nil if there is none.
	Repair Turn
	// Ended has the relations that the first deletion after Before has ended; nil without a deletion.
	Ended Relations

	// unchecked is set until the result of Repair was compared with Before.
	unchecked bool
	// turns counts the actor's turns so far, and first those before the one that follows Before.
	turns, first int
}

// FindDamage lays turns over the base backup that they follow, and iterates over the actors with a selected turn in
// the order of their keys. It has one actor in memory at a time. An error is the last element.
func FindDamage(base *KindCopy, turns *TurnSorter, selects func(Turn) bool) iter.Seq2[*Damage, error] {
	return func(yield func(*Damage, error) bool) {
		var d *Damage
		finish := func() bool {
			if err := d.finish(); err != nil {
				yield(nil, err)
				return false
			}
			return d.Before == nil || yield(d, nil)
		}
		for t, err := range withActors(base, turns) {
			if err == nil && (d == nil || d.Newest != t.actor) {
				if d != nil && !finish() {
					return
				}
				d = &Damage{Newest: t.actor}
			}
			if err == nil {
				err = d.add(t.Turn, selects(t.Turn))
			}
			if err != nil {
				yield(nil, err)
				return
			}
		}
		if d != nil {
			finish()
		}
	}
}

// actorTurn is a turn with its actor. The turns of an actor share one snapshot, to which the reader applies each of them.
type actorTurn struct {
	Turn
	actor *Snapshot
}

// withActors iterates over turns in the order of their actors' keys. An error is the last element.
func withActors(base *KindCopy, turns *TurnSorter) iter.Seq2[actorTurn, error] {
	return func(yield func(actorTurn, error) bool) {
		saved := base.Lookup()
		defer saved.Close()
		var actor *Snapshot
		for t, err := range turns.sorted() {
			if err == nil && (actor == nil || actor.Key != t.GetKey()) {
				actor, err = saved.Find(t.GetKey())
			}
			if !yield(actorTurn{t, actor}, err) || err != nil {
				return
			}
		}
	}
}

// add takes the actor's next turn. Until finish, After is nil while it equals Newest: a copy for each turn would take
// quadratic time for an actor with many bucket writes.
func (d *Damage) add(t Turn, selected bool) error {
	repair := protocol.RepairOf(t.Turn)
	if repair == "" || selected || repair != protocol.RepairOf(d.Repair.Turn) {
		if err := d.checkRepair(); err != nil {
			return err
		}
	}
	switch {
	case selected && (d.Before == nil || d.RepairedBy != "" || !d.Erased.IsZero()):
		*d = Damage{Before: d.Newest.clone(), Newest: d.Newest, turns: d.turns, first: d.turns}
	case selected:
		if d.Later.Turn == nil {
			d.Later = d.Repair
		}
		d.After = nil
	case d.Before == nil:
	case repair != "" && !d.Erased.IsZero():
		d.RevivedBy = repair
	case repair != "":
		if d.After == nil && d.Later.Turn == nil {
			d.After = d.Newest.clone()
		}
		d.Repair, d.unchecked = t, true
	case t.GetMethod() == messages.MethodUpgrade && d.After == nil: // it changes the form of the state, not its content
	case d.RepairedBy == "" && d.Later.Turn == nil:
		d.Later = t
	}
	if t.GetErasure() != nil && d.Before != nil {
		d.Erased, d.RevivedBy = t.Time, ""
	}
	if d.Ended == nil && d.Before != nil {
		d.Ended = endedBy(t.Turn)
	}
	d.turns++
	return d.Newest.apply(t.Turn)
}

// checkRepair finds out, after the last turn of a repair, whether that has put the actor back.
func (d *Damage) checkRepair() error {
	if !d.unchecked {
		return nil
	}
	back, err := d.Newest.equal(d.Before)
	d.RepairedBy, d.unchecked = "", false
	if back {
		d.RepairedBy = protocol.RepairOf(d.Repair.Turn)
	}
	return err
}

func (d *Damage) finish() error {
	if d.After == nil {
		d.After = d.Newest
	}
	return d.checkRepair()
}
