package protocol

import (
	"math"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/cron"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// cronGrace is how late a cron run may be before actors.Skip drops it. It outlasts a failover and
	// the retries of a failing handler.
	cronGrace = time.Minute
	// never is the time of a run after the year 2262.
	never = math.MaxInt64
)

// Repeats reports whether a timer fires more than once.
func Repeats(timer *messages.Timer) bool { return timer.GetEvery() > 0 || timer.GetCron() != "" }

// Firing is what happens to a timer that is due.
type Firing struct {
	// Due is the time that the timer fires for. Skip means that its handler does not run.
	Due  int64
	Skip bool
	// Next is the timer afterwards, or nil if it ends.
	Next *messages.Timer
}

// FiringOf applies a due timer's policy. It fails if this node cannot read the schedule.
func FiringOf(timer *messages.Timer, now int64) (f *Firing, err error) {
	f = &Firing{Due: timer.GetDue()}
	if !Repeats(timer) {
		return f, nil
	}
	times := series{first: f.Due, every: timer.GetEvery()}
	if timer.GetCron() != "" {
		times.cron, err = cron.ParseStored(timer.GetCron(), timer.GetZone())
		if err != nil {
			return nil, err
		}
	}
	from := max(now, f.Due)
	switch timer.GetPolicy() {
	case messages.TimerPolicy_TIMER_POLICY_SKIP:
		f.Skip = times.after(f.Due) <= now || (times.cron != nil && now-f.Due > int64(cronGrace))
	case messages.TimerPolicy_TIMER_POLICY_ALL:
		if limit := int64(timer.GetMissedMax()); limit > 0 {
			f.Due = times.newest(limit, from)
		}
		from = f.Due
	}
	if due := times.after(from); due != never {
		f.Next = &messages.Timer{
			Due: due, Method: timer.GetMethod(), Payload: timer.GetPayload(), Every: timer.GetEvery(), Policy: timer.GetPolicy(),
			Cron: timer.GetCron(), Zone: timer.GetZone(), MissedMax: timer.GetMissedMax(),
		}
	}
	return f, nil
}

// AdvanceTimer returns the change that removes a timer which has fired, or sets its next time. timers are those of its actor.
// It returns nothing if fired is nil, and fails like FiringOf.
func AdvanceTimer(timers []*messages.TimerChange, fired *messages.Fired, now int64) ([]*messages.TimerChange, error) {
	i := slices.IndexFunc(timers, func(c *messages.TimerChange) bool { return c.GetName() == fired.GetName() })
	if fired == nil || i < 0 {
		return nil, nil
	}
	timer := timers[i].GetTimer()
	f, err := FiringOf(timer, now)
	if err != nil {
		return nil, err
	}
	return []*messages.TimerChange{{Name: fired.GetName(), Timer: f.Next, WasDue: timer.GetDue()}}, nil
}

// NextRun returns the first time of a schedule after t.
func NextRun(s *cron.Schedule, t int64) int64 { return series{cron: s}.after(t) }

// series is the times of a repeating timer, in nanoseconds since 1970.
type series struct {
	first, every int64
	cron         *cron.Schedule
}

// after returns the first time of the series after t. t must not be before first.
func (s series) after(t int64) int64 {
	var next int64
	if s.cron != nil {
		next = Nanos(s.cron.Next(time.Unix(0, t)))
	} else {
		next = s.first + s.every*((t-s.first)/s.every+1)
	}
	if next <= t {
		return never // overflow
	}
	return next
}

// newest returns the oldest of the n newest times up to now.
func (s series) newest(n, now int64) int64 {
	if s.cron == nil {
		return s.first + s.every*max((now-s.first)/s.every+1-n, 0)
	}
	// enough reports whether n times follow t.
	enough := func(t int64) bool {
		for i := int64(0); i < n && t <= now; i++ {
			t = s.after(t)
		}
		return t <= now
	}
	if !enough(s.first) {
		return s.first
	}
	// Bisect, because a restored backup may have missed millions. Times are whole seconds.
	low, high := s.first, now
	for high-low > int64(time.Second) {
		if middle := low + (high-low)/2; enough(middle) {
			low = middle
		} else {
			high = middle
		}
	}
	return s.after(low)
}

// Nanos is a time in nanoseconds since 1970. Earlier times become 1, and times after 2262 the
// highest value.
func Nanos(t time.Time) int64 {
	const last = math.MaxInt64 / int64(time.Second)
	switch seconds := t.Unix(); {
	case seconds >= last:
		return math.MaxInt64
	case seconds < 0:
		return 1
	}
	return max(t.UnixNano(), 1)
}
