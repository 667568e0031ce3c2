package master

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// offer starts a command for each of some new actors. Those that have room share one entry.
func (f *fixture) offer(count int, timeout time.Duration) (calls []*pending) {
	for i := range count {
		calls = append(calls, f.send(withTimeout(command(fmt.Sprint(f.now, "-", f.ledger.pending, "-", i), "Add", 1, 0), timeout)))
	}
	f.passes()
	return calls
}

// commitAfter commits the entries that are held now, after a time.
func (f *fixture) commitAfter(d time.Duration) {
	f.wait(d)
	for _, data := range f.log.entries[f.state.Applied:] {
		f.state.Applied++
		f.state.Add(f.env.Term, data, nil)
		f.Committed(f.state.Applied, f.env.Term)
	}
	f.endPasses()
}

// endPasses lets the master admit all that fits into its window.
func (f *fixture) endPasses() {
	for range 2 * passesPerWindow {
		f.env.Throttle.PassEnded(0)
		f.passes()
	}
}

func TestExcessWaitsForRoomAndIsRefusedThere(t *testing.T) {
	f := newLocalFixture(t)
	f.log.holdEntries = true
	admitted := f.offer(windowStart, time.Second)
	excess := f.offer(1, time.Second)[0]
	patient := f.offer(1, time.Minute)[0]
	send := f.call(sentByCounter("s", command("a", "Add", 1, 0)))
	wantExactly(t, "waiting calls", len(f.ledger.congestion.waiting), 2)
	wantExactly(t, "requests that delay a transfer", f.Pending(), windowStart+1)
	f.wait(450 * time.Millisecond)
	wantStatuses(t, "waits", excess)
	f.ticks(1)
	wantStatuses(t, "OVERLOADED waits", excess, patient)
	wantExactly(t, "bottleneck", excess.GetBottleneck(), messages.Bottleneck_BOTTLENECK_MASTER)
	parts := f.state.Partitions()
	wantExactly(t, "first partition", excess.GetFirstPartition(), parts[0].Number)
	wantExactly(t, "last partition", excess.GetLastPartition(), parts[len(parts)-1].Number)

	// The queue has not drained, so a further call waits less.
	next := f.offer(1, time.Second)[0]
	f.wait(time.Second / excessShare)
	wantStatuses(t, "OVERLOADED", next)
	f.log.holdEntries = false
	f.passes()
	wantStatuses(t, "1 1 1", admitted[0], patient, send)
	wantExactly(t, "calls in progress", f.ledger.congestion.inProgress, 0)
}

// Callers that each wait for their reply keep a queue standing, and all of them are served in time.
func TestStandingQueueRefusesOnlyOnceItIsTooLong(t *testing.T) {
	f := newLocalFixture(t)
	f.log.holdEntries = true
	f.offer(windowStart+1, time.Minute)
	f.wait(time.Second)
	queued := f.offer(1, time.Second)[0]
	f.wait(300 * time.Millisecond)
	wantStatuses(t, "waits", queued)
	f.ticks(1)
	wantStatuses(t, "OVERLOADED", queued)
}

// A client that holds calls back lets the queue drain now and then.
func TestExcessOutlastsAnEmptyQueueForAWhile(t *testing.T) {
	for pause, want := range map[time.Duration]string{time.Second: "OVERLOADED", excessKept: "waits"} {
		f := newLocalFixture(t)
		f.log.holdEntries = true
		f.offer(windowStart, time.Hour)
		refused := f.offer(1, time.Second)[0]
		f.wait(time.Second/burstShare + pause)
		wantStatuses(t, "OVERLOADED", refused)
		f.offer(1, time.Hour)
		f.wait(time.Second / burstShare)
		queued := f.offer(1, time.Second)[0]
		f.wait(time.Second / 4)
		wantStatuses(t, want, queued)
	}
}

func TestCallsThatWaitForRoomKeepTheirOrderAndRunOnce(t *testing.T) {
	f := newLocalFixture(t)
	f.log.holdEntries = true
	f.offer(windowStart, time.Second)
	calls := []*pending{
		f.call(command("a", "Add", 1, 1)), f.call(command("a", "Add", 1, 1)),
		f.call(&messages.Call{Kind: "counter", Key: "a", Delete: true}), f.call(command("a", "Add", 10, 2)), f.call(getOf("a")),
	}
	f.log.holdEntries = false
	f.endPasses()
	wantStatuses(t, "1 1 0 10 10", calls...)
}

func TestCallsThatWaitForRoomGoToTheNextMaster(t *testing.T) {
	f := newLocalFixture(t)
	f.log.holdEntries = true
	calls := f.offer(windowStart+1, time.Second)
	f.mode.Set(shared.BlockTransferring, true)
	f.commitAfter(0)
	wantStatuses(t, "1 waits", calls[windowStart-1:]...)
	wantExactly(t, "requests that delay the transfer", f.Pending(), 0)
	f.End()
	wantStatuses(t, "NOT_MASTER", calls[windowStart])
}

func TestWindowFollowsTheTimeOfCalls(t *testing.T) {
	for took, want := range map[time.Duration]float64{
		100 * time.Millisecond: 2 * windowStart,
		200 * time.Millisecond: windowStart + windowStart/8,
		400 * time.Millisecond: windowStart * 250 / 400, // once, although all calls were slow
	} {
		f := newLocalFixture(t)
		f.log.holdEntries = true
		f.offer(windowStart, time.Second)
		f.offer(1, time.Minute)
		f.commitAfter(took)
		wantExactly(t, fmt.Sprint("window after ", took), f.ledger.congestion.window, want)
	}
}

// With distant replicas, no window makes a call quick.
func TestWindowGrowsDespiteSlowCommitsOfAnIdleMaster(t *testing.T) {
	f := newLocalFixture(t)
	f.log.holdEntries = true
	c := &f.ledger.congestion
	for range 60 {
		f.offer(int(c.window), time.Second)
		f.commitAfter(300 * time.Millisecond)
	}
	if c.window < 3*windowMin {
		t.Errorf("the window is %.0f, want one far above its minimum", c.window)
	}
}

func TestSlowActorLeavesRoomForOthers(t *testing.T) {
	for name, call := range map[string]func(key string) *messages.Call{
		"commands":     func(string) *messages.Call { return command("c1", "Add", 1, 0) },
		"transactions": func(key string) *messages.Call { return planOf(planStart.Name(), key+": c1") },
		"local":        func(key string) *messages.Call { return planOf(planStart.Name(), "d"+key+": c1") },
	} {
		t.Run(name, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			finish := g.of("c1").occupy("c1")
			defer finish()
			for i := range windowStart {
				g.call(withTimeout(call(fmt.Sprint("a", i)), time.Minute))
			}
			g.wait(briefTime + 50*time.Millisecond)
			for _, key := range []string{"b1", "d1"} {
				wantExactly(t, key, g.call(withTimeout(command(key, "Add", 1, 0), time.Second)).value(), 1)
			}
		})
	}
}
