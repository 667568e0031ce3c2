package chaos

import (
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
)

const (
	// Each schedule runs scheduleRuns times, every schedulePeriod milliseconds.
	scheduleRuns   = 4
	schedulePeriod = 1000
	// schedulesOpen limits the schedules that run at a time.
	schedulesOpen = 32
	// scheduleChecks is how often a completed schedule is read: it must not run again.
	scheduleChecks = 16
)

// schedules starts schedules with every policy for missed runs. Each must complete its runs,
// repeat none, and omit exactly those that its policy omits.
type schedules struct {
	bench       *bench
	start, runs *actors.Method
	number      atomic.Int64
	// places has the running schedules that no caller examines now, and nil for each free place.
	places chan *schedule
}

type schedule struct {
	id        actors.ActorID
	missed    string
	missedMax sim64
	outcome   consistency.Outcome
	checks    int
}

type scheduleRun struct {
	Due  sim64 `json:"dueMs"`
	Late sim64 `json:"lateMs"`
}

func newSchedules(b *bench, m *methodsOf) (*schedules, error) {
	w := &schedules{bench: b, start: m.find("Start"), runs: m.find("Runs"), places: make(chan *schedule, schedulesOpen)}
	m.try(w.start, `{"cron":"x","zone":"x","every_ms":1,"missed":"x","missed_max":1,"times":1}`)
	for range schedulesOpen {
		w.places <- nil
	}
	return w, m.err
}

func (ss *schedules) step(c *caller, rng *rand.Rand) {
	s := <-ss.places
	if s == nil {
		s = ss.startOne(c, rng)
	}
	// Some schedules are read right after their start, others only later.
	if rng.IntN(4) > 0 && ss.pending(c, s) == "" {
		if s.checks++; s.checks == scheduleChecks {
			s = nil
		}
	}
	ss.places <- s
}

func (ss *schedules) startOne(c *caller, rng *rand.Rand) *schedule {
	s := &[]schedule{{missed: "fire_once"}, {missed: "skip"}, {missed: "all"}, {missed: "all", missedMax: 2}}[rng.IntN(4)]
	s.id = actors.ActorID{Kind: "schedule", Key: fmt.Sprintf("%s-%d", ss.bench.run, ss.number.Add(1))}
	when := `"cron":"* * * * * *","zone":"Europe/Berlin"`
	if rng.IntN(2) == 0 {
		when = fmt.Sprintf(`"every_ms":%d`, schedulePeriod)
	}
	op := c.call(&subject{id: s.id}, ss.start, request(ss.start, `{%s,"missed":%q,"missed_max":%d,"times":%d}`, when, s.missed, s.missedMax, scheduleRuns), false)
	if s.outcome = op.Outcome; op.Failed {
		s.outcome = consistency.Refused
	}
	if op.Rejection != nil {
		ss.bench.verifier.violate("%s rejected its only start: %s", s.id, op.Rejection.GetMessage())
	}
	return s
}

// pending describes what a schedule still has to do, and reports violations.
func (ss *schedules) pending(c *caller, s *schedule) string {
	op := c.call(&subject{id: s.id}, ss.runs, nil, false)
	if op.Outcome != consistency.Acked || op.Failed {
		return fmt.Sprintf("%s does not answer", s.id)
	}
	state, err := answer[struct {
		Times int           `json:"times"`
		Runs  []scheduleRun `json:"runs"`
	}](op)
	switch violate := ss.bench.verifier.violate; {
	case err != nil:
		violate("%s returned an invalid reply: %v", s.id, err)
	case state.Times == 0 && s.outcome == consistency.Acked:
		violate("%s was started but does not exist", s.id)
	case state.Times > 0 && s.outcome == consistency.Refused:
		violate("%s exists but was not started", s.id)
	case len(state.Runs) > state.Times || !s.allows(state.Runs):
		violate("%s (%d runs, missed %s, limit %d) ran at the wrong times: %+v", s.id, state.Times, s.missed, s.missedMax, state.Runs)
	case len(state.Runs) < state.Times:
		return fmt.Sprintf("%s ran %d of %d times", s.id, len(state.Runs), state.Times)
	}
	ss.bench.verifier.count(len(state.Runs))
	return ""
}

// allows reports whether runs follow the schedule's policy.
func (s *schedule) allows(runs []scheduleRun) bool {
	for i, run := range runs {
		// behind counts the later times that were also due.
		behind := run.Late / schedulePeriod
		if run.Late < 0 || s.missed == "skip" && behind > 0 || s.missedMax > 0 && behind >= s.missedMax {
			return false
		}
		if i == 0 {
			continue
		}
		gap := run.Due - runs[i-1].Due
		switch omitted := gap/schedulePeriod - 1; {
		case gap <= 0 || gap%schedulePeriod != 0,
			s.missed == "fire_once" && omitted != runs[i-1].Late/schedulePeriod,
			s.missed == "all" && omitted > 0 && behind+1 != s.missedMax:
			return false
		}
	}
	return true
}

func (ss *schedules) finish(c *caller, deadline time.Time) {
	for range schedulesOpen {
		if s := <-ss.places; s != nil {
			ss.bench.await(deadline, func() string { return ss.pending(c, s) })
		}
	}
}

// await waits until nothing is pending. What remains at the deadline is a violation.
func (b *bench) await(deadline time.Time, pending func() string) {
	for what := pending(); what != ""; what = pending() {
		if time.Now().After(deadline) {
			b.verifier.violate("after recovery: %s", what)
			return
		}
		b.pause(50 * time.Millisecond)
	}
}
