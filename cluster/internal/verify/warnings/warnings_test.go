package warnings_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/explore"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// record serves as every state and message, because it has a key, an ID, a status, a counter and a time.
type (
	record = *runpb.Step
	tx     = *actors.Tx[record]
)

func command(kind, name string) actors.Command[record, record] {
	return actors.NewCommand[record, record](kind, name)
}

func on(c actors.Command[record, record], handle func(tx, record)) actors.Option {
	return actors.On(c, func(tx tx, m record) (record, error) { handle(tx, m); return nil, nil })
}

// program is a kind, and what its warning must contain. A correct one wants nothing.
type program struct {
	kind, want string
	define     func(kind string) *actors.Behavior
}

// simulate runs the programs side by side. It calls the methods in their order, on four actors of each.
func simulate(t *testing.T, programs []program, methods ...string) *coverage.Report {
	t.Helper()
	cfg := sim.Config{Nodes: 1, Partitions: 1, Tick: 250 * time.Millisecond}
	for _, p := range programs {
		cfg.Behaviors = append(cfg.Behaviors, p.define(p.kind))
	}
	r := sim.Run(cfg, func(w *sim.World) {
		c := w.Client()
		c.Typical()
		for _, method := range methods {
			for _, p := range programs {
				for i := range 4 {
					id := actors.ActorID{Kind: p.kind, Key: fmt.Sprint("a", i)}
					if _, err := c.Invoke(c.Context(), actors.Invocation{Actor: id, Method: method}); err != nil {
						w.Fail("%s of %s: %v", method, id, err)
					}
				}
			}
		}
	})
	if !r.OK() {
		t.Fatal(r)
	}
	t.Log("\n" + strings.Join(r.Coverage.Findings(), "\n"))
	for _, p := range programs {
		var got []string
		for _, w := range r.Coverage.WarningDetails {
			if w.Kind == p.kind {
				got = append(got, fmt.Sprintf("%s in %s: %s", w.Code, w.Handler, w.Text))
				if !strings.HasPrefix(w.Actor, p.kind+"/a") || w.Seed != 1 || w.Fix == "" || r.Coverage.Warnings[w.Text] != w.Count {
					t.Errorf("incomplete warning: %+v", w)
				}
			}
		}
		if (p.want == "" && len(got) > 0) || (p.want != "" && (len(got) != 1 || !strings.Contains(got[0], p.want))) {
			t.Errorf("%s: got %q, want %q", p.kind, got, p.want)
		}
	}
	return r.Coverage
}

var errTimeout = errors.New("no answer")

// payer starts its task once more after a failure, from a timer.
func payer(failure error, request func(tx) record) func(string) *actors.Behavior {
	return func(kind string) *actors.Behavior {
		charge := actors.NewTask[record, record](kind, "Charge")
		pay := command(kind, "Pay")
		failed := command(kind, "Failed")
		done := command(kind, "Done")
		start := command(kind, "Start")
		offer := command(kind, "Offer")
		return actors.Define(kind,
			on(start, func(tx tx, _ record) { // a message from another actor is an input
				offer.Send(tx, tx.Actor().Key+"p", &runpb.Step{Name: "card-1-" + tx.Actor().Key, Winner: "card-2-" + tx.Actor().Key})
			}),
			on(offer, func(tx tx, m record) { tx.State = m; pay.Send(tx, tx.Actor().Key, nil) }),
			on(pay, func(tx tx, _ record) {
				tx.State.Attempts++
				charge.Go(tx, request(tx), done, actors.IfFailed(failed, nil))
			}),
			on(failed, func(tx tx, _ record) {
				if tx.State.Attempts < 2 {
					pay.Schedule(tx, nil, actors.In(time.Second))
				}
			}),
			on(done, func(tx, record) {}),
			actors.Do(charge, func(context.Context, record) (record, error) { return nil, failure }))
	}
}

// poller starts a task each second, whatever became of the last one. Every second one fails.
func poller(kind string) *actors.Behavior {
	poll := actors.NewTask[record, record](kind, "Poll")
	tick := command(kind, "Tick")
	done := command(kind, "Done")
	next := func(tx tx, _ record) {
		if tx.State.Attempts < 4 {
			tick.Schedule(tx, nil, actors.In(time.Second))
		}
	}
	return actors.Define(kind, on(command(kind, "Start"), next), on(done, next),
		on(tick, func(tx tx, _ record) {
			tx.State.Attempts++
			poll.Go(tx, &runpb.Step{Attempts: tx.State.Attempts, StartTime: timestamppb.New(tx.Now())}, done, actors.IfFailed(done, nil))
		}),
		actors.Do(poll, func(_ context.Context, m record) (record, error) {
			if m.Attempts%2 == 1 {
				return nil, errTimeout
			}
			return nil, nil
		}))
}

// flow defines a workflow with a task that has this result, and a signal.
func flow(
	result error, run func(*workflow.Run, actors.Task[record, record], workflow.Signal[record]), options ...actors.Option,
) func(string) *actors.Behavior {
	return func(kind string) *actors.Behavior {
		task := actors.NewTask[record, record](kind, "Charge")
		signal := workflow.NewSignal[record](kind, "Approve")
		return workflow.Define(workflow.New[record, record](kind),
			func(r *workflow.Run, _ record) (record, error) {
				run(r, task, signal)
				return nil, actors.Reject("over", "the run is over")
			},
			append(options, workflow.Accept(signal),
				actors.Do(task, func(context.Context, record) (record, error) { return nil, result }))...)
	}
}

type (
	task   = actors.Task[record, record]
	signal = workflow.Signal[record]
)

func twoSteps(key func(r *workflow.Run) string) func(string) *actors.Behavior {
	return flow(errTimeout, func(r *workflow.Run, charge task, _ signal) {
		for i := range 2 {
			_, _ = workflow.Task(r, fmt.Sprint("charge ", i), charge, &runpb.Step{Key: key(r)}).Get()
			r.Sleep(fmt.Sprint("pause ", i), time.Second)
		}
	})
}

// monthly retries the charge of its second round with a new ID.
func monthly(kind string) *actors.Behavior {
	w := workflow.New[record, record](kind)
	charge := actors.NewTask[record, record](kind, "Charge")
	return workflow.Define(w, func(r *workflow.Run, m record) (record, error) {
		for i := range 2 {
			if _, err := workflow.Task(r, fmt.Sprint("charge ", i), charge,
				&runpb.Step{Id: fmt.Sprint(r.Rand().Uint64()), Query: r.Round() > 1}).Get(); err == nil {
				return w.Continue(r, m)
			}
		}
		return m, nil
	}, actors.Do(charge, func(_ context.Context, m record) (record, error) {
		if m.Query {
			return nil, errTimeout
		}
		return m, nil
	}))
}

func TestChangedRetries(t *testing.T) {
	random := func(tx tx) record { return &runpb.Step{Key: fmt.Sprintf("%x", tx.Rand().Uint64())} }
	choose := func(tx tx, first, second string) string { return []string{first, second}[tx.State.Attempts-1] }
	simulate(t, []program{
		{"random", "changed_retry in Pay: random.Pay retries the task Charge with a new value for key", payer(errTimeout, random)},
		{"counted", "with a new value for id", payer(errTimeout, func(tx tx) record {
			return &runpb.Step{Id: fmt.Sprint(tx.Actor().Key, "-", tx.State.Attempts), Attempts: tx.State.Attempts}
		})},
		{
			"timed", "with a new value for start_time",
			payer(errTimeout, func(tx tx) record { return &runpb.Step{StartTime: timestamppb.New(tx.Now())} }),
		},
		{
			"steps", "changed_retry in Charge: a run of steps retries",
			twoSteps(func(r *workflow.Run) string { return fmt.Sprint(r.Rand().Uint64()) }),
		},
		{"monthly", "with a new value for id", monthly},

		{"stable", "", payer(errTimeout, func(tx tx) record { return &runpb.Step{Key: tx.Actor().Key, Attempts: tx.State.Attempts} })},
		{"declined", "", payer(actors.Reject("declined", "no funds"), random)},
		{"nextcard", "", payer(errTimeout, func(tx tx) record {
			m := random(tx)
			m.Name = "cards/" + choose(tx, tx.State.Name, tx.State.Winner)
			return m
		})},
		{"nextregion", "", payer(errTimeout, func(tx tx) record { return &runpb.Step{Name: choose(tx, "eu-1", "eu-2")} })},
		{"poller", "", poller},
		{"stablesteps", "", twoSteps((*workflow.Run).ID)},
	}, "Start")
}

// order sets a timer in Start that expires it unless it is paid. Pay and Rate follow.
func order(when actors.SendOption, pay, rate func(tx, record)) func(string) *actors.Behavior {
	return func(kind string) *actors.Behavior {
		expire := command(kind, "Expire")
		return actors.Define(kind, on(command(kind, "Pay"), pay), on(command(kind, "Rate"), rate),
			on(command(kind, "Start"), func(tx tx, _ record) {
				tx.State.Name = "open"
				expire.Schedule(tx, nil, when, actors.Named("expiry"))
			}),
			on(expire, func(tx tx, _ record) {
				if tx.State.Name == "open" {
					tx.Delete()
				}
			}))
	}
}

func TestStaleTimers(t *testing.T) {
	soon := actors.In(10 * time.Second)
	daily := actors.Every(24 * time.Hour)
	pay := func(tx tx, _ record) { tx.State.Name = "paid" }
	withStatus := func(tx tx, _ record) { tx.State.Name, tx.State.Status = "paid", "paid" }
	rate := func(tx tx, _ record) { tx.State.Attempts++ }
	nothing := func(tx, record) {}
	simulate(t, []program{
		{"forgets", "stale_timer in Pay: forgets.Pay leaves the timer for Expire set", order(soon, pay, nothing)},
		{"daily", "stale_timer in Pay", order(daily, pay, nothing)},
		{"rated", "stale_timer in Pay", order(soon, withStatus, rate)},

		{"cancels", "", order(soon, func(tx tx, m record) { pay(tx, m); tx.Cancel("expiry") }, nothing)},
		{"deletes", "", order(soon, func(tx tx, _ record) { tx.Delete() }, nothing)},
		{"expires", "", order(soon, func(tx tx, _ record) { tx.State.Status = "reminded" }, nothing)},
		{"continues", "", order(soon, pay, rate)},
	}, "Start", "Pay", "Rate", "Rate")
}

func TestEndlessRuns(t *testing.T) {
	testkit.Slow(t)
	wait := func(d time.Duration) func(*workflow.Run, task, signal) {
		return func(r *workflow.Run, _ task, approve signal) { approve.Receive(r, "approval", d) }
	}
	poll := func(most int) func(*workflow.Run, task, signal) {
		return func(r *workflow.Run, poll task, _ signal) {
			for i := 0; i != most; i++ {
				_, _ = workflow.Task(r, fmt.Sprint("poll ", i), poll, nil).Get()
				r.Sleep(fmt.Sprint("pause ", i), time.Hour)
			}
		}
	}
	undo := func(r *workflow.Run, charge task, _ signal) {
		_, _ = workflow.Task(r, "charge", charge, nil, workflow.UndoTask(charge, nil)).Get()
	}
	simulate(t, []program{
		{"waits", "endless_run in Approve: a run of waits never ends: it waits for the signal Approve", flow(nil, wait(0))},
		{"polls", "it repeats the task Charge until its journal is full", flow(nil, poll(-1))},
		{"undoes", "its compensation, the task Charge, keeps failing with failed", flow(errTimeout, undo)},

		{"timeout", "", flow(nil, wait(72*time.Hour))},
		{"deadline", "", flow(nil, wait(0), workflow.Deadline(72*time.Hour))},
		{"limited", "", flow(nil, poll(50))},
		{"undone", "", flow(nil, undo)},
		{"lasts", "", func(kind string) *actors.Behavior {
			w := workflow.New[record, record](kind)
			approve := workflow.NewSignal[record](kind, "Approve")
			return workflow.Define(w, func(r *workflow.Run, m record) (record, error) {
				approve.Receive(r, "next", time.Duration(2-r.Round())*time.Second)
				return w.Continue(r, m)
			}, workflow.Accept(approve))
		}},
	}, "Start")
}

// sender sends a command that is rejected, or one whose reply is.
func sender(method string, options func(accept, reject actors.Command[record, record]) []actors.SendOption) func(string) *actors.Behavior {
	return func(kind string) *actors.Behavior {
		accept := command(kind, "Accept")
		reject := command(kind, "Reject")
		return actors.Define(kind, on(accept, func(tx, record) {}),
			on(command(kind, "Start"), func(tx tx, _ record) { command(kind, method).Send(tx, "other", nil, options(accept, reject)...) }),
			actors.On(reject, func(tx, record) (record, error) { return nil, actors.Reject("full", "no room") }))
	}
}

func forgetsFailure(attempts int, failure error) func(string) *actors.Behavior {
	return func(kind string) *actors.Behavior {
		mail := actors.NewTask[record, record](kind, "Mail")
		done := command(kind, "Done")
		return actors.Define(kind, on(done, func(tx, record) {}),
			on(command(kind, "Start"), func(tx tx, _ record) { mail.Go(tx, nil, done) }),
			actors.DoWith(mail, actors.TaskPolicy{MaxAttempts: attempts}, func(context.Context, record) (record, error) {
				return nil, actors.Permanent(failure)
			}))
	}
}

func TestUnhandledRejectionsAndFailures(t *testing.T) {
	type (
		cmd     = actors.Command[record, record]
		options = []actors.SendOption
	)
	madeUp := errors.New(explore.TaskFailure)
	report := simulate(t, []program{
		{
			"drops", "unhandled_rejection in Start: send drops.Start -> drops.Reject was rejected with full",
			sender("Reject", func(_, _ cmd) options { return nil }),
		},
		{
			"twice", "twice.Reject runs for IfRejected",
			sender("Reject", func(_, reject cmd) options { return options{actors.IfRejected(reject, nil)} }),
		},
		{
			"reply", "reply.Reject rejected a reply",
			sender("Accept", func(_, reject cmd) options { return options{actors.ReplyTo(reject)} }),
		},
		{"once", "unhandled_failure in Start: task once.Mail failed", forgetsFailure(1, madeUp)},
		{"permanent", "unhandled_failure", forgetsFailure(actors.UnlimitedAttempts, errTimeout)},

		{"handles", "", sender("Reject", func(accept, _ cmd) options { return options{actors.IfRejected(accept, nil)} })},
		{"forever", "", forgetsFailure(actors.UnlimitedAttempts, madeUp)},
	}, "Start")
	want := "warning  send drops.Start -> drops.Reject was rejected with full, and has no IfRejected (4x)\n" +
		"         example: drops/a0 in seed 1, no room\n         Pass actors.IfRejected in Start, or actors.Atomic() if"
	if !strings.Contains(report.String(), want) {
		t.Errorf("the report lacks\n%s", want)
	}
}

func TestEmptyChild(t *testing.T) {
	parent := func(works bool) func(string) *actors.Behavior {
		return func(kind string) *actors.Behavior {
			begin := command(kind, "Begin")
			done := command(kind, "Done")
			work := actors.NewTask[record, record](kind, "Work")
			noticed := actors.NewInternalCommand[*actors.Notice, record](kind, "Noticed")
			return actors.Define(kind, on(done, func(tx, record) {}),
				on(command(kind, "Start"), func(tx tx, _ record) {
					child := actors.ActorID{Kind: kind, Key: tx.Actor().Key + "-child"}
					begin.Send(tx, child.Key, nil)
					tx.Watch(child, noticed)
				}),
				on(begin, func(tx tx, _ record) {
					if works {
						work.Go(tx, nil, done)
					}
				}),
				actors.Do(work, func(ctx context.Context, m record) (record, error) { return m, sim.Sleep(ctx, 5*time.Second) }),
				actors.On(noticed, func(tx, *actors.Notice) (record, error) { return nil, nil }))
		}
	}
	simulate(t, []program{{"idle", "empty_child in Begin", parent(false)}, {"working", "", parent(true)}}, "Start")
}

// Reports come from worker processes as JSON, in any order.
func TestSeedsAreJudgedTogether(t *testing.T) {
	seed := func(n uint64, facts ...string) *coverage.Report {
		var e coverage.Evidence
		w := coverage.Warning{Text: "refuted", Actor: fmt.Sprint("order/", n), Seed: n}
		e.Suspect(coverage.Suspicion{Warning: w, Unless: []string{"a fact"}})
		w.Text = "frequent"
		e.Suspect(coverage.Suspicion{Warning: w, Needs: 3})
		w.Text = "rare"
		e.Suspect(coverage.Suspicion{Warning: w, Needs: 4})
		for _, fact := range facts {
			e.Note(fact)
		}
		sent := coverage.New()
		received := &coverage.Report{}
		sent.Warn(e)
		if encoded, err := json.Marshal(sent); err != nil || json.Unmarshal(encoded, received) != nil {
			t.Fatal("the report does not survive JSON", err)
		}
		return received
	}
	seeds := []*coverage.Report{seed(1), seed(2, "a fact"), seed(3)}
	for first := range seeds {
		sum := coverage.New()
		for i := range seeds {
			sum.Add(seeds[(first+i)%len(seeds)])
		}
		want := "warning  frequent (3x)\n         example: order/1 in seed 1"
		if got := strings.Join(sum.Findings(), "\n"); got != want {
			t.Errorf("beginning with seed %d:\n%s", first+1, got)
		}
	}
}
