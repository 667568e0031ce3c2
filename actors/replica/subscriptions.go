package replica

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Package subscription delivers events from the node of their partition's master. The master
// only notifies it, so a cluster without subscriptions polls nothing.

// commitRound is the method with which the deliverer stores its own progress.
const commitRound = "CommitRound"

// announceSubscriptions reports the subscriptions of a new master.
func (r *Replica) announceSubscriptions() {
	notify := r.host.cfg.Subscription
	if notify == nil {
		return
	}
	ask := &messages.ListActors{Kind: actors.SubscriptionKind}
	for more := true; more; {
		list, err := r.state.listActors(ask)
		if err != nil {
			panic(fmt.Errorf("load subscriptions: %w", err))
		}
		for _, a := range list.GetActors() {
			notify(a.GetKey())
		}
		ask.After, more = list.GetNextAfter(), list.GetMore()
	}
}

// subscriptionChanged reports a turn before its commit. The deliverer then queries the actor,
// which waits for the commit.
func (r *Replica) subscriptionChanged(t *messages.Turn) {
	if notify := r.host.cfg.Subscription; notify != nil && t.GetMethod() != commitRound {
		notify(t.GetKey())
	}
}
