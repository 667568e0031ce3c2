package api

import (
	"context"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Engine is the node behind the API. Its methods are safe for concurrent use.
type Engine interface {
	// Submit runs a call on the master of its partition. It owns the call from then on.
	// It calls done once, from any goroutine, possibly before it returns; done must not
	// block. The reply does not change afterwards.
	Submit(call *messages.Call, done func(*messages.Reply))
	// Route returns the locations of the masters. It is cheap, and returns the same
	// pointer while nothing changes. PartitionCount is 0 while the node has no cluster.
	Route() *messages.Route
	// Table is this node's view of the ring's table; nil while it has none.
	Table() *messages.Table
	// Status is the node's own view. It may wait for the engine until the context ends.
	Status(ctx context.Context) (*Status, error)
	// Kinds are the behaviors that clients may call. They never change.
	Kinds() []*actors.Behavior
	Ring
}

// Ring sends requests of an operator to the ring owner, from any node. Its methods wait
// until the context ends. A refusal is an *actors.Error with its rejection.
type Ring interface {
	// Newest reads the ring's table from its master; Table may lag behind.
	Newest(ctx context.Context) (*messages.Table, error)
	// Owner returns what the ring owner is doing, and with plan also the moves that would
	// balance the cluster.
	Owner(ctx context.Context, plan bool) (*messages.OwnerView, error)
	// Approve applies a plan that was made for the current epoch of the table.
	Approve(ctx context.Context, m *messages.ApproveRequest) (*messages.RingChange, error)
	// Stand sets the state of a member, such as drained.
	Stand(ctx context.Context, m *messages.StandRequest) (*messages.RingChange, error)
}

// KindFinder is optional for an [Engine]: it finds the nodes that serve a kind. With it,
// during a rolling upgrade that adds a kind, calls to the kind work through every node.
type KindFinder interface {
	// NodesWith names the other nodes that serve a kind, as far as they are linked.
	NodesWith(kind string) []string
}
