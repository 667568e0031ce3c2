package membership

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Send sends a broadcast. A node confirms none, so Send itself checks the rights and the size.
func (m *Membership) Send(kind, name string, msg proto.Message) error {
	m.mu.Lock()
	s, sendable := m.current, m.sendable
	m.mu.Unlock()
	data, err := protocol.JSON(msg)
	switch {
	case err != nil:
		return errorf(actors.CodeInvalid, "the broadcast %s has no JSON form: %w", name, err)
	case len(data) > actors.BroadcastBytesMax:
		return errorf(actors.CodeInvalid, "the broadcast %s has %d bytes; the limit is %d", name, len(data), actors.BroadcastBytesMax)
	case m.staying.Err() != nil:
		return context.Cause(m.staying)
	case s == nil:
		return errorf(actors.CodeUnavailable, "the member of %s is disconnected; the broadcast %s was dropped", m.actor, name)
	case kind != m.actor.Kind || !slices.Contains(sendable, name):
		return errorf(actors.CodeForbidden, "%s does not let this member send %s.%s", m.actor, kind, name)
	}
	s.send(&apitypes.SocketRequest{Type: apitypes.SocketBroadcast, ID: joinID, Name: name, Data: data})
	return nil
}

// Listener gets one type of broadcasts.
type Listener struct {
	Kind, Name string
	// Heard must not block, or use the membership. Ended follows its last call.
	Heard func(*apitypes.SocketMessage)
	Ended func()
}

// Listen adds a listener, until ctx or the membership ends.
func (m *Membership) Listen(ctx context.Context, l *Listener) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.listeners[l] = struct{}{}
	go func() {
		select {
		case <-ctx.Done():
		case <-m.Done():
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.listeners, l)
		l.Ended()
	}()
}

func (m *Membership) deliver(in *apitypes.SocketMessage) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for l := range m.listeners {
		if l.Kind == m.actor.Kind && l.Name == in.Name {
			l.Heard(in)
		}
	}
}
