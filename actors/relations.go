package actors

import (
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A relation is a subscription to a topic, or a watch. Both of its actors have an entry for it, in buckets that users
// can't name. So relations need no rows or log effects of their own, and snapshots, backups and transactions carry them.
//
// Messages and notices are ordinary sends to the user's command. Their correlation ID names the relation, and the
// receiver ignores them unless it still has that relation. So none runs after its end, or brings back a deleted actor.

const (
	// RelationsMax limits the topics and watches of one actor together. Its deletion ends all of them in one turn.
	RelationsMax = 10_000
	// WatchersMax limits the watchers of one actor. One turn notifies all of them; a [Topic] can reach more.
	WatchersMax = 1000
)

// relations is a bucket of relations.
type relations = Bucket[*messages.Relation]

var (
	topics         = relations{protocol.TopicsBucket}
	watched        = relations{protocol.WatchedBucket}
	watchers       = relations{protocol.WatchersBucket}
	relationCounts = Bucket[*messages.RelationCounts]{protocol.CountsBucket}
)

// defineRelationMethods adds the commands that maintain relations. [Behavior.Methods] omits them.
func (b *Behavior) defineRelationMethods() {
	defineOwn(b, protocol.WatchMethod, (*turn).addWatcher)
	defineOwn(b, protocol.UnwatchMethod, func(t *turn, r *messages.Relation) { t.removeFromSender(watchers, r) })
	defineOwn(b, protocol.WatchEndedMethod, func(t *turn, r *messages.Relation) { t.removeFromSender(watched, r) })
	defineOwn(b, protocol.FailingMethod, (*turn).takeVerdict)
	defineOwn(b, protocol.ProbeMethod, (*turn).answerProbe)
	defineOwn(b, protocol.ReconcileMethod, func(t *turn, _ *messages.Relation) { t.reconcile() })
	defineOwn(b, protocol.RewatchMethod, (*turn).confirmWatcher)
	defineOwn(b, protocol.ProbeWatchMethod, (*turn).answerWatchProbe)
	defineOwn(b, protocol.DroppedMethod, (*turn).dropSend)
}

func defineOwn[Req proto.Message](b *Behavior, name string, handle func(*turn, Req)) {
	m := &Method{Kind: b.kind, Name: name, Internal: true, Request: messageType[Req](), Reply: messageType[Req](), behavior: b}
	m.run = func(a *Activation, in Input) (Effects, error) {
		req := m.Request.New().Interface().(Req)
		if err := decodePayload(m, &in, req); err != nil {
			return Effects{}, err
		}
		t := &turn{actor: a.id, now: in.Now, activation: a, from: in.From, correlation: in.CorrelationID, fired: in.Fired}
		if err := t.try(m, func() { handle(t, req) }); err != nil {
			return Effects{}, err
		}
		return t.finishWithoutHandler(), nil
	}
	b.byName[name] = m
}

// try calls a function that may end the turn, and returns the turn's error.
func (t *turn) try(m *Method, f func()) (err error) {
	defer func() {
		if t.failed() && recover() != nil { // any other panic is a bug, and must go on
			err = t.checkEffects(m)
		}
	}()
	f()
	return nil
}

// finishWithoutHandler returns the effects of a turn that has not seen the state.
func (t *turn) finishWithoutHandler() (e Effects) {
	t.advanceFiredTimer()
	t.pending().moveTo(t.activation, &e)
	e.Reply = t.effects.reply
	if t.effects.deleted {
		t.activation.reset(&e, nil)
	}
	return e
}

// acceptSend prepares the turn of a topic's message, a notice or a departure. It returns false if the handler must not run.
func (t *turn) acceptSend(req proto.Message) bool {
	if t.from.Kind == protocol.TopicKind {
		return t.acceptMessage()
	}
	if strings.HasPrefix(t.correlation, protocol.DeparturePrefix) {
		return t.acceptDeparture()
	}
	if h, isNotice := protocol.ParseNoticeHeader(t.correlation); isNotice {
		notice, _ := req.(*Notice)
		return t.acceptNotice(h, notice)
	}
	return true
}

// dropSend ends a send whose relation has ended; see library.CurrentCommand. That function can't see an undecided transaction.
// The request's type has only numbers, so any user's message decodes as it.
func (t *turn) dropSend(*messages.RelationCounts) {
	h := protocol.ParseTopicHeader(t.correlation)
	if t.from.Kind == protocol.TopicKind && t.subscriptionOf(&h) != nil {
		t.refuse(&Error{Code: CodeOverloaded, RetryAfter: 50 * time.Millisecond, Message: "the subscription has just begun; retry"})
	}
}

// finishRelations adds the sends that follow a handler's own.
func (t *turn) finishRelations() {
	p := t.effects
	t.checkRoom()
	if p.deleted { // its subscriptions end, so they need no start and no acknowledgment
		t.endRelations(causeOfRemoval(p.erased))
		return
	}
	if p.acknowledgment != nil {
		t.addSend(p.acknowledgment)
	}
	t.sendSubscriptions()
}

// relate stores the actor's own end of a relation, and reports whether it is new. An existing relation keeps its ID.
func (t *turn) relate(bucket relations, key string, to method) (r *messages.Relation, isNew bool) {
	if to.kind != t.actor.Kind {
		t.misuse("%s.%s is not a command of %s; only the actor's own commands can take its messages and notices", to.kind, to.name, t.actor)
	}
	if err := t.checkMethod(to); err != nil {
		t.fail("%w", err)
	}
	p := t.addMessage(len(key))
	r, found := bucket.Get(t, key)
	if !found {
		if t.countRelation(bucket, 1).GetOwn() > RelationsMax {
			t.fail("%s would have more than %d topics and watches", t.actor, RelationsMax)
		}
		r = &messages.Relation{Id: uint32(t.seed) + uint32(p.bytes)} // Rand would change the handler's numbers
	}
	if found && bucket == watched {
		t.renewWatch(r)
	}
	r.Method = to.name
	t.putOwn(bucket.name, key, r)
	return r, !found
}

// unrelate removes a relation, and returns it; nil if there is none.
func (t *turn) unrelate(bucket relations, key string) *messages.Relation {
	r, found := bucket.Get(t, key)
	if found {
		t.setEntry(entry{bucket.name, key}, write{deleted: true})
		t.countRelation(bucket, -1)
	}
	return r
}

// hasRelation reports whether the actor has a relation with the turn's sender.
func (t *turn) hasRelation(bucket relations, r *messages.Relation) bool {
	own, found := bucket.Get(t, t.from.String())
	return found && own.GetId() == r.GetId()
}

// removeFromSender removes the relation with the turn's sender, unless it was replaced or renewed.
func (t *turn) removeFromSender(bucket relations, ended *messages.Relation) {
	if r, found := bucket.Get(t, t.from.String()); found && r.GetId() == ended.GetId() && r.GetRenewals() <= ended.GetRenewals() {
		t.unrelate(bucket, t.from.String())
	}
}

func (t *turn) counts() *messages.RelationCounts {
	if counts, found := relationCounts.Get(t, protocol.CountsKey); found {
		return counts
	}
	return &messages.RelationCounts{}
}

// countRelation notes that a bucket has gained or lost an entry.
func (t *turn) countRelation(bucket relations, change int32) *messages.RelationCounts {
	counts := t.counts()
	if bucket == watchers {
		counts.Watchers += change
	} else {
		counts.Own += change
	}
	if counts.GetOwn()+counts.GetWatchers() == 0 { // endRelations and deleteIfEmpty only check whether the entry exists
		t.setEntry(entry{relationCounts.name, protocol.CountsKey}, write{deleted: true})
	} else {
		t.putOwn(relationCounts.name, protocol.CountsKey, counts)
	}
	return counts
}

// putOwn writes an entry that the behavior's limits don't apply to.
func (t *turn) putOwn(bucket, key string, value proto.Message) {
	t.setEntry(entry{bucket, key}, write{value: t.encodeOwn(value)})
}

func (t *turn) encodeOwn(m proto.Message) []byte {
	data, err := t.activation.encode(m)
	if err != nil {
		t.fail("a %s does not encode: %s", m.ProtoReflect().Descriptor().FullName(), plainText(err))
	}
	return data
}

// sendAbout returns the send that begins or ends a relation at its other actor.
func (t *turn) sendAbout(r *messages.Relation, to ActorID, name string) *messages.Send {
	payload := t.encodeOwn(&messages.Relation{Id: r.GetId(), Method: r.GetMethod(), Renewals: r.GetRenewals(), Failing: r.GetFailing()})
	return &messages.Send{Kind: to.Kind, Key: to.Key, Method: name, Payload: payload}
}

// addSend adds a send that the behavior's limits don't apply to.
func (t *turn) addSend(s *messages.Send) {
	p := t.pending()
	p.sends = append(p.sends, s)
}

// endRelations tells the other ends of all relations that the actor is gone.
func (t *turn) endRelations(cause string) {
	if h := t.activation.host; h != nil && h.KeepsRelations {
		return
	}
	t.endMemberships()
	if !relationCounts.Has(t, protocol.CountsKey) { // saves most deletions three scans
		return
	}
	for name, r := range topics.All(t) {
		t.addSend(t.sendAbout(r, topicActor(name), protocol.TopicUnsubscribe))
	}
	for name, r := range watched.All(t) {
		t.addSend(t.sendAbout(r, actorNamed(name), protocol.UnwatchMethod))
	}
	if cause != causeExpired || !t.planted("notice-lost") {
		t.notifyAll(&Notice{Change: Gone, Cause: cause})
	}
}

// lastSends returns the sends of endRelations for a deletion without a handler. With an error, some may be missing.
func (a *Activation) lastSends(cause string) ([]*messages.Send, error) {
	if !a.exists {
		return nil, nil
	}
	t := &turn{actor: a.id, activation: a}
	err := t.try(&Method{Name: "the deletion"}, func() { t.endRelations(cause) })
	return t.pending().sends, err
}

func actorNamed(name string) ActorID {
	kind, key, _ := strings.Cut(name, "/")
	return ActorID{kind, key}
}
