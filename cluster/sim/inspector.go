package sim

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/internal/simview"
	"github.com/ringmaster/ringmaster/messages"
)

// inspector implements [simview.Inspector].
type inspector struct{ w *World }

// follower has the client whose call an inspector follows.
type follower struct {
	client  *Client
	route   func() int
	observe func(simview.Step)
}

// request returns the ID of the followed call while it is open, or else nil.
func (f *follower) request() *messages.RequestID {
	if f.client == nil {
		return nil
	}
	return f.client.request.GetRequest()
}

// reportStep passes a step between the client and a node to the inspector, if that follows the client's call.
func (c *Client) reportStep(name string, node int) {
	if f := &c.env.follower; f.client == c && f.request() != nil {
		f.observe(simview.Step{Node: node, Name: name, Followed: true})
	}
}

func (i inspector) Observe(observe func(simview.Step)) {
	f := &i.w.clients.follower
	f.observe = observe
	i.w.nodes.OnReplica = func(node int, e replica.Event) {
		followed := e.Request != nil && f.request() != nil && proto.Equal(e.Request, f.request())
		name := e.Name
		if name == replica.EventReply && e.Detail == messages.Code_CODE_OK.String() {
			name = simview.Answered
		}
		observe(simview.Step{Node: node, Name: name, Partition: e.Partition, Term: e.Term, Index: e.Index, Followed: followed})
	}
	i.w.nodes.OnCoordinator = func(node int, e coordinator.Event) {
		if e.Kind == coordinator.Routed && f.request() != nil && slices.Contains(f.client.inFlight, attempt{id: e.Request, node: node}) {
			observe(simview.Step{Node: node, Name: simview.Forwarded, To: i.w.NodeIndex(e.Node), Followed: true})
		}
	}
}

func (i inspector) Follow(client any, route func() int) {
	f := &i.w.clients.follower
	f.client, f.route = client.(*Client), route
}

func (i inspector) Voters(partition uint64) (halves [][]int) {
	for _, ids := range i.w.fleet.Ring.Voters(partition) {
		var nodes []int
		for _, id := range ids {
			nodes = append(nodes, i.w.NodeIndex(id))
		}
		halves = append(halves, nodes)
	}
	return halves
}

func (i inspector) Writes(kind string) func() simview.Writes {
	return (&committed.WriteCounter{Log: i.w.committed, Kind: kind}).Count
}

func (i inspector) Violated() []string { return slices.Clip(i.w.journal.Violated) }

func (i inspector) Trace() uint64 {
	hash, _ := i.w.scheduler.Trace()
	return hash
}

func (i inspector) Abandon() { i.w.committed.Abandoned = true }
