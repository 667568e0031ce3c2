package transport

import (
	"cmp"
	"errors"
	"net"
	"time"

	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/messages"
)

// inboundKey identifies an accepted connection: each peer has at most one per lane.
type inboundKey struct {
	nodeID string
	lane   Lane
}

// inbound is an accepted connection, after the hellos.
type inbound struct {
	conn  net.Conn
	hello *messages.LinkHello
	// ended is closed after the connection's last delivery.
	ended chan struct{}
}

// accept accepts connections until Close.
func (t *Transport) accept() {
	failures := 0
	for {
		conn, err := t.listener.Accept()
		if t.ctx.Err() != nil {
			if err == nil {
				conn.Close()
			}
			return
		}
		if err != nil {
			// Probably out of file descriptors; other connections may release some. net/http uses the same delays.
			delay := backoff.Delay(5*time.Millisecond, time.Second, failures)
			failures++
			t.config.Logger.Error("cannot accept a link", "cause", err, "retry_in", delay)
			pause(t.ctx, delay, nil)
			continue
		}
		failures = 0
		t.admit(conn)
	}
}

// admit starts a goroutine for a connection, unless there are too many.
func (t *Transport) admit(conn net.Conn) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed || t.accepted >= t.config.ConnectionsMax {
		t.counters.refused.Add(1)
		conn.Close()
		return
	}
	t.accepted++
	t.running.Go(func() {
		t.serveInbound(conn)
		t.mu.Lock()
		t.accepted--
		t.mu.Unlock()
	})
}

// serveInbound serves one accepted link until it ends, or passes a tunnel on.
func (t *Transport) serveInbound(raw net.Conn) {
	in, err := t.handshake(raw)
	if err == nil && in.key().lane == tunnelLane {
		if t.acceptTunnel(in.conn, t.hello("", tunnelLane)) != nil {
			raw.Close()
		}
		return
	}
	defer raw.Close()
	if err != nil {
		t.counters.refused.Add(1)
		if h, ok := errors.AsType[*HandshakeError](err); ok {
			t.refused(h)
		} else {
			t.config.Logger.Debug("handshake failed", "from", raw.RemoteAddr().String(), "cause", err)
		}
		return
	}
	t.counters.accepted.Add(1)
	err = t.receive(in)
	close(in.ended)
	t.mu.Lock()
	if key := in.key(); t.inbound[key] == in {
		delete(t.inbound, key)
	}
	t.mu.Unlock()
	t.config.Logger.Debug("accepted link ended", "peer", in.hello.GetNodeId(), "cause", err)
}

func (in *inbound) key() inboundKey {
	return inboundKey{in.hello.GetNodeId(), Lane(in.hello.GetLane())}
}

// handshake exchanges hellos on a new connection, and registers it. It leaves the answer to a tunnel to its caller.
func (t *Transport) handshake(raw net.Conn) (*inbound, error) {
	stop := t.closeWithTransport(raw)
	defer stop()
	raw.SetDeadline(time.Now().Add(t.config.HandshakeTimeout))
	from := raw.RemoteAddr().String()
	conn, err := t.plainOrTLS(raw, false)
	if err != nil {
		return nil, asHandshakeError(err, "", from)
	}
	h, err := readHello(conn)
	if err != nil {
		return nil, asHandshakeError(err, "", from)
	}
	in := &inbound{conn: conn, hello: h, ended: make(chan struct{})}
	verdict := t.checkPeer(h)
	if verdict == nil && h.GetWantNodeId() != t.config.NodeID {
		verdict = refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_WRONG_NODE,
			"this is node %s, not node %s, whose address is outdated or was advertised incorrectly", t.config.NodeID, h.GetWantNodeId())
	}
	if verdict == nil {
		verdict = t.checkCertificate(conn, h)
	}
	if verdict == nil && in.key().lane == tunnelLane {
		return in, nil
	}
	if verdict == nil {
		verdict = t.register(in)
	}
	answer := t.hello("", Lane(h.GetLane()))
	if verdict != nil {
		answer.Refusal = &messages.LinkRefusal{Code: verdict.code, Reason: cmp.Or(verdict.answer, verdict.reason)}
		_ = writeHello(conn, answer) // the peer is refused even if this fails
		return nil, asHandshakeError(verdict, h.GetNodeId(), from)
	}
	if err := writeHello(conn, answer); err != nil {
		t.unregister(in)
		return nil, err
	}
	raw.SetDeadline(time.Time{})
	return in, nil
}

// register registers the connection of a peer's lane. It first ends an older connection of
// the same process, or of an older boot of the node.
func (t *Transport) register(in *inbound) *refusal {
	var old []*inbound
	t.mu.Lock()
	if t.closed {
		t.mu.Unlock()
		return refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_BUSY, "the node is shutting down")
	}
	for kind := range laneCount {
		other := t.inbound[inboundKey{in.hello.GetNodeId(), kind}]
		if other == nil {
			continue
		}
		if verdict := checkOtherConnections(in.hello, other.hello); verdict != nil {
			t.mu.Unlock()
			return verdict
		}
		if string(other.hello.GetInstance()) != string(in.hello.GetInstance()) || other.key() == in.key() {
			old = append(old, other)
		}
	}
	t.inbound[in.key()] = in
	t.mu.Unlock()
	for _, other := range old {
		other.conn.Close()
		<-other.ended
	}
	return nil
}

// checkOtherConnections returns why a new connection is refused next to an existing one with the same node
// ID, or nil.
func checkOtherConnections(h, present *messages.LinkHello) *refusal {
	switch {
	case string(h.GetInstance()) == string(present.GetInstance()):
		return nil
	case h.GetBoot() < present.GetBoot():
		return refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_STALE_BOOT,
			"node %s is already connected with boot %d, and this is boot %d; "+
				"if two processes are running, one data directory is a copy: stop one of them",
			label(h), present.GetBoot(), h.GetBoot())
	case h.GetBoot() == present.GetBoot():
		return refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_DUPLICATE_NODE,
			"two processes run as node %s: one data directory is a copy of the other; "+
				"stop the one that runs on the copy, and keep both directories",
			label(h))
	}
	return nil
}

// unregister removes a connection that was registered but never served.
func (t *Transport) unregister(in *inbound) {
	close(in.ended)
	t.mu.Lock()
	if t.inbound[in.key()] == in {
		delete(t.inbound, in.key())
	}
	t.mu.Unlock()
}
