package replica

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/messages"
)

// Sessions expire by replicated time, because a session that ends early lets a request run
// twice. That time is not what clocks show but what masters measured: an entry records by
// how much the clock leapt, and sessions age by the rest. Time that no master measured,
// because all nodes were down, is a leap too.

// clock gives the entries of a master their time.
type clock struct {
	m *master
	// last is the time of the newest entry.
	last      int64
	sessions  sessionClock
	partition apply.PartitionTime
}

// sessionClock measures the time by which sessions age.
type sessionClock struct {
	// time was that time when the steady clock showed at.
	time, at int64
	// leaps is the sum of all leaps in the log.
	leaps int64
}

// now is the partition's time on its master.
func (k *clock) now() int64 {
	return max(k.last, k.partition.Read(k.m.r.env.ClusterTime(), k.m.r.env.Cfg.Steady()))
}

// sessionTime is the time by which sessions age.
func (k *clock) sessionTime() int64 { return k.last - k.sessions.leaps }

// load reads the time of the log from the rows.
func (k *clock) load() {
	base := k.m.r.rows.Base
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

	k.sessions.time, k.sessions.at = k.sessionTime(), m.r.rows.EffectsAt
	k.partition = apply.PartitionTime{Shown: k.last, At: m.r.rows.EffectsAt}
	if k.last == 0 { // the log has no entry yet: its time starts now
		k.sessions.time, _ = m.r.env.Cfg.ClusterTime()
		k.sessions.at = m.r.env.Cfg.Steady()
		k.partition = apply.PartitionTime{Shown: k.sessions.time, At: k.sessions.at}
	}
}

// stamp gives the next entry its time.
func (k *clock) stamp(e *messages.Entry) {
	k.last = max(k.last+1, k.now())
	e.Time = k.last
	leap := k.sessionTime() - (k.sessions.time + k.m.r.env.Cfg.Steady() - k.sessions.at)
	if leap > apply.LeapMin || leap < -apply.LeapMin {
		k.m.r.env.Reached("the time of a log leapt")
		e.Leap = leap
		k.sessions.leaps += leap
	}
}
