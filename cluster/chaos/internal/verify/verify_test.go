package verify

import (
	"context"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/causes"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/record"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

func expect(t *testing.T, violations []string, want string) {
	t.Helper()
	if !slices.ContainsFunc(violations, func(v string) bool { return strings.Contains(v, want) }) {
		t.Errorf("no violation has %q: %q", want, violations)
	}
}

// events is a record that a test can change.
type events []record.Event

func read(t *testing.T, file string) (all events) {
	t.Helper()
	r, err := record.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	n, err := r.Unread()
	if err == nil {
		err = r.Read(n, func(e record.Event, _ time.Time) { all = append(all, e) })
	}
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// check checks the events as if each came so long after the one before.
func (all events) check(t *testing.T, pause time.Duration) (c *Checker, violations []string) {
	c = open(t, filepath.Join(t.TempDir(), "empty"), correct(), func(text string) { violations = append(violations, text) })
	c.turnBytes = 0
	at := time.Now()
	for _, e := range all {
		at = at.Add(pause)
		c.check(e, at)
	}
	return c, violations
}

// call returns the last call of a method of the shop that is no stale read, with its answer.
func (all events) call(method string, live bool) (*record.Call, *record.Answer) {
	return all.last(func(c *record.Call) bool { return c.Method == method && c.Live == live && c.MaxLag == 0 })
}

func (all events) staleRead() (*record.Call, *record.Answer) {
	return all.last(func(c *record.Call) bool { return c.MaxLag > 0 })
}

func (all events) last(matches func(*record.Call) bool) (call *record.Call, answer *record.Answer) {
	for _, e := range all {
		if c, ok := e.(*record.Call); ok && c.Actor.Kind == "shop" && matches(c) {
			call = c
		}
		if a, ok := e.(*record.Answer); ok && call != nil && a.ID == call.ID {
			answer = a
		}
	}
	return call, answer
}

// change replaces the last turn that matches.
func (all events) change(matches func(*messages.Turn) bool, with func(*messages.Turn) []*messages.Turn) {
	for _, e := range slices.Backward(all) {
		entry, ok := e.(*record.Entry)
		m := &messages.Entry{}
		if !ok || proto.Unmarshal(entry.Data, m) != nil {
			continue
		}
		if i := slices.IndexFunc(m.GetTurns(), matches); i >= 0 {
			m.Turns = slices.Replace(m.Turns, i, i+1, with(m.Turns[i])...)
			entry.Data, _ = proto.Marshal(m)
			return
		}
	}
}

func isBuy(t *messages.Turn) bool  { return t.GetMethod() == "Buy" }
func isSend(t *messages.Turn) bool { return t.GetKind() == "depot" && t.GetRejection() == nil }

func never(*messages.Turn) []*messages.Turn   { return nil }
func twice(t *messages.Turn) []*messages.Turn { return []*messages.Turn{t, t} }

func encoded(s string) []byte {
	b, _ := proto.Marshal(wrapperspb.String(s))
	return b
}

// forgeries change a correct record, by the violation that each must cause.
var forgeries = map[string]func(all events){
	"an acknowledged command is committed": func(all events) { all.change(isBuy, never) },
	"a request takes effect once":          func(all events) { all.change(isBuy, twice) },
	"a command takes effect once": func(all events) {
		all.change(isBuy, func(t *messages.Turn) []*messages.Turn {
			retry := proto.CloneOf(t)
			retry.Request = nil
			return []*messages.Turn{t, retry}
		})
	},
	"a command gets the reply of its turn": func(all events) { _, a := all.call("Buy", false); a.Reply = encoded("other") },
	"a refused command has no effect":      func(all events) { _, a := all.call("Buy", false); a.Acked, a.Refused = false, true },
	"had no such turn at that time": func(all events) { // the answer comes before the turn
		c, a := all.call("Buy", false)
		i := slices.Index(all, record.Event(c))
		j := slices.Index(all, record.Event(a))
		copy(all[i+2:j+1], all[i+1:j])
		all[i+1] = a
	},
	"a query sees a current state":           func(all events) { _, a := all.call("History", false); a.Reply = encoded("tea;") },
	"a live query shows the committed state": func(all events) { _, a := all.call("History", true); a.Reply = encoded("tea;") },
	"a live query never goes back in time":   func(all events) { c, a := all.call("History", true); c.Index = a.Index + 1 },
	"a live query misses no change": func(all events) {
		c, a := all.call("History", true)
		c.Index, a.Index, a.Reply = 0, 1, nil
	},
	"a stale read returns a recent state":   func(all events) { _, a := all.staleRead(); a.Reply = encoded("tea;") },
	"a stale read respects its maximum lag": func(all events) { c, a := all.staleRead(); a.Lag = 2 * c.MaxLag },
	"a session's reads do not go back":      func(all events) { _, a := all.staleRead(); a.Index = 1 },
	"the stored state is that of the log":   func(all events) { _, a := all.call("", false); a.Reply = encoded("other") },
	"a send takes effect once":              func(all events) { all.change(isSend, twice) },
	"sends keep their order":                func(all events) { all.change(isSend, never) },
	"a timer fires once": func(all events) {
		all.change(func(t *messages.Turn) bool { return t.GetCause().GetFired() != nil && t.GetKind() == "shop" }, twice)
	},
	"a timer fires once, while it is set": func(all events) {
		all.change(isBuy, func(t *messages.Turn) []*messages.Turn {
			cancel := &messages.TimerChange{Name: "jam", WasDue: t.GetTimers()[0].GetTimer().GetDue()}
			return []*messages.Turn{t, {Kind: "shop", Key: "s", Timers: []*messages.TimerChange{cancel}}}
		})
	},
	"a task's result is handled once": func(all events) {
		all.change(func(t *messages.Turn) bool { return t.GetCause().GetWork() != nil }, twice)
	},
	"replayed turns have the same effects": func(all events) {
		all.change(isBuy, func(t *messages.Turn) []*messages.Turn {
			t.Sends[0].Payload = encoded("other")
			return []*messages.Turn{t}
		})
	},
}

func TestRecordOfARealNode(t *testing.T) {
	file, violations := run(t, correct(), "", shopping)
	if len(violations) > 0 {
		t.Fatalf("violations of a correct program: %q", violations)
	}
	// With long pauses, the checker forgets all it can after each event.
	for _, pause := range []time.Duration{time.Microsecond, turnsKept / 4} {
		c, violations := read(t, file).check(t, pause)
		s := c.Summary(coverage.New())
		if missing := s.Coverage.Missing(); len(violations) > 0 || !slices.Equal(missing, []string{"trip.Timeline never ran"}) {
			t.Errorf("with pauses of %v: violations %q, missing %q", pause, violations, missing)
		}
		notes := s.Coverage.Methods["shop.Note"].Ran
		if s.Calls-s.Updates != 7 || s.Updates < 3 || s.States != 1 || s.Actors != 3 || notes != 6 {
			t.Errorf("with pauses of %v: %+v, and %d notes", pause, s, notes)
		}
		if busy, _ := c.Pending(time.Now()); len(busy) > 0 {
			t.Errorf("with pauses of %v, pending: %q", pause, busy)
		}
		shop := actors.ActorID{Kind: "shop", Key: "s"}
		if kept := len(c.stream.Recent(shop)); (kept == 1) != (pause > time.Second) {
			t.Errorf("with pauses of %v, %d turns are kept", pause, kept)
		}
		_, turns := c.Describe([]actors.ActorID{shop})
		lines := strings.Join(causes.Excerpt(turns, 60), "\n")
		if pause < time.Second && !strings.Contains(lines, "Buy of shop/s") {
			t.Errorf("the description lacks a turn:\n%s", lines)
		}
	}
	lost := read(t, file)
	lost.change(func(t *messages.Turn) bool { return t.GetCause().GetFired() != nil && t.GetKind() == "shop" }, never)
	c, _ := lost.check(t, time.Microsecond)
	if _, text, excused := c.Overdue(time.Now().Add(time.Minute), 0); !strings.Contains(text, `the timer "jam" of shop/s`) || excused {
		t.Errorf("overdue: %q, excused: %t", text, excused)
	}
	for want, forge := range forgeries {
		t.Run(want, func(t *testing.T) {
			all := read(t, file)
			forge(all)
			_, violations := all.check(t, time.Microsecond)
			expect(t, violations, want)
		})
	}
}

// A replica may answer from an old state only if it reports that age. The reader is another client than the
// buyer, so its session has seen nothing.
func TestStaleReadMustReportItsAge(t *testing.T) {
	file, _ := run(t, correct(), "", shopping)
	for lag, wrong := range map[time.Duration]bool{time.Minute: false, time.Millisecond: true} {
		all := read(t, file)
		c, a := all.staleRead()
		c.Client++
		a.Reply = encoded("tea;")
		a.Lag = lag
		_, violations := all.check(t, 10*time.Millisecond)
		if wrong {
			expect(t, violations, "a stale read returns a recent state")
		} else if len(violations) > 0 {
			t.Errorf("an old state with its true age: %q", violations)
		}
	}
}

func TestMistakesOfPrograms(t *testing.T) {
	testkit.Slow(t)
	var calls atomic.Int64
	_, violations := run(t, program(func() string { return strconv.FormatInt(calls.Add(1), 10) }), "", shopping)
	expect(t, violations, "handlers are deterministic: turn 0 (Buy of shop/s)")

	_, violations = run(t, correct(), "", func(ctx context.Context, c actors.Directory) error {
		_, err := trip.Start(ctx, c, "t", wrapperspb.String("nowhere"))
		return err
	})
	expect(t, violations, "no run is parked: trip/t")
}

func TestPlantedDefects(t *testing.T) {
	testkit.Slow(t)
	for planted, want := range map[defect]string{
		"compensation-lost": "a rejected send is compensated",
		"rejection-lost":    "the sender learns why its send was rejected",
		"timer-twice":       "a fired timer is removed",
		"turns-repeated":    "replayed turns have the same effects",
	} {
		t.Run(string(planted), func(t *testing.T) {
			t.Parallel()
			_, violations := run(t, correct(), planted, shopping)
			expect(t, violations, want)
		})
	}
}

// The parts of an entry reach the record in the order of their partitions, which is not that of a transaction's actors.
func TestTransactionsOfManyActorsAreSound(t *testing.T) {
	payAll := actors.NewCommand[*text, *text]("payer", "PayAll")
	credit := actors.NewInternalCommand[*text, *text]("payee", "Credit")
	behaviors := []*actors.Behavior{
		actors.Define("payer", actors.On(payAll, func(tx *actors.Tx[*text], payees *text) (*text, error) {
			for _, key := range payees.GetValue() {
				credit.Send(tx, string(key), payees, actors.Atomic())
			}
			return nil, nil
		})),
		actors.Define("payee", actors.On(credit, func(tx *actors.Tx[*text], _ *text) (*text, error) {
			tx.State.Value += "+"
			return nil, nil
		})),
	}
	_, violations := run(t, behaviors, "", func(ctx context.Context, c actors.Directory) error {
		const payees = "abcdefghijklmno"
		for n := 2; n <= len(payees); n++ {
			if _, err := payAll.Call(ctx, c, strconv.Itoa(n), wrapperspb.String(payees[:n])); err != nil {
				return err
			}
		}
		return nil
	})
	if len(violations) > 0 {
		t.Errorf("violations of a correct program: %q", violations)
	}
}

// Simulations count with the same code.
func TestEachErrorCodeHasAPlaceInTheReport(t *testing.T) {
	for number := range messages.Code_name {
		code := actors.Code(number)
		if code == actors.CodeOK || code == actors.CodeRejected {
			continue
		}
		failure := record.FailureOf(&actors.Execution{Err: &actors.Error{Code: code, Message: "no"}})
		c, _ := events{&record.Execution{Actor: actors.ActorID{Kind: "shop", Key: "s"}, Method: "Buy", Failure: failure}}.check(t, 0)
		report := c.Summary(nil).Coverage
		want := "1 refused as " + actors.CodeName(code)
		if code == actors.CodeFailed || code == actors.CodeInvalid {
			want = "shop.Buy failed: no"
		}
		if m := report.Methods["shop.Buy"]; m.Ran != 1 || m.Succeeded != 0 || !strings.Contains(report.String(), want) {
			t.Errorf("after %s, the report lacks %q:\n%s", code, want, report)
		}
	}
}
