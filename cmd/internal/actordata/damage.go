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

	// unchecked is set until the result of Repair was compared with Before.
	unchecked bool
}

// FindDamage lays turns over the base backup that they follow, and iterates over the actors with a selected turn in
// the order of their keys. It has one actor in memory at a time. An error is the last element.
func FindDamage(base *KindCopy, turns *TurnSorter, selects func(Turn) bool) iter.Seq2[*Damage, error] {
	return func(yield func(*Damage, error) bool) {
		nextSaved, stopSaved := iter.Pull2(base.Actors())
		defer stopSaved()
		nextTurn, stopTurns := iter.Pull2(turns.sorted())
		defer stopTurns()
		saved, savedErr, moreSaved := nextSaved()
		t, err, more := nextTurn()
		for more && err == nil {
			key := t.GetKey()
			for moreSaved && savedErr == nil && saved.Key < key {
				saved, savedErr, moreSaved = nextSaved()
			}
			d := &Damage{Newest: &Snapshot{Actor: Actor{Kind: base.kind, Key: key}}}
			if saved.Key == key {
				d.Newest.Exists, d.Newest.Version, d.Newest.State, d.Newest.saved = true, saved.Version, saved.State, saved.Buckets
			}
			for err = savedErr; more && err == nil && t.GetKey() == key; {
				err = d.add(t, selects(t))
				if err == nil {
					t, err, more = nextTurn()
				}
			}
			if err == nil {
				err = d.finish()
			}
			if err == nil && d.Before != nil && !yield(d, nil) {
				return
			}
		}
		if err != nil {
			yield(nil, err)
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
		*d = Damage{Before: d.Newest.clone(), Newest: d.Newest}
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
