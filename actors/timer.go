package actors

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// TimersMax is the default of [MaxTimers]: 1,000. Activating an actor loads all its timers. If you
	// need more, keep the times in a bucket, and set one timer for the earliest.
	TimersMax = 1000
	// TimerNameBytesMax limits the name of a timer, which is part of its row's key on disk.
	TimerNameBytesMax = 128
	// timerPeriodMin is the shortest period.
	timerPeriodMin = time.Millisecond
)

// DowntimePolicy says what a periodic timer does about firings that it missed, because there was no
// master or its actor was busy.
type DowntimePolicy struct {
	policy  messages.TimerPolicy
	limited bool
	limit   int
}

var (
	// FireOnce fires once for all missed firings. The default.
	FireOnce = DowntimePolicy{policy: messages.TimerPolicy_TIMER_POLICY_FIRE_ONCE_UNSPECIFIED}
	// Skip skips missed firings: the timer continues at its next regular time. A firing
	// is missed once the next firing is due or, with [Cron], once it is more than a minute late.
	Skip = DowntimePolicy{policy: messages.TimerPolicy_TIMER_POLICY_SKIP}
	// All fires for each missed firing, one after the other. [AtMost] sets a limit.
	All = DowntimePolicy{policy: messages.TimerPolicy_TIMER_POLICY_ALL}
)

// In makes a timer due d after [Tx.Now]. See [Command.Schedule].
func In(d time.Duration) SendOption {
	return sendOption(func(s *sendSpec) {
		s.timed, s.after, s.at = true, max(d, 0), time.Time{}
		s.hasStart = d > 0
	})
}

// At is [In] with a time instead of a duration. A time in the past is due at once.
func At(t time.Time) SendOption {
	return sendOption(func(s *sendSpec) {
		s.timed, s.after, s.at = true, 0, t
		s.hasStart = !t.IsZero()
	})
}

// Every makes a timer periodic, with a period of at least one millisecond. It is first due
// after one period, or as [In] or [At] say. [Tx.Cancel] ends it.
func Every(d time.Duration) SendOption {
	return sendOption(func(s *sendSpec) {
		if d < timerPeriodMin {
			s.err = fmt.Errorf("Every(%v): a period is at least %v", d, timerPeriodMin)
		}
		s.every = d
		if !s.timed {
			s.timed, s.after = true, d
		}
	})
}

// Named gives a timer a name of at most 128 bytes, unique within its actor. A new timer with
// the same name replaces the old timer, and [Tx.Cancel] cancels a timer by its name. A timer without a
// name can be neither replaced nor canceled.
//
// A repeating timer that is set again with the same command and the same times continues: it takes the new message and policy, and
// neither loses nor repeats a run. [Every] without [At] counts from now, so setting it again postpones a run that is not due yet.
// To restart a timer, cancel it first, or choose another start with [In] or [At].
func Named(name string) SendOption {
	return sendOption(func(s *sendSpec) {
		s.name = name
		if name == "" || len(name) > TimerNameBytesMax || strings.HasPrefix(name, "~") ||
			strings.ContainsRune(name, 0) || !utf8.ValidString(name) {
			s.err = fmt.Errorf("Named(%.40q): a timer's name is 1 to %d bytes of UTF-8, without zero bytes, and does not start with ~",
				name, TimerNameBytesMax)
		}
	})
}

// OnDowntime sets the policy for missed firings of a periodic timer; the default is [FireOnce].
// Other timers fire late.
func OnDowntime(p DowntimePolicy) SendOption {
	return sendOption(func(s *sendSpec) {
		s.policy = &p
		if p.limited && (p.limit < 1 || p.limit > MissedRunsMax) {
			s.err = fmt.Errorf("AtMost(%d): the limit is 1 to %d; use Skip for none, or All for no limit", p.limit, MissedRunsMax)
		}
	})
}

// Cancel cancels a timer and reports whether it was set. The timer that caused this turn is no
// longer set, unless it is periodic. Canceling a declared [Schedule] fails the turn.
func (t *turn) Cancel(name string) bool {
	t.check("Cancel")
	t.refuseDeclared("Cancel", name)
	set := t.hasTimer(name) && !protocol.IsScheduleTimer(name) && name != protocol.ExpiryTimer && !protocol.IsRelationTimer(name)
	if set {
		t.putTimer(name, nil)
	}
	return set
}

// hasTimer reports whether a timer is set, including changes of this turn.
func (t *turn) hasTimer(name string) bool {
	if t.effects != nil {
		if timer, changed := t.effects.timers[name]; changed {
			return timer != nil
		}
	}
	timer, set := t.activation.timers[name]
	if t.fired != nil && t.fired.GetName() == name && !protocol.Repeats(timer) {
		return false
	}
	return set
}

func (t *turn) putTimer(name string, timer *messages.Timer) {
	p := t.pending()
	if t.hasTimer(name) {
		p.moreTimers--
	}
	if timer != nil {
		p.moreTimers++
	}
	if p.timers == nil {
		p.timers = make(map[string]*messages.Timer)
	}
	p.timers[name] = timer
}

// setTimer sets a timer of the turn's own actor.
func (t *turn) setTimer(method string, payload []byte, s *sendSpec) {
	name := s.name
	if name == "" {
		name = t.freeName()
	}
	t.refuseDeclared("Named", name)
	timer := s.timer(t.now, method, payload)
	if s.cron != nil || timer.GetMissedMax() > 0 {
		t.requireUpgrade()
	}
	t.addEffect(len(payload) + len(name) + len(timer.GetCron()) + len(timer.GetZone()))
	if old := t.repeatingTimer(name); old != nil && t.activation.allows(feature.ContinuedTimers) {
		timer.Due = s.dueAfterReplacing(old, timer, t.now)
		if m := t.activation.behavior.byName[method]; m != nil && protocol.SameMessage(m.Request, old.GetPayload(), payload) {
			timer.Payload = old.GetPayload()
		}
		// If the timer has fired, or the turn has changed it, old is not what is stored.
		if old == t.activation.timers[name] && proto.Equal(old, timer) {
			return // a change would write its rows, and end the pause of a timer that fails
		}
	}
	t.putTimer(name, timer)
}

// repeatingTimer returns the repeating timer of a name as the turn would leave it, or nil.
func (t *turn) repeatingTimer(name string) *messages.Timer {
	timer, changed := t.pending().timers[name]
	switch {
	case changed:
	case t.fired.GetName() == name:
		timer = t.activation.firing.Next
	default:
		timer = t.activation.timers[name]
	}
	if !protocol.Repeats(timer) {
		return nil
	}
	return timer
}

// dueAfterReplacing returns when a new timer is first due if it replaces a repeating timer. Counting from now would drop
// the runs that are due and have not fired yet, and a start in the past would repeat those that have.
func (s *sendSpec) dueAfterReplacing(old, timer *messages.Timer, now time.Time) int64 {
	if old.GetMethod() != timer.GetMethod() || !protocol.SameTimes(old, timer) {
		return timer.GetDue()
	}
	if !s.hasStart {
		if s.cron == nil && old.GetDue() > now.UnixNano() {
			return timer.GetDue() // Every counts from now, so programs set it again in order to postpone it
		}
		return min(old.GetDue(), timer.GetDue())
	}
	// Both timers are the same schedule if they have the same times, and neither begins after the next of these.
	latest := max(old.GetDue(), timer.GetDue())
	var same bool
	if s.cron != nil {
		same = latest <= protocol.NextRun(s.cron, now.UnixNano())
	} else {
		same = (old.GetDue()-timer.GetDue())%timer.GetEvery() == 0 && latest-timer.GetEvery() <= now.UnixNano()
	}
	if same {
		return old.GetDue()
	}
	return timer.GetDue()
}

// timer returns the timer that the options describe, if it is set now.
func (s *sendSpec) timer(now time.Time, method string, payload []byte) *messages.Timer {
	due := s.at
	if due.IsZero() {
		due = now.Add(s.after)
	}
	timer := &messages.Timer{Due: protocol.Nanos(due), Method: method, Payload: payload, Every: int64(s.every)}
	if s.policy != nil {
		timer.Policy, timer.MissedMax = s.policy.policy, uint32(s.policy.limit)
	}
	if s.cron != nil {
		if !s.at.IsZero() || s.after > 0 {
			timer.Due-- // the start itself may match the expression
		}
		timer.Due = protocol.NextRun(s.cron, timer.GetDue())
		timer.Cron = s.cron.Expression()
		timer.Zone = s.cron.Zone().String()
	}
	return timer
}

// freeName generates a name for an unnamed timer. The name differs from the name of the timer that
// caused this turn, to distinguish the two in logs.
func (t *turn) freeName() string {
	p := t.pending()
	for {
		p.lastName++
		name := "~" + strconv.Itoa(p.lastName)
		if t.activation.timers[name] == nil {
			return name
		}
	}
}

// timerCount is the number of the actor's timers after the turn.
func (t *turn) timerCount() int {
	n := len(t.activation.timers) + t.effects.moreTimers
	for _, own := range []string{protocol.ExpiryTimer, protocol.FailingTimer, protocol.PresenceTimer} {
		if t.activation.timers[own] != nil {
			n--
		}
	}
	if t.fired != nil && !protocol.Repeats(t.activation.timers[t.fired.GetName()]) {
		n-- // it fired, which moreTimers does not include
	}
	return n
}

// changeTimers applies changes of timers to the activation and returns them as the log stores them.
func (a *Activation) changeTimers(changes map[string]*messages.Timer) []*messages.TimerChange {
	if len(changes) == 0 {
		return nil
	}
	list := make([]*messages.TimerChange, 0, len(changes))
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		timer, before := changes[name], a.timers[name]
		if timer == nil && before == nil {
			continue
		}
		list = append(list, &messages.TimerChange{Name: name, Timer: timer, WasDue: before.GetDue()})
		if timer == nil {
			delete(a.timers, name)
			continue
		}
		if a.timers == nil {
			a.timers = make(map[string]*messages.Timer)
		}
		a.timers[name] = timer
	}
	return list
}

// fire applies the policy of a due timer. If run is false, its handler does not run, and the
// effects are complete.
func (a *Activation) fire(in Input) (e Effects, run bool, err error) {
	name := in.Fired.GetName()
	timer := a.timers[name]
	if timer == nil || timer.GetDue() != in.Fired.GetDue() {
		return Effects{Stale: true}, false, nil
	}
	a.firing, err = protocol.FiringOf(timer, in.Now.UnixNano())
	if err != nil {
		return Effects{}, false, failed(err, "timer %q of %s waits for a master that can read its schedule: %v", name, a.id, err)
	}
	if in.Fired.GetGiveUp() || a.firing.Skip {
		return Effects{Timers: a.changeTimers(map[string]*messages.Timer{name: a.firing.Next})}, false, nil
	}
	if name == protocol.ExpiryTimer {
		e, err = a.expire(timer, in.Now)
		return e, false, err
	}
	return Effects{}, true, nil
}

// advanceFiredTimer removes the timer that caused the turn or sets its next firing, unless the
// handler changed that timer itself.
func (t *turn) advanceFiredTimer() {
	if t.fired == nil {
		return
	}
	if t.effects != nil {
		if _, changed := t.effects.timers[t.fired.GetName()]; changed {
			return
		}
	}
	t.putTimer(t.fired.GetName(), t.activation.firing.Next)
}
