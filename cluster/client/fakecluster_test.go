package client

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// fakeCluster looks like a cluster to a client: nodes with real API servers on loopback,
// and behind them one shared state with sessions, as replication provides. Tests decide
// what a node does to a call.
type fakeCluster struct {
	t     *testing.T
	nodes []*fakeNode

	mu       sync.Mutex
	states   map[actors.ActorID][]byte
	sessions map[string]*fakeSession
	// violation is the first violation of the rules of request IDs.
	violation error
	index     uint64
}

// fakeSession is a partition's record of one session; it forgets nothing.
type fakeSession struct {
	answers map[uint64]*messages.Reply
	low     uint64
}

// fakeNode is one node: an engine behind a real API server.
type fakeNode struct {
	api.Ring // not used by clients

	cluster *fakeCluster
	id      string
	addr    string
	server  *api.Server
	route   atomic.Pointer[messages.Route]
	// intercept may return a reply in place of the engine; nil runs the call.
	intercept atomic.Pointer[func(c *messages.Call) *messages.Reply]
	// received counts the calls that arrived.
	received atomic.Int64
}

// With noReply the node ignores a call; with lostReply it runs the call without replying.
var (
	noReply   = &messages.Reply{Message: "ignored"}
	lostReply = &messages.Reply{Message: "run, no reply"}
)

const fakePartitions = 8

func newFakeCluster(t *testing.T, nodes int) *fakeCluster {
	t.Helper()
	w := &fakeCluster{t: t, states: map[actors.ActorID][]byte{}, sessions: map[string]*fakeSession{}}
	for i := range nodes {
		l, err := sched.Listen("127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		n := &fakeNode{cluster: w, id: fmt.Sprintf("node-%d", i+1), addr: l.Addr().String()}
		w.nodes = append(w.nodes, n)
		n.serve(l)
	}
	w.form(w.nodes)
	t.Cleanup(func() {
		for _, n := range w.nodes {
			n.stop()
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.violation != nil {
			t.Error(w.violation)
		}
	})
	return w
}

// form sets the members of the cluster, which share the masterships.
func (w *fakeCluster) form(members []*fakeNode) {
	for _, n := range w.nodes {
		route := &messages.Route{ClusterId: "c", Epoch: 1, PartitionCount: fakePartitions, NodeId: n.id}
		for _, m := range members {
			route.Members = append(route.Members, &messages.Member{NodeId: m.id, Name: m.id, ApiAddress: m.addr})
		}
		for p := range fakePartitions + 1 {
			route.Masters = append(route.Masters, members[p%len(members)].id)
		}
		n.route.Store(route)
	}
}

func (w *fakeCluster) addrs() []string {
	var addrs []string
	for _, n := range w.nodes {
		addrs = append(addrs, n.addr)
	}
	return addrs
}

func (w *fakeCluster) dial(opts ...Option) *Client {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), 10*time.Second)
	defer cancel()
	c, err := Dial(ctx, w.addrs(), opts...)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(c.Close)
	return c
}

func (n *fakeNode) serve(l net.Listener) {
	if n.route.Load() == nil {
		n.route.Store(&messages.Route{NodeId: n.id})
	}
	s, err := api.New(api.Config{Engine: n})
	if err != nil {
		n.cluster.t.Fatal(err)
	}
	n.server = s
	go func() { _ = s.Serve(l) }()
}

// stop ends the node like kill -9.
func (n *fakeNode) stop() {
	if n.server != nil {
		_ = n.server.Close()
		n.server = nil
	}
}

// restart starts the node at its address.
func (n *fakeNode) restart() {
	n.cluster.t.Helper()
	l, err := sched.Listen(n.addr)
	if err != nil {
		n.cluster.t.Fatal(err)
	}
	n.serve(l)
}

func (n *fakeNode) on(answer func(c *messages.Call) *messages.Reply) { n.intercept.Store(&answer) }

func (n *fakeNode) Route() *messages.Route                           { return n.route.Load() }
func (n *fakeNode) Table() *messages.Table                           { return nil }
func (n *fakeNode) Status(context.Context) (*apitypes.Status, error) { return &apitypes.Status{}, nil }

func (n *fakeNode) Kinds() []*actors.Behavior { return []*actors.Behavior{counter.Behavior()} }

func (n *fakeNode) Submit(c *messages.Call, done func(*messages.Reply)) {
	n.received.Add(1)
	if answer := n.intercept.Load(); answer != nil {
		switch r := (*answer)(c); r {
		case nil:
		case noReply:
			return
		case lostReply:
			n.cluster.run(n, c)
			return
		default:
			copied := &messages.Reply{
				Id: c.GetId(), Code: r.GetCode(), Message: r.GetMessage(), MasterNode: r.GetMasterNode(),
				RetryAfterMs: r.GetRetryAfterMs(), Missing: r.GetMissing(), Payload: r.GetPayload(), Index: r.GetIndex(),
				Bottleneck: r.GetBottleneck(), FirstPartition: r.GetFirstPartition(), LastPartition: r.GetLastPartition(),
			}
			done(copied)
			return
		}
	}
	// Another goroutine, as in a node.
	go func() { done(n.cluster.run(n, c)) }()
}

// run runs a call once, on whichever node it arrives, and checks its request ID.
func (w *fakeCluster) run(n *fakeNode, c *messages.Call) *messages.Reply {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := ring.Partition(c.GetKind(), c.GetKey(), fakePartitions)
	r := &messages.Reply{Id: c.GetId(), Partition: p, Term: 1, MasterNode: w.nodes[int(p)%len(w.nodes)].id}
	id := c.GetRequest()
	session := w.sessions[string(id.GetClient())+fmt.Sprint(p)]
	if !c.GetQuery() {
		if id == nil {
			w.violated("a command has no request ID")
		}
		if session == nil {
			if id.GetLowWater() > 1 {
				r.Code = messages.Code_CODE_SESSION_EXPIRED
				return r
			}
			session = &fakeSession{answers: map[uint64]*messages.Reply{}}
			w.sessions[string(id.GetClient())+fmt.Sprint(p)] = session
		}
		if id.GetLowWater() > id.GetSequence() {
			w.violated("sequence %d is below its low-water mark %d", id.GetSequence(), id.GetLowWater())
		}
		if old := session.answers[id.GetSequence()]; old != nil {
			r.Code = old.GetCode()
			r.Payload = old.GetPayload()
			r.Replayed = true
			return r
		}
		if id.GetSequence() < session.low {
			w.violated("sequence %d arrived for the first time below the low-water mark %d", id.GetSequence(), session.low)
		}
		session.low = max(session.low, id.GetLowWater())
	}
	b := counter.Behavior()
	m, _ := b.Method(c.GetMethod())
	actor := actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()}
	a, err := b.Activate(actor, actors.Stored{State: w.states[actor]}, nil)
	if err != nil {
		w.violated("activate: %v", err)
		return r
	}
	run := a.Command
	if m.Query {
		run = a.Query
	}
	effects, err := run(actors.Input{Method: m, Payload: c.GetPayload()})
	if err != nil {
		return actors.ToReply(err)
	}
	if effects.Changed {
		w.states[actor] = effects.State
	}
	w.index++
	r.Code, r.Payload, r.Index = messages.Code_CODE_OK, effects.Reply, w.index
	if !m.Query {
		session.answers[id.GetSequence()] = r
	}
	return r
}

func (w *fakeCluster) violated(format string, args ...any) {
	if w.violation == nil {
		w.violation = fmt.Errorf(format, args...)
	}
}
