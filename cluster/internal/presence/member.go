package presence

import (
	"cmp"
	"encoding/binary"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/actorpb"
)

// Join is the request of one connection for a membership.
type Join struct {
	Actor actors.ActorID
	// Client and Attempt are as in messages.Attachment.
	Client  string
	Attempt uint64
	// Call has the method, request and caller of the kind's join, and Submit runs it. Without a Call, the connection only
	// resumes a membership.
	Call   *messages.Call
	Submit Submit

	// Joined gets the member's rights, and each change of them. Ended follows, once. Its reply is nil after [Member.Detach].
	// Neither may block.
	Joined func(*actors.Rights)
	Ended  func(*messages.Reply)
}

// Member is one attachment. It has at most one call in flight, so that its end can't overtake its start.
type Member struct {
	keeper *Keeper
	join   Join
	number uint64

	stage stage
	// busy is set during a call or a pause. stale means that the rights may have changed.
	busy, stale bool
	// granted is set while the connection has rights from the actor.
	granted bool
	// reason is set once the attachment is to end, and reported once Join.Ended was called.
	reason   actorpb.Departure_Reason
	reported bool
}

type stage uint8

const (
	unsent stage = iota
	// inDoubt follows a first call with an unknown outcome. The keeper fences that call, and then detaches.
	inDoubt
	attached
	finished
)

// Detach ends the attachment. With [actors.TimedOut], the client's grace period begins. Otherwise, it leaves.
func (m *Member) Detach(reason actorpb.Departure_Reason) {
	m.keeper.mu.Lock()
	defer m.keeper.unlock()
	if m.reason == 0 {
		m.reason = reason
		m.advance()
	}
}

func (m *Member) recheck() {
	m.stale = true
	m.advance()
}

// advance makes the member's next call, if it needs one.
func (m *Member) advance() {
	switch submit := m.keeper.cfg.Submit; {
	case m.busy || m.stage == finished:
	case m.stage == unsent:
		m.start()
	case m.stage == inDoubt: // a join that ran after its detachment would leave a member forever
		m.call(submit, m.fence(), m.fenced)
	case m.reason != 0:
		change := &messages.PresenceChange{Attachment: m.attachment(), Reason: int32(m.reason)}
		m.call(submit, m.command(protocol.DetachMethod, change), m.detached)
	case m.stale:
		m.stale = false // before the call, so that a change during it causes another one
		m.call(submit, m.command(protocol.RightsMethod, m.attachment()), m.rechecked)
	}
}

func (m *Member) call(submit Submit, c *messages.Call, done func(*messages.Reply)) {
	m.busy = true
	c.TimeoutMs = uint32(callTimeout.Milliseconds())
	m.keeper.call(submit, c, func(r *messages.Reply) {
		m.busy = false
		done(r)
		m.advance()
	})
}

// pause delays the next call until the lease is renewed.
func (m *Member) pause() {
	m.busy = true
	m.keeper.lease.paused = append(m.keeper.lease.paused, m)
}

func (m *Member) attachment() *messages.Attachment {
	return &messages.Attachment{Client: m.join.Client, Attempt: m.join.Attempt, Lease: m.keeper.lease.id, Number: m.number}
}

// requestID identifies the first call.
func (m *Member) requestID() *messages.RequestID {
	lease := binary.BigEndian.AppendUint64(nil, m.keeper.lease.id)
	return &messages.RequestID{Client: binary.BigEndian.AppendUint64(lease, m.number)}
}

// command returns the call of an internal method. Its claims show that it comes from a node.
func (m *Member) command(method string, request proto.Message) *messages.Call {
	return &messages.Call{
		Kind: m.join.Actor.Kind, Key: m.join.Actor.Key, Method: method, Payload: encode(request),
		Claims: &messages.CallerClaims{Attachment: m.attachment()},
	}
}

func (m *Member) start() {
	c, submit := m.join.Call, m.join.Submit
	m.join.Call, m.join.Submit = nil, nil
	if c == nil {
		c = m.command(protocol.ResumeMethod, m.attachment())
		submit = m.keeper.cfg.Submit
	} else {
		shared := c.GetClaims()
		c.Claims = &messages.CallerClaims{EndUser: shared.GetEndUser(), Claims: shared.GetClaims(), Attachment: m.attachment()}
	}
	c.Request = m.requestID()
	c.IdempotencyKey = true
	m.call(submit, c, m.started)
}

func (m *Member) started(r *messages.Reply) {
	switch r.GetCode() {
	case messages.Code_CODE_OK:
		m.stage = attached
		m.grant(r)
	case messages.Code_CODE_OUTCOME_UNKNOWN, messages.Code_CODE_SESSION_EXPIRED:
		m.stage = inDoubt
		m.reason = cmp.Or(m.reason, actors.TimedOut) // if the join has run, the client can return within the grace period
		m.report(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "the actor did not answer the join in time; repeat it"})
	default:
		m.finish(r)
	}
}

func (m *Member) fence() *messages.Call {
	return &messages.Call{
		Partition: ring.Partition(m.join.Actor.Kind, m.join.Actor.Key, m.keeper.cfg.Table().GetPartitionCount()),
		Question:  &messages.Question{Question: &messages.Question_Outcome{Outcome: &messages.AskOutcome{Request: m.requestID()}}},
	}
}

func (m *Member) fenced(r *messages.Reply) {
	if r.GetCode() == messages.Code_CODE_OK {
		m.stage = attached // whether or not the join has run: detached takes both answers
	} else {
		m.pause()
	}
}

func (m *Member) detached(r *messages.Reply) {
	if r.GetCode() == messages.Code_CODE_OK || protocol.IsNotMember(r) {
		m.finish(nil)
	} else {
		m.pause()
	}
}

func (m *Member) rechecked(r *messages.Reply) {
	switch {
	case r.GetCode() == messages.Code_CODE_OK:
		m.grant(r)
	case protocol.IsNotMember(r):
		m.finish(r)
	default:
		m.suspend()
		m.stale = true
		m.pause()
	}
}

// suspend takes all rights from a member whose new ones can't be read. Its actor may have muted or dismissed it.
func (m *Member) suspend() {
	if m.granted && m.reason == 0 {
		m.granted = false
		m.keeper.unlocked = append(m.keeper.unlocked, func() { m.join.Joined(&actors.Rights{}) })
	}
}

// grant passes on the rights in a reply.
func (m *Member) grant(r *messages.Reply) {
	if r.GetReplayed() { // a stored reply may lack its payload
		m.stale = true
		return
	}
	rights := &actors.Rights{}
	if m.reason == 0 && proto.Unmarshal(r.GetPayload(), rights) == nil {
		m.granted = true
		m.keeper.unlocked = append(m.keeper.unlocked, func() { m.join.Joined(rights) })
	}
}

func (m *Member) report(r *messages.Reply) {
	if !m.reported {
		m.reported = true
		m.keeper.unlocked = append(m.keeper.unlocked, func() { m.join.Ended(r) })
	}
}

func (m *Member) finish(r *messages.Reply) {
	m.stage = finished
	delete(m.keeper.lease.members, m.number)
	m.report(r)
}
