package master

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/messages"
)

// A deliverer is told of a change only once, before its commit. If its query missed the change, it would keep an old
// subscription, or never start a new one.
func TestQueryOfASlowCursorSeesRecordedChanges(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	f.env.Cfg.Behaviors[actors.SubscriptionKind] = subscription.Behavior()
	key := ring.CursorKey(1, "chat")
	f.log.holdEntries = true
	f.call(&messages.Call{
		Kind: actors.SubscriptionKind, Key: key, Method: "Configure",
		Payload: rows.PutMessage(nil, &messages.ConfigureCursor{Subscription: &messages.Subscription{Name: "chat"}}).Value,
		Cause:   &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{}}},
	})
	progress := &messages.Call{Kind: actors.SubscriptionKind, Key: key, Method: subscription.Progress.Name(), Query: true}
	queries := []*pending{f.send(progress), f.send(progress)}
	f.env.Tick++
	queries = append(queries, f.send(progress))
	f.passes()
	f.log.holdEntries = false
	f.passes()
	for i, q := range queries {
		if q.GetCode() != messages.Code_CODE_OK || len(q.GetPayload()) == 0 {
			t.Errorf("query %d got {%v}, want the new cursor", i, q.Reply)
		}
	}
}
