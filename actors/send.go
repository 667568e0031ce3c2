package actors

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors/cron"
	"github.com/ringmaster/ringmaster/messages"
)

// SendOption is an option of a send: [Atomic], [ReplyTo], [IfRejected] or [CorrelationID]; or of a timer: [In], [At],
// [Every], [Cron], [Named] or [OnDowntime].
//
// The compiler can't tell the two sets apart. A timer with an option of sends fails the turn, and so does a send
// with Named or OnDowntime.
type SendOption interface{ send(s *sendSpec) }

type sendOption func(s *sendSpec)

func (o sendOption) send(s *sendSpec) { o(s) }

// sendSpec is the result of the options of one send.
type sendSpec struct {
	compensation     *messages.Compensation
	compensationKind string
	// replyKind and replyTo name the command that takes the reply, replyType its request.
	replyKind, replyTo string
	replyType          protoreflect.MessageDescriptor
	correlationID      string
	atomic, forward    bool

	timed  bool
	after  time.Duration
	at     time.Time
	every  time.Duration
	name   string
	cron   *cron.Schedule
	policy *DowntimePolicy
	// hasStart is set if In or At has named a time other than now.
	hasStart bool
	err      error
}

// specOf collects the options of one send.
func specOf(options []SendOption) *sendSpec {
	spec := &sendSpec{}
	for _, o := range options {
		o.send(spec)
	}
	return spec
}

// timerOnlyOption returns the name of an option in s that only timers accept, or "".
func (s *sendSpec) timerOnlyOption() string {
	switch {
	case s.name != "":
		return "Named"
	case s.policy != nil:
		return "OnDowntime"
	}
	return ""
}

// sendOnlyOption returns the name of an option in s that timers do not accept, or "".
func (s *sendSpec) sendOnlyOption() string {
	switch {
	case s.compensation != nil:
		return "IfRejected"
	case s.replyTo != "":
		return "ReplyTo"
	case s.correlationID != "":
		return "CorrelationID"
	case s.atomic:
		return "Atomic"
	}
	return ""
}

// Send sends the command to the actor with this key, as an effect of the turn. If the turn is
// committed, the command takes effect there exactly once, whatever fails in between; if the turn
// fails, it is never sent. Send returns at once. [ReplyTo] delivers the receiver's reply to a
// command of the sender, and [IfRejected] handles a rejection. Commands from one actor to another
// arrive in the order in which they were sent. With [Atomic], the turn depends on the receiver's answer.
//
// If the receiver's handler fails or panics, the command is retried with increasing delays. With
// [IfRejected], the send ends as rejected after eight failures, with the rejection code "failed".
// Otherwise the send is kept until it succeeds or an operator discards it.
//
// An invalid send ends the handler at once and fails the turn: a bad key, more than [SendsMax]
// sends in one turn, a command that no behavior of the node defines, or conflicting options.
//
// For a timer, use [Command.Schedule]. Send with [In], [At] or [Every] and the actor's own key
// does the same.
//
// Each undelivered send has a small record in its master's memory. Requests above 256 bytes wait on disk. The receiving
// partition commits each send's number with its effects, and that record never expires.
func (c Command[Req, Rep]) Send(tx Turn, key string, msg Req, options ...SendOption) {
	send[Req, Rep](inTurn(tx, "Send"), method{c.kind, c.name, false}, key, msg, specOf(options))
}

// Send sends the query to the actor with this key, as an effect of the turn. [ReplyTo] is required
// and names the command that receives the reply. Like a command, the query runs on the receiver's
// master, in order with the commands that the same actor sent, and is answered exactly once.
//
//	Balance.Send(tx, "bob", &pb.BalanceRequest{}, actors.ReplyTo(BalanceKnown))
func (q Query[Req, Rep]) Send(tx Turn, key string, msg Req, options ...SendOption) {
	send[Req, Rep](inTurn(tx, "Send"), method{q.kind, q.name, true}, key, msg, specOf(options))
}

// Schedule sets a timer of the turn's own actor, as an effect of the turn: the command runs when the
// timer is due, exactly once and not earlier, whatever fails in between. [In], [At], [Every] or [Cron]
// say when; [Named] lets you replace and cancel the timer; [OnDowntime] sets the policy for missed firings.
//
//	Expire.Schedule(tx, &pb.ExpireRequest{}, actors.In(30*time.Second), actors.Named("lease"))
//
// Timers are rows on disk: a million of them use no memory until they are due.
//
// The options that only sends take ([Atomic], [ReplyTo], [IfRejected] and [CorrelationID]) fail the turn.
//
// A timer whose handler fails is retried. A master lists 2,048 to 65,536 failing timers, depending on its memory budget, and
// retries further ones about every 30 s.
func (c Command[Req, Rep]) Schedule(tx Turn, msg Req, options ...SendOption) {
	t := inTurn(tx, "Schedule")
	spec := specOf(options)
	if !spec.timed && spec.err == nil {
		t.misuse("timer for %s: it has no time; add actors.In, actors.At or actors.Every", c)
	}
	send[Req, Rep](t, method{c.kind, c.name, false}, t.actor.Key, msg, spec)
}

// method is a token without its types.
type method struct {
	kind, name string
	query      bool
}

func send[Req, Rep proto.Message](t *turn, to method, key string, msg Req, s *sendSpec) {
	err := t.checkSend(to, key, s)
	if err == nil && s.replyTo != "" {
		err = t.checkReply(messageType[Rep]().Descriptor(), s)
	}
	if err != nil {
		t.fail("send of %s.%s: %w", to.kind, to.name, err)
	}
	payload, err := t.activation.encode(msg)
	if err != nil {
		t.fail("send of %s.%s: the message does not encode: %s", to.kind, to.name, plainText(err))
	}
	if s.timed {
		t.setTimer(to.name, payload, s)
		return
	}
	if s.replyTo != "" || s.correlationID != "" {
		t.requireUpgrade()
	}
	p := t.addMessage(len(payload) + len(key) + len(s.compensation.GetPayload()) + len(s.correlationID))
	sent := &messages.Send{
		Kind: to.kind, Key: key, Method: to.name, Payload: payload,
		IfRejected: s.compensation, ReplyTo: s.replyTo, CorrelationId: s.correlationID, Forward: s.forward,
	}
	if s.atomic {
		t.addAtomic(to, sent)
	} else {
		p.sends = append(p.sends, sent)
	}
}

// requireUpgrade fails the turn while nodes of the previous release may read its effects.
func (t *turn) requireUpgrade() {
	if t.activation.checkUpgrade != nil {
		if e := t.activation.checkUpgrade(); e != nil {
			t.refuse(e)
		}
	}
}

// checkSend returns an error if a send is invalid.
func (t *turn) checkSend(to method, key string, s *sendSpec) error {
	if err := t.checkMethod(to); err != nil {
		return err
	}
	receiver := ActorID{to.kind, key}
	switch err := ValidateKey(key); {
	case s.err != nil:
		return s.err
	case err != nil:
		return errors.New(textOf(err))
	case s.timed && receiver != t.actor:
		return fmt.Errorf("a timer belongs to the actor that sets it, and this one is from %s for %s; "+
			"send a command now, and let the receiver set the timer", t.actor, receiver)
	case s.cron != nil && s.every > 0:
		return errors.New("a timer repeats by Cron or by Every, not both")
	case s.timed && s.sendOnlyOption() != "":
		return fmt.Errorf("a timer has no %s: its handler runs at the same actor", s.sendOnlyOption())
	case !s.timed && s.timerOnlyOption() != "":
		return fmt.Errorf("%s is for timers; add actors.In, actors.At or actors.Every", s.timerOnlyOption())
	case to.query && s.replyTo == "":
		return errors.New("a query has no effect without its reply; name the command that takes it with actors.ReplyTo")
	case s.compensation != nil && s.compensationKind != t.actor.Kind:
		return fmt.Errorf("IfRejected goes to the sender, a %s, and names a command of kind %s", t.actor.Kind, s.compensationKind)
	case s.compensation != nil:
		return t.checkMethod(method{s.compensationKind, s.compensation.GetMethod(), false})
	}
	return nil
}

// checkReply returns an error if the command of ReplyTo cannot take a reply of this type.
func (t *turn) checkReply(reply protoreflect.MessageDescriptor, s *sendSpec) error {
	switch {
	case s.replyKind != t.actor.Kind:
		return fmt.Errorf("ReplyTo goes to the sender, a %s, and names a command of kind %s", t.actor.Kind, s.replyKind)
	case s.replyType != reply:
		return fmt.Errorf("the reply is a %s, and ReplyTo names %s.%s, which takes a %s",
			reply.FullName(), s.replyKind, s.replyTo, s.replyType.FullName())
	}
	return t.checkMethod(method{s.replyKind, s.replyTo, false})
}

// checkMethod returns an error if no actor can handle a command or query, as far as this node can
// tell.
func (t *turn) checkMethod(to method) error {
	if b := t.activation.behavior; to.kind == b.kind {
		m := b.byName[to.name]
		switch {
		case m == nil:
			return fmt.Errorf("the behavior of %s has no handler for %s.%s; add one with actors.%s", t.actor, to.kind, to.name, to.option())
		case m.Query != to.query:
			return fmt.Errorf("%s is a %s of this behavior, and its token says %s", m, methodType(m.Query), methodType(to.query))
		}
		return nil
	}
	switch err := ValidateKind(to.kind); {
	case err != nil:
		return errors.New(textOf(err))
	case ReservedKind(to.kind):
		return fmt.Errorf("the kind %s is reserved for the cluster; behaviors cannot send to it", to.kind)
	case !validMethod(to.name):
		return fmt.Errorf("%q is not a method's name", to.name)
	}
	return t.activation.checkReceiver(to)
}

// option is the option of Define that adds the method's handler.
func (m method) option() string {
	if m.query {
		return "Read"
	}
	return "On"
}

func methodType(query bool) string {
	if query {
		return "query"
	}
	return "command"
}

// Among is for the engine: it sets the behaviors of the activation's node, by kind. From then on, a send to a method
// that its kind does not have fails the turn. If all is set, no other kinds exist, and a send to an unknown kind fails
// the turn too.
func (a *Activation) Among(behaviors map[string]*Behavior, all bool) {
	a.receivers, a.receiversComplete = behaviors, all
}

// Elsewhere is for the engine: it sets the function that reports whether other nodes serve a kind. Sends to these kinds
// are allowed too.
func (a *Activation) Elsewhere(serves func(kind string) bool) { a.servedElsewhere = serves }

// Replies is for the engine: it sets the function that decides whether a turn may use [ReplyTo], [CorrelationID],
// [Cron] and [AtMost] now. The function returns nil, or the error that the turn fails with. By default, these options
// are allowed.
func (a *Activation) Replies(allowed func() *Error) { a.checkUpgrade = allowed }

// checkReceiver returns an error if the method of another kind is known not to exist.
func (a *Activation) checkReceiver(to method) error {
	if a.receivers == nil {
		return nil
	}
	b := a.receivers[to.kind]
	if b == nil && (!a.receiversComplete || (a.servedElsewhere != nil && a.servedElsewhere(to.kind))) {
		return nil
	}
	if b == nil {
		return fmt.Errorf("no behavior of kind %s is defined; run it on every node that runs %s%s",
			to.kind, a.behavior.kind, suggestion(to.kind, slices.Sorted(maps.Keys(a.receivers))))
	}
	if m := b.byName[to.name]; m == nil || m.Query != to.query {
		return fmt.Errorf("the behavior of kind %s has no %s %s; add one with actors.%s",
			to.kind, methodType(to.query), to.name, to.option())
	}
	return nil
}

// textOf is an error's text without the name of its code.
func textOf(err error) string {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Message
	}
	return err.Error()
}

// ReplyTo delivers the receiver's reply to the sender, as the request of command c. The delivery
// takes effect exactly once, like the send itself. c must belong to the sender's kind, and its
// request must have the type of the reply; otherwise the turn fails.
//
//	Reserve.Send(tx, "tea", request, actors.ReplyTo(Reserved), actors.IfRejected(SoldOut, order))
//
// In the turn of that command, [Tx.From] is the actor that replied, and [Tx.CorrelationID] the ID
// that was given to the send. Exactly one of reply and rejection comes back. Without IfRejected,
// the sender is not notified of a rejection. If the sender was deleted in between, the command
// finds an empty state.
//
// A cluster that is being upgraded from a version without replies allows ReplyTo once the upgrade
// is finalized; until then, the turn fails.
func ReplyTo[Rep, Ack proto.Message](c Command[Rep, Ack]) SendOption {
	return sendOption(func(s *sendSpec) {
		s.replyKind, s.replyTo = c.kind, c.name
		s.replyType = messageType[Rep]().Descriptor()
	})
}

// IfRejected names the command that the sender gets if the receiver rejects, usually to revert the
// sending turn. The command belongs to the sender's kind and takes effect exactly once, like any send.
func IfRejected[Req, Rep proto.Message](c Command[Req, Rep], msg Req) SendOption {
	return sendOption(func(s *sendSpec) {
		payload, err := encode(msg)
		if err != nil {
			s.err = fmt.Errorf("the message of IfRejected(%s) does not encode: %s", c, plainText(err))
		}
		s.compensation, s.compensationKind = &messages.Compensation{Method: c.name, Payload: payload}, c.kind
	})
}

// CorrelationIDBytesMax limits a [CorrelationID], which is stored with the send and with the reply.
const CorrelationIDBytesMax = 128

// CorrelationID gives a send an ID of 1 to 128 bytes, which [Tx.CorrelationID] returns in the
// receiver's turn and in the turn that handles the reply or rejection. A sender uses the ID to match
// replies to its requests. The option needs the same cluster version as [ReplyTo].
func CorrelationID(id string) SendOption {
	return sendOption(func(s *sendSpec) {
		s.correlationID = id
		if id == "" || len(id) > CorrelationIDBytesMax || !utf8.ValidString(id) {
			s.err = fmt.Errorf("CorrelationID(%.40q): an ID is 1 to %d bytes of UTF-8", id, CorrelationIDBytesMax)
		}
	})
}
