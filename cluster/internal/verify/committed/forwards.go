package committed

import (
	"bytes"
	"cmp"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

const forwardsReply = "a forwarded reply is that of the receiver"

// States of forwards.
const (
	ProbeForwarded      = "a reply was forwarded"
	ProbeForwardedLater = "a later master took a forwarded reply"
)

// hidesReply reports whether the log may lack the reply of a turn's handler, because a forwarded reply takes its place.
func (r *Turn) hidesReply() bool {
	sends := r.atomicSends()
	return protocol.ForwardIn(sends) != nil && (r.request.GetReplyTo() == "" || protocol.Forwards(r.Actor.Kind, r.Actor.Key, sends))
}

// checkForwarded checks the reply of a turn that has forwarded. next is the next actor's turn; nil if only a backup has it.
func (l *Log) checkForwarded(r, next *Turn) {
	t := r.Message
	sends := r.atomicSends()
	if protocol.ForwardIn(sends) == nil || t.GetRejection() != nil || next == nil {
		return
	}
	r.forwarded = next
	if protocol.ForwardIn(next.atomicSends()) != nil {
		r.forwarded = next.forwarded
	}
	if r.forwarded == nil || !protocol.Forwards(r.Actor.Kind, r.Actor.Key, sends) {
		return
	}
	got := t.GetReply()
	lost := t.GetReplyLost()
	switch cause := t.GetCause(); {
	case cmp.Or(cause.GetDelivery().GetReplyTo(), cause.GetAtomic().GetReplyTo()) != "" && len(t.GetSends()) > 0:
		back := t.GetSends()[len(t.GetSends())-1]
		got = back.GetPayload()
		lost = back.GetRejection() != nil
	case cause.GetAtomic() != nil && t.GetRequest() == nil:
		return // an earlier turn of its entry has the reply
	}
	l.World.Reached(ProbeForwarded)
	if r.lock != nil && l.World.MasterSince(r.Partition, r.lock.by.At) {
		l.World.Reached(ProbeForwardedLater)
	}
	switch want := r.forwarded.Message.GetReply(); {
	case lost && len(l.erasedAt) == 0:
		l.violate(forwardsReply, r, "has lost the reply of %s, although no actor was erased", r.forwarded.Place())
	case !lost && !bytes.Equal(got, want):
		l.violate(forwardsReply, r, "has a reply of %d bytes, which differs from the %d bytes of %s",
			len(got), len(want), r.forwarded.Place())
	}
}
