package master

import (
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func eraseOf(key string) *messages.Call {
	return &messages.Call{Kind: "counter", Key: key, Delete: true, Method: protocol.EraseMethod}
}

func TestSendsBeyondTheirMemoryArriveOnce(t *testing.T) {
	const oneStream = 3 << 10
	rapid.Check(t, func(t *rapid.T) {
		limit := rapid.IntRange(1, 16<<10).Draw(t, "limit")
		f := newFixture(t, shared.Limits{SendBytes: limit, ScanRows: 3, TellTicks: 1})
		f.env.Cfg.Table = func() *messages.Table { // each master then leaves a gap in the numbers
			return &messages.Table{Upgrade: &messages.Upgrade{Finalized: ring.Level5, FromStart: true}}
		}
		sent := int64(0)
		t.Repeat(map[string]func(*rapid.T){
			"send": func(t *rapid.T) {
				for sender := range rapid.IntRange(1, 20).Draw(t, "senders") {
					f.call(command(strconv.Itoa(sender), "Pass", 1, 0))
					sent++
				}
			},
			"deliver": func(t *rapid.T) {
				for n := rapid.IntRange(1, 20).Draw(t, "sends"); n > 0 && len(f.inNetwork) > 0; n-- {
					f.deliverNext()
				}
			},
			"flush":    func(*rapid.T) { f.flush() },
			"tick":     func(*rapid.T) { f.ticks(1) },
			"failover": func(*rapid.T) { f.failOver() },
			"": func(t *rapid.T) {
				if bytes := f.env.Sends.Load(); bytes > limit+oneStream {
					t.Fatalf("the sends take %d bytes", bytes)
				}
			},
		})
		for i := 0; i < 1000 && !f.outbox.Idle(); i++ {
			f.deliverAll()
			f.ticks(1)
		}
		got, waiting := f.call(getOf("receiver")).value(), f.outbox.Waiting(actors.ActorID{Kind: "counter", Key: "0"})
		if got != sent || waiting != 0 || f.env.Sends.Load() != 0 {
			t.Fatalf("%d of %d sends arrived; %d still wait, and %d bytes count", got, sent, waiting, f.env.Sends.Load())
		}
	})
}

func TestSendsOnDiskStillCount(t *testing.T) {
	f := newLimitedTransactionFixture(t, shared.Limits{SendBytes: 1, SendsWaiting: 3})
	for _, sender := range []string{"a", "a", "a", "b"} {
		f.call(command(sender, "Pass", 1, 0))
	}
	f.flush()
	if got := f.call(command("a", "Pass", 1, 0)); got.GetCode() != messages.Code_CODE_OVERLOADED {
		t.Errorf("a sender at its limit got %v", got.Reply)
	}
	f.ticks(int(overdueAfter/f.env.Cfg.Limits.Tick) + 1)
	if got := f.backlog().GetStalledSends(); got != 4 {
		t.Errorf("%d sends are stalled, want 4", got)
	}
	f.call(eraseOf("b"))
	if got := f.state.Erasures(f.state.Partitions()[0]).GetSends(); len(got) != 1 || got[0].GetSequence() != 4 {
		t.Errorf("the erasure waits for %v, want send 4", got)
	}
}
