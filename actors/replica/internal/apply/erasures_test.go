package apply

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func startsFeed(cursor string, epoch int64, limit uint64) *turn {
	return &turn{Kind: "feed", Key: cursor, Feed: &messages.FeedUpdate{Restart: true, Epoch: epoch, Kind: "k", BacklogBytes: limit}}
}

func delivers(epoch int64, after uint64, remove bool) *turn {
	return &turn{Kind: "feed", Key: "f", Feed: &messages.FeedUpdate{Epoch: epoch, After: after, Remove: remove}}
}

// changes describes the backlog of the feed f by values or types. Dots follow a change that is continued.
func (f *fixture) changes() (list []string) {
	f.flush()
	err := f.pt.ScanChanges(backlogOf(f.Base, "f"), 0, func(_ uint64, c *messages.Change) error {
		what := cmp.Or(string(c.GetValue()), strings.TrimPrefix(c.GetType().String(), "CHANGE_TYPE_"))
		list = append(list, what+map[bool]string{true: "..."}[c.GetContinued()])
		return nil
	})
	return must(list, err)
}

func TestFeedKeepsChangesUntilTheyAreDelivered(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.commit(startsFeed("small", 1, 70), startsFeed("f", 1, 999), &turn{Kind: "other", State: whole("x")}, &turn{})
		f.check("unwritten changes of others", "false", f.HasUnwrittenChanges())
		writes := []*messages.BucketWrite{{Bucket: "b", Value: []byte("v")}, {Bucket: "c", Deleted: true}}
		f.commit(&turn{State: whole("a"), Buckets: writes})
		f.check("unwritten changes", fmt.Sprint(!f.eager), f.HasUnwrittenChanges())
		f.commit(&turn{Buckets: []*messages.BucketWrite{{Bucket: "b", Value: []byte("w")}}}, &turn{State: deleted})
		f.commit(delivers(2, 999, true), delivers(1, 70, false))
		f.check("changes, feeds", "[a... v... ENTRY_DELETED w ACTOR_DELETED],1", f.changes(), len(f.Base.GetFeeds()))
		f.commit(delivers(1, 211, true), delivers(1, 70, true))
		f.check("delivered", "[w ACTOR_DELETED],211,<nil>", f.changes(), f.Base.GetFeeds()[0].GetRemoved(), f.Base.GetErasures())
		continues := func(epoch int64) bool { return f.Backlog(f.pt, "f", &messages.FeedProgress{Epoch: epoch}) != nil }
		f.check("own and other epoch", "true,false", continues(1), continues(2))
		f.Base.RecoveredIndex = 2
		f.check("after a recovery", "false", continues(1))
		f.commit(startsFeed("f", 0, 0), delivers(0, 1, true))
		f.check("after its end", "[],[]", stored[*messages.Change](f), f.Base.GetFeeds())
	})
}

func TestErasureRemovesOnlyTheEarlierDataOfItsActor(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		act := func(key, text string, sequence uint64) {
			f.commit(&turn{Key: key, State: whole(text)}, emits(key, text), answered(key, "c", sequence, 1))
		}
		f.commit(startsFeed("f", 1, 999), answered("alice", "idle", 1, 1), answered("alice", "back", 1, 1))
		act("alice", "1", 1)
		f.flush()
		act("bob", "2", 2)
		act("alice", "3", 3)
		f.commit(erasure(), erasure(), answered("alice", "back", 2, 1))
		act("alice", "4", 4)
		f.check("hidden events", map[bool]string{false: "14,0", true: "0,0"}[f.eager], f.ErasedUpTo(alice), f.ErasedUpTo(bob))
		f.check("events", "[: bob:2 : alice:4],0", f.events(), f.ErasedUpTo(alice))
		f.check("changes", "2/ACTOR_ERASED/ACTOR_ERASED/4", strings.Join(f.changes(), "/"))
		f.check("answers", "from 1 1= 2=bob 3= 4=alice,from 1 1=,from 1 1= 2=alice", f.session("c"), f.session("idle"), f.session("back"))
		f.commit(delivers(1, 999, false))
		f.check("delivered erasures are purged", "[],19", f.changes(), f.Base.GetErasures().GetIndex())
	})
}

func TestSendsOfAnErasureEraseAnswersElsewhere(t *testing.T) {
	own := protocol.ActorTag("k", "alice")
	other := protocol.ActorTag("k", "bob")
	answers := map[string]*Answer{
		"own": {Actor: own}, "untagged": {}, "other": {Actor: other}, "uncommitted": {Batch: 1}, "fence": {Fenced: true},
		"erased":          {Erased: true},
		"forwarded":       {Actor: other, Origin: own},
		"forwarded by it": {Actor: own, Origin: other},
		"passed":          {Actor: other, Rejection: &messages.Rejection{Code: "c", Message: "secret", Origin: own}},
		"rejected":        {Actor: other, Rejection: &messages.Rejection{Code: "c", Message: "secret"}},
	}
	for method, want := range map[string]string{
		EraseCopiesMethod: "[forwarded by it own untagged]", EraseRejectionsMethod: "[forwarded passed]",
		EraseAllRejectionsMethod: "[passed rejected]",
	} {
		f := newFixture(t)
		var e Erased
		for _, key := range []string{"alice", "carol"} {
			from := &messages.Cause_Delivery{Delivery: &messages.Delivery{FromKind: "k", FromKey: key}}
			e.AddTurn(&turn{Method: method, Cause: &messages.Cause{Cause: from}}, 5)
		}
		e.Forget(4)
		var erased []string
		for _, name := range slices.Sorted(maps.Keys(answers)) {
			a := answers[name]
			a.Index = 5
			if left := e.Answer(a); left != a {
				erased = append(erased, name)
				f.check("rejection", a.Rejection.GetCode()+",false", left.Rejection.GetCode(), left.Rejection.GetMessage() == "secret")
			}
		}
		f.check(method, want+",false", erased, e.Empty())
		f.check("by kind", "true,false", ErasesAnswers(actors.SubscriptionKind, method), ErasesAnswers("k", method))
		e.Forget(5)
		f.check("forgotten", "true", e.Empty())
	}
}

func TestErasureIsPendingUntilItsSendsAreDelivered(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		pending := func(want string) {
			f.aroundFlush(func() {
				summary := f.Erasures(f.pt)
				var list []string
				for _, s := range summary.GetSends() {
					list = append(list, fmt.Sprintf("%d/%d/%v", s.GetSequence(), s.GetSince(), s.GetOfTopics()))
				}
				f.check("sends, time, other partition", want+",<nil>", list, summary.GetNewest(), f.Erasures(f.partitions[1]))
			})
		}
		for _, s := range []*messages.ErasedSend{
			{Partition: 7, Sender: 1, Sequence: 5, OfTopics: true},
			{Partition: 7, Sender: 1, Sequence: 4},
			{Partition: 7, Sender: 2, Sequence: 3},
			{Partition: 8, Sender: 1, Sequence: 2},
		} {
			f.commit(&turn{Erasure: &messages.Erasure{Sends: []*messages.ErasedSend{s}}})
			f.time = 2
		}
		f.add(&entry{Delivered: []*messages.Delivered{{Partition: 7, Sequence: 2}, {Partition: 7, Sequence: 9, Offset: 1}}})
		pending("[5/1/true 3/2/false 2/2/false],4")
		ofOneSender := &messages.Delivered{Partition: 7, Sequence: 5, OnlySender: new(uint32(1))}
		f.add(&entry{Delivered: []*messages.Delivered{ofOneSender, {Partition: 8, Sequence: 2}}})
		pending("[3/2/false],5")
	})
}

func TestOfflineReplayErasesAndOnlyABatchExpires(t *testing.T) {
	for batched, want := range map[bool]string{false: "from 1 1=,[:]", true: "none,[:]"} {
		f := newFixture(t)
		f.commit(answered("alice", "c", 1, 1), emits("alice", "1"))
		f.flush()
		e := &entry{Term: 2, Time: 3 * f.limits.SessionTTL, Turns: []*turn{{Kind: "k", Key: "alice", Erasure: &messages.Erasure{}}}}
		if batched {
			b := NewBatch(f.env, f.Base)
			b.Add(3, e)
			next, ops := b.Finish()
			f.disk.Edit(ops...)
			f.check("index, term", "3,2", next.GetIndex(), next.GetTerm())
		} else {
			_, ops := Replay(f.env, f.Base, maps.All(map[uint64]*entry{3: e}))
			f.disk.Edit(ops...)
		}
		f.check("session, events", want, f.session("c"), f.events())
	}
}

func TestErasuresOfOneWriteSpareNewActorsAndTheirOwnAnswers(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		first := erasure()
		first.Request = &messages.RequestID{Client: []byte("c"), Sequence: 1}
		second := erasure()
		second.Key = "bob"
		f.commit(startsFeed("f", 1, 999), emits("alice", "1"), emits("bob", "2"), first, &turn{State: whole("new")}, second)
		f.check("events, changes", "[: :],[ACTOR_ERASED new ACTOR_ERASED]", f.events(), f.changes())
		f.check("the erasure's answer is erased", "false", must(f.pt.StoredSession("c")).Answers.Get(1).Erased)
	})
}
