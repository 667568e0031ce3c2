// Package simview lets the playground look inside a running simulation. The simulator passes an [Inspector] in the context of
// its clients, so that its public API, which every release must keep, does not grow.
package simview

import "context"

// Inspector shows a run that is in progress. Except for Follow and Abandon, its methods never change the run's events.
type Inspector interface {
	// Observe passes the steps of all replicas, and of the followed call, to f.
	Observe(f func(Step))
	// Follow selects the simulated client whose call is followed. route returns the node for each of its attempts. Call Observe first.
	Follow(client any, route func() int)
	// Voters returns the nodes of which a partition needs a majority; in the middle of a move, it needs one of each of two lists.
	// A node that has lost its data is -1.
	Voters(partition uint64) [][]int
	// Writes returns a function that counts the commands to one kind of actor, as the checks see them.
	Writes(kind string) func() Writes
	// Violated names the guarantees that the checks have found violated so far.
	Violated() []string
	// Trace is the hash of all events so far.
	Trace() uint64
	// Abandon skips the second phase and the final checks.
	Abandon()
}

// The names of a call's steps, besides those of a replica's events.
const (
	// Sent: the client has sent the call to the node, which may be down.
	Sent = "sent"
	// Forwarded: the node's coordinator has sent the call to the node To.
	Forwarded = "forwarded"
	// Answered: the node's master has answered that the call succeeded.
	Answered = "answered"
	// Acknowledged: the client has received that answer from the node.
	Acknowledged = "acknowledged"
)

// Step is something that happened at a node.
type Step struct {
	Node, To int
	// Name is one of the constants, or the name of a replica's event.
	Name                   string
	Partition, Term, Index uint64
	// Followed is set if the step concerns the followed call, and its client still waits.
	Followed bool
}

// Writes counts commands.
type Writes struct {
	// Acknowledged counts the commands that a client saw succeed, Stored the changes in the committed log.
	Acknowledged int `json:"acknowledged"`
	Stored       int `json:"stored"`
	// Lost counts the acknowledged commands that the log no longer has, Twice the repetitions that took effect.
	Lost  int `json:"lost"`
	Twice int `json:"twice"`
}

type key struct{}

// With returns a context that carries an inspector.
func With(ctx context.Context, i Inspector) context.Context { return context.WithValue(ctx, key{}, i) }

// From returns the inspector in the context of a simulated client, or nil for another context.
func From(ctx context.Context) Inspector {
	i, _ := ctx.Value(key{}).(Inspector)
	return i
}
