package actors

import (
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// relationsListedMax limits the relations in one reply.
const relationsListedMax = 1000

// putRelations runs a step that lists the actor's subscriptions and watches, or gives one back to it.
func (a *Activation) putRelations(in Input, step *messages.PutStep) (Effects, error) {
	if in.Atomic != nil || in.Method.Query != step.GetListRelations() {
		return Effects{}, invalidf("%s: only a comparison lists relations, and only a put outside a transaction adds one", a.id)
	}
	t := &turn{actor: a.id, now: in.Now, seed: in.Seed, activation: a}
	err := t.try(in.Method, func() {
		result := &messages.PutResult{Repair: step.GetRepair(), OfRelations: true}
		if step.GetListRelations() {
			t.listRelations(string(step.GetAfter()), result)
		} else {
			t.relateAgain(step.GetRelate())
		}
		t.pending().reply = t.encodeOwn(result)
	})
	if err != nil {
		return Effects{}, err
	}
	effects := t.finishWithoutHandler()
	effects.Atomic = t.remainingAtomic()
	return effects, nil
}

// listRelations adds the relations after a position to a result.
func (t *turn) listRelations(after string, result *messages.PutResult) {
	for _, bucket := range []relations{topics, watched} {
		for key, r := range bucket.All(t) {
			if len(result.GetRelations()) == relationsListedMax {
				result.Partial = true
				return
			}
			if position := messages.EntryPosition(bucket.name, []byte(key)); position > after {
				result.Relations = append(result.Relations, &messages.OwnRelation{Bucket: bucket.name, Key: key, Method: r.GetMethod()})
				result.Position = []byte(position)
			}
		}
	}
}

// relateAgain subscribes or watches as a handler would.
func (t *turn) relateAgain(r *messages.OwnRelation) {
	command := Command[*Notice, *Notice]{kind: t.actor.Kind, name: r.GetMethod()} // a relation stores no types
	switch {
	case !t.activation.exists:
		t.fail("the actor does not exist")
	case !validMethod(r.GetMethod()): // the runtime's own methods would pass the later checks
		t.fail("%.80q is not a method's name", r.GetMethod())
	case r.GetBucket() == protocol.TopicsBucket:
		Topic[*Notice]{r.GetKey()}.Subscribe(t, command)
		t.sendSubscriptions()
	case r.GetBucket() == protocol.WatchedBucket:
		t.Watch(actorNamed(r.GetKey()), command)
	default:
		t.fail("the bucket %.80q has no subscriptions or watches", r.GetBucket())
	}
}
