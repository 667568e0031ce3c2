package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// A tunnel is a connection that opens like a link, with the same checks, and then carries its users' bytes instead of messages.
// Nodes send each other HTTP requests through tunnels, so a firewall may close their ports for clients to each other.

// tunnelLane is the lane in the hello of a tunnel. Programs without tunnels refuse it.
const tunnelLane Lane = 255

// DialTunnel opens a tunnel to a node. secure means that certificates have authenticated both ends. [Config.Intercept] does not
// apply, because the requests that end an injected fault travel through tunnels.
func (t *Transport) DialTunnel(ctx context.Context, nodeID string) (conn net.Conn, secure bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(t.ctx, cancel)()
	conn, err = atEitherAddress(ctx, t, nodeID, func(address string) (net.Conn, error) {
		conn, _, err := t.open(ctx, nodeID, address, tunnelLane, t.config.HandshakeTimeout)
		return conn, err
	})
	if err != nil {
		return nil, false, err
	}
	_, secure = conn.(*tls.Conn)
	return tunnelOf(conn, nil), secure, nil
}

// Tunnels returns the listener for the tunnels of other nodes. They are refused before this call, and after the listener's Close.
// local is the address that the tunnels lead to.
func (t *Transport) Tunnels(local net.Addr) net.Listener {
	l := &tunnelListener{local: local, opened: make(chan net.Conn), closed: make(chan struct{})}
	t.tunnels.Store(l)
	return l
}

// acceptTunnel answers the hello of a tunnel that has passed the checks of a link. The listener then owns the connection.
func (t *Transport) acceptTunnel(conn net.Conn, answer *messages.LinkHello) error {
	l := t.tunnels.Load()
	if l == nil || l.isClosed() {
		// A refusal tells the dialer that its request has not run. It is normal while a node starts or stops.
		answer.Refusal = &messages.LinkRefusal{
			Code: messages.LinkRefusalCode_LINK_REFUSAL_CODE_BUSY, Reason: "the node is starting or stopping",
		}
		_ = writeHello(conn, answer) // the peer is refused even if this fails
		return net.ErrClosed
	}
	if err := writeHello(conn, answer); err != nil {
		return fmt.Errorf("open tunnel: %w", err)
	}
	conn.SetDeadline(time.Time{})
	select {
	case l.opened <- tunnelOf(conn, l.local):
		return nil
	case <-l.closed:
	case <-t.ctx.Done():
	}
	return net.ErrClosed
}

type tunnelListener struct {
	local   net.Addr
	opened  chan net.Conn
	closed  chan struct{}
	closing sync.Once
}

// Accept implements net.Listener.
func (l *tunnelListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.opened:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *tunnelListener) Close() error {
	l.closing.Do(func() { close(l.closed) })
	return nil
}

// Addr implements net.Listener.
func (l *tunnelListener) Addr() net.Addr { return l.local }

func (l *tunnelListener) isClosed() bool {
	select {
	case <-l.closed:
		return true
	default:
		return false
	}
}

// tunnel hides the link's TLS, which an HTTP server would take for that of its client.
type tunnel struct {
	net.Conn
	raw   net.Conn
	local net.Addr
}

func tunnelOf(conn net.Conn, local net.Addr) net.Conn {
	t := &tunnel{Conn: conn, raw: conn, local: conn.LocalAddr()}
	if secured, ok := conn.(*tls.Conn); ok {
		t.raw = secured.NetConn()
		t.local = cmp.Or(local, t.local)
	}
	return t
}

// SecureTunnel reports whether certificates have authenticated both ends. The API's server recognizes tunnels by this method.
func (t *tunnel) SecureTunnel() bool { return t.raw != t.Conn }

// Close sends no closing alert, which would wait for the other side.
func (t *tunnel) Close() error { return t.raw.Close() }

// LocalAddr implements net.Conn.
func (t *tunnel) LocalAddr() net.Addr { return t.local }
