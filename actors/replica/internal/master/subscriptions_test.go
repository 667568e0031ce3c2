package master

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"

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

func TestTurnOfACursorTellsItsFeedAndItsDeliverer(t *testing.T) {
	const feed = `subscription {kind: "k" changes: true backlog_bytes: 9} feed `
	stateOf := func(cursor string) []byte {
		s := &messages.SubscriptionState{}
		wantExactly(t, "error", prototext.Unmarshal([]byte("cursor {"+cursor+"}"), s), nil)
		return encode(s)
	}
	f := newFixture(t, shared.Limits{})
	for _, c := range []struct{ method, before, after, update, notified string }{
		{"Configure", "", "subscription {}", "", "c"},
		{commitRound, "subscription {}", "subscription {}", "", ""},
		{forgetMethod, "subscription {}", "subscription {}", "", "c"},
		{forgetMethod, feed + "{epoch: 1}", feed + "{epoch: 1}", "", ""},
		{"Configure", "", feed + "{epoch: 2}", `feed {restart: true epoch: 2 kind: "k" backlog_bytes: 9}`, "c"},
		{commitRound, feed + "{epoch: 1}", feed + "{epoch: 1 after: 5}", "feed {epoch: 1 after: 5}", ""},
		{commitRound, feed + "{epoch: 1}", feed + "{epoch: 1 removed: 5}", "feed {epoch: 1 remove: true}", ""},
		{commitRound, feed + "{epoch: 1}", "", "feed {restart: true}", ""},
	} {
		notified := ""
		f.env.Cfg.Subscription = func(key string) { notified = key }
		e := &messages.Turn{Key: "c", Method: c.method}
		recordSubscription(f.env, e, stateOf(c.before), stateOf(c.after))
		wantProtoText(t, e, `key: "c" method: %q %s`, c.method, c.update)
		wantExactly(t, "notified by "+c.method, notified, c.notified)
	}
}

func TestNewMasterAnnouncesEachSubscription(t *testing.T) {
	f := newTwoPartitionFixture(t)
	cursor := func(key string) actors.ActorID { return actors.ActorID{Kind: actors.SubscriptionKind, Key: key} }
	for _, id := range []actors.ActorID{cursor("a"), cursor("b"), cursor("c"), cursor("dd"), counterNamed("x")} {
		space := f.state.PartitionAt(f.env.Cfg.PartitionOf(id.Kind, id.Key)).Space
		f.store.Edit(rows.PutMessage(rows.ActorKey(space, id), &messages.ActorRow{Version: 1}))
	}
	var unwritten unwrittenRows
	unwritten.put(cursor("b"), &unwrittenRow{}) // deleted
	unwritten.put(cursor("e"), &unwrittenRow{version: 1})
	unwritten.put(counterNamed("y"), &unwrittenRow{version: 1})
	var keys []string
	f.env.Cfg.Subscription = func(key string) { keys = append(keys, key) }
	announceSubscriptions(f.env, f.state, &unwritten)
	wantExactly(t, "keys", strings.Join(keys, " "), "a c dd e")
}
