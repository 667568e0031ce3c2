package apply

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Position is the place of an event.
type Position struct {
	Index  uint64
	Number uint32
}

// positionBytes is the size of a position at the end of an event's key.
const positionBytes = 8 + 4

// PositionOf converts the message of a position.
func PositionOf(p *messages.EventPosition) Position {
	return Position{p.GetIndex(), p.GetNumber()}
}

// Message is the inverse of PositionOf.
func (p Position) Message() *messages.EventPosition {
	return &messages.EventPosition{Index: p.Index, Number: p.Number}
}

// After reports whether p comes after q.
func (p Position) After(q Position) bool {
	return p.Index > q.Index || (p.Index == q.Index && p.Number > q.Number)
}

// next is the first position after p.
func (p Position) next() Position {
	if p.Number == math.MaxUint32 {
		return Position{p.Index + 1, 0}
	}
	return Position{p.Index, p.Number + 1}
}

// EventsCut is the newest removed event.
func EventsCut(a *messages.AppliedRow) Position {
	return Position{a.GetEventsCutIndex(), a.GetEventsCutNumber()}
}

// ScanEvents visits the rows of the events after a position.
func (pt *Partition) ScanEvents(after Position, visit func(p Position, value []byte) error) error {
	first := after.next()
	space := pt.Space
	from := rows.EventKey(space, first.Index, first.Number)
	_, to := rows.EventSpan(space)
	if string(from) >= string(to) {
		return nil
	}
	return pt.env.Cfg.Store.Scan(from, to, func(key, value []byte) error {
		at := key[len(key)-positionBytes:]
		return visit(Position{binary.BigEndian.Uint64(at), binary.BigEndian.Uint32(at[8:])}, value)
	})
}

const (
	// eventSweep is the interval, in time measured by masters, at which old events are
	// removed.
	eventSweep = int64(60e9)
	// eventsSwept limits the events removed with one write of rows, in addition to as many events as the write
	// adds. The next write removes the rest.
	eventsSwept = 10000
)

// emitted is an event whose row is about to be written.
type emitted struct {
	at Position
	// time and measured are the fields of its row.
	time, measured int64
}

// eventBounds are the times before which events are too old. A clock that jumps makes no event old: events age
// by the time that masters measured, and only events without a measured time by the log's time.
type eventBounds struct{ time, measured int64 }

func (b eventBounds) old(time, measured int64) bool {
	if measured != 0 {
		return measured < b.measured
	}
	return time < b.time
}

// expireEvents counts the events that the waiting entries add, and removes the events that are too old or too
// many, including new events. Replicas write their rows at different moments, but must have the same rows at
// the same entry. So the result depends on the log alone: on the number of its events and on its times.
func (c *changes) expireEvents() {
	limits, next, added := &c.env.Cfg.Limits, c.next, uint64(len(c.emitted))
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
	c.env.Reached("events were removed")
	if waiting := c.pt.unwritten.entries; len(waiting) > 0 && cut.Index >= waiting[0].Index {
		c.env.Reached("events were removed before they were written")
	}
	next.Events -= gone
	next.EventsCutIndex, next.EventsCutNumber = cut.Index, cut.Number
	first := cut.next()
	from, _ := rows.EventSpan(c.space)
	c.ops.removeRange(from, rows.EventKey(c.space, first.Index, first.Number))
}

// expiredEvents returns the newest event to remove, and how many are removed with it: at least over
// events, and all that are too old, but no more than limit. It runs while no write is pending, so
// the rows end where the new events begin.
func (pt *Partition) expiredEvents(added []emitted, over uint64, before eventBounds, limit uint64) (cut Position, gone uint64) {
	cut = EventsCut(pt.Base)
	next := func(p Position, time, measured int64) error {
		if gone >= limit || (gone >= over && !before.old(time, measured)) {
			return rows.ErrStop
		}
		cut, gone = p, gone+1
		return nil
	}
	err := pt.ScanEvents(cut, func(p Position, value []byte) error {
		time, measured, err := rows.EventTimes(value)
		if err != nil {
			return err
		}
		return next(p, time, measured)
	})
	if err == nil && !pt.env.Planted("events-by-flush") {
		for i := 0; i < len(added) && err == nil; i++ {
			err = next(added[i].at, added[i].time, added[i].measured)
		}
	}
	if err != nil && !errors.Is(err, rows.ErrStop) && !rows.IsDamage(err) {
		panic(fmt.Errorf("partition %d: look for old events: %w", pt.Number, err))
	}
	return cut, gone
}
