package outbox

import "maps"

// Replies and new sends make their stream ready. A stream that waits for anything else says so when it is pumped: it asks for a
// tick with wakeAt, or joins a queue. So a tick costs nothing for the streams whose pauses go on.

// roomChecksPerTick limits the streams of Outbox.roomQueue that one tick visits.
const roomChecksPerTick = 64

// wakeAt makes a stream ready at a later tick. Only its earliest request counts, because its pump repeats the others.
func (o *Outbox) wakeAt(st *stream, tick uint64) {
	if st.wakeAt != 0 && st.wakeAt <= tick {
		return
	}
	st.wakeAt = tick
	o.wakeups.Add(o.env.Tick, tick, st)
}

func (o *Outbox) wakeSoon(st *stream) { o.wakeAt(st, o.env.Tick+1) }

// waitsUntil reports whether a tick is still ahead, and then wakes the stream at that tick.
func (o *Outbox) waitsUntil(st *stream, tick uint64) bool {
	if tick <= o.env.Tick {
		return false
	}
	o.wakeAt(st, tick)
	return true
}

// Tick makes the streams ready that have something due.
func (o *Outbox) Tick() {
	maps.DeleteFunc(o.pausedReceivers, func(_ destination, until uint64) bool { return until <= o.env.Tick })
	o.topics.checkRedeliveries(o.throttled.len() > 0, o.delays)
	o.checkErasures()
	o.loadIsDue = o.loading()
	o.wakeDue()
	for range min(o.roomQueue.len(), roomChecksPerTick) {
		if st := o.roomQueue.pop(); o.wantsMore(st) {
			o.ready.push(st)
		} else if o.tailIsInWindow(st) {
			o.roomQueue.push(st)
		}
	}
}

func (o *Outbox) wakeDue() {
	o.wakeups.TakeDue(o.env.Tick, func(tick uint64, st *stream) {
		if st.wakeAt == tick {
			st.wakeAt = 0
			o.ready.push(st)
		}
	})
	// The level decides how a topic's failing messages make way.
	if level := o.env.WritableLevel(); level != o.level {
		o.level = level
		for st := range o.allStreams {
			o.ready.push(st)
		}
	}
}
