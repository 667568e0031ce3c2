package sim

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/workflows"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

type luggage = *wrapperspb.BytesValue

// A trip has every type of step. It books at the desk that has its ID, and its child is a leg.
var (
	trip      = workflow.New[number, number]("trip")
	tripNudge = workflow.NewSignal[number]("trip", "Nudge")
	tripTask  = actors.NewTask[number, number]("trip", "Work")
	tripStow  = actors.NewTask[luggage, luggage]("trip", "Stow")
	leg       = workflow.New[number, number]("leg")

	deskBook   = actors.NewCommand[number, number]("desk", "Book")
	deskUnbook = actors.NewCommand[number, number]("desk", "Unbook")
	deskAudit  = actors.NewQuery[*trialpb.Nothing, *trialpb.Ledger]("desk", "Audit")
)

// The bits of a trip's input.
const (
	tripCancelsLeg = 1 << iota
	tripCommits
	tripFails
	tripContinues
	tripMaps
	tripHasLoser
	tripIsLong
	tripPlans
)

// tripCode is a release of the trip's function.
type tripCode struct {
	// payment is the name of the second step.
	payment string
	panics  bool
}

func (code tripCode) run(r *workflow.Run, in number) (number, error) {
	if in.GetValue() < 0 { // rounds that never wait take several turns
		return trip.Continue(r, wrapperspb.Int64(max(in.GetValue(), -4)+1))
	}
	has := func(bit int64) bool { return in.GetValue()&bit != 0 }
	ticket := func() number { return wrapperspb.Int64(r.Rand().Int64()) }
	seat := ticket()
	if _, err := workflow.Call(r, "book", deskBook, r.ID(), seat, workflow.UndoCall(deskUnbook, r.ID(), seat)).Get(); err != nil {
		return nil, err
	}
	paid, err := workflow.Call(r, code.payment, deskBook, r.ID(), ticket()).Get()
	if err != nil {
		return nil, err
	}
	r.Compensate("refund", workflow.UndoTask(tripTask, paid))
	pack := workflow.Task(r, "pack", tripTask, ticket(), workflow.UndoTask(tripTask, seat))
	route := workflow.Task(r, "route", tripTask, ticket())
	if code.panics {
		panic("a bad release")
	}
	if err := workflow.All(r, pack, route); err != nil {
		return nil, err
	}
	if has(tripIsLong) {
		lengthen(r)
	}
	if has(tripMaps) {
		if err := tour(r, ticket); err != nil {
			return nil, err
		}
	}
	if has(tripHasLoser) {
		upgrade := workflow.Task(r, "upgrade", tripTask, ticket(), workflow.UndoCall(deskUnbook, r.ID(), ticket()))
		workflow.First(r, "offer", upgrade, r.Timer("boarding", 200*time.Millisecond))
	}
	child := workflow.Child(r, "leg", leg, fmt.Sprint(r.ID(), ".", r.Round()), in, workflow.UndoCall(deskUnbook, r.ID(), paid))
	if workflow.First(r, "race", child, tripNudge.Next(r, "hurry"), r.Timer("patience", 2*time.Second)) != 0 && has(tripCancelsLeg) {
		child.Cancel()
		_, _ = child.Get() // it may complete all the same
	}
	if has(tripCommits) {
		r.Commit("departed")
	}
	nudge, _ := tripNudge.Receive(r, "nudge", time.Second)
	if _, err := workflow.Query(r, "audit", deskAudit, r.ID(), nil).Get(); err != nil {
		return nil, err
	}
	switch {
	case has(tripContinues):
		return trip.Continue(r, wrapperspb.Int64(in.GetValue()&^tripContinues))
	case has(tripFails):
		return nil, actors.Reject("called_off", "the trip was called off")
	}
	return nudge, nil
}

// lengthen makes the journal long, in its steps or in its bytes. The function then stays suspended between turns.
func lengthen(r *workflow.Run) {
	stow := func(name string, size int) *workflow.Future[luggage] {
		return workflow.Task(r, name, tripStow, wrapperspb.Bytes(make([]byte, size)))
	}
	switch n := r.Rand().IntN(16); {
	case n == 0: // one turn does not load all rows
		_ = workflow.All(r, stow("trunk", 550<<10), stow("crate", 550<<10))
	case n < 4: // one turn does not replay all reads
		bag := stow("bag", 32<<10)
		for range 40 {
			_, _ = bag.Get()
		}
	default:
		for i := range 32 {
			r.Sleep(fmt.Sprint("stop ", i), 0)
		}
	}
}

// tour is a map. It fails if an item has the result of another one.
func tour(r *workflow.Run, ticket func() number) error {
	var sights []number
	for range r.Rand().IntN(6) {
		sights = append(sights, ticket())
	}
	options := []workflow.StepOption{workflow.Concurrency(2), workflow.UndoTask(tripTask, ticket())}
	if r.Rand().IntN(2) == 0 {
		options = append(options, workflow.CollectErrors())
	}
	results, err := workflow.Map(r, "tour", tripTask, sights, options...)
	for i, result := range results {
		if result != nil && result.GetValue()/taskResults != sights[i].GetValue()/taskResults {
			return actors.Reject(codeMixedUp, "item %d has another item's result", i)
		}
	}
	if results != nil {
		return nil
	}
	return err
}

const codeMixedUp = "mixed_up"

func runLeg(r *workflow.Run, in number) (number, error) {
	seat := wrapperspb.Int64(r.Rand().Int64())
	if _, err := workflow.Call(r, "book", deskBook, r.ID(), seat, workflow.UndoCall(deskUnbook, r.ID(), seat)).Get(); err != nil {
		return nil, err
	}
	r.Sleep("travel", time.Duration(r.Rand().Int64N(int64(4*time.Second))))
	return in, nil
}

// taskResults is the number of results that a task can have for one request.
const taskResults = 1024

// tripTaskAttempt takes a while, fails now and then, and has another result each time. A few attempts ignore their end.
func tripTaskAttempt(ctx context.Context, m number) (number, error) {
	c := actors.RunningTask(ctx).Client.(*taskClient)
	rng := c.env.fleet.Random.Tasks
	// Two such attempts in a row would outlast pendingTime, so none starts once the run drains.
	if rng.IntN(64) == 0 && !c.env.draining {
		_ = Sleep(context.WithoutCancel(ctx), virtual.Between(rng, 0, 2*time.Minute)) // nothing ends it
	}
	if err := Sleep(ctx, virtual.Between(rng, 0, 500*time.Millisecond)); err != nil {
		return nil, err
	}
	if rng.IntN(4) == 0 {
		return nil, errors.New("no luck")
	}
	return wrapperspb.Int64(m.GetValue()/taskResults*taskResults + rng.Int64N(taskResults)), nil
}

// desk counts the bookings of each ticket. It rejects some, and some of their compensations.
func desk() *actors.Behavior {
	type deskTx = *actors.Tx[*trialpb.Ledger]
	return actors.Define("desk",
		actors.On(deskBook, func(tx deskTx, m number) (number, error) {
			if tx.Rand().IntN(16) == 0 {
				return nil, actors.Reject("full", "no seat is left")
			}
			if tx.State.Count == nil {
				tx.State.Count = map[string]uint64{}
			}
			tx.State.Count[fmt.Sprint(m.GetValue())]++
			return m, nil
		}),
		actors.On(deskUnbook, func(tx deskTx, m number) (number, error) {
			if tx.Rand().IntN(4) == 0 {
				return nil, actors.Reject("closed", "try again")
			}
			return m, nil
		}),
		actors.Read(deskAudit, func(v actors.View[*trialpb.Ledger], _ *trialpb.Nothing) (*trialpb.Ledger, error) { return v.State, nil }),
	)
}

var soundTrip = tripCode{payment: "pay"}

// trips is a program whose new runs have a version, and whose runs of version 1 have some code.
func trips(version uint32, first tripCode) []*actors.Behavior {
	options := []actors.Option{
		workflow.Accept(tripNudge), workflow.Deadline(30 * time.Second), workflow.Version(version),
		actors.DoWith(tripTask, actors.TaskPolicy{MaxAttempts: 2, Backoff: 200 * time.Millisecond}, tripTaskAttempt),
		actors.Do(tripStow, func(_ context.Context, m luggage) (luggage, error) { return m, nil }),
	}
	current := first
	if version > 1 {
		current = soundTrip
		options = append(options, workflow.KeepVersion(1, first.run))
	}
	return []*actors.Behavior{
		workflow.Define(trip, current.run, options...), workflow.Define(leg, runLeg, workflow.Retention(time.Minute)), desk(),
	}
}

// traveling starts trips and disturbs them. The history records each outcome.
func traveling(c *Client) {
	ctx := c.Context()
	for n := 0; c.Running(); n++ {
		id := fmt.Sprint("t", c.Index(), ".", n)
		in := wrapperspb.Int64(c.rng.Int64N(tripPlans+tripPlans/4) - tripPlans/4)
		_, _ = trip.Start(ctx, c, id, in)
		for range c.rng.IntN(6) {
			c.Sleep(virtual.Between(c.rng, 0, 1500*time.Millisecond))
			switch c.rng.IntN(10) {
			case 0:
				_, _ = trip.Start(ctx, c, id, in)
			case 1:
				_, _ = trip.Cancel(ctx, c, id, &runpb.CancelRequest{Force: c.rng.IntN(3) == 0})
			case 2, 3:
				_, _ = trip.Retry(ctx, c, id,
					&runpb.RetryRequest{Step: []string{"", "pack", "route"}[c.rng.IntN(3)], Skip: c.rng.IntN(3) == 0})
			case 4:
				_, _ = trip.Timeline(ctx, c, id)
			default:
				_, _ = tripNudge.Call(ctx, c, id, wrapperspb.Int64(c.rng.Int64N(1000)))
			}
		}
		c.Think()
	}
}

// tripsEnded checks that all runs have ended. The deadline also ends those that only the release with the renamed step fits.
func tripsEnded(w *World) func(c *Client) error {
	return func(c *Client) error {
		for _, flow := range []workflow.Workflow[number, number]{trip, leg} {
			for _, id := range w.actorsOf(flow.Kind()) {
				info, err := flow.Status(c.Context(), c, id)
				if actors.RejectionOf(err).GetCode() != workflow.CodeNoRun && !info.GetEnded() {
					return errors.Join(fmt.Errorf("%s/%s has not ended: {%v}", flow, id, info), err)
				}
				if info.GetFailure().GetCode() == codeMixedUp {
					return fmt.Errorf("%s/%s: %s", flow, id, info.GetFailure().GetMessage())
				}
			}
		}
		return nil
	}
}

// onlyLosersUndone checks the compensations of completed trips. Package workflows can't tell all losers from the journal.
func onlyLosersUndone(w *World) func(c *Client) error {
	return func(*Client) error {
		for _, id := range w.actorsOf(trip.Kind()) {
			stored := w.committed.Stored(actors.ActorID{Kind: trip.Kind(), Key: id})
			if workflows.State(stored).GetInfo().GetStatus() != workflow.StatusCompleted {
				continue
			}
			steps := map[string]*runpb.Step{}
			for _, s := range workflows.Journal(stored) {
				steps[s.GetName()] = s
				if undone := s.GetCompensates(); undone != "" && undone != "upgrade" && undone != "leg" {
					return fmt.Errorf("trip/%s has completed, and has reverted %q", id, undone)
				}
			}
			lost := steps["offer"].GetWinner() == "boarding" && steps["departed"] == nil
			if undone := steps["undo upgrade"] != nil; undone != lost {
				return fmt.Errorf("trip/%s has completed; its upgrade is a loser: %t, and is reverted: %t", id, lost, undone)
			}
		}
		return nil
	}
}

func bookedOnce(w *World) func(c *Client) error {
	return func(c *Client) error {
		for _, key := range w.actorsOf("desk") {
			s, err := deskAudit.Call(c.Context(), c, key, nil)
			if err != nil {
				return err
			}
			for _, n := range s.GetCount() {
				if n > 1 {
					return fmt.Errorf("desk/%s has booked a ticket twice", key)
				}
			}
		}
		return nil
	}
}

func workflowsTrial() trial {
	return trial{
		name: "workflows", behaviors: func() []*actors.Behavior { return trips(1, soundTrip) },
		clients: []func(c *Client){traveling},
		finally: finals{"every run ends": tripsEnded, "a call takes effect once": bookedOnce, "only losers are undone": onlyLosersUndone},
		states: []string{
			"a compensation of a run was retried", "a run completed after its cancellation or deadline",
			"a run got the end of a step that was not open", "a run kept signals for its next round",
			"a long replay was divided", "a run gave up a task that did not stop",
		},
	}
}

// parkingTrial restarts nodes with releases that rename a step, panic or lack a version. After the
// faults, all nodes get one that fits.
func parkingTrial() trial {
	return trial{
		name: "parking", behaviors: func() []*actors.Behavior { return trips(2, soundTrip) },
		clientsOf: func(w *World) []func(c *Client) {
			w.cfg.parks = true
			return []func(c *Client){w.switchingTrips, traveling, traveling, traveling, traveling, traveling}
		},
		finally: finals{"every run ends": tripsEnded, "a renamed step does not run again": bookedOnce},
		then: func(w *World) {
			w.faults.Stop()
			w.restartWith(trips(2, soundTrip))
		},
		states: []string{
			"a run continued after it was parked", "a run got the end of a step while it was parked",
			"a run was parked after it had started a step", "a run was parked after its cancellation or deadline",
			"a run ended after its deadline without its function",
		},
	}
}

func (w *World) switchingTrips(c *Client) {
	releases := [][]*actors.Behavior{
		trips(1, soundTrip), trips(1, soundTrip), trips(2, soundTrip),
		trips(1, tripCode{payment: "charge"}), trips(1, tripCode{payment: "pay", panics: true}),
	}
	w.deploy(releases[0])
	for c.Sleep(5 * time.Second); !w.faults.Over(); c.Sleep(virtual.Between(c.rng, time.Second, 6*time.Second)) {
		w.deploy(releases[c.rng.IntN(len(releases))])
		if node := c.rng.IntN(len(w.fleet.Hosts)); w.Running(node) {
			w.Crash(node)
			w.Start(node)
		}
	}
}
