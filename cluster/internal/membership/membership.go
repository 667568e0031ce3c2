// Package membership is a client's side of presence: it keeps one membership over changing WebSockets.
// Package member is its typed form for users. Chaos runs also name callers and break connections.
package membership

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"sync"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// The ends of a membership that package member documents.
var (
	ErrLeft      = errors.New("the member has left")
	ErrNotMember = errors.New("the membership is over")
)

var errDropped = errors.New("the member has vanished")

// Config is member.Config, with more for chaos runs.
type Config struct {
	// Nodes returns at least one address.
	Nodes  func() []string
	TLS    func() *tls.Config
	Token  func(context.Context) (string, error)
	Caller *apitypes.SocketCaller
}

// Membership is one client at one actor. Its methods are safe for concurrent use.
type Membership struct {
	cfg     Config
	actor   actors.ActorID
	request []byte
	session string

	// life ends with the membership, and staying already when it starts to leave. stopped is closed after the last socket.
	life, staying context.Context
	end, leave    context.CancelCauseFunc
	stopped       chan struct{}

	mu sync.Mutex
	// id is empty until the join has succeeded.
	id string
	// current is nil while the client is disconnected. connected is closed while it is not.
	current   *socket
	connected chan struct{}
	// failure is why the last socket has ended.
	failure   error
	sendable  []string
	listeners map[*Listener]struct{}
}

// Join waits until a new client has joined an actor. ctx limits only that wait.
func Join(ctx context.Context, cfg Config, actor actors.ActorID, request proto.Message) (*Membership, error) {
	err := actors.ValidateKey(actor.Key)
	if err != nil {
		return nil, err
	}
	joined := make(chan struct{})
	m := &Membership{
		cfg: cfg, actor: actor, session: rand.Text(), stopped: make(chan struct{}), connected: joined,
		failure: errors.New("no node has answered"), listeners: map[*Listener]struct{}{},
	}
	if request != nil {
		m.request, err = protojson.Marshal(request)
	}
	if err != nil {
		return nil, errorf(actors.CodeInvalid, "the request to join %s has no JSON form: %w", actor, err)
	}
	m.life, m.end = context.WithCancelCause(context.WithoutCancel(ctx))
	m.staying, m.leave = context.WithCancelCause(m.life)
	go m.run()
	select {
	case <-joined:
	case <-m.Done():
	case <-ctx.Done():
		return nil, m.giveUp("join", ctx.Err())
	}
	if m.ID() == "" {
		return nil, m.Err()
	}
	return m, nil
}

// giveUp ends the membership without the actor's answer.
func (m *Membership) giveUp(verb string, why error) error {
	m.mu.Lock()
	err := errorf(actors.CodeOutcomeUnknown, "%s %s: %w; %s", verb, m.actor, why, m.failure.Error())
	m.mu.Unlock()
	m.end(ErrLeft)
	<-m.stopped
	return err
}

func errorf(code actors.Code, format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	return &actors.Error{Code: code, Message: err.Error(), Err: errors.Unwrap(err)}
}

// ID is the member's ID.
func (m *Membership) ID() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.id
}

// Done is closed when the membership is over.
func (m *Membership) Done() <-chan struct{} { return m.life.Done() }

// Err is why the membership is over, or nil.
func (m *Membership) Err() error { return context.Cause(m.life) }

// Leave ends the membership, and waits until the actor has stored that.
func (m *Membership) Leave(ctx context.Context) error {
	if m.Err() != nil {
		return nil
	}
	m.leave(ErrLeft)
	select {
	case <-m.stopped:
	case <-ctx.Done():
		return m.giveUp("leave", ctx.Err())
	}
	if err := m.Err(); !errors.Is(err, ErrLeft) {
		return err
	}
	return nil
}

// Drop ends the membership without telling the node, so the grace period begins.
func (m *Membership) Drop() { m.end(errDropped) }

// Reconnect breaks the connection, if there is one.
func (m *Membership) Reconnect() {
	if s, _ := m.connection(); s != nil {
		s.close()
	}
}

// Connected reports whether the member has a connection.
func (m *Membership) Connected() bool {
	s, _ := m.connection()
	return s != nil && s.life.Err() == nil && m.staying.Err() == nil
}

// connection returns the member's socket, or nil and a channel that the next one closes.
func (m *Membership) connection() (*socket, <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.current, m.connected
}

// WhileConnected waits for a connection, and calls work with a context that ends with it.
func (m *Membership) WhileConnected(ctx context.Context, work func(context.Context) error) error {
	s, err := m.awaitConnection(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.life, cancel)()
	defer context.AfterFunc(m.staying, cancel)()
	return work(ctx)
}

func (m *Membership) awaitConnection(ctx context.Context) (*socket, error) {
	for m.staying.Err() == nil {
		s, connected := m.connection()
		if s != nil {
			return s, ctx.Err()
		}
		select {
		case <-connected:
		case <-m.staying.Done():
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return nil, context.Cause(m.staying)
}
