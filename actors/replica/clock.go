package replica

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Sessions expire by replicated time, because a session that ends early lets a request run
// twice. That time is not what clocks show but what masters measured: an entry records by
// how much the clock leapt, and sessions age by the rest. Time that no master measured,
// because all nodes were down, is a leap too.

// leapMin is the difference between clock and measured time from which an entry records a
// leap; below it, clocks are only a little fast or slow.
const leapMin = int64(1e9)

// clock gives the entries of a master their time.
type clock struct {
	m *master
	// last is the time of the newest entry.
	last      int64
	sessions  sessionClock
	partition partitionTime
}

// sessionClock measures the time by which sessions age.
type sessionClock struct {
	// time was that time when the steady clock showed at.
	time, at int64
	// leaps is the sum of all leaps in the log.
	leaps int64
}

// slewShare is the share by which a partition's time slows down while it is ahead of the
// clock: a tenth. A timer of ten seconds then takes eleven, and an error of an hour is gone
// after ten.
const slewShare = 10

// partitionTime is the time of a partition: handlers see it, entries are stamped with it
// and timers are due by it. It follows the cluster's time but never goes backwards. If the
// cluster's time is behind, because it was corrected or the log was written by a node whose
// clock was ahead, the partition's time runs a little slower until the cluster's has caught
// up.
type partitionTime struct {
	// shown is the newest time, at the steady clock's time then.
	shown, at int64
}

// read returns the current time by the two clocks.
func (t *partitionTime) read(clock, steady int64) int64 {
	passed := max(0, steady-t.at)
	t.shown, t.at = max(clock, t.shown+passed-passed/slewShare), steady
	return t.shown
}

// now is the partition's time on its master.
func (k *clock) now() int64 {
	return max(k.last, k.partition.read(k.m.r.env.ClusterTime(), k.m.r.env.Cfg.Steady()))
}

// now is the partition's time as any replica knows it.
func (r *Replica) now() int64 {
	if r.master != nil && !r.master.mode.Is(mode.Loading) {
		return r.master.clock.now()
	}
	t := partitionTime{shown: r.rows.newestTime(), at: r.effectsAt}
	return t.read(r.env.ClusterTime(), r.env.Cfg.Steady())
}

// newestTime is the time of the newest entry that is applied. It decodes no turns.
func (w *rowWriter) newestTime() int64 {
	for i := len(w.waiting) - 1; i >= 0; i-- {
		c := &w.waiting[i]
		if term, time, err := rows.EffectsTime(c.entry.GetData()); err == nil && term == c.entry.GetTerm() {
			return time
		}
	}
	return w.base.GetTime()
}

// sessionTime is the time by which sessions age.
func (k *clock) sessionTime() int64 { return k.last - k.sessions.leaps }

// load reads the time of the log from the rows.
func (k *clock) load() {
	base := k.m.r.rows.base
	k.last, k.sessions = base.GetTime(), sessionClock{leaps: base.GetLeaps()}
}

// pass advances to the time of the next entry of the log.
func (k *clock) pass(e *messages.Entry) {
	k.last = max(k.last, e.GetTime())
	k.sessions.leaps += e.GetLeap()
}

// start measures from the newest entry on: it was created before it was applied here.
func (k *clock) start() {
	m := k.m

	k.sessions.time, k.sessions.at = k.sessionTime(), m.r.effectsAt
	k.partition = partitionTime{shown: k.last, at: m.r.effectsAt}
	if k.last == 0 { // the log has no entry yet: its time starts now
		k.sessions.time, _ = m.r.env.Cfg.ClusterTime()
		k.sessions.at = m.r.env.Cfg.Steady()
		k.partition = partitionTime{shown: k.sessions.time, at: k.sessions.at}
	}
}

// stamp gives the next entry its time.
func (k *clock) stamp(e *messages.Entry) {
	k.last = max(k.last+1, k.now())
	e.Time = k.last
	leap := k.sessionTime() - (k.sessions.time + k.m.r.env.Cfg.Steady() - k.sessions.at)
	if leap > leapMin || leap < -leapMin {
		k.m.r.env.Reached("the time of a log leapt")
		e.Leap = leap
		k.sessions.leaps += leap
	}
}
