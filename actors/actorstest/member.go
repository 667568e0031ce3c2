package actorstest

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/actorpb"
)

// Member is a client that has joined an actor; see [actors.Presence].
type Member struct {
	world      *World
	actor      *actorRecord
	attachment *messages.Attachment
	caller     string
	heard      []Heard
}

// Heard is a broadcast that a member got.
type Heard struct {
	Name    string
	Message proto.Message
	// Member and Caller are the ID and the name of the sender. Both are empty if the actor has sent the broadcast.
	Member, Caller string
}

// Join connects a new client as a caller, and runs the join of an actor with the request, which may be nil.
func (w *World) Join(actor actors.ActorID, caller actors.Caller, request proto.Message) (*Member, error) {
	w.t.Helper()
	s := w.record(actor)
	if s == nil || s.behavior.JoinMethod() == nil {
		return nil, actors.FromReply(refusal(actors.CodeNotFound, "New was given no behavior of kind %q with actors.Presence", actor.Kind))
	}
	join := s.behavior.JoinMethod()
	if want := join.Request.Descriptor(); request != nil && request.ProtoReflect().Descriptor() != want {
		return nil, actors.FromReply(refusal(actors.CodeInvalid, "%s takes a %s, not a %T", join, want.FullName(), request))
	}
	w.lastMember++
	m := &Member{world: w, actor: s, caller: caller.Name, attachment: &messages.Attachment{Client: fmt.Sprintf("client-%d", w.lastMember)}}
	claims := proto.CloneOf(protocol.EncodeClaims(caller.EndUser, caller.Claims))
	claims.Attachment = m.attachment
	reply := w.run(s, actors.Input{Method: join, Payload: encode(request), Caller: caller.Name, Claims: claims})
	if err := actors.FromReply(reply); err != nil {
		return nil, err
	}
	s.members = append(s.members, m)
	return m, nil
}

// ID is the member's ID, as the actor knows it.
func (m *Member) ID() string { return m.attachment.GetClient() }

// Connected reports whether the client is a member, and has a connection.
func (m *Member) Connected() bool { return m.rights() != nil }

// Leave ends the membership, as a closed tab does, and runs the departure.
func (m *Member) Leave() { m.detach(actors.Closed) }

// Drop breaks the connection. Unless the client reconnects, [World.Advance] runs its departure after the grace period.
func (m *Member) Drop() { m.detach(actors.TimedOut) }

// Reconnect resumes the membership. It fails if that has ended.
func (m *Member) Reconnect() error { return m.call(protocol.ResumeMethod, m.attachment) }

// Broadcast sends a message to the members that listen, if the actor lets this member send it.
func (m *Member) Broadcast(name string, message proto.Message) error {
	if !slices.Contains(m.rights().GetSend(), name) {
		return actors.FromReply(refusal(actors.CodeForbidden, "%s does not let this member send %s", m.actor.id, name))
	}
	text, err := protocol.JSON(message)
	want := m.actor.behavior.Broadcasts()[name].Descriptor()
	if err != nil || len(text) > actors.BroadcastBytesMax || message.ProtoReflect().Descriptor() != want {
		return actors.FromReply(refusal(actors.CodeInvalid, "%s takes a %s of at most %d bytes",
			name, want.FullName(), actors.BroadcastBytesMax))
	}
	m.actor.broadcast(&messages.Broadcast{Name: name, Json: text, Client: m.ID(), Caller: m.caller})
	return nil
}

// Heard returns the broadcasts that the member got since the last call.
func (m *Member) Heard() []Heard {
	heard := m.heard
	m.heard = nil
	return heard
}

func (m *Member) detach(reason actorpb.Departure_Reason) {
	_ = m.call(protocol.DetachMethod, &messages.PresenceChange{Attachment: m.attachment, Reason: int32(reason)}) // it may have ended before
}

func (m *Member) call(name string, request proto.Message) error {
	method, _ := m.actor.behavior.Method(name)
	defer m.world.runDepartures(m.actor.id)
	return actors.FromReply(m.world.run(m.actor, actors.Input{Method: method, Payload: encode(request)}))
}

// rights returns nil unless the client is a connected member.
func (m *Member) rights() *actors.Rights {
	data, found, _ := m.actor.shelf.Get(protocol.MembersBucket, []byte(m.ID())) // memory does not fail
	row := &messages.PresenceMember{}
	rights := &actors.Rights{}
	if !found || proto.Unmarshal(data, row) != nil || proto.Unmarshal(row.GetRights(), rights) != nil {
		return nil
	}
	if row.GetLeaving() || row.GetDeadline() != 0 {
		return nil
	}
	return rights
}

func (a *actorRecord) broadcast(b *messages.Broadcast) {
	for _, m := range a.members {
		message := a.behavior.Broadcasts()[b.GetName()].New().Interface()
		if slices.Contains(m.rights().GetListen(), b.GetName()) && protojson.Unmarshal(b.GetJson(), message) == nil {
			m.heard = append(m.heard, Heard{b.GetName(), message, b.GetClient(), b.GetCaller()})
		}
	}
}

// runDepartures delivers an actor's sends to itself, up to its last departure.
func (w *World) runDepartures(id actors.ActorID) {
	own := func(s *Send) bool { return s.From == id && s.To == id }
	for slices.ContainsFunc(w.sends, func(s *Send) bool { return own(s) && s.Method == protocol.AfterDeparturesMethod }) {
		next := first(w.sends, own)
		if next.keepsFailing() {
			return
		}
		_ = w.deliver(next) // a failure is retried
	}
}
