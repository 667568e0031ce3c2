package actors

import (
	"cmp"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A recovery sets groups back by different amounts, and a partial backup lacks some actors. Either end of a relation may then be
// missing or outdated, and neither can tell. The subscriber, the watcher and the actor with members decide, because their entries
// were committed together with their states. Each actor restates what it has, and the other end answers:
//
//	sender         receiver       if the receiver lacks the relation
//	subscriber     topic          it adds the subscriber
//	topic          subscriber     it unsubscribes
//	watcher        watched actor  it adds the watcher, or reports Gone
//	watched actor  watcher        it ends the watch
//	members' actor lease          it adds the holder, or reports its expiry
//
// All are ordinary sends, behind those that began or ended the relation. So they change nothing where both ends agree, and can
// be repeated at any time. master/reconcile.go starts them.

// reconcile restates all relations of the actor.
func (t *turn) reconcile() {
	for name, r := range topics.All(t) {
		t.addSend(t.sendAbout(r, topicActor(name), protocol.TopicSubscribe))
	}
	for name, r := range watched.All(t) {
		t.addSend(t.sendAbout(r, actorNamed(name), protocol.RewatchMethod))
	}
	for name, r := range watchers.All(t) {
		t.addSend(t.sendAbout(r, actorNamed(name), protocol.ProbeWatchMethod))
	}
	t.changeMembers((*roster).holdLeases)
}

// confirmWatcher takes a restated watch, and sends the notice that the watcher lacks.
func (t *turn) confirmWatcher(r *messages.Relation) {
	known := t.hasRelation(watchers, r)
	if !t.storeWatcher(r) {
		return
	}
	if !known { // the Gone of a deleted predecessor may be on its way
		t.addSend(t.sendAbout(r, t.from, protocol.ProbeWatchMethod))
	}
	if n := t.failingNotice(); (n != nil) != r.GetFailing() {
		t.sendNotice(t.from, r, cmp.Or(n, &Notice{Change: Recovered}), true)
	}
}

// answerWatchProbe tells a watched actor if its watch has ended.
func (t *turn) answerWatchProbe(r *messages.Relation) {
	if !t.hasRelation(watched, r) {
		t.addSend(t.sendAbout(r, t.from, protocol.UnwatchMethod))
	}
}
