package committed

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/cron"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/messages"
)

func repeats(t *messages.Timer) bool { return t.GetEvery() > 0 || t.GetCron() != "" }

// stepOf returns the function from one time of a repeating timer to the next.
func stepOf(t *messages.Timer) func(due int64) int64 {
	if t.GetCron() == "" {
		return func(due int64) int64 { return due + t.GetEvery() }
	}
	schedule, err := cron.ParseStored(t.GetCron(), t.GetZone())
	if err != nil {
		panic(fmt.Sprintf("a committed timer is invalid: %v", err)) // this process accepted it
	}
	return func(due int64) int64 { return schedule.Next(time.Unix(0, due)).UnixNano() }
}

// checkSchedule checks the next run of a timer with a cron expression or a limit for missed runs.
func (l *Log) checkSchedule(b *actors.Behavior, before *consistency.ActorState, r *Turn) {
	old := r.timer.GetTimer()
	if !repeats(old) || (old.GetCron() == "" && old.GetMissedMax() == 0) {
		return
	}
	next := timerNamed(r.Message.GetTimers(), r.timer.GetName())
	if next == nil {
		return // canceled
	}
	if problem := wrongRenewal(old, next, r.time); problem != "" && !r.setsOwnTimer(b, before) {
		l.World.Violate("a schedule follows its policy", "%s: %s: it was {%v} and is {%v}", r.Place(), problem, old, next)
	}
}

// wrongRenewal describes why a timer that fired by now cannot continue as next; empty: it can.
func wrongRenewal(old, next *messages.Timer, now int64) string {
	same := proto.CloneOf(old)
	same.Due = next.GetDue()
	if !proto.Equal(same, next) {
		return "the schedule changed"
	}
	step := stepOf(old)
	due := step(old.GetDue())
	omitted := 0
	for ; due < next.GetDue(); due = step(due) {
		if due > now {
			return "it omits a future run"
		}
		omitted++
	}
	if due != next.GetDue() {
		return "its next run is not one of its later times"
	}
	if omitted == 0 || old.GetPolicy() != messages.TimerPolicy_TIMER_POLICY_ALL {
		return ""
	}
	kept := uint32(1)
	for ; due <= now; due = step(due) {
		kept++
	}
	if limit := old.GetMissedMax(); limit == 0 || kept < limit {
		return fmt.Sprintf("it omits %d missed runs and keeps %d", omitted, kept)
	}
	return ""
}

func timerNamed(changes []*messages.TimerChange, name string) *messages.Timer {
	if i := slices.IndexFunc(changes, func(c *messages.TimerChange) bool { return c.GetName() == name }); i >= 0 {
		return changes[i].GetTimer()
	}
	return nil
}

// setsOwnTimer reports whether the handler replaces the timer that fired. The log does not
// distinguish that from a renewal, so the turn runs again with a timer that does not repeat.
func (r *Turn) setsOwnTimer(b *actors.Behavior, before *consistency.ActorState) bool {
	old := r.timer.GetTimer()
	effects := r.againWith(b, before, &messages.Timer{Due: old.GetDue(), Method: old.GetMethod()}, r.time)
	turn := &messages.Turn{}
	return proto.Unmarshal(effects, turn) == nil && timerNamed(turn.GetTimers(), r.timer.GetName()) != nil
}

// readsDue reports whether a turn has other effects if its timer is due in 1970, as all timers
// are in the model of histories.
func (r *Turn) readsDue(b *actors.Behavior, before *consistency.ActorState, effects []byte) bool {
	if r.timer == nil {
		return false
	}
	timer := proto.CloneOf(r.timer.GetTimer())
	timer.Due = 1
	return !bytes.Equal(effects, r.againWith(b, before, timer, timer.GetDue()))
}

// againWith runs a timer's turn with another timer in its place.
func (r *Turn) againWith(b *actors.Behavior, before *consistency.ActorState, timer *messages.Timer, now int64) []byte {
	method, ok := b.Method(r.Method)
	if !ok {
		return nil
	}
	state := before.Clone()
	name := r.timer.GetName()
	state.Apply(&messages.Turn{Timers: []*messages.TimerChange{{Name: name, Timer: timer}}})
	return r.again(b, state, actors.Input{
		Method: method, Payload: r.payload, Now: time.Unix(0, now), Seed: 1, Fired: &messages.Fired{Name: name, Due: timer.GetDue()},
	}).effects
}
