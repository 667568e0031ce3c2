package api_test

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/messages"
)

// engine is a single-node cluster in memory. It runs real behaviors, one call at a time, and
// remembers the replies to commands by request ID.
type engine struct {
	behaviors []*actors.Behavior
	route     atomic.Pointer[messages.Route]
	*ringEngine
	// hold, if set, gets calls first. It returns true if it answers a call itself, or never.
	hold func(c *messages.Call, done func(*messages.Reply)) bool
	// elsewhere are the other nodes that serve a kind.
	elsewhere map[string][]string
	// view, if set, changes the status.
	view func(*api.Status)

	mu     sync.Mutex
	states map[actors.ActorID][]byte
	done   map[string]*stored
	index  uint64
	// versions counts the changes of each actor.
	versions map[actors.ActorID]uint64
	feeds    feeds
	// asked are the received calls, newest last.
	asked []*messages.Call
}

// stored is the reply to a command.
type stored struct {
	method  string
	payload []byte
	reply   *messages.Reply
	// fenced means that the command will never run.
	fenced bool
}

func newEngine(behaviors ...*actors.Behavior) *engine {
	self := &messages.Member{NodeId: "01NODE", Name: "n1", ApiAddress: "127.0.0.1:1"}
	e := &engine{
		behaviors: behaviors,
		ringEngine: &ringEngine{
			table: ring.NewTable("01CLUSTER", []*messages.Member{self}, 8, 1),
			view:  &messages.OwnerView{NodeId: "01NODE", Owner: true, Epoch: 1},
		},
		states:   make(map[actors.ActorID][]byte),
		done:     make(map[string]*stored),
		versions: make(map[actors.ActorID]uint64),
		feeds:    newFeeds(),
	}
	route := &messages.Route{ClusterId: "01CLUSTER", Epoch: 1, PartitionCount: 8, Members: []*messages.Member{self}, NodeId: "01NODE"}
	for range 9 {
		route.Masters = append(route.Masters, "01NODE")
	}
	e.route.Store(route)
	return e
}

func (e *engine) Route() *messages.Route    { return e.route.Load() }
func (e *engine) Table() *messages.Table    { return e.current() }
func (e *engine) Kinds() []*actors.Behavior { return e.behaviors }

func (e *engine) NodesWith(kind string) []string { return e.elsewhere[kind] }

func (e *engine) Status(ctx context.Context) (*api.Status, error) {
	s := &api.Status{
		Name: "n1", NodeID: "01NODE", ClusterID: "01CLUSTER", Epoch: 1, PartitionCount: 8, ReplicationFactor: 1,
		Started: time.Unix(1700000000, 0).UTC(),
		Members: []api.MemberStatus{{Name: "n1", NodeID: "01NODE", State: "alive", Self: true}},
	}
	for p := range uint64(9) {
		s.Partitions = append(s.Partitions, api.PartitionStatus{
			ID: p, Term: 2, Role: api.RoleMaster, Master: "n1", MasterID: "01NODE", Commit: 3, Applied: 3, Replicas: []string{"n1"},
		})
	}
	if e.view != nil {
		e.view(s)
	}
	return s, ctx.Err()
}

// setHold changes hold while calls may be in flight.
func (e *engine) setHold(hold func(c *messages.Call, done func(*messages.Reply)) bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.hold = hold
}

func (e *engine) Submit(c *messages.Call, done func(*messages.Reply)) {
	e.mu.Lock()
	hold := e.hold
	e.mu.Unlock()
	if hold != nil && hold(c, done) {
		return
	}
	e.mu.Lock()
	e.asked = append(e.asked, c)
	e.mu.Unlock()
	finish := func(r *messages.Reply) {
		r.Id = c.GetId()
		r.MasterNode = "01NODE"
		r.Partition = c.GetPartition()
		if c.GetQuestion() == nil {
			r.Partition = ring.Partition(c.GetKind(), c.GetKey(), 8)
		}
		if c.GetMaxLagMs() > 0 {
			r.LagMs = 12
		}
		done(r)
	}
	switch q := c.GetQuestion(); {
	case q.GetWatch() != nil:
		e.feeds.ask(c.GetPartition(), q.GetWatch(), func(list *messages.EventList) { finish(answerOf(list)) })
	case q != nil:
		finish(e.answer(c.GetPartition(), q))
	default:
		finish(e.run(c))
	}
}

func (e *engine) run(c *messages.Call) *messages.Reply {
	e.mu.Lock()
	defer e.mu.Unlock()
	number := fmt.Sprintf("%x/%d", c.GetRequest().GetClient(), c.GetRequest().GetSequence())
	if c.GetRequest() != nil {
		if s := e.done[number]; s != nil {
			if s.fenced {
				return &messages.Reply{Code: messages.Code_CODE_FENCED, Message: "its outcome was asked for before it came"}
			}
			if !bytes.Equal(s.payload, c.GetPayload()) {
				return &messages.Reply{Code: messages.Code_CODE_CONFLICT, Message: "another request has this number"}
			}
			return &messages.Reply{
				Code: s.reply.GetCode(), Payload: s.reply.GetPayload(), Rejection: s.reply.GetRejection(), Replayed: true,
			}
		}
	}
	r := e.turn(c)
	if c.GetRequest() != nil && (r.GetCode() == messages.Code_CODE_OK || r.GetCode() == messages.Code_CODE_REJECTED) {
		e.done[number] = &stored{method: c.GetMethod(), payload: c.GetPayload(), reply: r}
	}
	return r
}

// turn runs a handler like a master.
func (e *engine) turn(c *messages.Call) *messages.Reply {
	if c.GetDelete() {
		id := actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()}
		delete(e.states, id)
		delete(e.versions, id)
		e.index++
		return &messages.Reply{Code: messages.Code_CODE_OK, Term: 2, Index: e.index}
	}
	for _, b := range e.behaviors {
		m, ok := b.Method(c.GetMethod())
		if b.Kind() != c.GetKind() || !ok {
			continue
		}
		id := actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()}
		a, err := b.Activate(id, actors.Stored{State: e.states[id]}, nil)
		if err != nil {
			return actors.ToReply(err)
		}
		run := a.Command
		if m.Query {
			run = a.Query
		}
		effects, err := run(actors.Input{Method: m, Payload: c.GetPayload(), Now: time.Unix(0, 0)})
		if err != nil {
			return actors.ToReply(err)
		}
		if effects.Changed {
			e.states[id] = effects.State
			e.versions[id]++
		}
		if effects.Rejection != nil {
			return &messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: effects.Rejection}
		}
		e.index++
		return &messages.Reply{Code: messages.Code_CODE_OK, Payload: effects.Reply, Term: 2, Index: e.index, Version: e.versions[id]}
	}
	return &messages.Reply{Code: messages.Code_CODE_NOT_FOUND, Message: "no such thing"}
}
