package actors_test

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// set returns a handler that sets a timer.
func set(options ...actors.SendOption) func(tx crateTx) error {
	return func(tx crateTx) error { doIt.Send(tx, "box", text("due"), options...); return nil }
}

// changes formats changes of timers as text: b=3s was 1s.
func changes(list []*messages.TimerChange) string {
	var texts []string
	for _, c := range list {
		s := c.GetName() + " gone"
		if c.GetTimer() != nil {
			s = fmt.Sprintf("%s=%v", c.GetName(), time.Duration(c.GetTimer().GetDue()))
		}
		if c.GetWasDue() != 0 {
			s += fmt.Sprintf(" was %v", time.Duration(c.GetWasDue()))
		}
		texts = append(texts, s)
	}
	return strings.Join(texts, ", ")
}

var at10s = time.Unix(10, 0)

func TestWhenTimersAreDue(t *testing.T) {
	for _, test := range []struct {
		name    string
		options []actors.SendOption
		want    time.Duration
	}{
		{"in", []actors.SendOption{actors.In(5 * time.Second)}, 15 * time.Second},
		{"in the past", []actors.SendOption{actors.In(-time.Hour)}, 10 * time.Second},
		{"in 292 years", []actors.SendOption{actors.In(math.MaxInt64)}, math.MaxInt64},
		{"at", []actors.SendOption{actors.At(time.Unix(12, 0))}, 12 * time.Second},
		{"at a time that is past", []actors.SendOption{actors.At(time.Unix(3, 0))}, 3 * time.Second},
		{"before 1970", []actors.SendOption{actors.At(time.Unix(-3, 0))}, 1},
		{"in the year 1", []actors.SendOption{actors.At(time.Date(1, 1, 1, 0, 0, 0, 1, time.UTC))}, 1},
		{"in the year 9999", []actors.SendOption{actors.At(time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC))}, math.MaxInt64},
		{"at no time", []actors.SendOption{actors.In(time.Hour), actors.At(time.Time{})}, 10 * time.Second},
		{"every", []actors.SendOption{actors.Every(4 * time.Second)}, 14 * time.Second},
		{"every, first in", []actors.SendOption{actors.Every(4 * time.Second), actors.In(time.Second)}, 11 * time.Second},
		{"in, then every", []actors.SendOption{actors.In(time.Second), actors.Every(4 * time.Second)}, 11 * time.Second},
		{"every, first at", []actors.SendOption{actors.Every(4 * time.Second), actors.At(time.Unix(30, 0))}, 30 * time.Second},
	} {
		e := newCrate(t).mustRun(t, actors.Input{Now: at10s}, set(test.options...))
		if len(e.Timers) != 1 || time.Duration(e.Timers[0].GetTimer().GetDue()) != test.want || len(e.Sends) != 0 {
			t.Errorf("%s: got %s, want %v", test.name, changes(e.Timers), test.want)
		}
	}
}

func TestTimerCarriesItsCommand(t *testing.T) {
	e := newCrate(t).mustRun(t, actors.Input{Now: at10s}, set(actors.Every(time.Second), actors.Named("n"), actors.OnDowntime(actors.Skip)))
	payload, err := proto.Marshal(text("due"))
	if err != nil {
		t.Fatal(err)
	}
	want := &messages.TimerChange{Name: "n", Timer: &messages.Timer{
		Due: int64(11 * time.Second), Method: "Do", Payload: payload,
		Every: int64(time.Second), Policy: messages.TimerPolicy_TIMER_POLICY_SKIP,
	}}
	if len(e.Timers) != 1 || !proto.Equal(e.Timers[0], want) {
		t.Errorf("got %v, want %v", e.Timers, want)
	}
}

// Timers without a name get an unused one.
func TestTimersWithoutNames(t *testing.T) {
	c := newCrate(t)
	two := func(tx crateTx) error { return errors.Join(set(actors.In(1))(tx), set(actors.In(2))(tx)) }
	first := c.mustRun(t, actors.Input{Now: time.Unix(0, 0)}, two)
	fired := actors.Input{Now: time.Unix(0, 1), Fired: &messages.Fired{Name: "~1", Due: 1}}
	second := c.mustRun(t, fired, two)
	third := c.mustRun(t, actors.Input{Now: time.Unix(0, 1)}, set(actors.In(1)))
	got := strings.Join([]string{changes(first.Timers), changes(second.Timers), changes(third.Timers)}, "; ")
	want := "~1=1ns, ~2=2ns; ~1 gone was 1ns, ~3=2ns, ~4=3ns; ~1=2ns"
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The result of a firing depends on how its handler ends and on its changes to the timer.
func TestFiring(t *testing.T) {
	again := set(actors.In(20*time.Second), actors.Named("t"))
	for _, test := range []struct {
		name   string
		every  time.Duration
		giveUp bool
		handle func(tx crateTx) error
		want   string
	}{
		{"once", 0, false, func(crateTx) error { return nil }, "t gone was 10s"},
		{"once, rejected", 0, false, func(tx crateTx) error { _ = again(tx); return actors.Reject("no", "no") }, "t gone was 10s"},
		{"once, aborted", 0, true, nil, "t gone was 10s"},
		{"once, set again", 0, false, again, "t=30s was 10s"},
		{"once, canceled", 0, false, func(tx crateTx) error {
			if tx.Cancel("t") {
				return errors.New("a timer that fires is still set")
			}
			return nil
		}, "t gone was 10s"},
		{"once, set and canceled", 0, false, func(tx crateTx) error {
			_ = again(tx)
			if !tx.Cancel("t") {
				return errors.New("a timer that was set is not")
			}
			return nil
		}, "t gone was 10s"},
		{"periodic", 4 * time.Second, false, func(crateTx) error { return nil }, "t=14s was 10s"},
		{"periodic, rejected", 4 * time.Second, false, func(crateTx) error { return actors.Reject("no", "no") }, "t=14s was 10s"},
		{"periodic, aborted", 4 * time.Second, true, nil, "t=14s was 10s"},
		{"periodic, set again", 4 * time.Second, false, again, "t=30s was 10s"},
		{"periodic, canceled", 4 * time.Second, false, func(tx crateTx) error {
			if !tx.Cancel("t") || tx.Cancel("t") {
				return errors.New("a periodic timer is canceled once")
			}
			return nil
		}, "t gone was 10s"},
		{
			"deleted", 4 * time.Second, false, func(tx crateTx) error { tx.Cancel("t"); tx.Delete(); return nil },
			"other gone was 1h0m0s, t gone was 10s",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newCrate(t)
			c.mustRun(t, actors.Input{Now: time.Unix(0, 0)}, func(tx crateTx) error {
				options := []actors.SendOption{actors.Named("t"), actors.In(10 * time.Second)}
				if test.every > 0 {
					options = append(options, actors.Every(test.every))
				}
				_ = set(options...)(tx)
				return set(actors.In(time.Hour), actors.Named("other"))(tx)
			})
			in := actors.Input{Now: at10s, Fired: &messages.Fired{Name: "t", Due: int64(10 * time.Second), GiveUp: test.giveUp}}
			for _, fail := range []func(crateTx) error{
				func(tx crateTx) error { _ = again(tx); return errors.New("broken") },
				func(tx crateTx) error { tx.Cancel("t"); other.Send(tx, "", nil); return nil },
			} {
				if test.giveUp {
					break
				}
				if _, _, err := c.run(in, fail); err == nil {
					t.Fatal("a broken turn succeeded")
				}
			}
			handle := test.handle
			if test.giveUp {
				handle = func(crateTx) error { t.Error("the handler of an aborted timer ran"); return nil }
			}
			if got := changes(c.mustRun(t, in, handle).Timers); got != test.want {
				t.Errorf("got %s, want %s", got, test.want)
			}
			if e := c.mustRun(t, in, func(crateTx) error { t.Error("it fired twice"); return nil }); !e.Stale {
				t.Errorf("the same firing again gave %+v, want Stale", e)
			}
		})
	}
}

// The firing of a missing timer changes nothing.
func TestFiringOfMissingTimer(t *testing.T) {
	c := newCrate(t)
	c.mustRun(t, actors.Input{Now: time.Unix(0, 0)}, set(actors.In(10*time.Second), actors.Named("t")))
	for _, fired := range []*messages.Fired{
		{Name: "t", Due: 9}, {Name: "u", Due: int64(10 * time.Second)}, {Name: "t", Due: 9, GiveUp: true}, {},
	} {
		e := c.mustRun(t, actors.Input{Now: at10s, Fired: fired}, func(crateTx) error { t.Error("the handler ran"); return nil })
		if !e.Stale || len(e.Timers) != 0 {
			t.Errorf("%v: got %+v, want Stale and nothing else", fired, e)
		}
	}
}

// If the next firing overflows, the timer ends.
func TestPeriodOverflow(t *testing.T) {
	for _, policy := range []actors.DowntimePolicy{actors.FireOnce, actors.All} {
		c := newCrate(t)
		c.mustRun(t, actors.Input{Now: time.Unix(0, 0)},
			set(actors.At(at10s), actors.Every(math.MaxInt64), actors.Named("t"), actors.OnDowntime(policy)))
		e := c.mustRun(t,
			actors.Input{Now: at10s, Fired: &messages.Fired{Name: "t", Due: int64(10 * time.Second)}}, func(crateTx) error { return nil })
		if got := changes(e.Timers); got != "t gone was 10s" {
			t.Errorf("%v: got %s, want it gone", policy, got)
		}
	}
}

// The limit applies to the timers after the turn, whatever the order of its changes.
func TestMaxTimers(t *testing.T) {
	named := func(names ...string) func(tx crateTx) error {
		return func(tx crateTx) error {
			for _, n := range names {
				if n[0] == '-' {
					tx.Cancel(n[1:])
				} else {
					_ = set(actors.At(at10s), actors.Named(n))(tx)
				}
			}
			return nil
		}
	}
	c := newCrate(t, actors.MaxTimers(2))
	c.mustRun(t, actors.Input{}, named("a", "b", "a"))
	c.mustRun(t, actors.Input{}, named("c", "-a"))
	c.mustRun(t, actors.Input{}, named("a", "-a", "b"))
	fired := actors.Input{Now: at10s, Fired: &messages.Fired{Name: "b", Due: at10s.UnixNano()}}
	if _, _, err := c.run(fired, named("d", "e")); actors.CodeOf(err) != messages.Code_CODE_FAILED ||
		!strings.Contains(err.Error(), "3 timers, more than the 2") {
		t.Errorf("three timers: got %v, want a failure", err)
	}
	c.mustRun(t, fired, named("d")) // replaces the one that fires
	if _, _, err := c.run(actors.Input{}, named("f")); err == nil {
		t.Error("a third timer was set")
	}
	c.taken()
	if got := slices.Sorted(maps.Keys(c.stored.timers)); strings.Join(got, " ") != "c d" {
		t.Errorf("got timers %v, want c d", got)
	}
}

// An actor with more timers than a newer version of the program allows still works. Only
// setting more timers fails.
func TestMaxTimersLowered(t *testing.T) {
	c := newCrate(t, actors.MaxTimers(1))
	for _, name := range []string{"a", "b", "c"} {
		c.stored.timers[name] = &messages.TimerChange{Name: name, Timer: &messages.Timer{Due: 1, Method: "Do"}}
	}
	c.activate(t)
	c.mustRun(t, actors.Input{Fired: &messages.Fired{Name: "a", Due: 1}}, set(actors.At(at10s), actors.Named("b")))
	c.mustRun(t, actors.Input{}, func(tx crateTx) error { tx.Cancel("c"); return nil })
	if _, _, err := c.run(actors.Input{}, set(actors.At(at10s), actors.Named("d"))); err == nil {
		t.Error("another timer was set")
	}
}

// The log entry of a deletion names each timer. A deletion that exceeds the size of a turn
// fails and changes nothing.
func TestDeletionWithManyTimers(t *testing.T) {
	const most = actors.TurnBytesMax / (actors.TimerNameBytesMax + 16)
	c := newCrate(t, actors.MaxTimers(1_000_000))
	name := func(i int) string { return fmt.Sprintf("%0*d", actors.TimerNameBytesMax, i) }
	for i := range most + 10 {
		c.stored.timers[name(i)] = &messages.TimerChange{Name: name(i), Timer: &messages.Timer{Due: at10s.UnixNano(), Method: "Do"}}
	}
	c.activate(t)
	remove := func(tx crateTx) error { tx.Delete(); return nil }
	_, _, byHandler := c.run(actors.Input{}, remove)
	for _, err := range []error{byHandler, c.live.Deletable()} {
		want := fmt.Sprintf("to cancel the actor's %d timers", most+10)
		if actors.CodeOf(err) != messages.Code_CODE_FAILED || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a failure with %q", err, want)
		}
	}
	c.mustRun(t, actors.Input{}, func(tx crateTx) error {
		for i := range 10 {
			if !tx.Cancel(name(i)) {
				t.Errorf("timer %d is gone", i)
			}
		}
		return nil
	})
	if err := c.live.Deletable(); err != nil {
		t.Errorf("with %d timers: %v", most, err)
	}
	e := c.mustRun(t, actors.Input{}, remove)
	if size := proto.Size(&messages.Turn{Timers: e.Timers}); len(e.Timers) != most || size > actors.TurnBytesMax {
		t.Errorf("the deletion has %d timers and %d bytes, want %d and at most %d", len(e.Timers), size, most, actors.TurnBytesMax)
	}
}

// A timer whose method was removed by an upgrade can be dropped.
func TestTimerOfRemovedMethod(t *testing.T) {
	c := newCrate(t)
	c.mustRun(t, actors.Input{Now: time.Unix(0, 0)}, set(actors.At(at10s), actors.Named("t")))
	in := actors.Input{Now: at10s, Fired: &messages.Fired{Name: "t", Due: at10s.UnixNano()}}
	if _, err := c.live.Command(in); actors.CodeOf(err) != messages.Code_CODE_INVALID {
		t.Errorf("a firing without a method gave %v, want CODE_INVALID", err)
	}
	in.Fired.GiveUp = true
	if e, err := c.live.Command(in); err != nil || changes(e.Timers) != "t gone was 10s" {
		t.Errorf("aborted: got %+v, %v, want the timer gone", e, err)
	}
}

// Each case sets a timer at 0 s, and again at 25 s. The timer has not fired in between.
func TestSettingARepeatingTimerAgain(t *testing.T) {
	type options = []actors.SendOption
	at := func(seconds int64) actors.SendOption { return actors.At(time.Unix(seconds, 0)) }
	every := actors.Every(10 * time.Second)
	cron := actors.Cron("*/10 * * * * *", "UTC")
	const unchanged = ""
	for name, test := range map[string]struct {
		first, again options
		want         string
	}{
		"cron":                    {options{cron}, options{cron}, unchanged},
		"period":                  {options{every}, options{every}, unchanged},
		"period that is not over": {options{actors.Every(time.Minute)}, options{actors.Every(time.Minute)}, "t=1m25s was 1m0s"},
		"at once":                 {options{every}, options{actors.In(0), every}, unchanged},
		"another policy":          {options{cron}, options{cron, actors.OnDowntime(actors.All)}, "t=10s was 10s"},
		"cron with a past start":  {options{cron, at(20)}, options{cron, at(10)}, unchanged},
		"period with past start":  {options{every, at(20)}, options{every, at(10)}, unchanged},
		"start at the next run":   {options{every}, options{every, at(30)}, unchanged},
		"later start":             {options{every}, options{every, at(40)}, "t=40s was 10s"},
		"cron with a later start": {options{cron}, options{cron, actors.In(time.Minute)}, "t=1m30s was 10s"},
		"earlier start":           {options{cron, at(100)}, options{cron, at(10)}, "t=10s was 1m40s"},
		"start removed":           {options{every, at(100)}, options{every}, "t=35s was 1m40s"},
		"start between two runs":  {options{every}, options{every, actors.In(time.Second)}, "t=26s was 10s"},
		"another period":          {options{every}, options{actors.Every(time.Second)}, "t=26s was 10s"},
		"another zone":            {options{cron}, options{actors.Cron("*/10 * * * * *", "Europe/Oslo")}, "t=30s was 10s"},
		"no repetition":           {options{at(10)}, options{actors.In(10 * time.Second)}, "t=35s was 10s"},
	} {
		c := newCrate(t)
		c.mustRun(t, actors.Input{Now: time.Unix(0, 0)}, set(append(test.first, actors.Named("t"))...))
		e := c.mustRun(t, actors.Input{Now: time.Unix(25, 0)}, set(append(test.again, actors.Named("t"))...))
		if got := changes(e.Timers); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestRepeatingTimerTakesANewMessageOrRestarts(t *testing.T) {
	options := []actors.SendOption{actors.Every(10 * time.Second), actors.Named("t")}
	c := newCrate(t)
	c.mustRun(t, actors.Input{Now: time.Unix(0, 0)}, set(options...))
	late := actors.Input{Now: time.Unix(25, 0)}
	e := c.mustRun(t, late, func(tx crateTx) error { doIt.Schedule(tx, text("new"), options...); return nil })
	if got := changes(e.Timers); got != "t=10s was 10s" || !strings.HasSuffix(string(e.Timers[0].GetTimer().GetPayload()), "new") {
		t.Errorf("with a new message: got %v", e.Timers)
	}
	e = c.mustRun(t, late, func(tx crateTx) error { tx.Cancel("t"); return set(options...)(tx) })
	if got := changes(e.Timers); got != "t=35s was 10s" {
		t.Errorf("after Cancel: got %q", got)
	}
}
