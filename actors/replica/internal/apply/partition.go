package apply

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Partition is one of the partitions that share a log. It has its own rows, sessions, sends,
// timers, tasks and events; its methods read their committed state.
type Partition struct {
	Number uint64
	// Offset is Number minus that of the group. Entries name partitions by it.
	Offset uint32
	// Space is the key space of its rows.
	Space uint64
	// Base is the partition's part of the applied row in the store. Read last_sends with LastSend: only the first part has it.
	Base *messages.AppliedRow
	// Restore is the progress of a restore as applied; nil: there is none.
	Restore *messages.RestoreProgress
	// Bytes estimates the size of its rows in the store.
	Bytes uint64

	env       *shared.Env
	unwritten *Unwritten
	filters   filters
	lastSends lastSends
	// changedActors and changedRows count the actors and the other operations in the last write of rows.
	changedActors, changedRows int
	// undeliveredInGroup counts the new sends in that write, for the whole group. Only the first partition has it.
	undeliveredInGroup int
}

func newPartitions(env *shared.Env, base *messages.AppliedRow, unwritten *Unwritten) []*Partition {
	all := make([]*Partition, rows.Count(base))
	for offset := range all {
		part, err := rows.PartOf(base, offset)
		shared.Invariant(err == nil, "group %d: %v", env.Group, err)
		number := env.Group.Partition(uint32(offset))
		all[offset] = &Partition{
			Number: number, Offset: uint32(offset), Space: rows.Space(base.GetGeneration(), number),
			Base: part, Restore: proto.CloneOf(part.GetRestore()), env: env, unwritten: unwritten, lastSends: lastSendsOf(part),
		}
		if offset > 0 {
			part.LastSends = nil
		}
	}
	return all
}

// Actor is the committed state of an actor; nil if there is none.
func (pt *Partition) Actor(id actors.ActorID) (*messages.ActorRow, error) {
	var turns []*messages.Turn
	pt.unwritten.eachTurn(id, func(t *messages.Turn, _ uint64) {
		if change := t.GetState(); change != nil {
			if change.GetDelta() == nil {
				turns = turns[:0] // earlier changes do not count
			}
			turns = append(turns, t)
		}
	})
	var row *messages.ActorRow
	if len(turns) == 0 || turns[0].GetState().GetDelta() != nil {
		var err error
		row, err = pt.StoredActor(id)
		if err != nil {
			return nil, err
		}
		// A pending write may have stored some of the deltas already.
		turns = slices.DeleteFunc(turns, func(t *messages.Turn) bool { return t.GetVersion() <= row.GetVersion() })
	}
	for _, t := range turns {
		change := t.GetState()
		if change.GetDeleted() {
			row = nil
			continue
		}
		state := change.GetWhole()
		if d := change.GetDelta(); d != nil {
			state = Patch(id, row, d, t.GetVersion())
		}
		row = &messages.ActorRow{State: state, BehaviorVersion: t.GetBehaviorVersion(), Version: t.GetVersion()}
	}
	return row, nil
}

// Timers are the timers of an actor that are set, by name.
func (pt *Partition) Timers(id actors.ActorID) ([]*messages.TimerChange, error) {
	stored, err := pt.StoredTimers(id)
	if err != nil {
		return nil, fmt.Errorf("partition %d: read the timers of %s: %w", pt.Number, id, err)
	}
	timers := map[string]*messages.TimerChange{}
	for _, timer := range stored {
		timers[timer.GetName()] = timer
	}
	pt.unwritten.eachTurn(id, func(t *messages.Turn, _ uint64) {
		if t.GetState().GetDeleted() {
			// Declared schedules belong to the program, and outlive the actor's state.
			maps.DeleteFunc(timers, func(name string, _ *messages.TimerChange) bool { return !protocol.IsScheduleTimer(name) })
		}
		for _, change := range t.GetTimers() {
			timers[change.GetName()] = change
			if change.GetTimer() == nil {
				delete(timers, change.GetName())
			}
		}
	})
	list := make([]*messages.TimerChange, 0, len(timers))
	for _, name := range slices.Sorted(maps.Keys(timers)) {
		list = append(list, timers[name])
	}
	return list, nil
}

// StoredTimers are the timers of an actor that the store has, by name.
func (pt *Partition) StoredTimers(id actors.ActorID) ([]*messages.TimerChange, error) {
	var list []*messages.TimerChange
	from := rows.TimerPrefix(pt.Space, id)
	err := pt.env.Cfg.Store.Scan(from, rows.PrefixEnd(from), func(key, value []byte) error {
		c := &messages.TimerChange{}
		if err := proto.Unmarshal(value, c); err != nil {
			return rows.Corrupt("timer", key, err)
		}
		list = append(list, c)
		return nil
	})
	return list, err
}

// Unrepaired reports whether the error of a read is damage that no replica is about to repair.
func (pt *Partition) Unrepaired(err error) bool { return pt.env.Unrepaired(err) }

// StoredActor reads an actor's row.
func (pt *Partition) StoredActor(id actors.ActorID) (*messages.ActorRow, error) {
	key := rows.ActorKey(pt.Space, id)
	if pt.LacksActor(key) {
		pt.env.Reached("a filter knew that an actor was new")
		return nil, nil
	}
	return ReadActorRow(pt.env.Cfg.Store, key, id)
}

// ReadActorRow reads the row at an actor's key; nil if there is none. Any goroutine may call it.
func ReadActorRow(store rows.Store, key []byte, id actors.ActorID) (*messages.ActorRow, error) {
	value, found, err := store.Get(key)
	if err != nil || !found {
		return nil, err
	}
	row := &messages.ActorRow{}
	if err := proto.Unmarshal(value, row); err != nil {
		return nil, rows.Corrupt("state of "+id.String(), key, err)
	}
	return row, nil
}

// ActorVisitor gets the row of an actor. If the row is damaged, it gets that error instead of the value.
type ActorVisitor func(key string, value []byte, damage error) error

// AfterAllKeys sorts after the key of every actor, because valid UTF-8 never has this byte.
const AfterAllKeys = "\xff"

// ScanActors visits the rows of a kind's actors after a key; with an empty key, all of them.
func (pt *Partition) ScanActors(kind, after string, visit ActorVisitor) error {
	return pt.ScanActorRange(kind, []byte(after+"\x00"), []byte(AfterAllKeys), false, visit)
}

// ScanActorRange visits the rows of the actors with from <= key < to. A damaged range is an error.
func (pt *Partition) ScanActorRange(kind string, from, to []byte, descending bool, visit ActorVisitor) error {
	if bytes.Compare(from, to) >= 0 {
		return nil
	}
	base := rows.ActorKey(pt.Space, actors.ActorID{Kind: kind, Key: ""})
	scan := pt.env.Cfg.Store.Scan
	if descending {
		scan = pt.env.Cfg.Store.ScanBack
	}
	return rows.ScanAround(scan, slices.Concat(base, from), slices.Concat(base, to), descending, func(key, value []byte) error {
		return visit(string(key[len(base):]), value, nil)
	}, func(d rows.Damage) error {
		if !d.IsRow() {
			return &rows.DamageError{Damage: d}
		}
		return visit(string(d.From[len(base):]), nil, &rows.DamageError{Damage: d})
	})
}

// DescribeContent names one row of the partition, for an error message. It returns an empty string if the
// partition is empty. Declared schedules that have not run yet don't count.
func (pt *Partition) DescribeContent() (what string, err error) {
	from, to := rows.SpaceSpan(pt.Space)
	err = pt.env.Cfg.Store.Scan(from, to, func(key, value []byte) error {
		p, err := rows.Parse(&messages.Row{Key: rows.RelativeKey(key), Value: value})
		if err != nil {
			return err
		}
		switch {
		case (p.Sort == "timer" || p.Sort == "due") && protocol.IsScheduleTimer(p.Name):
			return nil
		case p.Sort == "session" || p.Sort == "reply":
			what = "answers to earlier requests"
		case p.Key == "":
			what = "a row of type " + p.Sort
		default:
			what = fmt.Sprintf("the %s %s/%s", p.Sort, p.Kind, p.Key)
		}
		return rows.ErrStop
	})
	if err != nil && !errors.Is(err, rows.ErrStop) {
		return "", fmt.Errorf("partition %d: check that it is empty: %w", pt.Number, err)
	}
	pt.unwritten.EachWaiting(func(e *messages.Entry, _ uint64) {
		for _, t := range e.GetTurns() {
			if t.GetOffset() == pt.Offset && t.GetMethod() != protocol.ScheduleMethod {
				what = fmt.Sprintf("the actor %s/%s", t.GetKind(), t.GetKey())
			}
		}
	})
	return what, nil
}

// Senders returns the partitions whose sends this partition has received and committed.
func (pt *Partition) Senders() (*messages.Senders, error) {
	found := map[uint64]bool{}
	from := rows.SessionKey(pt.Space, string(rows.SendSession(0)))
	to := rows.SessionKey(pt.Space, string(rows.SendSession(1<<rows.PartitionBits)))
	err := pt.env.Cfg.Store.Scan(from, to, func(key, _ []byte) error {
		if p, ok := rows.SenderOf(rows.RelativeKey(key)); ok {
			found[p] = true
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("partition %d: read the sessions of sends: %w", pt.Number, err)
	}
	pt.unwritten.EachWaiting(func(e *messages.Entry, _ uint64) {
		for _, t := range e.GetTurns() {
			if d := t.GetCause().GetDelivery(); d != nil && t.GetOffset() == pt.Offset {
				found[d.GetSource()] = true
			}
		}
	})
	return &messages.Senders{Partitions: slices.Sorted(maps.Keys(found))}, nil
}
