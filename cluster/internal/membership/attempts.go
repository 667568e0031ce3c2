package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// joinID is the ID of a socket's only request.
	joinID = 1
	// The pause between attempts doubles after each round of the nodes. pauseMax leaves time to return after an outage.
	pauseFirst, pauseMax = 100 * time.Millisecond, 2 * time.Second
)

// run tries one node after the other, until the membership is over.
func (m *Membership) run() {
	defer close(m.stopped)
	first := uint64(rand.Uint32())
	failures, denials := 0, 0
	for attempt := uint64(1); m.life.Err() == nil; attempt++ {
		nodes := m.cfg.Nodes()
		address := nodes[(first+attempt)%uint64(len(nodes))]
		joined, err := m.attach(address, attempt)
		failures++
		if joined {
			failures, denials = 0, 0
		} else if actors.CodeOf(err) == actors.CodeUnauthenticated {
			denials++ // one node may not know a new token yet
		}
		switch {
		case errors.Is(err, ErrNotMember) && m.staying.Err() != nil:
			m.end(ErrLeft)
		case m.isFinal(err) || denials >= len(nodes):
			m.end(err)
		}
		m.noteFailure(fmt.Errorf("the last failure was at %s: %w", address, err))
		_ = sched.Sleep(m.life, pauseAfter(err, failures/len(nodes))) // the loop ends with the context
	}
}

func (m *Membership) noteFailure(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failure = err
}

// isFinal reports whether no further attempt can succeed.
func (m *Membership) isFinal(err error) bool {
	switch actors.CodeOf(err) {
	case actors.CodeForbidden:
		return true
	case actors.CodeRejected, actors.CodeInvalid, actors.CodeNotFound, actors.CodeFailed:
		return m.ID() == "" && retryAfter(err) == 0 // a member outlasts a node with a broken or older release
	default:
		return errors.Is(err, ErrLeft) || errors.Is(err, ErrNotMember)
	}
}

// retryAfter returns the pause that a refusal asks for, as that of an actor that backs off does.
func retryAfter(err error) time.Duration {
	if refusal, ok := errors.AsType[*actors.Error](err); ok {
		return refusal.RetryAfter
	}
	return 0
}

func pauseAfter(err error, rounds int) time.Duration {
	pause := rand.N(backoff.Delay(pauseFirst, pauseMax, rounds))
	return min(pause+retryAfter(err), pauseMax)
}

// attach joins or resumes at one node, and returns when that socket has ended.
func (m *Membership) attach(address string, attempt uint64) (joined bool, err error) {
	s, err := dial(m.life, address, m.cfg.TLS)
	if err != nil {
		return false, err
	}
	defer s.close()
	if err := m.greet(s); err != nil {
		return false, err
	}
	join := &apitypes.SocketRequest{Type: apitypes.SocketJoin, ID: joinID, Attempt: attempt, Resume: m.ID() != ""}
	join.Kind, join.Key = m.actor.Kind, m.actor.Key
	if !join.Resume {
		join.Request, join.Caller = m.request, m.cfg.Caller
	}
	s.send(join)
	stop := context.AfterFunc(m.staying, func() {
		if m.life.Err() == nil {
			s.send(&apitypes.SocketRequest{Type: apitypes.SocketCancel, ID: joinID})
		}
	})
	defer stop()
	err = m.follow(s)
	return m.disconnect(), err
}

// follow handles the messages of a socket, and returns why they have ended.
func (m *Membership) follow(s *socket) error {
	for id := ""; ; {
		in, err := s.receive()
		if err != nil {
			return err
		}
		switch in.Type {
		case apitypes.SocketHello:
			id = in.Client
			s.heartbeat = time.Duration(in.HeartbeatMillis) * time.Millisecond
		case apitypes.SocketJoined:
			m.connect(s, id, in.Send)
		case apitypes.SocketBroadcast:
			m.deliver(in)
		case apitypes.SocketEnd, apitypes.SocketClose:
			return errorOf(in.Error)
		}
	}
}

func (m *Membership) connect(s *socket, id string, sendable []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.id, m.sendable = id, sendable
	if m.current == nil {
		m.current = s
		close(m.connected)
	}
}

// disconnect reports whether the member had a connection.
func (m *Membership) disconnect() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.current == nil {
		return false
	}
	m.current = nil
	m.connected = make(chan struct{})
	return true
}

// errorOf converts the reason with which a node has ended a request or a socket.
func errorOf(p *apitypes.Problem) error {
	switch {
	case p == nil:
		return ErrLeft
	case p.Code == apitypes.CodeNotMember:
		return fmt.Errorf("%w: %s", ErrNotMember, p.Message)
	case p.Code == apitypes.CodeTooLarge:
		return &actors.Error{Code: actors.CodeInvalid, Message: p.Message}
	case p.Rejection != nil:
		return actors.Reject(p.Rejection.Code, "%s", p.Rejection.Message)
	}
	code := actors.Code(messages.Code_value["CODE_"+strings.ToUpper(p.Code)])
	return &actors.Error{
		Code: cmp.Or(code, actors.CodeUnavailable), Message: p.Message, RetryAfter: time.Duration(p.RetryAfterMillis) * time.Millisecond,
	}
}
