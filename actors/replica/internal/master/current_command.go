package master

import (
	"cmp"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// currentCommand returns the method that takes a send now, or nil if the program lacks it; see [library.CurrentCommand].
func (as *activations) currentCommand(t *turn) (*actors.Behavior, *actors.Method) {
	id := t.actor()
	if actors.ValidateKind(id.Kind) != nil || actors.ValidateKey(id.Key) != nil {
		return nil, nil
	}
	b := as.behaviorOrPlaceholder(id)
	buckets := rows.NewBuckets(as.env.Cfg.Store, t.pt.Space, id, cmp.Or(as.buckets[id], &rows.Overlay{}))
	method, found := b.Method(library.CurrentCommand(t.req.Call.GetMethod(), t.Delivery, buckets, b.Hints()))
	if !found || method.Query {
		return nil, nil
	}
	return b, method
}

// behaviorOrPlaceholder returns a behavior that can maintain an actor's relations, even if the program lacks its kind.
func (as *activations) behaviorOrPlaceholder(id actors.ActorID) *actors.Behavior {
	if b := as.env.Cfg.Behaviors[id.Kind]; b != nil {
		return b
	}
	if a := as.pool.Get(id); a != nil {
		return a.Behavior
	}
	return placeholder(id.Kind, 1)
}
