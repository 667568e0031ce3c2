package rows

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// SetUnrepaired tells the view which damage no other replica is about to repair. Call it before Next.
func (v *View) SetUnrepaired(unrepaired func(Damage) bool) { v.unrepaired = unrepaired }

// SkipDamaged leaves out the actors with damage that is not being repaired. The last chunk lists them.
// The view then reads all rows twice. Call it before Next.
func (v *View) SkipDamaged() { v.skips = true }

// findSkipped makes the view hide the damaged actors. It must know them before the first chunk,
// because the buckets and timers of an actor precede its state.
func (v *View) findSkipped() error {
	space := Space(v.applied.GetGeneration(), v.partition)
	s := &withoutDamaged{Snapshot: v.snapshot, space: space, actors: map[actors.ActorID]bool{}}
	for _, span := range v.spans {
		found, err := FindDamage(v.snapshot.Scan, span[0], span[1])
		if err != nil {
			return err
		}
		s.damage = append(s.damage, DamageIn(found, span[0], span[1])...)
	}
	names := map[string]bool{}
	for _, d := range s.damage {
		if v.unrepaired == nil || !v.unrepaired(d) || !v.skippable(d) {
			return v.describe(d)
		}
		if id, ok := d.Actor(); ok {
			s.actors[id], names[id.String()] = true, true
		} else {
			s.ranges = append(s.ranges, d)
			names[d.Subject()] = true
		}
	}
	if len(s.damage) > 0 {
		v.snapshot = s
		v.skipped = slices.Sorted(maps.Keys(names))
	}
	return nil
}

// skippable reports whether damage covers only states or bucket entries. A backup without other rows, such as
// sessions, sends or prepared turns, would repeat or lose the requests of undamaged actors.
func (v *View) skippable(d Damage) bool {
	return slices.ContainsFunc([]byte{rowActor, rowBucket}, func(row byte) bool {
		from, to := rowSpan(Space(v.applied.GetGeneration(), v.partition), row)
		return bytes.Compare(from, d.From) <= 0 && bytes.Compare(d.To, to) <= 0
	})
}

// describe returns the error of a backup that needs damaged rows.
func (v *View) describe(d Damage) error {
	advice := "retry when 'ringmaster status' shows that it is repaired"
	switch {
	case v.unrepaired == nil || !v.unrepaired(d):
	case v.skippable(d):
		advice = "no replica has repaired it: delete or restore the actor, " +
			"or leave it out of a backup with 'ringmaster backup create --skip-damaged'"
	default:
		advice = "no replica has repaired it, and a backup cannot leave it out; see 'ringmaster status'"
	}
	return fmt.Errorf("%s is damaged (%s); %s", d.Subject(), d.Cause, advice)
}

// explain describes the error of a read. After damage it reads the remaining rows, so that the store finds
// all their damage now, instead of one damaged range per backup attempt.
func (v *View) explain(err error) error {
	d, damaged := AsDamage(err)
	if !damaged {
		return err
	}
	for _, span := range v.spans {
		_, _ = FindDamage(v.snapshot.Scan, span[0], span[1]) // the first error is the one to report
	}
	return v.describe(d)
}

// withoutDamaged is a snapshot whose scans leave out damaged actors, as if they had been deleted.
type withoutDamaged struct {
	Snapshot
	space uint64
	// damage is sorted. Its rows belong to actors; its other parts are ranges.
	damage []Damage
	actors map[actors.ActorID]bool
	ranges []Damage
}

// Scan implements Snapshot.
func (s *withoutDamaged) Scan(from, to []byte, visit func(key, value []byte) error) error {
	return ScanAround(s.Snapshot.Scan, from, to, false, func(key, value []byte) error {
		switch id, named := actorOf(RelativeKey(key)); {
		case !named || !s.hides(id):
			return visit(key, value)
		case key[spaceBytes] == rowPrepared:
			return visitWithoutData(key, value, visit)
		}
		return nil
	}, func(d Damage) error {
		if _, known := slices.BinarySearchFunc(s.damage, d, func(a, b Damage) int { return bytes.Compare(a.From, b.From) }); !known {
			return &DamageError{d}
		}
		return nil
	})
}

// visitWithoutData visits a prepared turn without its effects on the actor's state, buckets and timers. The turn
// itself must stay, because it connects the other actors of its transaction to their decision.
func visitWithoutData(key, value []byte, visit func(key, value []byte) error) error {
	p := &messages.PreparedTurn{}
	if err := proto.Unmarshal(value, p); err != nil {
		return Corrupt("prepared turn", key, err)
	}
	if t := p.GetTurn(); t != nil && !t.GetState().GetDeleted() {
		t.State, t.Buckets, t.Timers = nil, nil, nil
	}
	return visit(key, PutMessage(key, p).Value)
}

func (s *withoutDamaged) hides(id actors.ActorID) bool {
	return s.actors[id] || slices.ContainsFunc(s.ranges, func(d Damage) bool {
		state := ActorKey(s.space, id)
		buckets := BucketPrefix(s.space, id)
		return d.Overlaps(state, append(state, 0)) || d.Overlaps(buckets, PrefixEnd(buckets))
	})
}
