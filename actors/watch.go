package actors

import (
	"fmt"
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/actorpb"
)

// Notice tells a watcher what has happened to the actor [Tx.From]. Its Change is one of the constants below, and its Cause
// says why. In a proto file, it is ringmaster.actor.Notice from ringmaster/options.proto.
type Notice = actorpb.Notice

// The values of a [Notice]'s Change.
const (
	// Gone ends the watch. The cause is "deleted", "expired", "erased", or "not found" if the watch found no actor.
	Gone = actorpb.Notice_CHANGE_GONE
	// Failing means that the actor's handlers keep panicking or timing out, or that it has failing or held work. The cause
	// is the error.
	Failing = actorpb.Notice_CHANGE_FAILING
	// Recovered follows Failing, once the actor has no such work and has not failed for ten seconds.
	Recovered = actorpb.Notice_CHANGE_RECOVERED
	// Refused ends the watch, because the actor already has [WatchersMax] watchers.
	Refused = actorpb.Notice_CHANGE_REFUSED
)

// Watch makes the turn's actor a watcher of another one. Its command then gets each [Notice] exactly once, in order.
//
//	tx.Watch(actors.ActorID{Kind: "player", Key: m.Player}, MemberChanged)
//
// The watch travels like a send, behind the earlier sends to that actor. It lasts until [Tx.Unwatch], or until either actor
// is deleted. Watching an actor again only replaces the command. Watches need feature level 5.
//
// A watcher can supervise: its sends reach an actor that backs off after panics.
func (t *turn) Watch(actor ActorID, command Taker[*Notice]) {
	t.check("Watch")
	t.require(feature.Relations, "watches")
	if err := t.checkWatch(actor); err != nil {
		t.fail("watch of %.100q: %s", actor.String(), textOf(err))
	}
	kind, name := command.takes(nil)
	r, isNew := t.relate(watched, actor.String(), method{kind, name, false})
	if !isNew {
		r.Repeated = true
		t.putOwn(watched.name, actor.String(), r)
	}
	t.addSend(t.sendAbout(r, actor, protocol.WatchMethod))
}

// Unwatch ends a watch, if there is one. No further notice of it runs, even one that is on its way.
func (t *turn) Unwatch(actor ActorID) {
	t.check("Unwatch")
	if r := t.unrelate(watched, actor.String()); r != nil {
		t.addMessage(len(actor.Key))
		t.addSend(t.sendAbout(r, actor, protocol.UnwatchMethod))
	}
}

func (t *turn) checkWatch(actor ActorID) error {
	switch err := ValidateKind(actor.Kind); {
	case err != nil:
		return err
	case actor == t.actor:
		return invalidf("an actor can't watch itself")
	case ReservedKind(actor.Kind):
		return invalidf("its kind is reserved for the cluster")
	}
	if err := ValidateKey(actor.Key); err != nil {
		return err
	}
	return t.activation.checkReceiver(method{actor.Kind, protocol.WatchMethod, false})
}

// The causes of Gone.
const (
	causeDeleted  = "deleted"
	causeExpired  = "expired"
	causeErased   = "erased"
	causeNotFound = "not found"
)

func causeOfRemoval(erased bool) string {
	if erased {
		return causeErased
	}
	return causeDeleted
}

func endsWatch(n *Notice) bool { return n.GetChange() == Gone || n.GetChange() == Refused }

func watchID(r *messages.Relation) string { return strconv.FormatUint(uint64(r.GetId()), 10) }

// acceptNotice reports whether the actor still has the watch of a notice.
func (t *turn) acceptNotice(id string, n *Notice) bool {
	t.correlation = ""
	r, found := watched.Get(t, t.from.String())
	if !found || watchID(r) != id {
		return false
	}
	if endsWatch(n) {
		t.unrelate(watched, t.from.String())
		if r.GetRepeated() && n.GetCause() != causeErased { // a send would log the erased key again
			t.addSend(t.sendAbout(r, t.from, protocol.UnwatchMethod))
		}
	}
	return true
}

// addWatcher takes a watch at the watched actor.
func (t *turn) addWatcher(r *messages.Relation) {
	old, found := watchers.Get(t, t.from.String())
	switch {
	case !t.activation.exists:
		t.notify(t.from, r, &Notice{Change: Gone, Cause: causeNotFound})
		return
	case !found && t.counts().GetWatchers() >= WatchersMax:
		t.notify(t.from, r, &Notice{Change: Refused, Cause: fmt.Sprintf("it already has %d watchers", WatchersMax)})
		return
	case !found:
		t.count(watchers, 1)
	}
	t.putOwn(watchers.name, t.from.String(), r)
	timer, failing := t.activation.timers[protocol.FailingTimer]
	if n := (&Notice{}); failing && (!found || old.GetId() != r.GetId()) && proto.Unmarshal(timer.GetPayload(), n) == nil {
		t.notify(t.from, r, n)
	}
}

// takeVerdict tells the watchers that the actor has started or stopped failing. The timer asks for the next verdict.
func (t *turn) takeVerdict(n *Notice) {
	_, wasFailing := t.activation.timers[protocol.FailingTimer]
	isFailing := n.GetChange() == Failing
	if isFailing != wasFailing {
		t.notifyAll(n)
	}
	if isFailing && t.counts().GetWatchers() > 0 {
		due := protocol.Nanos(t.now.Add(protocol.RecoveredAfter / 2))
		t.putTimer(protocol.FailingTimer, &messages.Timer{Due: due, Method: protocol.FailingMethod, Payload: t.encodeOwn(n)})
	}
}

func (t *turn) notifyAll(n *Notice) {
	for name, r := range watchers.All(t) {
		t.notify(actorNamed(name), r, n)
	}
}

func (t *turn) notify(watcher ActorID, r *messages.Relation, n *Notice) {
	t.addSend(&messages.Send{
		Kind: watcher.Kind, Key: watcher.Key, Method: r.GetMethod(), Payload: t.encodeOwn(n),
		CorrelationId: protocol.NoticePrefix + watchID(r),
	})
	if endsWatch(n) { // a rejected or discarded notice has no effects, so it can't end the watch
		t.addSend(t.sendAbout(r, watcher, protocol.WatchEndedMethod))
	}
}
