package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

var errNoAddress = errors.New("its address is unknown")

var errIntercepted = errors.New("fault injected")

// connect dials the peer once, or once at each of its addresses, and exchanges hellos.
func (l *lane) connect() (*link, error) { return atEitherAddress(l.ctx, l.t, l.peer.id, l.dial) }

// atEitherAddress dials a node's address, and after a failure its other one.
func atEitherAddress[C any](ctx context.Context, t *Transport, nodeID string, dial func(address string) (C, error)) (none C, err error) {
	address, ok := t.config.Resolve(nodeID)
	if !ok {
		return none, errNoAddress
	}
	conn, err := dial(address)
	if err == nil || t.config.ResolveOther == nil || ctx.Err() != nil {
		return conn, err
	}
	if other, ok := t.config.ResolveOther(nodeID); ok && other != address {
		if conn, otherErr := dial(other); otherErr == nil {
			return conn, nil
		}
	}
	return none, err
}

// dial connects to the peer at an address.
func (l *lane) dial(address string) (*link, error) {
	if drop, delay := l.intercept(0); drop {
		return nil, errIntercepted
	} else if delay > 0 {
		pause(l.ctx, delay, nil)
	}
	conn, h, err := l.t.open(l.ctx, l.peer.id, address, l.kind, l.handshakeTimeout())
	if err != nil {
		return nil, err
	}
	if _, unknown := l.t.types.mapped(h.GetTypes()); len(unknown) > 0 {
		l.t.config.Logger.Debug("peer has unknown message types", "peer", l.peer.id, "types", unknown)
	}
	return &link{conn: conn, hello: h}, nil
}

// open connects to a node at an address, and returns its hello. timeout limits the handshake.
func (t *Transport) open(
	ctx context.Context, nodeID, address string, lane Lane, timeout time.Duration,
) (net.Conn, *messages.LinkHello, error) {
	dialing, cancel := context.WithTimeout(ctx, t.config.DialTimeout)
	raw, err := t.config.Dial(dialing, address)
	cancel()
	if err != nil {
		return nil, nil, fmt.Errorf("dial node %s at %s: %w", nodeID, address, err)
	}
	// The end of the context also ends a handshake in progress.
	release := context.AfterFunc(ctx, func() { raw.Close() })
	defer release()
	raw.SetDeadline(time.Now().Add(timeout))
	conn, h, err := t.introduce(raw, nodeID, address, lane)
	if err != nil {
		raw.Close()
		return nil, nil, err
	}
	raw.SetDeadline(time.Time{})
	return conn, h, nil
}

// introduce turns a raw connection into one with this node, and with no other.
func (t *Transport) introduce(raw net.Conn, nodeID, address string, lane Lane) (net.Conn, *messages.LinkHello, error) {
	conn, err := t.plainOrTLS(raw, true)
	if err != nil {
		return nil, nil, asHandshakeError(fmt.Errorf("link with node %s at %s: %w", nodeID, address, err), nodeID, address)
	}
	if err := writeHello(conn, t.hello(nodeID, lane)); err != nil {
		return nil, nil, fmt.Errorf("send hello to node %s at %s: %w", nodeID, address, err)
	}
	h, err := readHello(conn)
	if err == nil {
		err = t.checkAnswer(conn, h, nodeID, address)
	} else {
		// With TLS 1.3 the other side's result for our certificate arrives here.
		if _, ok := errors.AsType[tls.AlertError](err); ok {
			err = asCertificateRefusal(err)
		}
		err = fmt.Errorf("hello of node %s at %s: %w", nodeID, address, err)
	}
	if err != nil {
		return nil, nil, asHandshakeError(err, nodeID, address)
	}
	return conn, h, nil
}

// handshakeTimeout is shorter for a peer that was up, because this time counts as
// silence.
func (l *lane) handshakeTimeout() time.Duration {
	if l.kind == Fast && l.peer.isUp() {
		return min(l.t.config.Silence, l.t.config.HandshakeTimeout)
	}
	return l.t.config.HandshakeTimeout
}

// checkAnswer checks the answer of the node at the address.
func (t *Transport) checkAnswer(conn net.Conn, h *messages.LinkHello, nodeID, address string) error {
	if r := h.GetRefusal(); r != nil {
		return &HandshakeError{Peer: nodeID, Address: address, Code: r.GetCode(), Reason: clip(r.GetReason()), Remote: true}
	}
	if r := t.checkPeer(h); r != nil {
		return r
	}
	if h.GetNodeId() != nodeID {
		return refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_WRONG_NODE,
			"this is the address of node %s; the address of node %s is outdated or was advertised incorrectly", label(h), nodeID)
	}
	if r := t.checkCertificate(conn, h); r != nil {
		return r
	}
	return nil
}

// clip limits the length of the other side's text, which is logged.
func clip(s string) string {
	if len(s) > helloTextMax*2 {
		return s[:helloTextMax*2] + "..."
	}
	return s
}

// intercept returns the injected fault, if any.
func (l *lane) intercept(size int) (drop bool, delay time.Duration) {
	if l.t.config.Intercept == nil {
		return false, 0
	}
	return l.t.config.Intercept(l.peer.id, l.kind, size)
}
