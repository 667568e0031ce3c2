package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/launch"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

type amount = *counterpb.AddRequest

// crashSites are the handlers of the kind "risky". A command "Start" + site leads to each of the first four.
var crashSites = []string{"Task", "Timer", "Send", "Result", "Call", "Query"}

func riskyCommand(name string) actors.Command[amount, amount] {
	return actors.NewCommand[amount, amount]("risky", name)
}

var (
	riskyQuery = actors.NewQuery[amount, amount]("risky", "Query")
	riskyTask  = actors.NewTask[amount, amount]("risky", "Task")
	riskyEcho  = actors.NewTask[amount, amount]("risky", "Echo")
)

// risky is a behavior that counts finished work. Its code calls crashes for a negative amount. A task sleeps for
// its amount of seconds, and has one attempt.
func risky(crashes func() bool) []*actors.Behavior {
	errEnded := errors.New("the process has ended")
	count := func(site string) actors.Option {
		return actors.On(riskyCommand(site), func(tx countTx, m amount) (amount, error) {
			if m.GetDelta() < 0 && site != "Done" && crashes() {
				return nil, errEnded
			}
			tx.State.Value++
			return m, nil
		})
	}
	start := func(site string, f func(countTx, amount)) actors.Option {
		return actors.On(riskyCommand("Start"+site), func(tx countTx, m amount) (amount, error) { f(tx, m); return m, nil })
	}
	return []*actors.Behavior{actors.Define("risky",
		count("Timer"), count("Send"), count("Result"), count("Call"), count("Done"),
		start("Timer", func(tx countTx, m amount) { riskyCommand("Timer").Schedule(tx, m, actors.In(time.Second)) }),
		start("Send", func(tx countTx, m amount) { riskyCommand("Send").Send(tx, tx.Actor().Key[len("to-"):], m) }),
		start("Result", func(tx countTx, m amount) { riskyEcho.Go(tx, m, riskyCommand("Result")) }),
		start("Task", func(tx countTx, m amount) { riskyTask.Go(tx, m, riskyCommand("Done")) }),
		actors.Read(riskyQuery, func(v actors.View[*counterpb.Count], m amount) (amount, error) {
			if m.GetDelta() < 0 && crashes() {
				return nil, errEnded
			}
			return &counterpb.AddRequest{Delta: v.State.GetValue()}, nil
		}),
		actors.Do(riskyEcho, func(_ context.Context, m amount) (amount, error) { return m, nil }),
		actors.Do(riskyTask, func(ctx context.Context, m amount) (amount, error) {
			if m.GetDelta() < 0 && crashes() {
				return nil, errEnded
			}
			return m, Sleep(ctx, time.Duration(m.GetDelta())*time.Second)
		}),
	)}
}

// crashRun has one piece of work that ends its process until the program is fixed.
type crashRun struct {
	*World
	site          string
	report, fixed bool
	crashes       int
}

// stageCrashingWork lets the seed choose the work, and whether it leaves a crash report.
func stageCrashingWork(seed uint64) (Config, func(w *World)) {
	cfg := Config{Seed: seed, Nodes: []int{3, 1, 5}[seed/12%3], Partitions: 4, Behaviors: risky(func() bool { return false })}
	return cfg, func(w *World) {
		r := &crashRun{World: w, site: crashSites[seed%6], report: (seed+seed/6)%2 == 1}
		r.run()
	}
}

func (r *crashRun) run() {
	r.nodes.ProgramOf = func(p *launch.Process) []*actors.Behavior {
		return r.observed(risky(func() bool { return r.crash(p) }))
	}
	r.restartWith(r.cfg.Behaviors)
	c := r.Client()
	c.Typical()
	// Other work runs beside it, and a kill -9 interrupts that.
	bystanders := []string{"b0", "b1", "b2"}
	for _, key := range bystanders {
		r.start(c, "Task", key, 40)
	}
	r.Sleep(time.Second)
	r.nodes.Kill(r.fleet.Hosts[c.rng.IntN(r.Nodes())])
	r.Sleep(virtual.Between(c.rng, time.Second, 20*time.Second))

	stored := r.site != "Call" && r.site != "Query"
	if stored {
		r.start(c, r.site, "bad", -1)
	}
	held := r.eventually(r.site+" is listed as held", func() bool {
		if !stored {
			_ = r.call(c) // its node crashes, or it is refused
		}
		return slices.ContainsFunc(r.failing(c, messages.FailingAction_FAILING_ACTION_LIST_UNSPECIFIED),
			func(f *messages.FailingWork) bool {
				return f.GetKey() == "bad" && f.GetHold() != 0
			})
	})
	for _, key := range bystanders {
		held = held && r.eventually("the task of "+key+" succeeds", func() bool { return r.finished(c, key) })
	}
	r.fixed = true
	if !held {
		return
	}
	r.eventually(r.site+" succeeds after the fix", func() bool {
		r.failing(c, messages.FailingAction_FAILING_ACTION_RETRY)
		return (stored && r.finished(c, "bad")) || (!stored && r.call(c) == nil)
	})
}

// crash ends a process unless the program is fixed.
func (r *crashRun) crash(p *launch.Process) bool {
	if r.fixed {
		return false
	}
	if !p.End(r.report) {
		return true
	}
	// Each node may crash before it hears from the others. Without a report, the bystanders share the blame at first.
	most := 3 * r.Nodes()
	if !r.report {
		most += 8
	}
	r.crashes++
	if r.crashes > most {
		r.journal.Violate("work that crashes its node is held", "%s has crashed nodes %d times", r.site, r.crashes)
		r.fixed = true
	}
	return true
}

// start makes a command that leads to a site take effect once.
func (r *crashRun) start(c *Client, site, key string, delta int64) {
	if site == "Send" {
		key = "to-" + key
	}
	r.eventually("Start"+site+" takes effect", func() bool {
		_, err := riskyCommand("Start"+site).Call(c.Context(), c, key, &counterpb.AddRequest{Delta: delta},
			actors.Idempotent(fmt.Sprint(site, key)))
		return err == nil
	})
}

func (r *crashRun) call(c *Client) (err error) {
	if m := (&counterpb.AddRequest{Delta: -1}); r.site == "Query" {
		_, err = riskyQuery.Call(c.Context(), c, "bad", m)
	} else {
		_, err = riskyCommand("Call").Call(c.Context(), c, "bad", m)
	}
	return err
}

func (r *crashRun) finished(c *Client, key string) bool {
	m, _ := riskyQuery.Call(c.Context(), c, key, &counterpb.AddRequest{})
	return m.GetDelta() == 1
}

func (r *crashRun) failing(c *Client, action messages.FailingAction) []*messages.FailingWork {
	return askFailing(c, r.cfg.Partitions, action)
}

// askFailing returns what the partitions with a master list.
func askFailing(c *Client, partitions int, action messages.FailingAction) (work []*messages.FailingWork) {
	ask := &messages.Question{Question: &messages.Question_Failing{Failing: &messages.AskFailing{Action: action, Limit: 10}}}
	for p := range uint64(partitions) {
		if list := (&messages.FailingList{}); c.Ask(p+1, ask, list) == nil {
			work = append(work, list.GetWork()...)
		}
	}
	return work
}

func (r *crashRun) eventually(what string, done func() bool) bool {
	for until := r.scheduler.Now() + int64(10*time.Minute); len(r.journal.Violations) == 0; r.Sleep(time.Second) {
		if done() {
			return true
		}
		if r.scheduler.Now() > until {
			r.Fail("after %d crashes, still waiting until %s", r.crashes, what)
		}
	}
	return false
}

// Each site crashes with a report or without one. More seeds add the other way, and other numbers of nodes.
func TestCrashingWorkIsHeld(t *testing.T) {
	testkit.Slow(t)
	for _, seed := range seeds(t, 24) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			cfg, body := stageCrashingWork(seed)
			Test(t, cfg, body)
		})
	}
}
