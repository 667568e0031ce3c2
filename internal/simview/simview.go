// Package simview lets the playground look inside a running simulation. The simulator passes an [Inspector] in the context of
// its clients, so that its public API, which every release must keep, does not grow.
package simview

import "context"

// Inspector shows a run that is in progress. Except for Abandon, its methods never change the run's events.
type Inspector interface {
	// Observe passes the steps of all calls to f, from now on.
	Observe(f func(Step))
	// Writes returns a function that counts the commands to one kind of actor, as the checks see them.
	Writes(kind string) func() Writes
	// Violated names the guarantees that the checks have found violated so far.
	Violated() []string
	// Trace is the hash of all events so far.
	Trace() uint64
	// Abandon skips the second phase and the final checks.
	Abandon()
}

// Arrived is the name of the step in which a client's call reaches a node.
const Arrived = "arrived"

// Step is something that a node did for a call.
type Step struct {
	Node int
	// Name is Arrived, or the name of a replica's event.
	Name             string
	Partition, Index uint64
	// Actor is kind/key if the step concerns one actor.
	Actor string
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
