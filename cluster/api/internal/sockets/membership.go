package sockets

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/internal/presence"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// broadcastRate limits the broadcasts of one socket per second. It suits the pointer events of a fast display.
	broadcastRate, broadcastBurst = 120, 240
	// joinBytesMax limits the request of a join, which may wait for the node's lease outside all other limits.
	joinBytesMax = 4 << 10
)

// membership is a subscription that makes the client a member of an actor.
type membership struct {
	socket   *socket
	id       uint64
	actor    actors.ActorID
	behavior *actors.Behavior
	member   *presence.Member
	// rights is nil unless the client is a member. It changes without the writer, which a client could block.
	rights atomic.Pointer[actors.Rights]
	// listens is set while the membership is in its room.
	listens, stopped bool
}

func (sk *socket) openMembership(in *apitypes.SocketRequest) (subscription, *httpio.Problem) {
	m := &membership{socket: sk, id: in.ID, actor: actors.ActorID{Kind: in.Kind, Key: in.Key}}
	kind, p := sk.kindOf(m.actor)
	if p != nil {
		return nil, p
	}
	m.behavior = kind.Behavior
	if m.behavior.JoinMethod() == nil {
		return nil, httpio.NotFound(&httpio.UnknownName{Message: in.Kind + " has no members; its behavior needs actors.Presence"})
	}
	join := presence.Join{Actor: m.actor, Client: sk.client, Attempt: in.Attempt, Joined: m.joined, Ended: m.ended}
	if in.Resume {
		p = m.recheck(sk.identity)
	} else {
		join.Call, join.Submit, p = m.joinCall(in)
	}
	if p != nil {
		return nil, p
	}
	var err error
	m.member, err = sk.server.keeper().Join(join)
	if err != nil {
		return nil, httpio.ProblemOf(err, sk.cfg.Names)
	}
	return m, nil
}

// joinCall returns the command of a join, and the function that runs it like any call of the client.
func (m *membership) joinCall(in *apitypes.SocketRequest) (*messages.Call, presence.Submit, *httpio.Problem) {
	cfg, caller := m.socket.cfg, m.socket.identity
	request := &apitypes.BatchCall{Kind: in.Kind, Key: in.Key, Method: m.behavior.JoinMethod().Name, Request: in.Request}
	method, call, p := cfg.Batches.Validate(caller, request)
	switch {
	case p != nil:
		return nil, nil, p
	case len(call.GetPayload()) > joinBytesMax:
		return nil, nil, tooLarge("request of the join", len(call.GetPayload()), joinBytesMax)
	case in.Caller == nil:
		auth.SetCaller(call, caller)
	case cfg.TrustCallers:
		call.Caller = in.Caller.Name
		call.Claims = protocol.EncodeClaims(in.Caller.EndUser, in.Caller.Claims)
	default:
		return nil, nil, httpio.Invalid("only the nodes of a chaos run accept the field caller")
	}
	return call, submitAs(cfg.Dispatcher, caller, method), nil
}

func submitAs(d *dispatch.Dispatcher, caller *access.Identity, method *dispatch.Method) presence.Submit {
	return func(c *messages.Call, done func(*messages.Reply)) {
		running := d.Begin(method, c)
		hide := auth.HidesErrors(caller, c)
		d.Submit(caller, c, func(r *messages.Reply) {
			running.End(r)
			done(auth.Redact(hide, r))
		})
	}
}

func tooLarge(what string, size, limit int) *httpio.Problem {
	message := fmt.Sprintf("the %s has %d bytes; the limit is %d", what, size, limit)
	return httpio.NewProblem(http.StatusRequestEntityTooLarge, apitypes.CodeTooLarge, message)
}

func (m *membership) joined(rights *actors.Rights) {
	m.rights.Store(rights)
	m.socket.out.do(func() {
		if m.listen() {
			message := &apitypes.SocketMessage{Type: apitypes.SocketJoined, Send: rights.GetSend(), Listen: rights.GetListen()}
			m.socket.out.message(m.id, encode(message))
		}
	})
}

// listen adds the membership to its room, unless it has stopped.
func (m *membership) listen() bool {
	m.socket.mu.Lock()
	defer m.socket.mu.Unlock()
	if !m.stopped && !m.listens {
		m.listens = true
		m.socket.server.rooms.add(m)
	}
	return !m.stopped
}

func (m *membership) ended(r *messages.Reply) {
	m.rights.Store(nil)
	m.socket.out.do(func() {
		var p *httpio.Problem
		if protocol.IsNotMember(r) {
			p = m.notMember()
		} else if r != nil {
			p = m.socket.problemOf(r)
		}
		m.socket.ended(m.id, m, p)
	})
}

func (m *membership) notMember() *httpio.Problem {
	return httpio.NewProblem(http.StatusGone, apitypes.CodeNotMember, m.actor.String()+": "+protocol.NotMember)
}

func (m *membership) recheck(now *access.Identity) *httpio.Problem {
	return m.socket.permit(now, m.actor, m.behavior.JoinMethod().Name)
}

func (m *membership) stop(why cause) {
	if m.stopped {
		return
	}
	m.stopped = true
	if m.listens {
		m.socket.server.rooms.remove(m)
	}
	if why.delay > 0 {
		time.AfterFunc(why.delay, func() { m.member.Detach(why.reason) })
	} else if why.reason != 0 {
		m.member.Detach(why.reason)
	}
}

// broadcast sends a member's message.
func (sk *socket) broadcast(in *apitypes.SocketRequest) *httpio.Problem {
	m, _ := sk.subscriptions.byID[in.ID].(*membership)
	if m == nil || m.stopped || m.rights.Load() == nil {
		return httpio.NewProblem(http.StatusGone, apitypes.CodeNotMember, "a broadcast needs the id of a join that has succeeded")
	}
	if !sk.broadcasts.Allow() {
		return httpio.Overloaded(fmt.Sprintf("a socket may send %d broadcasts per second; this one was dropped", broadcastRate))
	}
	text, p := m.checkBroadcast(in.Name, in.Data)
	if p != nil {
		return p
	}
	sk.cfg.Metrics.sent.Inc()
	sk.server.publish(&messages.Broadcast{
		Kind: m.actor.Kind, Key: m.actor.Key, Name: in.Name, Json: text, Client: sk.client, Caller: sk.identity.Name,
	})
	return nil
}

// checkBroadcast returns the canonical form of a message, so that listeners can rely on its type.
func (m *membership) checkBroadcast(name string, data []byte) ([]byte, *httpio.Problem) {
	declared := m.behavior.Broadcasts()
	switch {
	case declared[name] == nil:
		return nil, httpio.NotFound(httpio.Unknown("broadcast", name, m.actor.Kind+" has", slices.Sorted(maps.Keys(declared))))
	case !slices.Contains(m.rights.Load().GetSend(), name):
		return nil, httpio.NewProblem(http.StatusForbidden, apitypes.CodeForbidden, m.actor.String()+" does not let this member send "+name)
	case len(data) > actors.BroadcastBytesMax:
		return nil, tooLarge("broadcast", len(data), actors.BroadcastBytesMax)
	}
	message := declared[name].New().Interface()
	if len(data) > 0 {
		if err := protojson.Unmarshal(data, message); err != nil {
			return nil, httpio.Invalid("the data of %s is not a %s: %.200s", name, declared[name].Descriptor().FullName(), err)
		}
	}
	text, err := protocol.JSON(message)
	if err != nil {
		return nil, httpio.Invalid("the data of %s has no JSON form: %.200s", name, err)
	}
	if len(text) > actors.BroadcastBytesMax {
		return nil, tooLarge("broadcast, with the fields that it leaves out,", len(text), actors.BroadcastBytesMax)
	}
	return text, nil
}
