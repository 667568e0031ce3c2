package actors

import (
	"cmp"
	"fmt"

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
	// Failing means that the actor's handlers keep panicking or timing out, that its upgrade fails, that it has failing or
	// held work, or that it is a parked run. The cause is the error.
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
// is deleted. A new watcher of a failing actor gets [Failing] at once. An actor can't watch itself. Watches need feature level 5.
//
// Watching an actor again replaces the command, even for notices that fail because a release has renamed the old one. From level 6
// on, it also drops a [Gone] that is on its way, because the turn may have restarted the actor. If the actor is still gone, a new
// notice says so.
//
// A watcher can supervise: its sends reach an actor that backs off after panics.
//
// If the actor's [Upgrade] fails, a watcher's send still runs after [Failing], provided that its handler calls [Tx.Delete]
// without using the state. To check that, the runtime runs the handler on the stored state, on one with all fields set, and on
// nil, and compares the effects.
func (t *turn) Watch(actor ActorID, command Taker[*Notice]) {
	t.check("Watch")
	t.require(feature.Relations, "watches")
	if err := t.checkWatch(actor); err != nil {
		t.fail("watch of %.100q: %s", actor.String(), textOf(err))
	}
	kind, name := command.takes(nil)
	r, _ := t.relate(watched, actor.String(), method{kind, name, false})
	t.addSend(t.sendAbout(r, actor, protocol.WatchMethod))
}

// renewWatch notes a further call of Watch. A new ID would also outdate Failing and Recovered, or repeat them.
func (t *turn) renewWatch(r *messages.Relation) {
	r.Repeated, r.ByNotice = true, false
	if t.activation.allows(feature.WatchRenewals) {
		r.Renewals++
	}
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

// acceptNotice reports whether the actor still has the watch of a notice, and the notice is neither outdated nor known.
func (t *turn) acceptNotice(h protocol.NoticeHeader, n *Notice) bool {
	t.correlation = ""
	r, found := watched.Get(t, t.from.String())
	failing := n.GetChange() == Failing
	switch {
	case !found || uint64(r.GetId()) != h.Watch:
		return false
	case endsWatch(n) && h.Renewals < r.GetRenewals(): // the renewal gets its own answer
		// That answer can only say "not found", so the watcher keeps the real cause for it.
		if n.GetChange() == Gone && n.GetCause() != causeNotFound {
			r.OutdatedCause = n.GetCause()
		}
		t.noteNotice(r, false)
		return false
	case endsWatch(n):
		t.endWatch(r, n)
	case h.Restated && failing == r.GetFailing(): // the original or another restatement has arrived meanwhile
		return false
	case t.activation.allows(feature.Reconciliation): // a restated watch must say what the watcher knows
		t.noteNotice(r, failing)
	}
	return true
}

func (t *turn) noteNotice(r *messages.Relation, failing bool) {
	r.Failing, r.ByNotice = failing, true
	t.putOwn(watched.name, t.from.String(), r)
}

// endWatch takes the last notice of a watch.
func (t *turn) endWatch(r *messages.Relation, n *Notice) {
	if n.GetCause() == causeNotFound {
		n.Cause = cmp.Or(r.GetOutdatedCause(), causeNotFound)
	}
	t.unrelate(watched, t.from.String())
	// A repeated Watch may have reached a new actor with the same key.
	if r.GetRepeated() && n.GetCause() != causeErased { // a send would log the erased key again
		t.addSend(t.sendAbout(r, t.from, protocol.UnwatchMethod))
	}
}

// addWatcher takes a watch at the watched actor.
func (t *turn) addWatcher(r *messages.Relation) {
	known := t.hasRelation(watchers, r)
	if !t.storeWatcher(r) || known { // a known watcher has already been sent any Failing
		return
	}
	t.reportFailingState(t.activation.state)
	// This sees only the timer of an earlier turn, so the watcher does not get the notice twice.
	if n := t.failingNotice(); n != nil {
		t.notify(t.from, r, n)
	}
}

// storeWatcher stores the watch of the turn's sender. It returns false if it has ended the watch instead.
func (t *turn) storeWatcher(r *messages.Relation) bool {
	switch found := watchers.Has(t, t.from.String()); {
	case !t.activation.exists && !t.activation.hasTasks():
		t.notify(t.from, r, &Notice{Change: Gone, Cause: causeNotFound})
		return false
	case !found && t.counts().GetWatchers() >= WatchersMax:
		t.reportIncident(protocol.WatchRefused, "a watch was refused: the actor has too many watchers", "watcher", t.from.String())
		t.notify(t.from, r, &Notice{Change: Refused, Cause: fmt.Sprintf("it already has %d watchers", WatchersMax)})
		return false
	case !found:
		t.countRelation(watchers, 1)
	}
	t.putOwn(watchers.name, t.from.String(), r)
	t.activation.exists = true // an actor that had only tasks is stored now, and its deletion must notify
	return true
}

// hasTasks reports whether the actor has open tasks. Only the turn of a watch can tell.
func (a *Activation) hasTasks() bool {
	return a.startedTasks || (a.host != nil && a.host.Request.HasTasks)
}

// failingNotice returns what the watchers know of the actor's failures, or nil if it is not failing.
func (t *turn) failingNotice() *Notice {
	timer, failing := t.activation.timers[protocol.FailingTimer]
	if n := (&Notice{}); failing && proto.Unmarshal(timer.GetPayload(), n) == nil {
		return n
	}
	return nil
}

// takeVerdict tells the watchers that the actor has started or stopped failing. The timer asks for the next verdict.
func (t *turn) takeVerdict(n *Notice) {
	if own := t.failureOf(t.activation.state); own != nil {
		n = own // the master sees only the turns that fail
	}
	t.announce(n)
}

// failureOf returns the notice for a state that is failing, such as that of a parked run; nil for any other.
func (t *turn) failureOf(state proto.Message) *Notice {
	if failure := t.activation.behavior.hints.Failure; failure != nil {
		if cause := failure(state); cause != "" {
			return &Notice{Change: Failing, Cause: cause}
		}
	}
	return nil
}

// reportFailingState tells the watchers of such a state, unless they know the actor as failing.
func (t *turn) reportFailingState(state proto.Message) {
	if h := t.activation.host; h != nil && h.IgnoresWatchers {
		return
	}
	n := t.failureOf(state)
	if n == nil || t.pending().deleted { // no notice may follow Gone
		return
	}
	if announced := t.activation.timers[protocol.FailingTimer] != nil; !announced && t.counts().GetWatchers() > 0 {
		t.announce(n)
	}
}

func (t *turn) announce(n *Notice) {
	_, wasFailing := t.activation.timers[protocol.FailingTimer]
	isFailing := n.GetChange() == Failing
	if isFailing != wasFailing {
		t.notifyAll(n)
	}
	if isFailing && t.counts().GetWatchers() > 0 { // otherwise, the timer ends with its firing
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
	t.sendNotice(watcher, r, n, false)
	if endsWatch(n) { // a rejected or discarded notice has no effects, so it can't end the watch
		t.addSend(t.sendAbout(r, watcher, protocol.WatchEndedMethod))
	}
}

func (t *turn) sendNotice(watcher ActorID, r *messages.Relation, n *Notice, restated bool) {
	h := protocol.NoticeHeader{Watch: uint64(r.GetId()), Renewals: r.GetRenewals(), Restated: restated}
	t.addSend(&messages.Send{
		Kind: watcher.Kind, Key: watcher.Key, Method: r.GetMethod(), Payload: t.encodeOwn(n), CorrelationId: h.Encode(),
	})
}
