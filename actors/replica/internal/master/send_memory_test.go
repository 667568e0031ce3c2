package master

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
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
		got := f.call(getOf("receiver")).value()
		waiting := f.outbox.Waiting(actors.ActorID{Kind: "counter", Key: "0"})
		if got != sent || waiting != 0 || !onlyNumbers(f.env.Sends.Load(), int(min(sent, 1))) {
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

var scatter = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("hub", "Scatter")

// hub is a master whose one actor sends to many partitions. The key of a receiver is the number of its partition.
type hub struct {
	*fixture
	receivers int
	// arrived lists the values that each receiver has taken, without repetitions. gaveUp holds the receivers whose sends gave up.
	arrived map[string][]int64
	gaveUp  map[string]bool
	sent    int64
}

func newHub(t rapid.TB, limit, receivers int, options ...actors.SendOption) *hub {
	h := &hub{receivers: receivers, arrived: map[string][]int64{}, gaveUp: map[string]bool{}}
	h.fixture = newFixture(t, shared.Limits{SendBytes: limit, TellTicks: 1, SendFailures: 3})
	h.env.Cfg.Table = func() *messages.Table {
		return &messages.Table{Upgrade: &messages.Upgrade{Finalized: ring.Level5, FromStart: true}}
	}
	h.env.Cfg.PartitionOf = func(_, key string) uint64 {
		partition, _ := strconv.ParseUint(key, 10, 64)
		return max(partition, 1)
	}
	h.env.Cfg.Behaviors["hub"] = actors.Define("hub",
		actors.On(scatter, func(tx *actors.Tx[*counterpb.Counter], m *counterpb.AddRequest) (*counterpb.Count, error) {
			for i := range receivers {
				add.Send(tx, strconv.Itoa(i+2), m, options...)
			}
			return &counterpb.Count{}, nil
		}))
	h.host = NewHost(h.env.Node)
	h.failOver()
	return h
}

func (h *hub) scatter() {
	c := command("hub", "Scatter", h.sent, 0)
	c.Kind = "hub"
	if reply := h.call(c); reply.GetCode() != messages.Code_CODE_OK {
		h.t.Fatalf("scatter: %v", reply.Reply)
	}
	h.sent++
}

// answer answers the sends in the network, as their receivers would. The sends to other receivers than the healthy ones fail.
func (h *hub) answer(healthy func(key string) bool) {
	requests := h.inNetwork
	h.inNetwork = nil
	for _, req := range requests {
		key := req.Call.GetKey()
		m, code := &counterpb.AddRequest{}, messages.Code_CODE_OK
		if err := proto.Unmarshal(req.Call.GetPayload(), m); err != nil {
			h.t.Fatal(err)
		}
		next := int64(len(h.arrived[key]))
		switch d := req.Call.GetCause().GetDelivery(); {
		case d.GetGiveUp() != "":
			h.gaveUp[key], code = true, messages.Code_CODE_REJECTED
		case !healthy(key):
			code = messages.Code_CODE_FAILED
		case m.GetDelta() > next && d.GetAfter() != 0:
			code = messages.Code_CODE_TOO_EARLY
		case m.GetDelta() >= next:
			h.arrived[key] = append(h.arrived[key], m.GetDelta())
		}
		req.Done(&messages.Reply{Code: code})
	}
	h.passes()
}

// until answers sends and lets time pass until a condition holds.
func (h *hub) until(healthy func(key string) bool, holds func() bool) {
	for ticks := 0; !holds(); ticks++ {
		if ticks > 20_000 {
			h.t.Fatalf("%d sends still wait", h.outbox.Count())
		}
		h.answer(healthy)
		h.ticks(1)
	}
}

func allHealthy(string) bool { return true }

func TestFailingStreamsBeyondTheirMemoryBlockNoOthers(t *testing.T) {
	const (
		limit     = 256 << 10
		receivers = 500
		perPair   = 416
		last      = "501"
	)
	h := newHub(t, limit, receivers)
	h.scatter()
	h.flush()
	h.scatter()
	most := 0
	h.until(func(key string) bool { return key == last }, func() bool {
		most = max(most, h.env.Sends.Load())
		return len(h.arrived[last]) == 2 && h.env.Tick > uint64(overdueAfter/h.env.Cfg.Limits.Tick)+1
	})
	if most > 2*limit+receivers*perPair {
		t.Errorf("the sends took %d bytes", most)
	}
	if got := h.backlog().GetStalledSends(); got != 2*(receivers-1) {
		t.Errorf("%d sends are stalled, want %d", got, 2*(receivers-1))
	}
	h.until(allHealthy, h.outbox.Idle)
}

func TestSendsWithoutMemoryGiveUp(t *testing.T) {
	const receivers = 10
	h := newHub(t, 1, receivers, actors.IfRejected(scatter, &counterpb.AddRequest{}))
	h.scatter()
	first := h.inNetwork[0] // it keeps the memory
	h.inNetwork = h.inNetwork[1:]
	h.until(func(string) bool { return false }, func() bool { return len(h.gaveUp) == receivers-1 })
	if h.gaveUp[first.Call.GetKey()] {
		t.Error("the unanswered send gave up")
	}
}

func TestStreamsBeyondTheirMemoryKeepTheirOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := newHub(t, rapid.IntRange(1, 16<<10).Draw(t, "limit"), 6)
		t.Repeat(map[string]func(*rapid.T){
			"send": func(*rapid.T) { h.scatter() },
			"answer": func(t *rapid.T) {
				from := strconv.Itoa(rapid.IntRange(2, 8).Draw(t, "first healthy receiver"))
				h.answer(func(key string) bool { return key >= from })
			},
			"flush":    func(*rapid.T) { h.flush() },
			"tick":     func(*rapid.T) { h.ticks(2) },
			"failover": func(*rapid.T) { h.failOver() },
		})
		h.until(allHealthy, h.outbox.Idle)
		for i := range h.receivers {
			if got := h.arrived[strconv.Itoa(i+2)]; int64(len(got)) != h.sent || !slices.IsSorted(got) {
				t.Fatalf("receiver %d took %v of %d sends", i+2, got, h.sent)
			}
		}
		waiting := h.outbox.Waiting(actors.ActorID{Kind: "hub", Key: "hub"})
		if bytes := h.env.Sends.Load(); waiting != 0 || !onlyNumbers(bytes, int(min(h.sent, 1))*h.receivers) {
			t.Fatalf("%d sends still wait, and %d bytes count", waiting, bytes)
		}
	})
}

// onlyNumbers reports whether some bytes are those of the numbers of streams. A master need not know the numbers of all.
func onlyNumbers(bytes, streams int) bool {
	const numbersBytes = 64
	return bytes >= 0 && bytes <= streams*numbersBytes && bytes%numbersBytes == 0
}

func TestInspectionMentionsTheSendsOfAnActorWithoutState(t *testing.T) {
	h := newHub(t, 1<<20, 2)
	h.scatter()
	read := &messages.Question{Question: &messages.Question_Read{Read: &messages.ReadActor{Kind: "hub", Key: "hub"}}}
	got := h.call(&messages.Call{Question: read})
	if got.GetCode() != messages.Code_CODE_NOT_FOUND || !strings.Contains(got.GetMessage(), "no state, but undelivered sends (2)") {
		t.Errorf("got %v", got.Reply)
	}
}
