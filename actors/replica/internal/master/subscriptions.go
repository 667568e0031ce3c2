package master

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// The package subscription delivers events from the node of their partition's master. The master notifies the
// deliverer of each subscription, so a cluster without subscriptions needs no polling.

// commitRound is the method with which the deliverer stores its own progress.
const commitRound = "CommitRound"

// recordSubscription completes the turn of a subscription actor, given its states before and after. It reports
// the turn before its commit. The deliverer then queries the actor, which waits for the commit.
func recordSubscription(env *shared.Env, t *messages.Turn, before, after []byte) {
	cursor := cursorIn(after)
	s := cursor.GetSubscription()
	feed := cursor.GetFeed()
	if t.GetMethod() == commitRound && s != nil && !s.GetChanges() {
		return // the usual turn: it concerns neither a feed nor the deliverer
	}
	// Replicas need not decode the state, which may be damaged on some of them.
	if was := cursorIn(before).GetFeed(); was.GetEpoch() != feed.GetEpoch() {
		t.Feed = &messages.FeedUpdate{Restart: true, Epoch: feed.GetEpoch(), Kind: s.GetKind(), BacklogBytes: s.GetBacklogBytes()}
	} else if remove := was.GetRemoved() != feed.GetRemoved(); remove || was.GetAfter() != feed.GetAfter() {
		t.Feed = &messages.FeedUpdate{Epoch: feed.GetEpoch(), After: feed.GetAfter(), Remove: remove}
	}
	// A feed delivers an erasure like any change. Many erasures would interrupt each of its reads.
	quiet := t.GetMethod() == commitRound || (t.GetMethod() == forgetMethod && s.GetChanges())
	if notify := env.Cfg.Subscription; notify != nil && !quiet {
		notify(t.GetKey())
	}
}

// cursorIn returns the cursor in the state of a subscription actor; nil if it has none.
func cursorIn(state []byte) *messages.SubscriptionCursor {
	s := &messages.SubscriptionState{}
	if proto.Unmarshal(state, s) != nil {
		return nil // only a deletion runs on such a state
	}
	return s.GetCursor()
}

// announceSubscriptions reports the subscriptions of a new master.
func announceSubscriptions(env *shared.Env, state *apply.State, unwritten *unwrittenRows) {
	notify := env.Cfg.Subscription
	if notify == nil {
		return
	}
	for _, key := range subscriptionActors(state.Partitions(), unwritten) {
		notify(key)
	}
}

// catalogKey is the key of the only actor of subscriptions that is not a cursor.
const catalogKey = "catalog"

// subscriptionKeys returns the keys of the subscription actors in a partition's rows.
func subscriptionKeys(pt *apply.Partition) (keys []string, err error) {
	err = pt.ScanActors(actors.SubscriptionKind, "", func(key string, _ []byte, _ error) error {
		keys = append(keys, key)
		return nil
	})
	return keys, err
}

// subscriptionActors returns the sorted keys of the subscription actors in some partitions' rows, and in the
// group's unwritten rows.
func subscriptionActors(partitions []*apply.Partition, unwritten *unwrittenRows) []string {
	exists := map[string]bool{}
	for _, pt := range partitions {
		keys, err := subscriptionKeys(pt)
		if err != nil {
			panic(fmt.Errorf("load subscriptions: %w", err))
		}
		for _, key := range keys {
			exists[key] = true
		}
	}
	for id, row := range unwritten.all() {
		if id.Kind == actors.SubscriptionKind {
			exists[id.Key] = row.version > 0
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(exists)), func(key string) bool { return !exists[key] })
}
