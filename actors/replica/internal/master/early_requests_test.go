package master

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// newLoadingFixture returns a master whose first entry is not committed.
func newLoadingFixture(t *testing.T, limits shared.Limits) *fixture {
	f := newFixture(t, limits)
	f.End()
	f.log.holdEntries = true
	f.elect()
	return f
}

// finishLoading commits that entry, without waking the master.
func (f *fixture) finishLoading() {
	f.log.holdEntries = false
	f.state.Applied++
	f.Committed(f.state.Applied, f.env.Term)
}

func commandOfBytes(size int) *messages.Call {
	c := command("x", "Add", 0, 0)
	c.Payload = make([]byte, size)
	return c
}

func TestEarlyRequestsRunInOrder(t *testing.T) {
	for _, followed := range []bool{false, true} {
		f := newLoadingFixture(t, shared.Limits{})
		first := f.call(command("x", "Add", 1, 1))
		second := f.call(command("x", "Add", 10, 2))
		f.ticks(earlyTicks - 1)
		if first.Reply != nil || f.Idle() || f.Pending() != 0 {
			t.Fatalf("got %v, idle: %v, %d pending; want a request that waits, and delays no transfer", first, f.Idle(), f.Pending())
		}
		f.finishLoading()
		if followed {
			f.send(command("x", "Add", 100, 3))
		}
		f.passes()
		if first.value() != 1 || second.value() != 11 {
			t.Errorf("followed: %v; got %v and %v, want 1 and 11", followed, first, second)
		}
	}
}

func TestEarlyRequestsAreRedirected(t *testing.T) {
	for name, event := range map[string]func(*fixture){
		"slow load":    func(f *fixture) { f.ticks(earlyTicks - 1) },
		"end of term":  (*fixture).End,
		"damaged rows": (*fixture).awaitRepair,
		"transfer":     func(f *fixture) { f.mode.Set(shared.BlockTransferring, true) },
		"no majority":  func(f *fixture) { *f.mode = *shared.NewMode(func() bool { return false }) },
	} {
		f := newLoadingFixture(t, shared.Limits{})
		early := f.call(commandOfBytes(largeRequest))
		event(f)
		if !f.mode.Is(shared.BlockEnded) {
			f.ticks(1)
		}
		if early.GetCode() != messages.Code_CODE_NOT_MASTER || early.GetTerm() != f.env.Term || early.GetPartition() != 1 {
			t.Errorf("%s: got %v, want a redirect", name, early)
		}
		if late := f.send(getOf("x")); late.GetCode() != messages.Code_CODE_NOT_MASTER || f.env.LargeRequests.Load() != 0 {
			t.Errorf("%s: a later request got %v, and %d bytes are counted", name, late, f.env.LargeRequests.Load())
		}
	}
}

func TestEarlyRequestIsRefusedBeforeItsDeadline(t *testing.T) {
	f := newLoadingFixture(t, shared.Limits{})
	c := commandOfBytes(largeRequest)
	c.TimeoutMs = uint32((refusalTicks + 2) * f.env.Cfg.Limits.Tick.Milliseconds())
	hasty := f.call(c)
	patient := f.call(getOf("x"))
	f.ticks(1)
	if hasty.Reply != nil {
		t.Fatalf("got %v too early", hasty)
	}
	f.ticks(1)
	if hasty.GetCode() != messages.Code_CODE_NOT_MASTER || patient.Reply != nil || f.env.LargeRequests.Load() != 0 {
		t.Errorf("got %v and %v, with %d bytes; want only the first redirected", hasty, patient, f.env.LargeRequests.Load())
	}
}

func TestEarlyRequestsAreLimited(t *testing.T) {
	f := newLoadingFixture(t, shared.Limits{QueuedRequests: 2})
	f.env.LargeRequests.Add(requestBytesMax(f.env) - largeRequest)
	stale := getOf("x")
	stale.MaxLagMs = 1000
	f.send(stale) // takes no room
	for i, c := range []struct {
		bytes int
		waits bool
	}{{largeRequest, true}, {largeRequest, false}, {0, true}, {0, false}} {
		got := f.send(commandOfBytes(c.bytes))
		if (got.Reply == nil) != c.waits || (!c.waits && got.GetCode() != messages.Code_CODE_NOT_MASTER) {
			t.Errorf("request %d got %v; want it to wait: %v", i, got, c.waits)
		}
	}
}

func TestEarlyRequestWaitsForAPauseAndKeepsItsDeadline(t *testing.T) {
	f := newLoadingFixture(t, shared.Limits{})
	f.env.LargeRequests.Add(requestBytesMax(f.env) + 1) // a small request needs none of that memory
	got := &pending{}
	deadline := f.now + int64(time.Minute)
	req := &call.Request{Call: command("x", "Add", 1, 0), Deadline: deadline, Done: func(r *messages.Reply) { got.Reply = r }}
	f.Request(req)
	wantExactly(t, "deadline", req.Deadline, deadline)
	f.finishLoading()
	f.Hold(1, "id", 0, func(*messages.HeldPartition, *rows.View) {})
	f.passes()
	wantStatuses(t, "waits", got)
	f.backups.endPause("")
	f.passes()
	wantStatuses(t, "1", got)
}
