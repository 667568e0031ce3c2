package failing

// retries are the timers and tasks that a master tries again later.
type retries struct {
	at map[uint64][]*retry // by tick
	// done is the tick up to which the retries have run.
	done uint64
}

// retry is one scheduled attempt; run is nil once it has run or was replaced.
type retry struct{ run func() }

// add schedules run for some ticks from now, at least one.
func (rs *retries) add(now, pause uint64, run func()) *retry {
	if len(rs.at) == 0 {
		rs.at, rs.done = map[uint64][]*retry{}, now
	}
	r, at := &retry{run}, now+max(pause, 1)
	rs.at[at] = append(rs.at[at], r)
	return r
}

// run runs the retries that are due.
func (rs *retries) run(now uint64) {
	for len(rs.at) > 0 && rs.done < now {
		rs.done++
		due := rs.at[rs.done]
		delete(rs.at, rs.done)
		for _, r := range due {
			if run := r.run; run != nil {
				r.run = nil
				run()
			}
		}
	}
}
