package actors

import (
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/actorpb"
)

// The actor itself stores its members, so one turn decides each join and each departure. A member is in one of three states:
//
//	attached  It has a connection, at the node of its lease. If the lease expires, its members get one common deadline.
//	lost      Its node has reported the connection's end. It has its own deadline.
//	leaving   The actor has sent itself the departure. The client can't join until that has run.
//
// A request for a client that is no member fails, instead of being rejected. So it never logs the key of an erased actor.

func (b *Behavior) definePresenceMethods() {
	defineOwn(b, protocol.ResumeMethod, (*turn).resume)
	defineOwn(b, protocol.RightsMethod, func(t *turn, a *messages.Attachment) { t.pending().reply = t.attached(a).GetRights() })
	defineOwn(b, protocol.DetachMethod, (*turn).detach)
	defineOwn(b, protocol.LeaseExpiredMethod, func(t *turn, _ *messages.LeaseChanges) { t.changeMembers((*roster).leaseExpired) })
	defineOwn(b, protocol.CheckMembersMethod, func(t *turn, _ *messages.PresenceDepartures) { t.changeMembers((*roster).check) })
	defineOwn(b, protocol.AfterDeparturesMethod, (*turn).afterDepartures)
}

// acceptJoin prepares the turn of a join. It returns false if the client is a member already.
func (t *turn) acceptJoin(m *Method, in *Input) bool {
	a := in.Claims.GetAttachment()
	if a == nil || !m.joins {
		t.fail("only a client's connection can join, with the first command of actors.Presence")
	}
	t.require(feature.Presence, "presence and broadcasts")
	old, found := members.Get(t, a.GetClient())
	if old.GetLeaving() && !t.planted("join-overtakes-departure") {
		t.refuse(&Error{Code: CodeOverloaded, RetryAfter: 50 * time.Millisecond, Message: "the client is still leaving; retry"})
	}
	if found && !old.GetLeaving() { // join and leave alternate, so the handler must not run again
		t.resume(a)
		return false
	}
	t.pending().member = a.GetClient()
	claims := &messages.CallerClaims{EndUser: in.Claims.GetEndUser(), Claims: in.Claims.GetClaims()}
	t.changeMembers(func(r *roster) {
		r.Members++
		r.attach(&messages.PresenceMember{Caller: in.Caller, Claims: claims, Since: t.now.UnixNano()}, a)
	})
	return true
}

// finishJoin stores the reply of a successful join.
func (t *turn) finishJoin(reply proto.Message) {
	m, _ := members.Get(t, t.effects.member)
	rights, _ := reply.(*Rights)
	t.storeRights(m, rights)
}

// resume moves a member to another connection.
func (t *turn) resume(a *messages.Attachment) {
	m, found := members.Get(t, a.GetClient())
	old := m.GetAttachment()
	if !found || m.GetLeaving() || a.GetAttempt() < old.GetAttempt() { // a delayed attempt must not replace a newer connection
		t.refuseNonMember()
	}
	t.changeMembers(func(r *roster) {
		if m.GetDeadline() == 0 && r.lease(old.GetLease()).GetDeadline() == 0 {
			t.notifyNode(old.GetLease(), old.GetNumber()) // the old connection may still be open
		}
		r.unindex(m)
		r.attach(m, a)
	})
	t.pending().reply = m.GetRights()
}

// attached returns the member that has an attachment, or ends the turn.
func (t *turn) attached(a *messages.Attachment) *messages.PresenceMember {
	m, found := members.Get(t, a.GetClient())
	same := proto.Equal(m.GetAttachment(), a) || t.planted("old-connection-detaches")
	// A lost or leaving member keeps its last attachment, whose end must not count twice.
	connected := found && !m.GetLeaving() && m.GetDeadline() == 0
	if !connected || !same {
		t.refuseNonMember()
	}
	return m
}

func (t *turn) refuseNonMember() { t.refuse(&Error{Code: CodeConflict, Message: protocol.NotMember}) }

// detach takes a node's report that a member has left, or has lost its connection.
func (t *turn) detach(c *messages.PresenceChange) {
	m := t.attached(c.GetAttachment())
	t.changeMembers(func(r *roster) {
		if reason := actorpb.Departure_Reason(c.GetReason()); reason != TimedOut {
			r.sendDeparture(m, reason)
		} else {
			r.startGrace(m)
		}
	})
}

// departureID names a departure. The client comes first.
func departureID(a *messages.Attachment) string {
	return fmt.Sprintf("%s%s %x %x", protocol.DeparturePrefix, a.GetClient(), a.GetLease(), a.GetNumber())
}

// leaving returns the member of a departure, or nil if it is gone.
func (t *turn) leaving(departure string) *messages.PresenceMember {
	client, _, _ := strings.Cut(strings.TrimPrefix(departure, protocol.DeparturePrefix), " ")
	if m, _ := members.Get(t, client); m.GetLeaving() && departureID(m.GetAttachment()) == departure {
		return m
	}
	return nil
}

// acceptDeparture prepares the turn of a departure. It returns false if the actor was deleted in between.
func (t *turn) acceptDeparture() bool {
	m := t.leaving(t.correlation)
	if m == nil {
		return false
	}
	// The handler sees the member as its caller, and nothing of the send that the actor made to itself.
	t.correlation, t.from = "", ActorID{}
	t.pending().member = m.GetAttachment().GetClient()
	t.effects.departure = true
	t.activation.caller = m.GetCaller()
	t.activation.claims = m.GetClaims()
	t.changeMembers(func(r *roster) { r.remove(m) })
	return true
}

// afterDepartures removes the members whose departures were rejected or discarded, and sends the next page.
func (t *turn) afterDepartures(sent *messages.PresenceDepartures) {
	t.changeMembers(func(r *roster) {
		for _, a := range sent.GetAttachments() {
			if m := t.leaving(departureID(a)); m != nil {
				r.remove(m)
			}
		}
		if len(sent.GetAttachments()) == departuresMax {
			r.sendOverdue()
		}
	})
	t.deleteIfEmpty()
}

// endMemberships tells the nodes of all members that the actor is gone.
func (t *turn) endMemberships() {
	// The timer shows members of an earlier program. It is not enough, because the first join may delete its actor.
	if t.activation.behavior.presence.join == "" && t.activation.timers[protocol.PresenceTimer] == nil {
		return
	}
	s, _ := summaries.Get(t, protocol.SummaryKey)
	for _, l := range s.GetLeases() {
		t.notifyNode(l.GetId(), protocol.ActorHash(t.actor.Kind, t.actor.Key))
		t.sendToLease(l.GetId(), protocol.LeaseRelease, nil)
	}
}

// notifyNode makes the node of a lease read the rights of some members again; see messages.LeaseChanges.
func (t *turn) notifyNode(lease, subject uint64) {
	t.sendToLease(lease, protocol.LeaseNotify, t.encodeOwn(&messages.LeaseChanges{Subjects: []uint64{subject}}))
}

func (t *turn) sendToLease(lease uint64, method string, payload []byte) {
	t.addSend(&messages.Send{Kind: protocol.LeaseKind, Key: protocol.LeaseKey(lease), Method: method, Payload: payload})
}

func (t *turn) putMember(m *messages.PresenceMember) {
	t.putOwn(members.name, m.GetAttachment().GetClient(), m)
}

func (t *turn) planted(defect string) bool { return libraryTurn{t}.Planted(defect) }
