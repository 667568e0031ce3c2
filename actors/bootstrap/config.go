package bootstrap

import (
	"log/slog"
	"time"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/messages"
)

// Name is the name of the actor on every node.
const Name = "bootstrap"

// Ports connect a bootstrap with its node. They are called in the actor's mailbox. done
// is called once, from any goroutine, when the change is durable. An error means that the
// disk failed and the node stops.
type Ports interface {
	// Identity returns the stored state, including every change whose done was called.
	// The actor reads it when it starts.
	Identity() *messages.Identity
	// Accept stores a plan.
	Accept(plan *messages.BootstrapPlan, done func(error))
	// Release deletes the stored plan.
	Release(done func(error))
	// Form makes the node a member of the plan's cluster: it stores the cluster's ID and
	// the plan, and creates the node's replicas in their first state. It may be called
	// again after a crash.
	Form(plan *messages.BootstrapPlan, done func(error))
	// Join makes the node a member of an existing cluster, without replicas.
	Join(clusterID string, done func(error))
	// NewClusterID returns an ID that was never used before.
	NewClusterID() string
}

// MemberSeen is what gossip reports about a node.
type MemberSeen struct {
	Member *messages.Member
	// ClusterID is empty while the node belongs to no cluster.
	ClusterID string
	// Expect is the number of nodes that the node waits for; 0: it does not take part.
	Expect uint32
	// Gone is set when gossip no longer sees the node alive.
	Gone bool
}

// Config describes a node and the cluster that it should form.
type Config struct {
	Self  *messages.Member
	Ports Ports
	// Expect is N. With 0 the node does not take part, and waits to join a cluster.
	Expect uint32
	// Partitions and Replication apply to the first table. The defaults are 64, few enough to cost nothing
	// when idle and enough for some twenty nodes, and 3, the smallest number that survives the loss of any one
	// node.
	Partitions, Replication uint32
	// SharedLogs puts the partitions into a few groups, if all N nodes support that.
	SharedLogs bool
	// Settle is how long the N lowest nodes must have been stable before the lowest node proposes. It
	// avoids plans that would be withdrawn when more than N nodes start together. Default: 200 ms; an
	// Expect of 1 does not wait.
	Settle time.Duration
	// Retry is the interval for repeating offers and questions. Default: 500 ms.
	Retry time.Duration
	// Faults may be nil.
	Faults fault.Points
	// Observe receives each step, in the actor's mailbox. It must not block. It may be
	// nil.
	Observe func(Event)
	// Logger may be nil.
	Logger *slog.Logger
}

func (c Config) withDefaults() Config {
	if c.Partitions == 0 {
		c.Partitions = 64
	}
	if c.Replication == 0 {
		c.Replication = 3
	}
	if c.Settle <= 0 {
		c.Settle = 200 * time.Millisecond
	}
	if c.Retry <= 0 {
		c.Retry = 500 * time.Millisecond
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	return c
}

// EventKind is the type of an Event.
type EventKind string

// The kinds of Event.
const (
	// Waiting: Count of N nodes have been found.
	Waiting EventKind = "waiting"
	// Proposed: this node created a plan.
	Proposed EventKind = "proposed"
	// Accepted: this node accepted the plan of Node.
	Accepted EventKind = "accepted"
	// Refused: Node refused this node's plan, or this node refused Node's. Detail gives the reason.
	Refused EventKind = "refused"
	// Released: this node deleted a plan of Node.
	Released EventKind = "released"
	// Formed: this node belongs to the planned cluster.
	Formed EventKind = "formed"
	// Joined: this node belongs to an existing cluster.
	Joined EventKind = "joined"
)

// Event is one step of a bootstrap.
type Event struct {
	Kind      EventKind
	ClusterID string
	Node      string
	Count     int
	Detail    string
}
