package node

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

func tallyCall(key string, lag uint32, index uint64) *messages.Call {
	return &messages.Call{Id: 1, Kind: "diary", Key: key, Method: "Tally", Query: true, MaxLagMs: lag, MinIndex: index}
}

func countOf(t *testing.T, r *messages.Reply) int64 {
	t.Helper()
	n := &counterpb.Count{}
	if err := proto.Unmarshal(r.GetPayload(), n); err != nil || r.GetCode() != messages.Code_CODE_OK {
		t.Fatalf("the reply is %v, %v", r, err)
	}
	return n.GetValue()
}

// ranTurns counts the turns of an actor, including queries, that a node ran as a master.
func (m *member) ranTurns(actor string) (n int) {
	for _, e := range m.events {
		if e.Name == replica.EventTurn && e.Actor == actor {
			n++
		}
	}
	return n
}

// TestStaleReads reads on every node. The node's own replica answers with the age of its
// state, which includes everything that was acknowledged max_lag ago.
func TestStaleReads(t *testing.T) {
	w := assembled(t, replica.Limits{FlushTicks: 3, Readers: 2})
	rng := rand.New(rand.NewPCG(4, 4))
	keys := []string{"a", "b", "c", "d"}
	type moment struct{ at, value int64 }
	history := map[string][]moment{}
	// A reader that passes on the index of its last reply never goes back in time.
	seen, index := map[string]int64{}, map[string]uint64{}
	for range 400 {
		key := keys[rng.IntN(len(keys))]
		p := w.partition(key)
		switch rng.IntN(4) {
		case 0:
			w.note(w.order[rng.IntN(3)], key)
			history[key] = append(history[key], moment{w.now, int64(len(history[key]) + 1)})
		case 1:
			w.ticks(1 + rng.IntN(3))
		default:
			lag := uint32(rng.IntN(300) + 1)
			at := w.order[rng.IntN(3)]
			asked := w.now
			before := w.nodes[at].ranTurns("diary/" + key)
			r := w.await(w.submit(at, tallyCall(key, lag, index[key])))
			got := countOf(t, r)
			least := seen[key]
			for _, m := range history[key] {
				if m.at <= asked-int64(lag)*1e6 {
					least = max(least, m.value)
				}
			}
			if got < least || got > int64(len(history[key])) {
				t.Fatalf("%s at %s is %d, want %d to %d: lag %d of %d", key, at, got, least, len(history[key]), r.GetLagMs(), lag)
			}
			// The state is at most as old as the reply reports.
			for _, m := range history[key] {
				if m.at < w.now-int64(r.GetLagMs()+1)*1e6 && m.value > got {
					t.Fatalf("%s at %s is %d with a lag of %d ms, and was %d before", key, at, got, r.GetLagMs(), m.value)
				}
			}
			if at != w.masterOf(p) && w.nodes[at].ranTurns("diary/"+key) != before {
				t.Fatalf("a stale read ran as a turn")
			}
			seen[key] = got
			index[key] = r.GetIndex()
		}
	}
}

// An isolated node answers while its state is recent enough, and then reports that it
// cannot.
func TestStaleReadsWithoutMaster(t *testing.T) {
	w := assembled(t, replica.Limits{})
	w.note("N1", "a")
	p := w.partition("a")
	alone := ""
	for _, at := range w.order {
		if at != w.masterOf(p) {
			alone = at
		}
	}
	if got := countOf(t, w.await(w.submit(alone, tallyCall("a", 10, 0)))); got != 1 {
		t.Fatalf("a is %d, want 1", got)
	}
	// The others continue without it, then it is the only one.
	w.down(alone)
	w.note(w.masterOf(p), "a")
	w.nodes[alone].down = false
	for _, at := range w.order {
		if at != alone {
			w.down(at)
		}
	}
	w.ticks(40)
	r := w.await(w.submit(alone, tallyCall("a", 60000, 0)))
	if got := countOf(t, r); got != 1 || r.GetLagMs() < 1900 || r.GetLagMs() > 60000 {
		t.Errorf("a is %d with a lag of %d ms, want 1 with about 2 s", got, r.GetLagMs())
	}
	list := &messages.ActorList{}
	c := &messages.Call{Id: 1, Partition: p, Question: listOf(""), MaxLagMs: 60000}
	answer(w, w.submit(alone, c), list)
	if len(list.GetActors()) != 1 {
		t.Errorf("the list is %v", list)
	}
	for name, c := range map[string]*messages.Call{
		"too old":      tallyCall("a", 100, 0),
		"not yet here": tallyCall("a", 60000, r.GetIndex()+100),
		"linearizable": tallyCall("a", 0, 0),
		"an outcome":   {Partition: p, MaxLagMs: 60000, Question: outcomeOf(&messages.RequestID{Client: []byte("c"), Sequence: 1})},
	} {
		c.Id = 1
		before := w.now
		if r := w.await(w.submit(alone, c)); r.GetCode() != messages.Code_CODE_UNAVAILABLE || r.GetMessage() == "" {
			t.Errorf("%s: %v", name, r)
		}
		if took := w.now - before; took > 6e9 {
			t.Errorf("%s: answered after %d ms", name, took/1e6)
		}
	}
	// A clock that is set back does not make a state recent.
	w.ahead = map[string]int64{alone: -3600e9}
	if r := w.await(w.submit(alone, tallyCall("a", 5000, 0))); r.GetCode() != messages.Code_CODE_UNAVAILABLE {
		t.Errorf("with the clock set back: %v", r)
	}
}

// TestForwardedStaleReads reads on a node without a replica.
func TestForwardedStaleReads(t *testing.T) {
	w := newWorld(t, 4, replica.Limits{})
	w.settled()
	for i := range 8 {
		key := fmt.Sprintf("k%d", i)
		w.note("N1", key)
		for _, at := range w.order {
			for range 3 { // the replicas take turns
				if got := countOf(t, w.await(w.submit(at, tallyCall(key, 1, 0)))); got != 1 {
					t.Fatalf("%s from %s is %d, want 1", key, at, got)
				}
				w.ticks(1)
			}
		}
	}
}

// A replica answers after a handler panicked, and continues.
func TestFailedStaleReads(t *testing.T) {
	w := assembled(t, replica.Limits{})
	w.note("N1", "a")
	p := w.partition("a")
	for _, at := range w.order {
		if at == w.masterOf(p) {
			continue
		}
		c := tallyCall("a", 1000, 0)
		c.Payload = []byte{0xff}
		if r := w.await(w.submit(at, c)); r.GetCode() != messages.Code_CODE_INVALID {
			t.Errorf("invalid payload: %v", r)
		}
		c = tallyCall("a", 1000, 0)
		c.Method = "Burst"
		if r := w.await(w.submit(at, c)); r.GetCode() != messages.Code_CODE_FAILED {
			t.Errorf("a panic: %v", r)
		}
		c = tallyCall("a", 1000, 0)
		c.Method = "Nothing"
		if r := w.await(w.submit(at, c)); r.GetCode() != messages.Code_CODE_NOT_FOUND {
			t.Errorf("unknown method: %v", r)
		}
		if got := countOf(t, w.await(w.submit(at, tallyCall("a", 1000, 0)))); got != 1 {
			t.Errorf("a is %d after that, want 1", got)
		}
	}
}

// A partition loses its majority before the first stale read. Each replica still knows
// the age of its state.
func TestFirstStaleReadWithoutMajority(t *testing.T) {
	w := assembled(t, replica.Limits{AgeTicks: 100})
	w.note("N1", "a")
	w.ticks(200)
	for _, alone := range w.order {
		for _, at := range w.order {
			if at != alone {
				w.down(at)
			}
		}
		w.ticks(40)
		r := w.await(w.submit(alone, tallyCall("a", 60000, 0)))
		if got := countOf(t, r); got != 1 || r.GetLagMs() < 1900 {
			t.Errorf("%s alone: a is %d with a lag of %d ms, want 1 with at least 2 s", alone, got, r.GetLagMs())
		}
		for _, at := range w.order {
			w.nodes[at].down = false
		}
		w.ticks(200)
	}
}
