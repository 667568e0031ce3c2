// Package backend implements the interfaces through which the API reaches a node. A [Mount] serves that API on a
// program's own HTTP server.
//
// The engine answers through callbacks on its loop, which must not block. Methods here that take a
// context wait for such an answer until the context ends. The engine may still carry out a request
// after that. All methods are safe for concurrent use.
package backend

import (
	"context"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/internal/status"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Calls routes calls to actors. It is all that the client of tasks and the delivery of events need.
type Calls struct {
	Engine    *node.Node
	Behaviors []*actors.Behavior
}

// Submit implements api.Engine.
func (c Calls) Submit(call *messages.Call, done func(*messages.Reply)) { c.Engine.Submit(call, done) }

// Route implements api.Engine.
func (c Calls) Route() *messages.Route { return c.Engine.Route() }

// Table implements api.Engine.
func (c Calls) Table() *messages.Table { return c.Engine.Table() }

// Kinds implements api.Engine.
func (c Calls) Kinds() []*actors.Behavior { return c.Behaviors }

// Node is a node as its API sees it. It implements api.Engine and api.KindFinder.
type Node struct {
	Calls
	Ring
	Reader *status.Reader
	// Serving returns the members that serve a kind.
	Serving func(kind string) []string
	// Embedded is set when the API is created.
	Embedded Embedded
}

// Embed is how the API offers its path for calls.
func (n *Node) Embed(submit func(*messages.Call, func(*messages.Reply))) {
	n.Embedded = Embedded{Calls: n.Calls, submit: submit}
}

// Embedded is a node as its program's client sees it. The API counts, traces and limits these calls.
type Embedded struct {
	Calls
	submit func(*messages.Call, func(*messages.Reply))
}

// Submit implements client.Node.
func (e Embedded) Submit(call *messages.Call, done func(*messages.Reply)) { e.submit(call, done) }

// Status implements api.Engine.
func (n *Node) Status(ctx context.Context) (*apitypes.Status, error) { return n.Reader.Status(ctx) }

// Purges returns how far each node has removed erased data from its files, by node ID.
func (n *Node) Purges() map[string]*messages.Purges { return n.Engine.Purges() }

// NodesWith implements api.KindFinder.
func (n *Node) NodesWith(kind string) []string { return n.Serving(kind) }
