package actors

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Forward sends the command with [Atomic], and makes the receiver's reply that of the turn. The handler must return
// what Forward returns:
//
//	tx.State.Bookings++
//	return Reserve.Forward(tx, m.Show, m)
//
// Forward does not wait. The receiver's handler runs after this one, so the result is only an empty placeholder. If the handler
// changes it, or returns another reply, the turn fails. If the handler returns an error, nothing is sent.
//
// The caller gets the receiver's reply or rejection, and so do retries, outcomes, workflows and a sender's [ReplyTo]. That is
// true of an internal command too, so forward only replies that the caller may see. The receiver has no [Tx.Caller]. It may
// forward again.
//
// The turn fails below feature level 7, and if it forwards twice or handles a join. A transaction carries one reply at a time. So
// the turn also fails if it handles an atomic send with ReplyTo, and that send is followed by an earlier actor's Forward.
func (c Command[Req, Rep]) Forward(tx Turn, key string, msg Req) (Rep, error) {
	t := inTurn(tx, "Forward")
	t.require(feature.Forwards, "forwards (Command.Forward)")
	// The sender of a plain atomic send ignores the reply.
	wanted := t.atomic == nil || t.atomic.GetForward() || t.atomic.GetReplyTo() != ""
	switch other := protocol.ForwardIn(t.atomic.GetRest()); {
	case t.pending().forwarded != nil:
		t.misuse("Forward of %s: the turn has already forwarded; send the other commands with actors.Atomic", c)
	case t.activation.method.joins:
		t.misuse("Forward of %s: a join can't forward, because its reply describes the member", c)
	case wanted && other != nil:
		t.refuse(invalidf("Forward of %s: the transaction already forwards the reply of %s.%s, and carries one reply at a time; "+
			"remove ReplyTo from the atomic send; nothing was changed", c, other.GetKind(), other.GetMethod()))
	}
	send[Req, Rep](t, method{c.kind, c.name, false}, key, msg, &sendSpec{atomic: true, forward: wanted})
	reply := messageType[Rep]()
	if actual := t.activation.replyOf(c.kind, c.name); actual != nil && actual.Descriptor().FullName() != reply.Descriptor().FullName() {
		t.misuse("Forward of %s: its token has the reply %s, but its handler returns a %s",
			c, reply.Descriptor().FullName(), actual.Descriptor().FullName())
	}
	t.effects.forwarded = reply.New().Interface()
	return t.effects.forwarded.(Rep), nil
}

// replyOf returns the type of a command's reply; nil if this node does not know the command.
func (a *Activation) replyOf(kind, name string) protoreflect.MessageType {
	b := a.receivers[kind]
	if kind == a.behavior.kind {
		b = a.behavior
	}
	if b == nil || b.byName[name] == nil {
		return nil
	}
	return b.byName[name].Reply
}

// checkForwarded returns an error if a handler has forwarded, and has returned a reply of its own.
func (t *turn) checkForwarded(m *Method, rep proto.Message) error {
	if t.effects == nil || t.effects.forwarded == nil || (rep == t.effects.forwarded && proto.Size(rep) == 0) {
		return nil
	}
	return misused("%s of %s: after Forward, the handler and any function of actors.Around must return its result unchanged; "+
		"to answer with a reply of its own, use Send with actors.Atomic", m.Name, t.actor)
}

// lostReply returns the rejection of a request that stands for a lost reply, or nil. Its handler would take the empty request
// for the reply, and a compensation would revert a command that has taken effect.
func lostReply(in *Input) error {
	if in.Failure.GetAbort() == messages.Abort_ABORT_UNSPECIFIED {
		return nil
	}
	return Reject(in.Failure.GetCode(), "%s", in.Failure.GetMessage())
}
