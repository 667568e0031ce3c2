package master

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// waitedAtGate reports whether a transaction has entered a gate after a wait.
func (p *pending) waitedAtGate() bool {
	return slices.Equal(p.GetPayload(), encode(&messages.GateEntered{Waited: true}))
}

func TestGateTakesEachTransactionOnce(t *testing.T) {
	f := newLocalFixture(t)
	ask := func(gate string, id uint64) *pending {
		return f.call(&messages.Call{Question: &messages.Question{Question: &messages.Question_EnterGate{
			EnterGate: &messages.EnterGate{Gate: gate, Id: id},
		}}})
	}
	wantStatuses(t, "0 0 0", ask("g", 1), ask("g", 1), ask("other", 2))
	second := ask("g", 4)
	third := ask("g", 3) // it has the same age
	f.leave(99, 0)
	wantStatuses(t, "waits waits", second, third)
	wantStatuses(t, "0", f.call(&messages.Call{Question: &messages.Question{Question: &messages.Question_LeaveGate{
		LeaveGate: &messages.LeaveGate{Gate: "g", Id: 1},
	}}}))
	wantExactly(t, "waited", second.waitedAtGate(), true)
	f.reset()
	wantStatuses(t, "NOT_MASTER", third)
	wantExactly(t, "gates", len(f.gates.all), 0)
}

func TestStepsOfAGatesWidth(t *testing.T) {
	const width = gateSteps + 10
	for _, c := range []struct{ waiting, conflicts, want int }{
		{0, 0, width},
		{1, 0, width + 1},
		{1, 3, width - 3*conflictSteps},
		{0, 100, gateSteps},
	} {
		f := newLocalFixture(t)
		g := f.gates.get("g")
		g.width = width
		for id := range uint64(1 + c.waiting) {
			f.enter(id, 0)
		}
		f.leave(0, uint32(c.conflicts))
		wantExactly(t, fmt.Sprint(c), g.width, c.want)
	}
}

func TestGateMeasuresStaysAndIntervals(t *testing.T) {
	f := newLocalFixture(t)
	f.enter(1, 0)
	f.now += 10
	f.enter(2, 0)
	f.now += 50
	f.leave(1, 0)
	f.now += 90
	f.leave(2, 0)
	g := f.gates.get("g")
	wantExactly(t, "stay", g.stay.mean, (60+90)/3)
	wantExactly(t, "interval", g.interval.mean, 60/2)

	f.now += int64(gateKept) - 90
	for _, want := range []int{1, 0} {
		f.gates.ticked()
		wantExactly(t, "gates", len(f.gates.all), want)
		f.now++
	}
}

func TestGateWidensBehindAStalledTransaction(t *testing.T) {
	for mean, limit := range map[time.Duration]time.Duration{0: stayMin, gateKept: stayFactor * gateKept} {
		f := newLocalFixture(t)
		f.enter(1, 0)
		next := f.enter(2, 0)
		g := f.gates.get("g")
		g.stay.mean = mean
		f.wait(limit)
		wantStatuses(t, "waits", next)
		f.ticks(1)
		wantStatuses(t, "CONFLICT", next)
		wantExactly(t, "width", g.width, 2*gateSteps)
		wantExactly(t, "applicants", len(g.inside)+len(g.waiting), 0)
	}
}

// One transaction is ahead, and the gate admits one every ten seconds.
func TestGateRefusesTransactionsThatWouldBeLate(t *testing.T) {
	for waitMs, refusedAfter := range map[uint32]time.Duration{
		800:    100 * time.Millisecond, // an eighth of its time
		9999:   refusalPause,
		10_000: 2*time.Second + 1, // it was expected in time, and gets a fifth more
	} {
		f := newLocalFixture(t)
		f.enter(1, 0)
		g := f.gates.get("g")
		g.stay.mean, g.interval.mean = time.Hour, 10*time.Second
		ahead := f.enter(2, 0)
		p := f.enter(3, waitMs)
		for _, step := range []time.Duration{0, refusedAfter - 1, 1} {
			wantStatuses(t, "waits", p)
			f.now += int64(step)
			f.gates.ticked()
		}
		wantStatuses(t, "waits OVERLOADED", ahead, p)
		wantExactly(t, "waiting", len(g.waiting), 1)
	}
}

func TestVisitorsOfAllGatesGoToTheNextMaster(t *testing.T) {
	f := newLocalFixture(t)
	f.gates.get("other")
	calls := []*pending{f.enter(1, 0), f.enter(2, 0), f.enter(2, 0), f.enter(3, 0)}
	wantExactly(t, "applicants that wait", len(f.gates.get("g").waiting), 2)
	f.reset()
	wantStatuses(t, "0 NOT_MASTER NOT_MASTER NOT_MASTER", calls...)
}

func TestGateExpectsAnIntervalForEachVisitorAhead(t *testing.T) {
	f := newLocalFixture(t)
	f.enter(1, 0)
	g := f.gates.get("g")
	g.stay.mean, g.interval.mean = time.Hour, 10*time.Second
	calls := []*pending{f.enter(2, 15_000), f.enter(3, 15_000), f.enter(4, 15_000)}
	f.wait(refusalPause)
	wantStatuses(t, "waits waits OVERLOADED", calls...)
}

func TestLaterEntryDoesNotHideAStalledTransaction(t *testing.T) {
	f := newLocalFixture(t)
	g := f.gates.get("g")
	g.width = 2 * gateSteps
	f.enter(1, 0)
	f.wait(stayMin)
	f.enter(2, 0)
	f.now++
	f.gates.ticked()
	wantExactly(t, "applicants", len(g.inside), 1)
	wantExactly(t, "the one that stays", g.inside[0].ask.GetId(), 2)
}
