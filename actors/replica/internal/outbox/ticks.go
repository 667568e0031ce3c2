package outbox

import "maps"

// Replies and new sends make their stream ready. A stream that waits for anything else says so when it is pumped: it asks for a
// tick with wakeAt, or joins a queue. So a tick costs nothing for the streams whose pauses go on.

// roomChecksPerTick limits the streams of Outbox.roomQueue that one tick visits.
const roomChecksPerTick = 64

// wakeups has the streams that have asked for a tick.
type wakeups struct {
	at map[uint64][]*stream
	// done is the tick up to which streams were woken.
	done uint64
	// level is the feature level as of that tick.
	level uint32
}

// wakeAt makes a stream ready at a later tick. Only its earliest request counts, because its pump repeats the others.
func (o *Outbox) wakeAt(st *stream, tick uint64) {
	if st.wakeAt != 0 && st.wakeAt <= tick {
		return
	}
	w := &o.wakeups
	if len(w.at) == 0 {
		w.at, w.done = map[uint64][]*stream{}, o.env.Tick
	}
	st.wakeAt = tick
	w.at[tick] = append(w.at[tick], st)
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
	w := &o.wakeups
	for len(w.at) > 0 && w.done < o.env.Tick {
		w.done++
		for _, st := range w.at[w.done] {
			if st.wakeAt == w.done {
				st.wakeAt = 0
				o.ready.push(st)
			}
		}
		delete(w.at, w.done)
	}
	// The level decides how a topic's failing messages make way.
	if level := o.env.WritableLevel(); level != w.level {
		w.level = level
		for st := range o.allStreams {
			o.ready.push(st)
		}
	}
}
