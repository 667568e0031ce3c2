package backups

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"time"
)

const day = 24 * time.Hour

// world is a state with a clock.
type world struct {
	ScheduleState
	t   *testing.T
	now time.Time
}

func newWorld(t *testing.T, s Schedule) *world {
	w := &world{t: t, now: time.Date(2030, 1, 1, 0, 10, 0, 0, time.UTC)}
	w.set(s)
	return w
}

func hourly(keep int, maxAge time.Duration) Schedule {
	return Schedule{Location: "/b", EveryMillis: time.Hour.Milliseconds(), Keep: keep, MaxAgeMillis: maxAge.Milliseconds()}
}

func (w *world) set(s Schedule) {
	w.t.Helper()
	if err := s.Complete(w.now); err != nil {
		w.t.Fatal(err)
	}
	w.Set(s, w.now)
}

func (w *world) pass(d time.Duration) {
	w.now = w.now.Add(d)
	w.Elapsed += d
}

func (w *world) begin(node string) Attempt {
	w.t.Helper()
	if !w.Due(w.now) {
		w.t.Fatalf("no backup is due at %v", w.now)
	}
	return w.Begin("cluster-id", node, w.now)
}

// backUp makes the backup that is due, and lets an hour pass.
func (w *world) backUp(r Result) {
	w.t.Helper()
	if err := w.Succeed(w.begin("n1"), r); err != nil {
		w.t.Fatal(err)
	}
	w.pass(time.Hour)
}

// sweep reconciles with a location that has all backups but the given ones.
func (w *world) sweep(missing ...uint64) {
	inv := Inventory{Unavailable: map[Place]string{}}
	for _, b := range w.Backups {
		inv.Unavailable[b.Place] = ""
		if slices.Contains(missing, b.Number) {
			inv.Unavailable[b.Place] = "gone"
		}
	}
	w.Reconcile(inv)
}

func (w *world) wantKept(want ...uint64) {
	w.t.Helper()
	var got []uint64
	for _, b := range w.Backups {
		got = append(got, b.Number)
	}
	if !slices.Equal(got, want) {
		w.t.Errorf("the backups are %v, want %v", got, want)
	}
}

func (w *world) view() *View {
	return w.View(w.now, func(location, name string) string { return path.Join(location, name) })
}

func TestInvalidSchedules(t *testing.T) {
	for text, want := range map[string]string{
		`{"every_ms":1000}`: "needs a location",
		`{"location":"/b"}`: "either an interval",
		`{"location":"/b","every_ms":1000,"cron":"@daily"}`:           "either an interval",
		`{"location":"/b","every_ms":999}`:                            "too short",
		`{"location":"/b","every_ms":9223372036854775807}`:            "100 years",
		`{"location":"/b","every_ms":1000,"max_age_ms":-1}`:           "100 years",
		`{"location":"/b","every_ms":1000,"zone":"UTC"}`:              "time zone",
		`{"location":"/b","every_ms":1000,"keep":1001}`:               "limit is 1000",
		`{"location":"/b","every_ms":60000,"max_age_ms":86400000}`:    "more than 1000",
		`{"location":"/b","cron":"* * * * *","max_age_ms":86400000}`:  "more than 1000",
		`{"location":"/b","cron":"0 3 * *"}`:                          "fields",
		`{"location":"/b","cron":"@daily","zone":"Atlantis/Capital"}`: "Atlantis",
		`{"location":"/b\u001b[2J","cron":"@daily"}`:                  "control character",
	} {
		var s Schedule
		if err := json.Unmarshal([]byte(text), &s); err != nil {
			t.Fatal(err)
		}
		if err := s.Complete(time.Now()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", text, err, want)
		}
	}
}

func TestEachRunIsDueOnce(t *testing.T) {
	w := newWorld(t, Schedule{Location: "/b", Cron: "0 3 * * *", Zone: "Europe/Berlin"})
	w.backUp(Result{}) // the first one is due at once
	if want := time.Date(2030, 1, 1, 2, 0, 0, 0, time.UTC); w.Due(w.now) || !w.view().NextRun.Equal(want) {
		t.Fatalf("the next run is at %v, want %v", w.view().NextRun, want)
	}
	w.pass(3*day + 2*time.Hour)
	w.backUp(Result{})
	if w.Due(w.now) {
		t.Error("missed runs caused more than one backup")
	}
}

func TestRequestNeedsALaterAttempt(t *testing.T) {
	w := newWorld(t, hourly(3, 0))
	running := w.begin("n1")
	if err := errors.Join(w.Request(), w.Succeed(running, Result{})); err != nil {
		t.Fatal(err)
	}
	if err := w.Succeed(w.begin("n1"), Result{}); err != nil || w.Due(w.now) {
		t.Errorf("after the requested backup: %v, due %v", err, w.Due(w.now))
	}
}

func TestSupersededAttemptCannotCount(t *testing.T) {
	for name, supersede := range map[string]func(*world){
		"takeover":       func(w *world) { w.TakeOver(w.now) },
		"deleted":        func(w *world) { w.Delete() },
		"other location": func(w *world) { w.set(Schedule{Location: "/c", Cron: "@daily"}) },
		"encrypted":      func(w *world) { w.set(Schedule{Location: "/b", Cron: "@daily", Recipients: []string{"age1"}}) },
	} {
		w := newWorld(t, hourly(3, 0))
		old := w.begin("n1")
		supersede(w)
		if w.Schedule != nil && w.begin("n2").Name == old.Name {
			t.Errorf("%s: two attempts have one name", name)
		}
		a := w.Succeed(old, Result{})
		if b := w.Fail(old, "late", w.now); !errors.Is(a, ErrSuperseded) || !errors.Is(b, ErrSuperseded) {
			t.Errorf("%s: the old attempt ends with %v and %v", name, a, b)
		}
		// Its writer may still add files.
		deleted := Inventory{Deleted: map[Place]bool{old.Place: true}}
		w.Reconcile(deleted)
		if len(w.Garbage) != 1 || w.Garbage[0].Place != old.Place {
			t.Errorf("%s: the garbage is %v", name, w.Garbage)
		}
		w.pass(DefaultTimeLimit)
		w.Reconcile(deleted)
		if len(w.Garbage) != 0 {
			t.Errorf("%s: after the time limit, the garbage is %v", name, w.Garbage)
		}
	}
}

func TestRetriesBackOff(t *testing.T) {
	w := newWorld(t, Schedule{Location: "/b", EveryMillis: 1000})
	var delays []string
	for _, took := range []time.Duration{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 20 * time.Minute, 2 * time.Hour} {
		a := w.begin("n1")
		w.pass(took)
		if err := w.Fail(a, "down\n\x1b[2J", w.now); err != nil {
			t.Fatal(err)
		}
		delay := w.view().NextRun.Sub(w.now)
		w.pass(delay - 1)
		if w.Due(w.now.Add(day)) {
			t.Fatalf("an attempt is due before its delay of %v", delay)
		}
		w.pass(1)
		delays = append(delays, delay.String())
	}
	want := "2s 4s 8s 16s 32s 1m4s 2m8s 4m16s 5m0s 5m0s 20m0s 1h0m0s"
	if got := strings.Join(delays, " "); got != want {
		t.Errorf("the delays are %s, want %s", got, want)
	}
	if v := w.view(); v.FailuresInARow != 12 || len(v.Failures) != failuresMax || v.Failures[0].Cause != "down;  [2J" || !v.Overdue {
		t.Errorf("the view is %+v", v)
	}
}

func TestRetention(t *testing.T) {
	five := func(s Schedule) *world {
		w := newWorld(t, s)
		for range 5 {
			w.backUp(Result{})
		}
		return w
	}
	t.Run("count and age", func(t *testing.T) {
		w := five(hourly(4, 0))
		w.sweep()
		w.wantKept(5, 4, 3, 2)
		w.set(hourly(4, 150*time.Minute))
		w.sweep()
		w.wantKept(5, 4)
		w.pass(365 * day)
		w.sweep()
		w.wantKept(5)
	})
	t.Run("the archive keeps its base for the whole age", func(t *testing.T) {
		w := five(hourly(0, 150*time.Minute))
		for i := range w.Backups {
			w.Backups[i].Base = Base{Epoch: 1, Running: true}
		}
		w.sweep(3)
		w.wantKept(5, 4, 3, 2)
		w.sweep()
		w.wantKept(5, 4, 3)
		w.pass(time.Hour)
		w.sweep()
		w.wantKept(5, 4)
	})
	t.Run("unavailable backups do not count", func(t *testing.T) {
		w := five(hourly(2, 0))
		w.sweep(5, 3)
		w.wantKept(5, 4, 3, 2)
		if got := w.view().LastGood.Number; got != 4 {
			t.Errorf("the last good backup is %d, want 4", got)
		}
		w.sweep()
		w.wantKept(5, 4)
	})
	t.Run("nothing is available", func(t *testing.T) {
		w := five(hourly(1, time.Second))
		w.sweep(1, 2, 3, 4, 5)
		w.wantKept(5, 4, 3, 2, 1)
		if v := w.view(); v.LastGood != nil || !v.Overdue {
			t.Errorf("the view is %+v", v)
		}
	})
	t.Run("partial backups do not replace a complete one", func(t *testing.T) {
		w := five(hourly(1, 0))
		w.backUp(Result{Partial: true})
		w.backUp(Result{Partial: true})
		w.sweep()
		w.wantKept(7, 5)
	})
	t.Run("a location that was not listed", func(t *testing.T) {
		w := five(hourly(1, 0))
		w.Reconcile(Inventory{Error: "down"})
		w.wantKept(5, 4, 3, 2, 1)
	})
	t.Run("another location", func(t *testing.T) {
		w := five(hourly(1, 0))
		w.set(Schedule{Location: "/c", Cron: "@hourly", Keep: 1})
		w.backUp(Result{})
		w.backUp(Result{})
		w.sweep()
		w.wantKept(7, 5, 4, 3, 2, 1)
		w.Delete()
		w.set(hourly(2, 0))
		w.sweep()
		w.wantKept(7, 5, 4)
	})
}

func TestClockJumps(t *testing.T) {
	w := newWorld(t, hourly(0, day))
	w.backUp(Result{})
	w.backUp(Result{})
	w.now = w.now.AddDate(10, 0, 0)
	w.backUp(Result{})
	w.sweep()
	w.wantKept(3, 2, 1)

	w.now = w.now.AddDate(-10, 0, 0)
	if got := w.view().AgeMillis; got != time.Hour.Milliseconds() {
		t.Errorf("a backup from the future is %d ms old, want an hour", got)
	}
	w.backUp(Result{}) // it does not wait for ten years
	w.pass(day - 90*time.Minute)
	w.sweep()
	w.wantKept(4)

	if err := w.Succeed(w.begin("n1"), Result{}); err != nil || w.Due(w.now.Add(-30*time.Second)) {
		t.Errorf("a clock that is a little behind repeats a run: %v", err)
	}
}

func TestOverdue(t *testing.T) {
	w := newWorld(t, Schedule{Location: "/b", Cron: "@daily"})
	w.backUp(Result{})
	w.pass(23*time.Hour + 49*time.Minute)
	if w.view().Overdue {
		t.Error("overdue 59 minutes after its time")
	}
	w.pass(2 * time.Minute)
	if !w.view().Overdue {
		t.Error("not overdue 61 minutes after its time")
	}
	w.begin("n1")
	if w.view().Overdue {
		t.Error("overdue during its first attempt")
	}
}

// Writers with outdated attempts and inventories change the state in any order.
func TestGarbageNeverCounts(t *testing.T) {
	for seed := range uint64(50) {
		rng := rand.New(rand.NewPCG(seed, 0))
		w := newWorld(t, hourly(1+rng.IntN(3), time.Duration(rng.IntN(4))*time.Hour))
		attempts := []Attempt{w.begin("n0")}
		everGarbage, hadGood := map[Place]bool{}, false
		for range 200 {
			switch a := attempts[max(0, len(attempts)-1-rng.IntN(3))]; rng.IntN(7) {
			case 0:
				if w.Due(w.now) {
					attempts = append(attempts, w.begin(fmt.Sprint("n", rng.IntN(3))))
				}
			case 1:
				_ = w.Succeed(a, Result{Partial: rng.IntN(4) == 0})
			case 2:
				_ = w.Fail(a, "injected", w.now)
			case 3:
				w.TakeOver(w.now)
			case 4:
				w.sweep()
			case 5:
				w.now = w.now.Add(time.Duration(rng.IntN(200)-100) * day)
			default:
				w.pass(time.Hour)
			}
			for _, g := range w.Garbage {
				everGarbage[g.Place] = true
			}
			if slices.ContainsFunc(w.Backups, func(b RunRecord) bool { return everGarbage[b.Place] }) ||
				(w.Running != nil && everGarbage[w.Running.Place]) {
				t.Fatalf("seed %d: garbage counts in %+v", seed, w.ScheduleState)
			}
			if hadGood && w.lastGood() == nil {
				t.Fatalf("seed %d: the last good backup is gone from %+v", seed, w.ScheduleState)
			}
			hadGood = w.lastGood() != nil
		}
	}
}

// Clusters store this text, so later programs must read all of it.
func TestStoredFormat(t *testing.T) {
	const stored = `{"schedule":{"location":"/b","cron":"@daily","zone":"UTC","every_ms":1,` +
		`"recipients":["age1"],"keep":2,"max_age_ms":3,"rate":4,"timeout_ms":5,"local":true},` +
		`"elapsed":6,"attempts":7,"wanted":8,"since":"2030-01-01T00:00:00Z","covered":"2030-01-02T00:00:00Z",` +
		`"running":{"location":"/b","name":"x","node":"n1","number":7,"started":{"time":"2030-01-03T00:00:00Z","elapsed":9}},` +
		`"backups":[{"location":"/b","name":"y","node":"n2","number":5,"started":{"time":"2030-01-02T00:00:00Z","elapsed":1},` +
		`"id":"i","time":"2030-01-02T00:00:01Z","bytes":1,"rows":2,"took_ms":3,"encrypted":true,"partial":true,"unavailable":"gone"}],` +
		`"failures":[{"number":6,"time":"2030-01-02T00:00:02Z","node":"n3","cause":"down"}],` +
		`"streak":1,"retry":{"time":"2030-01-02T00:00:04Z","elapsed":2},` +
		`"garbage":[{"location":"/b","name":"z","node":"n3","until":4}],"prune_error":"denied"}`
	var s ScheduleState
	if err := json.Unmarshal([]byte(stored), &s); err != nil {
		t.Fatal(err)
	}
	if again, err := json.Marshal(s); err != nil || string(again) != stored {
		t.Errorf("got %s, %v\nwant %s", again, err, stored)
	}
}
