package replica

import (
	"errors"
	"fmt"
	"math"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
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
func (w *eventLog) lastPosition() apply.Position {
	return apply.Position{Index: w.r.rows.Applied, Number: math.MaxUint32}
}

// atEnd reports whether nothing applied comes after a position.
func (w *eventLog) atEnd(p *messages.EventPosition) bool {
	return !w.lastPosition().Behind(apply.PositionOf(p))
}

// eventAnswer is an answer to a watch that is being built.
type eventAnswer struct {
	ask    *messages.WatchEvents
	limit  int
	bytes  int
	budget *shared.Budget
	list   *messages.EventList
	// at is the newest position read.
	at apply.Position
}

// read returns the available events for a watch.
func (w *eventLog) read(pt *apply.Partition, ask *messages.WatchEvents) (*messages.EventList, error) {
	r := w.r
	if ask.GetFromNow() {
		return &messages.EventList{Next: w.lastPosition().Message()}, nil
	}
	g := w.newAnswer(ask, apply.PositionOf(rows.RestoredPosition(pt.Restore, ask.GetAfter())))
	cut := apply.EventsCut(pt.Base)
	// A master has applied every entry that a position can come from. A later one belongs
	// to another cluster's log, so the watch starts over.
	elsewhere := r.master != nil && g.at.Index > r.rows.Applied
	if elsewhere || cut.Behind(g.at) {
		g.at, g.list.Gap = cut, !r.env.Planted("gap-untold")
	}
	err := pt.ScanEvents(g.at, g.stored)
	if err == nil {
		err = w.eachWaiting(g.at.Index, func(offset uint32) bool { return offset == pt.Offset }, func(_ uint32, p apply.Position, e *messages.EventRow) error {
			return g.take(p, e)
		})
	}
	switch {
	case err == nil:
		g.reach(w.lastPosition())
	case !errors.Is(err, rows.ErrStop):
		return nil, fmt.Errorf("partition %d: read events: %w", pt.Number, err)
	}
	g.list.Next = g.at.Message()
	return g.list, nil
}

func (w *eventLog) newAnswer(ask *messages.WatchEvents, after apply.Position) *eventAnswer {
	g := &eventAnswer{
		ask: ask, limit: eventsMax, bytes: w.r.env.Cfg.Limits.AnswerBytes, budget: w.r.env.Budget(),
		list: &messages.EventList{}, at: after,
	}
	if n := int(ask.GetLimit()); n > 0 {
		g.limit = min(n, eventsMax)
	}
	if n := int(ask.GetMaxBytes()); n > 0 {
		g.bytes = min(n, g.bytes)
	}
	return g
}

// eachWaiting visits the events of the waiting entries from an index on, for the
// partitions that wants selects.
func (w *eventLog) eachWaiting(from uint64, wants func(offset uint32) bool, visit func(offset uint32, p apply.Position, e *messages.EventRow) error) error {
	entries := w.r.rows.WaitingFrom(from)
	for i := range entries {
		c := &entries[i]
		e, numbers := c.Effects(), map[uint32]uint32{}
		for _, t := range e.GetTurns() {
			if len(t.GetEvents()) == 0 || !wants(t.GetOffset()) {
				continue
			}
			for _, v := range t.GetEvents() {
				row := &messages.EventRow{Kind: t.GetKind(), Key: t.GetKey(), Type: v.GetType(), Payload: v.GetPayload(), Time: e.GetTime()}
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
func (g *eventAnswer) stored(p apply.Position, value []byte) error {
	kind, key, err := rows.EventActor(value)
	if err != nil {
		return fmt.Errorf("the event %d.%d cannot be read: %w; the store is damaged", p.Index, p.Number, err)
	}
	if g.budget.Spent() {
		return rows.ErrStop
	}
	g.budget.Spend(len(value))
	if !g.wants(string(kind), string(key)) {
		g.pass(p)
		return nil
	}
	row := &messages.EventRow{}
	if err := proto.Unmarshal(value, row); err != nil {
		return fmt.Errorf("the event %d.%d cannot be read: %w; the store is damaged", p.Index, p.Number, err)
	}
	row.Measured = 0 // internal to the partition
	return g.take(p, row)
}

// reach records that everything up to a position was read.
func (g *eventAnswer) reach(p apply.Position) {
	if p.Behind(g.at) {
		g.at = p
	}
}

func (g *eventAnswer) wants(kind, key string) bool {
	return kind == g.ask.GetKind() && (g.ask.GetKey() == "" || key == g.ask.GetKey())
}

// take adds the next event, unless it was read before.
func (g *eventAnswer) take(p apply.Position, e *messages.EventRow) error {
	if !p.Behind(g.at) {
		return nil
	}
	if !g.wants(e.GetKind(), e.GetKey()) {
		g.pass(p)
		return nil
	}
	size := len(e.GetPayload()) + len(e.GetKey()) + len(e.GetType())
	if g.ask.GetMaxBytes() > 0 {
		size += eventOverhead
	}
	if n := len(g.list.GetEvents()); n >= g.limit || (n > 0 || g.ask.GetStrict()) && size > g.bytes {
		g.list.NextBytes = uint32(size)
		return rows.ErrStop
	}
	g.bytes -= size
	g.list.Events = append(g.list.Events, &messages.Event{Position: p.Message(), Event: e})
	g.at = p
	return nil
}

// pass moves past an event that the watch does not want.
func (g *eventAnswer) pass(p apply.Position) {
	g.at = p
	if g.ask.GetCountPassed() {
		g.list.Passed++
	}
}
