package timers

import "github.com/ringmaster/ringmaster/actors/replica/internal/guard"

// During a pause, a queue loads only the runtime's own timers. The others stay in their rows, unless they were already due.

func (h Hint) class() guard.Class { return guard.OfTimer(h.Actor.Kind, h.Name) }

// pauses reports whether a timer must wait for the end of a pause.
func (q *Queue) pauses(h Hint) bool { return q.paused && guard.Pause.AppliesTo(h.class()) }

// SetPaused starts or ends a pause. After a change, the next Tick loads the hints again.
func (q *Queue) SetPaused(paused bool) {
	if paused == q.paused {
		return
	}
	q.paused = paused
	q.near, q.prompt, q.skipped = nil, nil, nil
	q.horizon = Hint{}
	q.scan = firstScan(q.state)
	if paused {
		q.holdReady()
		return
	}
	for _, d := range q.held {
		q.Enqueue(d)
	}
	q.held = nil
}

// holdReady sets the ready timers aside that the pause applies to. Their slots make further ones ready.
func (q *Queue) holdReady() {
	var others readyTimers
	for q.HasReady() {
		if d := q.ready.take(); q.pauses(d.Hint) {
			q.freeSlots(d)
			q.held = append(q.held, d)
		} else {
			others.add(d)
		}
	}
	q.ready = others
}
