package apply

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// A master stamps each entry with a time.
//
// Sessions expire by replicated time, because a session that ends early lets a request run twice. That time is
// not what clocks show but what masters measured: an entry records by how much the clock jumped (its leap),
// and sessions age by the entries' time minus all leaps. Time that no master measured, because all nodes were
// down, is a leap too.

// Clock is the time of a group's partitions on its master. It never goes backwards.
type Clock struct {
	env   *shared.Env
	state *State
	// last is the time of the newest entry.
	last      int64
	sessions  sessionClock
	partition PartitionTime
}

// sessionClock measures the time by which sessions age.
type sessionClock struct {
	// time was the session time when the steady clock showed at.
	time, at int64
	// leaps is the sum of all leaps in the log.
	leaps int64
}

// NewClock returns the clock of a new master, which must Load and Start it.
func NewClock(env *shared.Env, state *State) *Clock { return &Clock{env: env, state: state} }

// Now returns the time of the group's partitions.
func (c *Clock) Now() int64 {
	return max(c.last, c.partition.Read(c.env.ClusterTime(), c.env.Cfg.Steady()))
}

// Peek is Now without its effect on later times. A caller that may or may not run, for example in a loop over
// a map, needs Peek to keep simulations repeatable.
func (c *Clock) Peek() int64 {
	shown := c.partition
	return max(c.last, shown.Read(c.env.ClusterTime(), c.env.Cfg.Steady()))
}

// aheadMin is the lead from which Ahead reports. A group makes up a smaller lead within a minute.
const aheadMin = int64(5e9)

// Ahead returns how far the group's time is ahead of the cluster's clocks; 0: not much, or the
// clocks are unknown.
func (c *Clock) Ahead() int64 {
	now, known := c.env.Cfg.ClusterTime()
	shown := c.partition
	if lead := max(c.last, shown.Read(now, c.env.Cfg.Steady())) - now; known && lead >= aheadMin {
		return lead
	}
	return 0
}

// SessionTime is the time by which sessions age.
func (c *Clock) SessionTime() int64 { return c.last - c.sessions.leaps }

// SessionOffset converts a time of the steady clock to a session time.
func (c *Clock) SessionOffset() int64 { return c.sessions.time - c.sessions.at }

// Load reads the time of the log from the rows.
func (c *Clock) Load() {
	base := c.state.Base
	c.last = base.GetTime()
	c.sessions = sessionClock{leaps: base.GetLeaps()}
}

// Advance moves the clock to the time of the next entry of the log.
func (c *Clock) Advance(e *messages.Entry) {
	c.last = max(c.last, e.GetTime())
	c.sessions.leaps += e.GetLeap()
}

// Start begins to measure time, from the moment at which the newest entry was applied here. That
// entry was created earlier, so sessions never age too fast.
func (c *Clock) Start() {
	c.sessions.time = c.SessionTime()
	c.sessions.at = c.state.EffectsAt
	c.partition = PartitionTime{Shown: c.last, At: c.state.EffectsAt}
	if c.last == 0 { // the log has no entry yet: its time starts now
		c.sessions.time, _ = c.env.Cfg.ClusterTime()
		c.sessions.at = c.env.Cfg.Steady()
		c.partition = PartitionTime{Shown: c.sessions.time, At: c.sessions.at}
	}
}

// Stamp gives the next entry its time.
func (c *Clock) Stamp(e *messages.Entry) {
	c.last = max(c.last+1, c.Now())
	e.Time = c.last
	leap := c.SessionTime() - (c.sessions.time + c.env.Cfg.Steady() - c.sessions.at)
	if leap > LeapMin || leap < -LeapMin {
		c.env.Reached("the time of a log jumped")
		e.Leap = leap
		c.sessions.leaps += leap
	}
}

// LeapMin is the difference between clock and measured time from which an entry records a leap; a smaller
// difference is ordinary drift.
const LeapMin = int64(1e9)

// slewShare is the share by which a partition's time slows down while it is ahead of the
// clock: a tenth. A timer of ten seconds then takes eleven, and an error of an hour is gone
// after ten.
const slewShare = 10

// PartitionTime is the time of a partition: handlers see it, entries are stamped with it and timers are due by
// it. It follows the cluster's time but never goes backwards. If the cluster's time is behind, because it was
// corrected or the log was written by a node whose clock was ahead, the partition's time runs a little slower
// until the cluster's time has caught up.
type PartitionTime struct {
	// Shown is the newest time that was read, and At is the steady clock's time of that read.
	Shown, At int64
}

// Read returns the current time by the two clocks.
func (t *PartitionTime) Read(clock, steady int64) int64 {
	passed := max(0, steady-t.At)
	t.Shown, t.At = max(clock, t.Shown+passed-passed/slewShare), steady
	return t.Shown
}

// Now estimates the time of the group's partitions, from the newest applied entry. Only a master
// knows it exactly.
func (s *State) Now() int64 {
	t := PartitionTime{Shown: s.newestTime(), At: s.EffectsAt}
	return t.Read(s.env.ClusterTime(), s.env.Cfg.Steady())
}

// newestTime is the time of the newest applied entry. It decodes no turns.
func (s *State) newestTime() int64 {
	for _, e := range slices.Backward(s.entries) {
		// A void entry never reaches the rows, so its time does not count.
		if term, time, err := rows.EffectsTime(e.data); err == nil && term == e.term {
			return time
		}
	}
	return s.Base.GetTime()
}
