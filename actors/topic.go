package actors

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// TopicMessageBytesMax limits a message of a topic, because each subscriber's copy is replicated.
	TopicMessageBytesMax = 64 << 10
	// TopicLagMax is the lag, in messages, of a topic's fastest subscriber at which the topic pushes back.
	TopicLagMax = 1024
)

// Topic is the token of a topic whose messages are Ms. Each subscriber gets each message exactly once, and all get them in
// the same order. Topics need feature level 5.
//
//	var News = actors.NewTopic[*pb.Announcement]("news")
type Topic[M proto.Message] struct{ name string }

// NewTopic returns the token of a topic. It panics unless the name is like that of a kind; see [ValidateKind].
func NewTopic[M proto.Message](name string) Topic[M] {
	if ValidateKind(name) != nil {
		panic(fmt.Sprintf("actors.NewTopic(%q): invalid name: use a-z, 0-9, _ and -, and start with a letter", name))
	}
	var none M
	protocol.DeclareTopic(protocol.TopicToken{Name: name, Message: none})
	return Topic[M]{name}
}

// For returns a separate topic with the same type, such as one for each guild. Its name is NAME/KEY.
func (c Topic[M]) For(key string) Topic[M] { return Topic[M]{c.name + "/" + key} }

// String returns the topic's name. In a subscriber's turn, it is the key of [Tx.From].
func (c Topic[M]) String() string { return c.name }

// Subscribe makes a command of the turn's actor get the messages that are published from now on, until
// [Topic.Unsubscribe] or the actor's deletion. Subscribing again only replaces the command.
//
// The topic knows the subscriber when the turn commits. It joins the turn's transaction, as with [Atomic]. If that has other
// receivers, the turn instead reserves its place in the topic first, which makes the handler run twice. A turn that
// handles an atomic send or a task's result is the exception: its request to subscribe travels like an ordinary send, and the
// actor misses what is published before that request arrives.
//
// An answer to an ask of the same turn is older than the subscription. So ask for a snapshot in a later turn; see
// "Start from a snapshot" in docs/concepts/topics.md.
func (c Topic[M]) Subscribe(tx Turn, command Taker[M]) {
	t := c.inTurn(tx, "Subscribe")
	var none M
	kind, name := command.takes(none)
	t.activation.subscription = knownSubscription{}
	if r, isNew := t.relate(topics, c.name, method{kind, name, false}); isNew { // a new command for an old ID may not commit
		t.activation.subscription = knownSubscription{c.name, r}
		t.effects.newTopics = append(t.effects.newTopics, c.name)
	}
	if p := t.effects; !slices.Contains(p.subscribed, c.name) {
		p.subscribed = append(p.subscribed, c.name)
	}
}

// Unsubscribe ends the actor's subscription, if it has one. No further message runs, even one that is on its way.
func (c Topic[M]) Unsubscribe(tx Turn) {
	t := c.inTurn(tx, "Unsubscribe")
	t.activation.subscription = knownSubscription{}
	if r := t.unrelate(topics, c.name); r != nil {
		t.addMessage(len(c.name))
		t.addSend(t.sendAbout(r, topicActor(c.name), protocol.TopicUnsubscribe))
	}
}

// Publish sends a message to all subscribers, as an effect of the turn. One actor's messages keep their order.
//
// While even the fastest subscriber lags by [TopicLagMax], the turn fails with [CodeOverloaded]. That check makes the
// handler run twice, and covers the topics of its first run. Turns that handle sends skip it, because a subscriber could
// otherwise wait for itself. So do the departures of members. A forward or an atomic send has it if a client waits for it.
//
// A turn that calls [Tx.Erase] can't publish. A workflow publishes by calling an actor that does.
func (c Topic[M]) Publish(tx Turn, msg M) {
	t := c.inTurn(tx, "Publish")
	payload, err := t.activation.encode(msg)
	if err != nil {
		t.fail("topic %s: the message does not encode: %s", c, plainText(err))
	}
	if len(payload) > TopicMessageBytesMax {
		t.fail("topic %s: the message has %d bytes, the limit is %d; publish the key of an actor that has the data",
			c, len(payload), TopicMessageBytesMax)
	}
	t.addMessage(len(payload) + len(c.name)).published = true
	payload = t.encodeOwn(&messages.TopicMessage{Payload: payload, Published: t.publicationTime()})
	t.addSend(&messages.Send{Kind: protocol.TopicKind, Key: c.name, Method: protocol.TopicPublish, Payload: payload})
}

func (c Topic[M]) inTurn(tx Turn, name string) *turn {
	t := inTurn(tx, name)
	t.require(feature.Relations, "topics")
	if err := ValidateKey(c.name); err != nil {
		t.fail("%s: a topic's name must be a valid key: %s", name, textOf(err))
	}
	return t
}

func topicActor(name string) ActorID { return ActorID{protocol.TopicKind, name} }

// sendSubscriptions tells the topics of the turn's subscriptions. Those without a reservation come last in its transaction.
func (t *turn) sendSubscriptions() {
	receivers := len(t.effects.atomic)
	t.reserve()
	for _, name := range t.effects.subscribed {
		r, found := topics.Get(t, name)
		if !found {
			continue
		}
		s := t.sendAbout(r, topicActor(name), protocol.TopicSubscribe)
		receivers++
		switch {
		case t.atomic != nil || t.task != nil: // the transaction may have the topic already, and a task's report can start none
			t.addSend(s)
		case receivers == TransactionActorsMax: // any reservation may fail
			t.fail("the turn has more than %d subscriptions and atomic sends; subscribe in several turns", TransactionActorsMax-1)
		case t.isReserved(name, r):
			t.addSend(s)
		default:
			t.addAtomic(method{s.GetKind(), s.GetMethod(), false}, s)
		}
	}
}
