package query

import (
	"errors"
	"fmt"
	"math"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// Events are read by their position: the index of the entry and the number within it. A
// watch repeats its question, each time with the position after the last answer. Only
// committed events are shown, in the order of their positions, so each event arrives once,
// whichever replica answers.
//
// Limits.EventTTL and EventsKept limit what is kept. The applied row has the newest removed
// position, so every replica can report a gap to a watch that returns too late.

// eventsMax is the most events in one answer.
const eventsMax = 256

// eventOverhead is about the memory of a decoded event besides its fields. It counts towards
// WatchEvents.max_bytes.
const eventOverhead = 192

// lastPosition is the position after everything that is applied.
func (l *eventLog) lastPosition() apply.Position {
	return apply.Position{Index: l.state.Applied, Number: math.MaxUint32}
}

// atEnd reports whether nothing applied comes after a position.
func (l *eventLog) atEnd(p *messages.EventPosition) bool {
	return !l.lastPosition().After(apply.PositionOf(p))
}

// eventAnswer is an answer to a watch that is being built.
type eventAnswer struct {
	state  *apply.State
	ask    *messages.WatchEvents
	limit  int
	bytes  int
	budget *shared.Budget
	list   *messages.EventList
	// at is the newest position read.
	at apply.Position
}

// read returns the available events for a watch.
func (l *eventLog) read(pt *apply.Partition, ask *messages.WatchEvents, onMaster bool) (*messages.EventList, error) {
	if ask.GetFromNow() {
		return l.withLogTimes(pt, &messages.EventList{Next: l.lastPosition().Message()}), nil
	}
	a := l.newAnswer(ask, apply.PositionOf(rows.RestoredPosition(pt.Restore, ask.GetAfter())))
	cut := apply.EventsCut(pt.Base)
	// A watch starts over if its position belongs to another history, or to another cluster.
	elsewhere := onMaster && l.state.HasLeft(&messages.LogMark{Index: a.at.Index, Time: ask.GetLogTime()})
	if elsewhere || cut.After(a.at) {
		a.at = cut
		a.list.Gap = !l.env.Planted("gap-untold")
	}
	err := pt.ScanEvents(a.at, a.stored)
	if err == nil {
		own := func(offset uint32) bool { return offset == pt.Offset }
		err = l.eachWaiting(a.at.Index, own, func(_ uint32, p apply.Position, e *messages.EventRow) error {
			return a.take(p, e)
		})
	}
	switch {
	case err == nil:
		a.reach(l.lastPosition())
	case !errors.Is(err, rows.ErrStop):
		return nil, fmt.Errorf("partition %d: read events: %w", pt.Number, err)
	}
	// A subscription's cursor went back with the log, but its endpoint did not. It gets a gap where the lost entries were.
	if end := l.state.Base.GetRecoveredIndex(); ask.GetCountPassed() && end > 0 && ask.GetAfter().GetIndex() <= end && end < a.at.Index {
		a.list.Gap = true
	}
	a.list.Next = a.at.Message()
	return l.withLogTimes(pt, a.list), nil
}

// withLogTimes makes the positions of an answer marks; see package history. pt is nil if no event can be from a backup.
// Programs below level 5 would reject the text of such a position.
func (l *eventLog) withLogTimes(pt *apply.Partition, list *messages.EventList) *messages.EventList {
	if !l.env.Writes(feature.Histories) {
		return list
	}
	list.LogTime = l.state.End().GetTime()
	for _, e := range list.GetEvents() {
		if pt == nil || e.GetPosition().GetIndex() > pt.Restore.GetIndex() { // a restored event is older than its entry
			e.LogTime = e.GetEvent().GetTime()
		}
	}
	return list
}

func (l *eventLog) newAnswer(ask *messages.WatchEvents, after apply.Position) *eventAnswer {
	a := &eventAnswer{
		state: l.state, ask: ask, limit: eventsMax, bytes: l.env.Cfg.Limits.AnswerBytes, budget: l.env.Budget(),
		list: &messages.EventList{}, at: after,
	}
	if n := int(ask.GetLimit()); n > 0 {
		a.limit = min(n, eventsMax)
	}
	if n := int(ask.GetMaxBytes()); n > 0 {
		a.bytes = min(n, a.bytes)
	}
	return a
}

// eachWaiting visits the events of the waiting entries from an index on, for the
// partitions that wants selects.
func (l *eventLog) eachWaiting(
	from uint64, wants func(offset uint32) bool,
	visit func(offset uint32, p apply.Position, e *messages.EventRow) error,
) error {
	entries := l.state.WaitingFrom(from)
	for i := range entries {
		c := &entries[i]
		e := c.Effects()
		numbers := map[uint32]uint32{}
		for _, t := range e.GetTurns() {
			if len(t.GetEvents()) == 0 || !wants(t.GetOffset()) {
				continue
			}
			for _, v := range t.GetEvents() {
				row := &messages.EventRow{
					Kind: t.GetKind(), Key: t.GetKey(), Type: v.GetType(), Payload: v.GetPayload(), Time: e.GetTime(),
				}
				if err := visit(t.GetOffset(), apply.Position{Index: c.Index, Number: numbers[t.GetOffset()]}, row); err != nil {
					return err
				}
				numbers[t.GetOffset()]++
			}
		}
	}
	return nil
}

// stored handles a row of the store.
func (a *eventAnswer) stored(p apply.Position, value []byte) error {
	kind, key, err := rows.EventActor(value)
	if err != nil {
		return fmt.Errorf("the event %d.%d cannot be read: %w; the store is damaged", p.Index, p.Number, err)
	}
	if a.budget.Spent() {
		return rows.ErrStop
	}
	a.budget.Spend(len(value))
	if !a.wants(string(kind), string(key)) {
		a.skip(p)
		return nil
	}
	row := &messages.EventRow{}
	if err := proto.Unmarshal(value, row); err != nil {
		return fmt.Errorf("the event %d.%d cannot be read: %w; the store is damaged", p.Index, p.Number, err)
	}
	row.Measured = 0 // internal to the partition
	return a.take(p, row)
}

// reach records that everything up to a position was read.
func (a *eventAnswer) reach(p apply.Position) {
	if p.After(a.at) {
		a.at = p
	}
}

func (a *eventAnswer) wants(kind, key string) bool {
	return kind == a.ask.GetKind() && (a.ask.GetKey() == "" || key == a.ask.GetKey())
}

// take adds the next event, unless it was read before.
func (a *eventAnswer) take(p apply.Position, e *messages.EventRow) error {
	if !p.After(a.at) {
		return nil
	}
	// The store keeps an erased actor's events until the next write of rows.
	if !a.wants(e.GetKind(), e.GetKey()) || p.Index <= a.state.ErasedUpTo(actors.ActorID{Kind: e.GetKind(), Key: e.GetKey()}) {
		a.skip(p)
		return nil
	}
	size := len(e.GetPayload()) + len(e.GetKey()) + len(e.GetType())
	if a.ask.GetMaxBytes() > 0 {
		size += eventOverhead
	}
	// Unless the limit is strict, the first event may exceed it. Otherwise a large event would block its watch forever.
	if n := len(a.list.GetEvents()); n >= a.limit || ((n > 0 || a.ask.GetStrict()) && size > a.bytes) {
		a.list.NextBytes = uint32(size)
		return rows.ErrStop
	}
	a.bytes -= size
	a.list.Events = append(a.list.Events, &messages.Event{Position: p.Message(), Event: e})
	a.at = p
	return nil
}

// skip moves past an event that the watch does not want.
func (a *eventAnswer) skip(p apply.Position) {
	a.at = p
	if a.ask.GetCountPassed() {
		a.list.Passed++
	}
}
