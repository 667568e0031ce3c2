package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/messages"
)

// toy is a cluster without replication: all nodes use one memory. It tests the simulator
// itself, and is correct unless it is broken on purpose.
type toy struct {
	w       *World
	states  map[actors.ActorID]*consistency.ActorState
	old     map[actors.ActorID]*consistency.ActorState
	answers map[string]*messages.Reply
	// broken selects a bug.
	broken string
	count  int
}

// launch is the launcher of its nodes.
func (t *toy) launch(w *World, h *machine.Host, _ *machine.Life) (machine.Program, error) {
	t.w = w
	return &toyNode{toy: t, host: h}, nil
}

// toyNode is one node of a toy.
type toyNode struct {
	toy  *toy
	host *machine.Host
}

func (*toyNode) Tick()                  {}
func (*toyNode) PeerEvent(string, bool) {}
func (*toyNode) Drain(done func())      { done() }
func (*toyNode) Stop(done func())       { done() }

// Submit runs the call on the shared memory. Sometimes it refuses a call with "not the
// master" instead.
func (n *toyNode) Submit(c *messages.Call, done func(*messages.Reply)) {
	n.toy.count++
	if n.toy.count%5 == 0 {
		done(&messages.Reply{Code: messages.Code_CODE_NOT_MASTER, MasterNode: n.toy.w.fleet.Hosts[0].ID})
		return
	}
	boot := n.host.Boot
	reply := n.toy.run(c)
	n.toy.w.scheduler.Schedule(virtual.Event{
		At: n.toy.w.scheduler.Now() + int64(time.Millisecond), Kind: virtual.KindDone,
		Node: n.host.Index, Boot: boot, Run: func() { done(reply) },
	})
}

func (t *toy) run(c *messages.Call) *messages.Reply {
	if c.GetQuestion() != nil {
		return &messages.Reply{Code: messages.Code_CODE_OK} // it knows of no outcome
	}
	id := actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()}
	partition := ring.Partition(id.Kind, id.Key, uint32(t.w.cfg.Partitions))
	number := fmt.Sprintf("%x/%d/%d", c.GetRequest().GetClient(), partition, c.GetRequest().GetSequence())
	if before := t.answers[number]; before != nil && c.GetRequest() != nil && t.broken != "twice" {
		return before
	}
	b := t.w.cfg.behavior(id.Kind)
	m, _ := b.Method(c.GetMethod())
	state := t.states[id]
	if m.Query && t.broken == "stale" && t.count%50 == 1 {
		state = t.old[id]
	}
	if state == nil {
		state = &consistency.ActorState{}
	}
	after := state.Clone()
	s := after.Run(b, id, &consistency.Op{Actor: id, Method: m, Payload: c.GetPayload()})
	if t.broken != "forgets" || t.count%100 != 1 {
		t.old[id], t.states[id] = t.states[id], after
	}
	reply := &messages.Reply{Code: messages.Code_CODE_OK, Payload: s.Reply, Partition: partition}
	t.answers[number] = reply
	return reply
}

func runToy(seed uint64, broken string, faults Faults) *Result {
	t := &toy{
		broken: broken, states: map[actors.ActorID]*consistency.ActorState{},
		old: map[actors.ActorID]*consistency.ActorState{}, answers: map[string]*messages.Reply{},
	}
	cfg := Config{
		Seed: seed, Duration: 30 * time.Second, Faults: faults, Workload: RandomCalls,
		Behaviors: []*actors.Behavior{counter.Behavior(), register.Behavior()},
	}
	return run(cfg, nil, t.launch)
}

func TestToyIsSound(t *testing.T) {
	for seed := uint64(1); seed <= 5; seed++ {
		r := runToy(seed, "", Swarm())
		if !r.OK() {
			t.Errorf("%v\n%s", r, strings.Join(r.Log, "\n"))
		}
		if r.Acked < 200 || len(r.Faults) == 0 {
			t.Errorf("too few operations or no faults: %v", r)
		}
	}
}

func TestBrokenToysAreCaught(t *testing.T) {
	for _, broken := range []string{"twice", "stale", "forgets"} {
		t.Run(broken, func(t *testing.T) {
			for seed := uint64(1); seed <= 10; seed++ {
				if r := runToy(seed, broken, Swarm()); !r.OK() {
					return
				}
			}
			t.Error("10 seeds did not detect the bug")
		})
	}
}

func TestSameSeedSameTrace(t *testing.T) {
	for seed := uint64(1); seed <= 3; seed++ {
		a := runToy(seed, "", Swarm())
		b := runToy(seed, "", Swarm())
		if a.Trace != b.Trace || a.Events != b.Events {
			t.Errorf("seed %d: %d events with hash %x, then %d with %x", seed, a.Events, a.Trace, b.Events, b.Trace)
		}
	}
	a := runToy(1, "", Swarm())
	if b := runToy(2, "", Swarm()); a.Trace == b.Trace {
		t.Error("two seeds give the same trace")
	}
}

func TestShrinkLeavesOutWhatIsNotNeeded(t *testing.T) {
	broken := &toy{
		broken: "forgets", states: map[actors.ActorID]*consistency.ActorState{},
		old: map[actors.ActorID]*consistency.ActorState{}, answers: map[string]*messages.Reply{},
	}
	var current *World
	launch := func(w *World, h *machine.Host, l *machine.Life) (machine.Program, error) {
		if w != current { // a new run
			current, broken.count = w, 0
			clear(broken.states)
			clear(broken.old)
			clear(broken.answers)
		}
		return broken.launch(w, h, l)
	}
	cfg := Config{
		Seed: 3, Duration: 30 * time.Second, Faults: Swarm(), Workload: RandomCalls, Behaviors: []*actors.Behavior{counter.Behavior()},
	}
	small, r := shrink(cfg, nil, 40, launch, 0)
	if r.OK() || len(r.Faults) > 0 || small.Duration > 20*time.Second {
		t.Errorf("shrunk to %v with faults %v: %v", small.Duration, r.Faults, r)
	}
}
