package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// The contract of the meter, whose tasks have limits. The label of a story is its customer.
var (
	meterBegin  = actors.NewCommand[*trialpb.Story, *trialpb.Nothing]("meter", "Begin")
	meterCancel = actors.NewCommand[*trialpb.Story, *trialpb.Nothing]("meter", "Cancel")
	meterDone   = actors.NewInternalCommand[*trialpb.Nothing, *trialpb.Nothing]("meter", "Done")
	meterAudit  = actors.NewQuery[*trialpb.Nothing, *trialpb.Job]("meter", "Audit")
	meterCall   = actors.NewTask[*trialpb.Story, *trialpb.Nothing]("meter", "Call")
	meterHold   = actors.NewTask[*trialpb.Story, *trialpb.Nothing]("meter", "Hold")
)

// The limits of the meter: the rates of Call, and the concurrencies of Hold.
const (
	meterRate, meterKeyRate               = 10, 4
	meterConcurrency, meterKeyConcurrency = 5, 2
)

// provider is the system that the meter's tasks use.
type provider struct {
	w            *World
	calls, holds []*use
}

// use is what the provider saw of an attempt. An attempt on a node that crashes ends with its last sign of life.
type use struct {
	customer string
	from, to time.Duration
}

func (p *provider) call(ctx context.Context, m *trialpb.Story) (*trialpb.Nothing, error) {
	p.calls = append(p.calls, &use{m.GetLabel(), p.w.Now(), p.w.Now() + time.Second})
	if actors.RunningTask(ctx).Attempt == 1 && len(p.calls)%5 == 0 {
		return nil, errors.New("busy")
	}
	return nil, nil
}

func (p *provider) hold(ctx context.Context, m *trialpb.Story) (*trialpb.Nothing, error) {
	const step = 50 * time.Millisecond
	u := &use{m.GetLabel(), p.w.Now(), p.w.Now()}
	p.holds = append(p.holds, u)
	for range time.Duration(m.GetMillis()) * time.Millisecond / step {
		if err := Sleep(ctx, step); err != nil {
			return nil, err
		}
		u.to = p.w.Now()
	}
	return nil, nil
}

// peak returns the most uses that overlap, of all customers and of one.
func peak(uses []*use) (all, one int) {
	for _, u := range uses {
		overlapping := slices.DeleteFunc(slices.Clone(uses), func(o *use) bool { return o.from > u.from || o.to <= u.from })
		all = max(all, len(overlapping))
		one = max(one, len(slices.DeleteFunc(overlapping, func(o *use) bool { return o.customer != u.customer })))
	}
	return all, one
}

func (p *provider) check() error {
	if all, one := peak(p.calls); all > meterRate || one > meterKeyRate {
		return fmt.Errorf("one second had %d calls, and one had %d of one customer", all, one)
	}
	if all, one := peak(p.holds); all > meterConcurrency || one > meterKeyConcurrency {
		return fmt.Errorf("%d attempts ran at a time, and %d of one customer", all, one)
	}
	return nil
}

func meter(p *provider) *actors.Behavior {
	customer := func(m *trialpb.Story) string {
		if m.GetLabel() == "broken" {
			panic("no such customer")
		}
		return m.GetLabel()
	}
	retried := actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts}
	return actors.Define("meter",
		actors.On(meterBegin, func(tx jobTx, m *trialpb.Story) (*trialpb.Nothing, error) {
			for range m.GetParts() {
				meterCall.Go(tx, m, meterDone)
			}
			meterHold.Go(tx, m, meterDone)
			tx.State.Asked += uint64(m.GetParts()) + 1
			meterHold.Go(tx, &trialpb.Story{Label: m.GetLabel(), Millis: 3_600_000}, meterDone, actors.Labeled("endless"))
			return nil, nil
		}),
		actors.On(meterCancel, func(tx jobTx, _ *trialpb.Story) (*trialpb.Nothing, error) {
			meterHold.Cancel(tx, "endless")
			return nil, nil
		}),
		actors.On(meterDone, func(tx jobTx, _ *trialpb.Nothing) (*trialpb.Nothing, error) { tx.State.Done++; return nil, nil }),
		actors.Read(meterAudit, func(v actors.View[*trialpb.Job], _ *trialpb.Nothing) (*trialpb.Job, error) { return v.State, nil }),
		actors.Limit(meterCall, actors.TaskLimit{Rate: meterRate}),
		actors.LimitBy(meterCall, customer, actors.TaskLimit{Rate: meterKeyRate}),
		actors.Limit(meterHold, actors.TaskLimit{Concurrency: meterConcurrency}),
		actors.LimitBy(meterHold, customer, actors.TaskLimit{Concurrency: meterKeyConcurrency}),
		actors.DoWith(meterCall, retried, p.call), actors.DoWith(meterHold, retried, p.hold),
	)
}

// stageLimits works off a backlog of tasks with limits, while nodes fail: mostly the master of partition 0, which
// keeps the limits.
func stageLimits(seed uint64) (Config, func(w *World)) {
	const meters = 30
	p := &provider{}
	return Config{Seed: seed, Partitions: 6, Behaviors: []*actors.Behavior{meter(p)}}, func(w *World) {
		*p = provider{w: w}
		w.Finally("limits hold", func(*Client) error { return p.check() })
		w.Sleep(3 * time.Second)
		c := w.Client()
		customers := []string{"a", "a", "b", "c", "broken"}
		c.Typical()
		for n := range meters {
			story := &trialpb.Story{Label: customers[n%len(customers)], Parts: 10, Millis: uint32(1000 + n%4*3000)}
			for _, command := range []actors.Command[*trialpb.Story, *trialpb.Nothing]{meterBegin, meterCancel} {
				if _, err := command.Call(c.Context(), c, fmt.Sprint(n), story); err != nil {
					w.Fail("%s: %v", command, err)
				}
			}
		}
		for round := range uint64(4) {
			w.Sleep(5 * time.Second)
			node := (max(w.MasterOf(0), 0) + int((seed+round)%3/2)) % w.Nodes()
			disturb(w, node, (seed/3+round)%5)
		}
		deadline := w.Now() + 5*time.Minute
		for n := 0; n < meters; {
			switch job, err := meterAudit.Call(c.Context(), c, fmt.Sprint(n), nil); {
			case err == nil && job.GetDone() == job.GetAsked():
				n++
			case w.Now() > deadline:
				w.Fail("meter %d does not finish its tasks: %v, %v", n, job, err)
				return
			default:
				w.Sleep(time.Second)
			}
		}
	}
}

// disturb injects one of five faults into a node, and ends it.
func disturb(w *World, node int, fault uint64) {
	switch fault {
	case 0:
		w.Crash(node)
		w.Sleep(3 * time.Second)
		w.Start(node)
	case 1:
		w.Isolate(node)
		w.Sleep(14 * time.Second)
		w.Heal()
	case 2:
		w.Pause(node)
		w.Sleep(4 * time.Second)
		w.Resume(node)
	case 3:
		w.Slow(node, 1, 300)
		w.Slow((node+1)%w.Nodes(), 1, 300)
		w.Sleep(4 * time.Second)
		w.Slow(node, 1, 1)
		w.Slow((node+1)%w.Nodes(), 1, 1)
	default:
		for w.Retire(node); w.Running(node); {
			w.Sleep(100 * time.Millisecond)
		}
		w.Start(node)
	}
}

func TestLimitsHoldThroughFaults(t *testing.T) {
	testkit.Slow(t)
	for _, seed := range seeds(t, 3) {
		cfg, body := stageLimits(seed)
		Test(t, cfg, body)
	}
}

// A deploy neither delays a key that is unused, nor lets a used one start early or wait anew.
func TestSlowRateSurvivesRestarts(t *testing.T) {
	testkit.Slow(t)
	const per = 3 * time.Minute
	p := &provider{}
	b := actors.Define("meter",
		actors.On(meterBegin, func(tx jobTx, m *trialpb.Story) (*trialpb.Nothing, error) {
			meterCall.Go(tx, m, meterDone)
			return nil, nil
		}),
		actors.On(meterDone, func(jobTx, *trialpb.Nothing) (*trialpb.Nothing, error) { return nil, nil }),
		actors.LimitBy(meterCall, (*trialpb.Story).GetLabel, actors.TaskLimit{Rate: 1, Per: per}), actors.Do(meterCall, p.call))
	for _, seed := range seeds(t, 2) {
		Test(t, Config{Seed: seed, Partitions: 2, Behaviors: []*actors.Behavior{b}}, func(w *World) {
			*p = provider{w: w}
			c := w.Client()
			c.Typical()
			begin := func(customer string, wantCalls int) {
				w.Sleep(10 * time.Second)
				_, err := meterBegin.Call(c.Context(), c, customer, &trialpb.Story{Label: customer})
				w.Sleep(10 * time.Second)
				if err != nil || len(p.calls) != wantCalls {
					w.Fail("after a task for %s (%v), there were %d calls, want %d", customer, err, len(p.calls), wantCalls)
				}
			}
			begin("a", 1)
			disturb(w, w.MasterOf(0), 0)
			begin("b", 2)
			w.Sleep(per / 2)
			for node := range w.Nodes() {
				w.Crash(node)
			}
			for node := range w.Nodes() {
				w.Start(node)
			}
			begin("c", 3)
			begin("a", 3)
			w.Sleep(time.Minute)
			if len(p.calls) != 4 || p.calls[3].from-p.calls[0].from < per {
				w.Fail("there were %d calls, the last one at %v", len(p.calls), p.calls[len(p.calls)-1].from)
			}
		})
	}
}
