package machine

import (
	"log/slog"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/ringaudit"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/messages"
)

// newTestFleet returns machines that are down.
func newTestFleet(seed uint64, nodes int, launch Launcher) *Fleet {
	streams := virtual.NewStreams(seed, 0)
	s := virtual.NewScheduler(streams.Schedule, nil)
	j := journal.New(s.Elapsed, nil)
	f := NewFleet(Config{
		Scheduler: s, Journal: j, Random: &streams, Ring: ringaudit.New(ringaudit.Config{Scheduler: s, Journal: j}),
		Logger: slog.New(slog.DiscardHandler), Engine: InMemory, Tick: 50 * time.Millisecond,
		Launch: launch, OnCrash: func(*Host) {},
	})
	for range nodes {
		f.Add(nodes)
	}
	return f
}

// listener is a program with one actor, "ear", that records the messages it receives.
type listener struct {
	Program
	host   *Host
	system *actor.ActorSystem
	heard  []uint64
	from   []string
	links  map[string]bool
}

func (*listener) Tick()                          {}
func (e *listener) PeerEvent(id string, up bool) { e.links[id] = up }

// newListeners creates a fleet of nodes that run such programs.
func newListeners(t *testing.T, seed uint64, nodes int) (*Fleet, []*listener) {
	t.Helper()
	ears := make([]*listener, nodes)
	f := newTestFleet(seed, nodes, func(h *Host, l *Life) (Program, error) {
		e := &listener{host: h, links: map[string]bool{}}
		e.system = h.NewSystem(l)
		_, err := e.system.Root.SpawnNamed(actor.PropsFromFunc(e.receive, actor.WithDispatcher(l.Loops[0])), "ear")
		if h.Index < nodes {
			ears[h.Index] = e
		}
		return e, err
	})
	for _, h := range f.Hosts {
		h.Start()
	}
	return f, ears
}

func (e *listener) receive(ctx actor.Context) {
	if m, ok := ctx.Message().(*messages.TableRequest); ok {
		e.heard = append(e.heard, m.GetEpoch())
		if ctx.Sender() != nil {
			e.from = append(e.from, ctx.Sender().Address)
		}
	}
}

// say sends n numbered messages to another node, one each millisecond.
func (e *listener) say(to *listener, n int) {
	self := e.system.NewLocalPID("ear")
	for i := range n {
		e.host.env.Scheduler.After(time.Duration(i)*time.Millisecond, func() {
			e.system.Root.RequestWithCustomSender(actor.NewPID(to.host.ID, "ear"), &messages.TableRequest{Epoch: uint64(i + 1)}, self)
		})
	}
}

// pass lets virtual time pass.
func pass(f *Fleet, d time.Duration) {
	until := f.Scheduler.Now() + int64(d)
	f.Scheduler.After(d, func() {})
	f.Scheduler.Run(func() bool { return f.Scheduler.Now() >= until }, time.Hour)
}

func TestLinksKeepOrder(t *testing.T) {
	f, ears := newListeners(t, 1, 2)
	ears[0].say(ears[1], 500)
	pass(f, time.Second)
	if len(ears[1].heard) != 500 {
		t.Fatalf("%d of 500 messages arrived", len(ears[1].heard))
	}
	for i, id := range ears[1].heard {
		if id != uint64(i+1) || ears[1].from[i] != f.Hosts[0].ID {
			t.Fatalf("message %d is number %d from %s", i+1, id, ears[1].from[i])
		}
	}
}

func TestBadWeather(t *testing.T) {
	f, ears := newListeners(t, 1, 2)
	f.Network.Conditions = NetworkConditions{
		Loss: 0.2, Duplicate: 0.2, Reorder: 0.3, DelayMin: time.Millisecond, DelayMax: 20 * time.Millisecond,
	}
	ears[0].say(ears[1], 1000)
	pass(f, 2*time.Second)
	seen, back, last := map[uint64]int{}, 0, uint64(0)
	for _, id := range ears[1].heard {
		seen[id]++
		if id < last {
			back++
		}
		last = id
	}
	twice := len(ears[1].heard) - len(seen)
	if len(seen) < 700 || len(seen) > 900 {
		t.Errorf("%d of 1000 messages arrived with a loss of 20 %%", len(seen))
	}
	if twice < 100 || twice > 300 {
		t.Errorf("%d messages were repeated", twice)
	}
	if back == 0 {
		t.Error("no message overtook another")
	}
}

func TestCutsAreNoticed(t *testing.T) {
	f, ears := newListeners(t, 1, 3)
	pass(f, time.Second)
	for i, e := range ears {
		if len(e.links) != 2 {
			t.Fatalf("node %d knows of %d links", i, len(e.links))
		}
	}
	f.Network.SetCut(0, 1, 1)
	ears[0].say(ears[1], 10)
	ears[1].say(ears[0], 10)
	pass(f, 200*time.Millisecond)
	if !ears[0].links[f.Hosts[1].ID] {
		t.Error("a cut was noticed before a heartbeat can be missed")
	}
	pass(f, 2*time.Second)
	if ears[0].links[f.Hosts[1].ID] || ears[1].links[f.Hosts[0].ID] || !ears[2].links[f.Hosts[0].ID] {
		t.Errorf("links after the cut: %v %v %v", ears[0].links, ears[1].links, ears[2].links)
	}
	if len(ears[1].heard) != 0 || len(ears[0].heard) != 10 {
		t.Errorf("%d messages came through a cut link, %d of 10 the other way", len(ears[1].heard), len(ears[0].heard))
	}
	f.Network.Heal()
	pass(f, time.Second)
	if !ears[0].links[f.Hosts[1].ID] || !ears[1].links[f.Hosts[0].ID] {
		t.Error("the healed link did not come up")
	}
}

// A node joins while another one is about to detect a silent link. The detection must still
// apply to that link.
func TestNewNodeKeepsPendingLinkEvents(t *testing.T) {
	f, _ := newListeners(t, 1, 2)
	pass(f, time.Second)
	f.Hosts[1].Pause()
	pass(f, 100*time.Millisecond)
	f.Join()
	f.Hosts[1].Resume()
	pass(f, 3*time.Second)
	for _, a := range f.Hosts {
		for _, b := range f.Hosts {
			if e, is := a.Program.(*listener); a != b && is && !e.links[b.ID] {
				t.Errorf("node %d believes that it cannot reach node %d", a.Index, b.Index)
			}
		}
	}
}

func TestPausedNodeHearsLater(t *testing.T) {
	f, ears := newListeners(t, 1, 2)
	f.Hosts[1].Pause()
	ears[0].say(ears[1], 20)
	pass(f, time.Second)
	if len(ears[1].heard) != 0 {
		t.Fatalf("a paused node heard %d messages", len(ears[1].heard))
	}
	f.Hosts[1].Resume()
	pass(f, 100*time.Millisecond)
	if len(ears[1].heard) != 20 {
		t.Errorf("after its pause the node heard %d of 20 messages", len(ears[1].heard))
	}
}

func TestCrashedNodeSaysNothing(t *testing.T) {
	f, ears := newListeners(t, 1, 2)
	before := ears[1]
	f.Hosts[1].Crash("test")
	before.say(ears[0], 5)
	ears[0].say(before, 5)
	f.Hosts[1].Start()
	pass(f, time.Second)
	if len(ears[0].heard) != 0 || len(before.heard) != 0 {
		t.Errorf("a crashed node sent %d messages and heard %d", len(ears[0].heard), len(before.heard))
	}
}
