// Package member makes a Go program a member of an actor, such as the holder of a lock or a device; see [actors.Presence].
//
// Each member has one WebSocket. If that breaks, the member resumes at any node, and the actor notices nothing within its
// grace period. A membership that is over stays over: call [Join] again for a new one.
package member

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/membership"
)

var (
	// ErrLeft ends a membership after [Member.Leave].
	ErrLeft = membership.ErrLeft
	// ErrNotMember means that the member returned after its grace period, or that the actor dismissed it or was deleted.
	ErrNotMember = membership.ErrNotMember
)

// Config says how to reach a cluster.
type Config struct {
	// Nodes are addresses, each host:port, or the URL of a proxy such as https://app.example/rm. A member uses no others, so
	// name several, or a load balancer.
	Nodes []string
	// TLS returns the configuration of each new connection, like the method Config of a certs.Source. Default: plain TCP.
	TLS func() *tls.Config
	// Token returns a bearer token or a ticket, always of the same user. It is called for each connection, and before a ticket or
	// an OIDC token expires. It must return when its context ends. The token is sent only over TLS or to this machine.
	Token func(context.Context) (string, error)
}

// Member is a client that has joined an actor. It is safe for concurrent use.
type Member struct{ inner *membership.Membership }

// Join joins the actor with a key. join is the first command of its kind's [actors.Presence].
//
// Join retries until the actor has answered, and returns a rejection as a call does. ctx limits only this wait. If it ends
// first, the code is [actors.CodeOutcomeUnknown]: the actor may see a join, and then a departure.
func Join[Req proto.Message](
	ctx context.Context, cfg Config, join actors.Command[Req, *actors.Rights], key string, request Req,
) (*Member, error) {
	nodes, err := addresses(cfg.Nodes, cfg.TLS != nil)
	if err != nil {
		return nil, fmt.Errorf("Config.Nodes: %w", err)
	}
	if len(nodes) == 0 {
		return nil, errors.New("Config.Nodes is empty; name at least one node as host:port")
	}
	reach := membership.Config{Nodes: func() []string { return nodes }, TLS: cfg.TLS, Token: cfg.Token}
	inner, err := membership.Join(ctx, reach, actors.ActorID{Kind: join.Kind(), Key: key}, request)
	if err != nil {
		return nil, err
	}
	return &Member{inner}, nil
}

// ID is the member's ID, as the actor and other members see it.
func (m *Member) ID() string { return m.inner.ID() }

// Leave ends the membership, and waits until the actor has stored that. Its departure runs in a later turn. After an error,
// the member has stopped too, but the actor may wait for the grace period. Leave does nothing if the membership is over.
func (m *Member) Leave(ctx context.Context) error { return m.inner.Leave(ctx) }

// Done is closed when the member learns that its membership is over. A member that reaches no node can't learn that;
// see [Member.WhileConnected].
func (m *Member) Done() <-chan struct{} { return m.inner.Done() }

// Err is nil until Done is closed. Then it matches [ErrLeft] or [ErrNotMember], or is an [actors.Error] that denies access.
func (m *Member) Err() error { return m.inner.Err() }

// WhileConnected waits until the member is connected, and returns the result of work. The context of work ends when that
// connection breaks, or after two heartbeats of silence, by default 10 s. If ctx or the membership ends before work
// begins, WhileConnected returns the reason.
//
// A lock needs a grace period above that silence. A paused process notices nothing, so also use a fencing token.
func (m *Member) WhileConnected(ctx context.Context, work func(context.Context) error) error {
	return m.inner.WhileConnected(ctx, work)
}
