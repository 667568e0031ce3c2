package failing

import "github.com/ringmaster/ringmaster/actors/replica/internal/shared"

// retries are the timers and tasks that a master tries again later.
type retries struct{ shared.Agenda[*retry] }

// retry is one scheduled attempt; run is nil once it has run or was replaced.
type retry struct{ run func() }

// add schedules run for some ticks from now, at least one.
func (rs *retries) add(now, pause uint64, run func()) *retry {
	r := &retry{run}
	rs.Add(now, now+max(pause, 1), r)
	return r
}

// run runs the retries that are due.
func (rs *retries) run(now uint64) {
	rs.TakeDue(now, func(_ uint64, r *retry) {
		if run := r.run; run != nil {
			r.run = nil
			run()
		}
	})
}
