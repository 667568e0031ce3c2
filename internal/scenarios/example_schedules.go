package scenarios

import (
	"errors"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
)

const (
	// Each schedule runs scheduleRuns times, every schedulePeriod milliseconds.
	scheduleRuns   = 4
	schedulePeriod = 1000
	// schedulesOpen limits the schedules that run at a time.
	schedulesOpen = 32
	// scheduleChecks is how often a completed schedule is read: it must not run again.
	scheduleChecks = 16
	// scheduleWaits limits the periods for which the invariant waits, because no run waits for periodic timers.
	scheduleWaits = 5 * scheduleRuns
)

// schedules starts the schedules of examples/checks with every policy for missed runs. Each must complete its runs,
// repeat none, and omit exactly those that its policy omits.
type schedules struct {
	*example
	prefix string
	// open are the schedules in use; nil is a free place. Clients visit them in turn.
	open            [schedulesOpen]*schedule
	visits, created int
}

type schedule struct {
	key       string
	missed    string
	missedMax jsonInt64
	// started is the effect of its Start, and checks counts the reads since it completed.
	started effect
	checks  int
}

type scheduleRun struct {
	Due  jsonInt64 `json:"dueMs"`
	Late jsonInt64 `json:"lateMs"`
}

var scheduleRequests = map[string]string{
	"Start": `{"cron":"x","zone":"x","every_ms":1,"missed":"x","missed_max":1,"times":1}`,
	"Runs":  `{}`,
}

func newSchedules(e *example, env scenario.Env) scenario.Run {
	ss := &schedules{example: e, prefix: env.Prefix}
	return exampleRun("planners", ss.visit, "each schedule runs as its policy says", ss.checkAll)
}

func (ss *schedules) visit(c scenario.Client) error {
	place := &ss.open[ss.visits%schedulesOpen]
	ss.visits++
	s := *place
	if s == nil {
		policies := []schedule{{missed: "fire_once"}, {missed: "skip"}, {missed: "all"}, {missed: "all", missedMax: 2}}
		s = &policies[c.Rand().IntN(len(policies))]
		*place = s
		if err := ss.startOne(c, s); err != nil {
			return err
		}
	}
	if c.Rand().IntN(4) == 0 {
		return nil // some schedules are read right after their start, others only later
	}
	switch err := ss.check(c, s); {
	case errors.Is(err, ErrPending):
		return nil
	case err != nil:
		return err
	}
	s.checks++
	if s.checks == scheduleChecks {
		*place = nil
	}
	return nil
}

func (ss *schedules) startOne(c scenario.Client, s *schedule) error {
	ss.created++
	s.key = fmt.Sprint(ss.prefix, ss.created)
	when := `"cron":"* * * * * *","zone":"Europe/Berlin"`
	if c.Rand().IntN(2) == 0 {
		when = fmt.Sprintf(`"every_ms":%d`, schedulePeriod)
	}
	err := ss.call(c, s.key, "Start", nil, `{%s,"missed":%q,"missed_max":%d,"times":%d}`, when, s.missed, s.missedMax, scheduleRuns)
	s.started = effectOf(err)
	if actors.CodeOf(err) == actors.CodeRejected {
		return ss.errorf(s.key, "rejected its only start: %s", actors.RejectionOf(err).GetMessage())
	}
	return err
}

func (ss *schedules) check(c scenario.Client, s *schedule) error {
	var state struct {
		Times int
		Runs  []scheduleRun
	}
	started := s.started // another client's Start may end during the read
	switch err := ss.call(c, s.key, "Runs", &state, `{}`); {
	case err != nil:
		return err
	case state.Times == 0 && started == hasRun:
		return ss.errorf(s.key, "was started but does not exist")
	case state.Times > 0 && started == hasNoEffect:
		return ss.errorf(s.key, "exists but was not started")
	case len(state.Runs) > state.Times || !s.allows(state.Runs):
		return ss.errorf(s.key, "(%d runs, missed %s, limit %d) ran at the wrong times: %+v",
			state.Times, s.missed, s.missedMax, state.Runs)
	case len(state.Runs) < state.Times:
		return ss.errorf(s.key, "ran %d of %d times: the schedule is %w", len(state.Runs), state.Times, ErrPending)
	}
	return nil
}

// allows reports whether runs follow the schedule's policy.
func (s *schedule) allows(runs []scheduleRun) bool {
	for i, run := range runs {
		// behind counts the later times that were also due.
		behind := run.Late / schedulePeriod
		if run.Late < 0 || (s.missed == "skip" && behind > 0) || (s.missedMax > 0 && behind >= s.missedMax) {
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

func (ss *schedules) checkAll(c scenario.Client) error {
	waits := 0
	for _, s := range ss.open {
		if s == nil {
			continue
		}
		err := ss.check(c, s)
		for ; errors.Is(err, ErrPending) && waits < scheduleWaits; waits++ {
			c.Sleep(schedulePeriod * time.Millisecond)
			err = ss.check(c, s)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
