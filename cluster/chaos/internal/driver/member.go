package driver

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/internal/membership"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// member implements scenario.Member with a real WebSocket.
type member struct {
	*membership.Membership
	actor actors.ActorID
	// staying ends with Leave, or with the driver.
	staying context.Context
	leave   context.CancelFunc
}

// Present implements scenario.Member.
func (m *member) Present() bool { return m.staying.Err() == nil && m.Err() == nil }

// Leave implements scenario.Member.
func (m *member) Leave() { m.leave() }

// Join implements [scenario.Join].
func (c *client) Join(actor actors.ActorID, caller actors.Caller, request proto.Message) (scenario.Member, error) {
	cfg := membership.Config{Nodes: c.d.cfg.Addresses}
	if c.d.cfg.Callers {
		cfg.Caller = &apitypes.SocketCaller{Name: caller.Name, EndUser: caller.EndUser, Claims: caller.Claims}
	} else if caller.Name != "" {
		c.d.giveUp("scenario.Join with a caller needs nodes that the run has started: other nodes decide themselves who the caller is")
		return nil, &actors.Error{Code: actors.CodeForbidden, Message: "these nodes do not accept the caller of scenario.Join"}
	}
	c.calls(actor)
	ctx, cancel := context.WithTimeout(c.Context(), c.d.cfg.JoinTimeout)
	defer cancel()
	var m scenario.Member
	var err error
	c.wait(false, func() { m, err = c.d.join(ctx, cfg, actor, request) })
	return m, err
}

func (d *Driver) join(ctx context.Context, cfg membership.Config, actor actors.ActorID, request proto.Message) (scenario.Member, error) {
	joined, err := membership.Join(ctx, cfg, actor, request)
	if err != nil {
		return nil, err
	}
	m := &member{Membership: joined, actor: actor}
	m.staying, m.leave = context.WithCancel(d.life)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.members[m.ID()] = m
	go d.keep(m)
	return m, nil
}

// keep ends and forgets a member once it is no longer present.
func (d *Driver) keep(m *member) {
	defer m.leave()
	select {
	case <-m.Done():
	case <-m.staying.Done():
		_ = m.Membership.Leave(m.staying) // like a closed tab, it waits for no answer
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.members, m.ID())
}

// CompareMembers describes a difference between the connected clients and the actors' members; "" if there is none.
// stored has the actor of each member's ID, and attached the IDs of those that are neither lost nor leaving.
func (d *Driver) CompareMembers(stored map[string]actors.ActorID, attached map[string]bool) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	var differences []string
	for id, m := range d.members {
		if !m.Present() || !m.Connected() {
			differences = append(differences, fmt.Sprintf("%s has neither resumed at %s nor left", id, m.actor))
		} else if !attached[id] {
			differences = append(differences, fmt.Sprintf("%s is connected, but no member of %s", id, m.actor))
		}
	}
	for id, actor := range stored {
		if d.members[id] == nil {
			differences = append(differences, fmt.Sprintf("%s is a member of %s without a connection", id, actor))
		}
	}
	if len(differences) == 0 {
		return ""
	}
	return slices.Min(differences)
}
