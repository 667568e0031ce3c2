package node

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// memory is a disk that the world steps, and the identity on it.
type memory struct {
	*memstore.Store
	identity *messages.Identity
	// boots counts as synced writes too: each start writes its number.
	boots uint64
}

// synced is the number of the newest synced write that is durable.
func (m *memory) synced() uint64 { return m.boots + m.Batches }

// clone is a copy of what is durable, as an operator might take it.
func (m *memory) clone() *memory {
	return &memory{Store: m.Store.Clone(), identity: proto.CloneOf(m.identity), boots: m.boots}
}

func (m *memory) Identity() *messages.Identity { return m.identity }

func (m *memory) SubmitIdentity(update func(*messages.Identity), done func(error), with ...rows.Op) {
	m.Submit(&rows.Write{Ops: with, Done: func(err error) {
		id := proto.CloneOf(m.identity)
		update(id)
		m.identity = id
		done(err)
	}})
}

// world has a few nodes, with messages and disks without delays.
type world struct {
	t      testing.TB
	parts  uint32
	now    int64
	nodes  map[string]*member
	order  []string
	limits replica.Limits
	// lose, if set, selects messages between nodes that are lost.
	lose func(to string, message any) bool
	// defect is the injected defect.
	defect string
	// fatal records the fatal errors of nodes, by node ID; nil: none is allowed.
	fatal map[string]error
	// ahead is the error of each node's clock; steady time is right.
	ahead map[string]int64
	// levels are the feature levels of the nodes' programs; the default is the newest.
	levels map[string]uint32
	// failed, if set, receives the names of failed actors.
	failed func(who string)
	// configure, if set, changes the configuration of each node that starts.
	configure func(*Config)
	// beforeTick, if set, runs before each tick.
	beforeTick func()
}

// Here implements fault.Points: there are no crashes.
func (*world) Here(string) {}

// Fails implements fault.Points.
func (*world) Fails(string) bool { return false }

// Reached implements fault.Points.
func (*world) Reached(string) {}

// Planted implements fault.Points.
func (w *world) Planted(defect string) bool { return defect == w.defect }

type member struct {
	node   *Node
	system *actor.ActorSystem
	loop   *loop.Loop
	disk   *memory
	down   bool
	events []replica.Event
}

// wire delivers messages to the actors of another node.
type wire struct {
	w  *world
	to string
}

func (p wire) SendUserMessage(pid *actor.PID, message any) {
	m := p.w.nodes[p.to]
	if m == nil || m.down || (p.w.lose != nil && p.w.lose(p.to, message)) {
		return
	}
	if process, ok := m.system.ProcessRegistry.GetLocal(pid.GetId()); ok {
		process.SendUserMessage(pid, message)
	}
}
func (wire) SendSystemMessage(*actor.PID, any) {}
func (wire) Stop(*actor.PID)                   {}

func newWorld(t testing.TB, n int, limits replica.Limits) *world {
	t.Helper()
	return newWorldOf(t, n, 4, limits)
}

func newWorldOf(t testing.TB, n int, partitions uint32, limits replica.Limits) *world {
	t.Helper()
	return newWorldAt(t, Level, n, partitions, limits)
}

// newWorldAt has nodes whose programs support a feature level.
func newWorldAt(t testing.TB, level uint32, n int, partitions uint32, limits replica.Limits) *world {
	t.Helper()
	return (&world{t: t, limits: limits, parts: partitions}).form(level, n)
}

// form starts the n nodes of a new cluster.
func (w *world) form(level uint32, n int) *world {
	w.t.Helper()
	seedRaft(w.t)
	w.now, w.nodes, w.levels = 1e18, map[string]*member{}, map[string]uint32{}
	for i := range n {
		id := fmt.Sprintf("N%d", i+1)
		w.order = append(w.order, id)
		w.levels[id] = level
	}
	for _, id := range w.order {
		w.nodes[id] = &member{disk: newDisk(id, "n"+id[1:])}
		w.start(id, n)
	}
	for _, id := range w.order {
		for _, other := range w.order {
			w.nodes[id].node.MemberEvent(Gossip{Member: w.nodes[other].node.cfg.Self, Expect: uint32(n)})
			if id != other {
				w.nodes[id].node.PeerEvent(other, true)
			}
		}
	}
	return w
}

func newDisk(id, name string) *memory {
	return &memory{Store: memstore.New(), identity: &messages.Identity{NodeId: id, Name: name, StoreId: "store-" + id}}
}

// join starts a node with an empty disk, which waits to join the cluster.
func (w *world) join(id, name string) {
	w.t.Helper()
	cluster := ""
	for _, other := range w.order {
		if n := w.nodes[other].node; n.Table() != nil {
			cluster = n.Table().GetClusterId()
		}
	}
	w.order = append(w.order, id)
	w.nodes[id] = &member{disk: newDisk(id, name)}
	w.start(id, 0)
	for _, other := range w.order {
		if other == id || w.nodes[other].down {
			continue
		}
		w.nodes[id].node.MemberEvent(Gossip{Member: w.nodes[other].node.cfg.Self, ClusterID: cluster})
		w.nodes[other].node.MemberEvent(Gossip{Member: w.nodes[id].node.cfg.Self, ClusterID: cluster})
	}
	w.up(id)
}

var (
	add = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Add")
	get = actors.NewQuery[*counterpb.GetRequest, *counterpb.Count]("counter", "Get")
)

func counter() *actors.Behavior {
	return actors.Define("counter",
		actors.On(add, func(tx *actors.Tx[*counterpb.Counter], m *counterpb.AddRequest) (*counterpb.Count, error) {
			if m.GetDelta() == 666 {
				panic("planted")
			}
			tx.State.Value += m.GetDelta()
			return &counterpb.Count{Value: tx.State.GetValue()}, nil
		}),
		actors.Read(get, func(v actors.View[*counterpb.Counter], _ *counterpb.GetRequest) (*counterpb.Count, error) {
			return &counterpb.Count{Value: v.State.GetValue()}, nil
		}))
}

// observer records events, except in benchmarks.
func (m *member) observer(t testing.TB) func(replica.Event) {
	if _, bench := t.(*testing.B); bench {
		return nil
	}
	return func(e replica.Event) { m.events = append(m.events, e) }
}

func quietSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
}

func (w *world) start(id string, n int) {
	w.t.Helper()
	m := w.nodes[id]
	m.system = quietSystem()
	m.loop = loop.New()
	m.down = false
	m.system.ProcessRegistry.Address = id
	m.system.ProcessRegistry.RegisterAddressResolver(func(pid *actor.PID) (actor.Process, bool) {
		return wire{w, pid.GetAddress()}, true
	})
	m.disk.identity.Boot++
	m.disk.boots++
	disk := m.disk
	cfg := Config{
		System: m.system, Loop: m.loop, Store: m.disk, Identities: m.disk,
		Self: &messages.Member{
			NodeId: id, Name: disk.identity.GetName(), Boot: disk.identity.GetBoot(),
			StoreId: disk.identity.GetStoreId(), Level: cmp.Or(w.levels[id], Level),
		},
		Synced: disk.synced, SyncedAtStart: disk.synced() - 1,
		Behaviors: []*actors.Behavior{counter(), diary()}, Clock: func() int64 { return w.now + w.ahead[id] },
		Steady: func() int64 { return w.now }, Seed: uint64(len(w.order)) + uint64(w.now) + uint64(id[1]),
		Faults: w, ReplicaLimits: w.limits, Expect: uint32(n), Partitions: w.parts, Replication: 3, Logger: slog.New(slog.DiscardHandler),
		Fatal: func(err error) {
			if w.fatal == nil {
				w.t.Errorf("node %s: %v", id, err)
				return
			}
			w.fatal[id] = err
		},
		Observer: Observer{Replica: m.observer(w.t), Supervisor: func(e supervisor.Event) {
			if w.failed != nil {
				w.failed(e.Who)
			}
		}},
	}
	if w.configure != nil {
		w.configure(&cfg)
	}
	node, err := Start(cfg)
	if err != nil {
		w.t.Fatal(err)
	}
	m.node = node
}

// settle runs all nodes until they have nothing left to do.
func (w *world) settle() {
	for w.settleOnce() {
	}
}

// settleOnce gives each node one pass and one write.
func (w *world) settleOnce() (busy bool) {
	for _, id := range w.order {
		if m := w.nodes[id]; !m.down {
			m.loop.Drain(nil)
			busy = m.disk.Sync() || busy
		}
	}
	for _, id := range w.order {
		if !w.nodes[id].down {
			w.nodes[id].loop.Drain(nil)
		}
	}
	return busy
}

func (w *world) ticks(n int) {
	for range n {
		if w.beforeTick != nil {
			w.beforeTick()
		}
		w.now += 50e6
		for _, id := range w.order {
			if !w.nodes[id].down {
				w.nodes[id].node.Tick()
			}
		}
		w.settle()
	}
}

// until ticks until the condition holds.
func (w *world) until(what string, holds func() bool) {
	w.t.Helper()
	for range 400 {
		if holds() {
			return
		}
		w.ticks(1)
	}
	w.t.Fatalf("not within 20 s: %s", what)
}

func (w *world) call(at, key, method string, m proto.Message, id *messages.RequestID) *messages.Reply {
	w.t.Helper()
	payload, err := proto.Marshal(m)
	if err != nil {
		w.t.Fatal(err)
	}
	var reply *messages.Reply
	w.nodes[at].node.Submit(&messages.Call{
		Id: 1, Kind: "counter", Key: key, Method: method, Payload: payload, Request: id, Query: method == "Get",
	},
		func(r *messages.Reply) { reply = r })
	w.settle()
	w.until("a reply", func() bool { return reply != nil })
	return reply
}

func (w *world) count(at, key string) int64 {
	w.t.Helper()
	return w.value(w.call(at, key, "Get", &counterpb.GetRequest{}, nil))
}

func (w *world) value(r *messages.Reply) int64 {
	w.t.Helper()
	c := &counterpb.Count{}
	if err := proto.Unmarshal(r.GetPayload(), c); err != nil || r.GetCode() != messages.Code_CODE_OK {
		w.t.Fatalf("reply %v, %v", r, err)
	}
	return c.GetValue()
}

func (w *world) mastered() bool {
	for _, id := range w.order {
		r := w.nodes[id].node.Route()
		if !w.nodes[id].down && (len(r.GetMasters()) != int(w.parts)+1 || slices.Contains(r.GetMasters(), "")) {
			return false
		}
	}
	return true
}

func TestThreeNodes(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{})
	w.until("a formed cluster with a master for each partition", w.mastered)
	for i := range 30 {
		key := fmt.Sprintf("k%d", i%10)
		want := int64(i/10 + 1)
		if got := w.value(w.call(w.order[i%3], key, "Add", &counterpb.AddRequest{Delta: 1}, nil)); got != want {
			t.Fatalf("add %d to %s: %d, want %d", i, key, got, want)
		}
	}
	if got := w.count("N2", "k3"); got != 3 {
		t.Errorf("k3 is %d, want 3", got)
	}

	id := &messages.RequestID{Client: []byte("0123456789abcdef"), Sequence: 1, LowWater: 1}
	first := w.call("N1", "k3", "Add", &counterpb.AddRequest{Delta: 5}, id)
	again := w.call("N3", "k3", "Add", &counterpb.AddRequest{Delta: 5}, proto.CloneOf(id))
	if w.value(first) != 8 || w.value(again) != 8 || !again.GetReplayed() {
		t.Errorf("first %v, again %v", first, again)
	}
	if r := w.call("N1", "k3", "Add", &counterpb.AddRequest{Delta: 666}, nil); r.GetCode() != messages.Code_CODE_FAILED {
		t.Errorf("a panic gave %v", r)
	}
	if got := w.count("N1", "k3"); got != 8 {
		t.Errorf("k3 is %d after a panic, want 8", got)
	}

	// One node dies with all its masterships. The others continue, and it returns.
	w.down("N1")
	if got := w.value(w.call("N2", "k3", "Add", &counterpb.AddRequest{Delta: 1}, nil)); got != 9 {
		t.Errorf("k3 is %d after the death of a node, want 9", got)
	}
	w.ticks(60)
	w.start("N1", 3)
	w.up("N1")
	w.until("masters everywhere", w.mastered)
	w.until("balanced masterships", func() bool {
		return slices.Contains(w.nodes["N2"].node.Route().GetMasters(), "N1")
	})

	// All nodes restart together.
	for _, n := range w.order {
		w.nodes[n].disk.Crash(0)
		w.start(n, 3)
	}
	for _, n := range w.order {
		for _, other := range w.order {
			if n != other {
				w.nodes[n].node.PeerEvent(other, true)
			}
		}
	}
	w.until("masters everywhere", w.mastered)
	if got := w.count("N3", "k3"); got != 9 {
		t.Errorf("k3 is %d after the restart of all, want 9", got)
	}
	drained := false
	w.nodes["N2"].node.Drain(func() { drained = true })
	w.until("a drained node", func() bool { return drained })
	stopped := false
	w.nodes["N2"].node.Stop(func() { stopped = true })
	w.until("a stopped node", func() bool { return stopped })
}

// All nodes stop together: none waits for another one to take its masterships.
func TestAllNodesDrain(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{})
	w.until("a formed cluster with a master for each partition", w.mastered)
	drained := 0
	for _, id := range w.order {
		w.nodes[id].node.Drain(func() { drained++ })
	}
	w.ticks(3)
	if drained != 3 {
		t.Errorf("%d of 3 nodes are ready to stop after 3 ticks", drained)
	}
}

// One of three nodes remains and takes all masterships.
func TestTwoOfThreeNodesDrain(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{})
	w.until("a formed cluster with a master for each partition", w.mastered)
	drained := 0
	for _, id := range w.order[:2] {
		w.nodes[id].node.Drain(func() { drained++ })
	}
	w.until("two nodes that are ready to stop", func() bool { return drained == 2 })
	for p, node := range w.nodes["N3"].node.Route().GetMasters() {
		if node != "N3" {
			t.Errorf("partition %d has the master %q, want N3", p, node)
		}
	}
}

// A slave is down for so long that the log entries it needs are gone.
func TestSnapshot(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{LogBytes: 2000, LogBytesMax: 4000, FlushTicks: 2, SnapshotChunkBytes: 300, SnapshotWindow: 2})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.down("N1")
	for i := range 400 {
		w.call("N2", fmt.Sprintf("k%d", i%40), "Add", &counterpb.AddRequest{Delta: 1}, nil)
	}
	w.ticks(40)
	w.start("N1", 3)
	w.nodes["N1"].events = nil
	w.up("N1")
	installed := map[uint64]bool{}
	w.until("a snapshot of each partition on N1", func() bool {
		for _, e := range w.nodes["N1"].events {
			if e.Name == replica.EventSnapshot {
				installed[e.Partition] = true
			}
		}
		return len(installed) == 4
	})
	w.ticks(100)
	w.down("N2")
	for i := range 40 {
		if got := w.count("N1", fmt.Sprintf("k%d", i)); got != 10 {
			t.Errorf("k%d is %d after the snapshot, want 10", i, got)
		}
	}
}

// down kills a node; the others notice immediately.
func (w *world) down(id string) {
	w.nodes[id].down = true
	w.nodes[id].disk.Crash(0)
	for _, other := range w.order {
		if other != id {
			w.nodes[other].node.PeerEvent(id, false)
		}
	}
}

// up links a node with the others.
func (w *world) up(id string) {
	for _, other := range w.order {
		if other != id {
			w.nodes[other].node.PeerEvent(id, true)
			w.nodes[id].node.PeerEvent(other, true)
		}
	}
}

// The only remaining node reports immediately that calls did not run.
func TestNoMajority(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.ticks(20)
	w.down("N2")
	w.down("N3")
	for i := range 8 {
		before := w.now
		r := w.call("N1", fmt.Sprintf("fresh%d", i), "Add", &counterpb.AddRequest{Delta: 1}, nil)
		if took := w.now - before; r.GetCode() != messages.Code_CODE_UNAVAILABLE || took > 2e9 || len(r.GetMissing()) != 2 {
			t.Errorf("after %d ms: %v", took/1e6, r)
		}
	}
	w.start("N2", 3)
	w.up("N2")
	w.nodes["N1"].node.PeerEvent("N3", false)
	w.nodes["N2"].node.PeerEvent("N3", false)
	w.until("service", func() bool {
		return w.call("N1", "fresh1", "Add", &counterpb.AddRequest{Delta: 1}, nil).GetCode() == messages.Code_CODE_OK
	})
	if got := w.count("N2", "fresh1"); got != 1 {
		t.Errorf("fresh1 is %d, want 1: the first add did not run, the second was acknowledged", got)
	}
}

// The rows of expired sessions are removed.
func TestExpiredSessionsAreRemoved(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{FlushTicks: 2, SessionTTL: 60e9})
	w.until("a formed cluster with a master for each partition", w.mastered)
	add := func(client string, sequence uint64) *messages.Reply {
		return w.call("N1", "alice", "Add", &counterpb.AddRequest{Delta: 1},
			&messages.RequestID{Client: []byte(client), Sequence: sequence, LowWater: 1})
	}
	sessions := func() (n int) {
		for key := range w.nodes["N2"].disk.All() {
			if key[0] == 0x04 && key[9] == 'd' && strings.HasSuffix(key, "0123456789abcde") {
				n++
			}
		}
		return n
	}
	for _, c := range []string{"a", "b", "c"} {
		add(c+"0123456789abcde", 1)
	}
	w.ticks(20)
	if got := sessions(); got != 3 {
		t.Fatalf("%d sessions have rows, want 3", got)
	}
	w.now += 50e9
	if r := add("a0123456789abcde", 1); !r.GetReplayed() || w.value(r) != 1 {
		t.Errorf("a retry before the session expired returned %v", r)
	}
	w.now += 1300e9
	add("d0123456789abcde", 1)
	w.ticks(20)
	if got := sessions(); got != 1 {
		t.Errorf("%d sessions have rows after the others ended, want 1", got)
	}
	if got := w.count("N3", "alice"); got != 4 {
		t.Errorf("alice is %d, want 4", got)
	}
}
