package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"google.golang.org/protobuf/proto"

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

// position is the place of an event.
type position struct {
	index  uint64
	number uint32
}

func positionOf(p *messages.EventPosition) position {
	return position{p.GetIndex(), p.GetNumber()}
}

func (p position) message() *messages.EventPosition {
	return &messages.EventPosition{Index: p.index, Number: p.number}
}

// behind reports whether p comes after q.
func (p position) behind(q position) bool {
	return p.index > q.index || p.index == q.index && p.number > q.number
}

// next is the first position after p.
func (p position) next() position {
	if p.number == math.MaxUint32 {
		return position{p.index + 1, 0}
	}
	return position{p.index, p.number + 1}
}

// lastPosition is the position after everything that is applied.
func (w *eventLog) lastPosition() position { return position{w.r.applied, math.MaxUint32} }

// atEnd reports whether nothing applied comes after a position.
func (w *eventLog) atEnd(p *messages.EventPosition) bool {
	return !w.lastPosition().behind(positionOf(p))
}

// eventsCut is the newest removed event.
func eventsCut(a *messages.AppliedRow) position {
	return position{a.GetEventsCutIndex(), a.GetEventsCutNumber()}
}

// eventAnswer is an answer to a watch that is being built.
type eventAnswer struct {
	ask    *messages.WatchEvents
	limit  int
	bytes  int
	budget *budget
	list   *messages.EventList
	// at is the newest position read.
	at position
}

// read returns the available events for a watch.
func (w *eventLog) read(pt *partition, ask *messages.WatchEvents) (*messages.EventList, error) {
	r := w.r
	if ask.GetFromNow() {
		return &messages.EventList{Next: w.lastPosition().message()}, nil
	}
	g := w.newAnswer(ask, positionOf(rows.RestoredPosition(pt.restore, ask.GetAfter())))
	cut := eventsCut(pt.base)
	// A master has applied every entry that a position can come from. A later one belongs
	// to another cluster's log, so the watch starts over.
	elsewhere := r.master != nil && g.at.index > r.applied
	if elsewhere || cut.behind(g.at) {
		g.at, g.list.Gap = cut, !r.env.Planted("gap-untold")
	}
	err := pt.scanEvents(g.at, g.stored)
	if err == nil {
		err = w.eachWaiting(g.at.index, func(offset uint32) bool { return offset == pt.offset }, func(_ uint32, p position, e *messages.EventRow) error {
			return g.take(p, e)
		})
	}
	switch {
	case err == nil:
		g.reach(w.lastPosition())
	case !errors.Is(err, rows.ErrStop):
		return nil, fmt.Errorf("partition %d: read events: %w", pt.number, err)
	}
	g.list.Next = g.at.message()
	return g.list, nil
}

func (w *eventLog) newAnswer(ask *messages.WatchEvents, after position) *eventAnswer {
	g := &eventAnswer{
		ask: ask, limit: eventsMax, bytes: w.r.env.Cfg.Limits.AnswerBytes, budget: w.r.budget(),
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

// scanEvents visits the rows of the events after a position.
func (pt *partition) scanEvents(after position, visit func(p position, value []byte) error) error {
	first, space := after.next(), pt.space()
	from := rows.EventKey(space, first.index, first.number)
	_, to := rows.EventSpan(space)
	if string(from) >= string(to) {
		return nil
	}
	return pt.r.env.Cfg.Store.Scan(from, to, func(key, value []byte) error {
		at := key[len(key)-12:]
		return visit(position{binary.BigEndian.Uint64(at), binary.BigEndian.Uint32(at[8:])}, value)
	})
}

// eachWaiting visits the events of the waiting entries from an index on, for the
// partitions that wants selects.
func (w *eventLog) eachWaiting(from uint64, wants func(offset uint32) bool, visit func(offset uint32, p position, e *messages.EventRow) error) error {
	rw := &w.r.rows
	first := len(rw.waiting)
	for first > 0 && rw.waiting[first-1].entry.GetIndex() >= from {
		first--
	}
	for i := range rw.waiting[first:] {
		c := &rw.waiting[first+i]
		e, numbers := c.effects(), map[uint32]uint32{}
		for _, t := range e.GetTurns() {
			if len(t.GetEvents()) == 0 || !wants(t.GetOffset()) {
				continue
			}
			for _, v := range t.GetEvents() {
				row := &messages.EventRow{Kind: t.GetKind(), Key: t.GetKey(), Type: v.GetType(), Payload: v.GetPayload(), Time: e.GetTime()}
				if err := visit(t.GetOffset(), position{c.entry.GetIndex(), numbers[t.GetOffset()]}, row); err != nil {
					return err
				}
				numbers[t.GetOffset()]++
			}
		}
	}
	return nil
}

// stored handles a row of the store.
func (g *eventAnswer) stored(p position, value []byte) error {
	kind, key, err := rows.EventActor(value)
	if err != nil {
		return fmt.Errorf("the event %d.%d cannot be read: %w; the store is damaged", p.index, p.number, err)
	}
	if g.budget.spent() {
		return rows.ErrStop
	}
	g.budget.spend(len(value))
	if !g.wants(string(kind), string(key)) {
		g.pass(p)
		return nil
	}
	row := &messages.EventRow{}
	if err := proto.Unmarshal(value, row); err != nil {
		return fmt.Errorf("the event %d.%d cannot be read: %w; the store is damaged", p.index, p.number, err)
	}
	row.Measured = 0 // internal to the partition
	return g.take(p, row)
}

// reach records that everything up to a position was read.
func (g *eventAnswer) reach(p position) {
	if p.behind(g.at) {
		g.at = p
	}
}

func (g *eventAnswer) wants(kind, key string) bool {
	return kind == g.ask.GetKind() && (g.ask.GetKey() == "" || key == g.ask.GetKey())
}

// take adds the next event, unless it was read before.
func (g *eventAnswer) take(p position, e *messages.EventRow) error {
	if !p.behind(g.at) {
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
	g.list.Events = append(g.list.Events, &messages.Event{Position: p.message(), Event: e})
	g.at = p
	return nil
}

// pass moves past an event that the watch does not want.
func (g *eventAnswer) pass(p position) {
	g.at = p
	if g.ask.GetCountPassed() {
		g.list.Passed++
	}
}

const (
	// eventSweep is the interval, in time measured by masters, at which old events are
	// removed.
	eventSweep = int64(60e9)
	// eventsSwept limits the events removed with one write of rows, besides as many as it
	// adds. The rest is removed with the next one.
	eventsSwept = 10000
)

// emitted is an event whose row is about to be written.
type emitted struct {
	at position
	// time and measured are the fields of its row.
	time, measured int64
}

// eventBounds are the times before which events are too old. A clock that jumps makes no
// event old: events age by the time that masters measured, and only events without it by
// the log's time.
type eventBounds struct{ time, measured int64 }

func (b eventBounds) old(time, measured int64) bool {
	if measured != 0 {
		return measured < b.measured
	}
	return time < b.time
}

// expireEvents counts the events that the waiting entries add, and removes those that are
// too old or too many, also among the new ones. Replicas write their rows at different
// moments, but must have the same rows at the same entry. So the result depends on the log
// alone: on the number of its events and on its times.
func (w *rowWriter) expireEvents(c *changes) {
	limits, next, added := &w.r.env.Cfg.Limits, c.next, uint64(len(c.emitted))
	next.Events += added
	if next.GetEvents() == 0 {
		return
	}
	over := uint64(max(0, int64(next.GetEvents())-int64(limits.EventsKept)))
	before := eventBounds{
		time:     c.group.next.GetTime()/eventSweep*eventSweep - limits.EventTTL,
		measured: c.group.next.GetMeasured()/eventSweep*eventSweep - limits.EventTTL,
	}
	cut, gone := c.pt.expiredEvents(c.emitted, over, before, added+eventsSwept)
	if gone == 0 {
		return
	}
	w.r.env.Reached("events were removed")
	if n := len(w.waiting); n > 0 && cut.index >= w.waiting[0].entry.GetIndex() {
		w.r.env.Reached("events were removed before they were written")
	}
	next.Events -= gone
	next.EventsCutIndex, next.EventsCutNumber = cut.index, cut.number
	first := cut.next()
	from, _ := rows.EventSpan(c.space)
	c.forget(from, rows.EventKey(c.space, first.index, first.number))
}

// expiredEvents finds the newest event to remove: over events in total, and those that are too
// old, up to a limit. It runs while no write is pending, so the rows end where the new
// events begin.
func (pt *partition) expiredEvents(added []emitted, over uint64, before eventBounds, limit uint64) (cut position, gone uint64) {
	r := pt.r
	cut = eventsCut(pt.base)
	next := func(p position, time, measured int64) error {
		if gone >= limit || gone >= over && !before.old(time, measured) {
			return rows.ErrStop
		}
		cut, gone = p, gone+1
		return nil
	}
	err := pt.scanEvents(cut, func(p position, value []byte) error {
		time, measured, err := rows.EventTimes(value)
		if err != nil {
			return err
		}
		return next(p, time, measured)
	})
	if err == nil && !r.env.Planted("events-by-flush") {
		for i := 0; i < len(added) && err == nil; i++ {
			err = next(added[i].at, added[i].time, added[i].measured)
		}
	}
	if err != nil && !errors.Is(err, rows.ErrStop) {
		panic(fmt.Errorf("partition %d: look for old events: %w", pt.number, err))
	}
	return cut, gone
}
