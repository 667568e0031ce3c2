package actors

import (
	"math"
	"time"

	"github.com/ringmaster/ringmaster/actors/cron"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// MissedRunsMax is the largest number of missed runs that [AtMost] accepts.
	MissedRunsMax = 1000
	// cronGrace is how late a cron run may be before [Skip] drops it. It outlasts a failover and
	// the retries of a failing handler.
	cronGrace = time.Minute
	// never is the time of a run after the year 2262.
	never = math.MaxInt64
)

// Cron makes a timer fire at the times of a cron expression in an IANA time zone:
//
//	Report.Schedule(tx, &pb.ReportRequest{}, actors.Cron("0 9 * * MON-FRI", "Europe/Berlin"), actors.Named("report"))
//
// [In] or [At] set when the schedule begins, and [Tx.Cancel] ends it. An invalid expression or zone
// fails the turn, so check user input with [cron.Parse]. For daylight saving time, see
// [cron.Schedule.Next].
func Cron(expression, zone string) SendOption {
	schedule, err := cron.Parse(expression, zone)
	return sendOption(func(s *sendSpec) {
		s.timed, s.cron = true, schedule
		if err != nil {
			s.err = err
		}
	})
}

// AtMost is [All] with a limit from 1 to 1,000: the timer fires for the newest n missed times,
// oldest first, and skips earlier times.
func AtMost(n int) DowntimePolicy {
	return DowntimePolicy{policy: messages.TimerPolicy_TIMER_POLICY_ALL, limited: true, limit: n}
}

// Due returns the time that this turn's timer fires for, in UTC; the zero time if no timer caused
// the turn. After downtime it is well before [Tx.Now]. With [FireOnce] it is the first missed time.
func (t *turn) Due() time.Time {
	t.check("Due")
	if t.fired == nil {
		return time.Time{}
	}
	return time.Unix(0, t.activation.firing.due).UTC()
}

func repeats(timer *messages.Timer) bool { return timer.GetEvery() > 0 || timer.GetCron() != "" }

// firing is what happens to a timer that is due.
type firing struct {
	// due is the time that the timer fires for. skip means that its handler does not run.
	due  int64
	skip bool
	// next is the timer afterwards, or nil if it ends.
	next *messages.Timer
}

// firingOf applies a due timer's policy. It fails if this node cannot read the schedule.
func firingOf(timer *messages.Timer, now int64) (f *firing, err error) {
	f = &firing{due: timer.GetDue()}
	if !repeats(timer) {
		return f, nil
	}
	times := series{first: f.due, every: timer.GetEvery()}
	if timer.GetCron() != "" {
		times.cron, err = cron.ParseStored(timer.GetCron(), timer.GetZone())
		if err != nil {
			return nil, err
		}
	}
	from := max(now, f.due)
	switch timer.GetPolicy() {
	case messages.TimerPolicy_TIMER_POLICY_SKIP:
		f.skip = times.after(f.due) <= now || (times.cron != nil && now-f.due > int64(cronGrace))
	case messages.TimerPolicy_TIMER_POLICY_ALL:
		if limit := int64(timer.GetMissedMax()); limit > 0 {
			f.due = times.newest(limit, from)
		}
		from = f.due
	}
	if due := times.after(from); due != never {
		f.next = &messages.Timer{
			Due: due, Method: timer.GetMethod(), Payload: timer.GetPayload(), Every: timer.GetEvery(), Policy: timer.GetPolicy(),
			Cron: timer.GetCron(), Zone: timer.GetZone(), MissedMax: timer.GetMissedMax(),
		}
	}
	return f, nil
}

// series is the times of a repeating timer, in nanoseconds since 1970.
type series struct {
	first, every int64
	cron         *cron.Schedule
}

// after returns the first time of the series after t. t must not be before first.
func (s series) after(t int64) int64 {
	var next int64
	if s.cron != nil {
		next = nanos(s.cron.Next(time.Unix(0, t)))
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
