package trust

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/ringmaster/ringmaster/cluster/transport"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// This file connects a node to the API of other nodes. Requests travel through tunnels to their ports for links, because a firewall
// may open the port for clients only to clients.

// fallbackTimeout limits the attempt at a node's port for clients. Behind a firewall, it delays every request to a node that is down.
const fallbackTimeout = 500 * time.Millisecond

// Tunnels finds other nodes and opens tunnels to them. The zero value knows no node.
type Tunnels struct {
	// NodeAt returns the other node that has an address for clients or for links, or nil.
	NodeAt func(address string) *messages.Member
	Links  *transport.Transport
	// Own is the address that this node advertises for clients, and Port where it listens. Behind NAT, it may reach only the latter.
	Own, Port string
}

// dial connects to the API of the node at an address. verified means that a tunnel has checked the node's certificate.
func (t Tunnels) dial(ctx context.Context, address string) (conn net.Conn, verified bool, err error) {
	if address == t.Own {
		address = t.Port
		t.NodeAt = nil
	}
	direct := func(ctx context.Context) (net.Conn, error) {
		return sched.DialWith(ctx, &net.Dialer{Control: machine.KeepReserve}, "tcp", address)
	}
	var node *messages.Member
	if t.NodeAt != nil {
		node = t.NodeAt(address)
	}
	if !feature.Tunnels.At(node.GetLevel()) {
		conn, err = direct(ctx)
		return conn, false, err
	}
	conn, verified, err = t.Links.DialTunnel(ctx, node.GetNodeId())
	if err == nil {
		return conn, verified, nil
	}
	// A node whose links are cut may still take a revocation. A node that has answered would answer the same on its other port.
	if _, answered := errors.AsType[*transport.HandshakeError](err); !answered && address == node.GetApiAddress() {
		ctx, cancel := context.WithTimeout(ctx, fallbackTimeout)
		defer cancel()
		if conn, err := direct(ctx); err == nil {
			return conn, false, nil
		}
	}
	return nil, false, &net.OpError{Op: "dial", Net: "tcp", Err: err} // callers conclude from it that their request has not run
}

// addressOf returns the address for requests to a node. If nodes serve clients only on their own loopback, they all have the same
// address for clients, and only the address for links tells them apart.
func addressOf(api, peer string) string {
	if nodehttp.IsLoopback(api) && peer != "" && !nodehttp.IsLoopback(peer) {
		return peer
	}
	return api
}

func addressOfMember(m *messages.Member) string {
	return addressOf(m.GetApiAddress(), m.GetPeerAddress())
}

// idleConnectionsMax is enough for the parallel requests of a backup.
const idleConnectionsMax = 16

// Transport returns a new transport for requests to other nodes. It rejects revoked nodes when it
// connects.
func (t *TLS) Transport() *http.Transport {
	dial := func(ctx context.Context, _, address string) (net.Conn, error) {
		conn, _, err := t.Tunnels.dial(ctx, address)
		return conn, err
	}
	// Without pings, requests would keep using a dead HTTP/2 connection.
	others := &http.Transport{
		DialContext: dial, MaxIdleConnsPerHost: idleConnectionsMax,
		ForceAttemptHTTP2: true, HTTP2: &http.HTTP2Config{SendPingTimeout: 10 * time.Second, PingTimeout: 10 * time.Second},
	}
	if t.Secure() {
		others.DialTLSContext = t.dialTLS
	} else if t.Token != "" {
		others.RegisterProtocol("http", newAsNode(&http.Transport{DialContext: dial, DisableKeepAlives: true}, t.Token))
	}
	return others
}

// OneShotTransport is like Transport, but connects for each request. It checks the other node by
// the current rules every time, and needs no closing.
func (t *TLS) OneShotTransport() *http.Transport {
	others := t.Transport()
	others.DisableKeepAlives = true
	return others
}

func (t *TLS) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	raw, verified, err := t.Tunnels.dial(ctx, address)
	if err != nil {
		return nil, err
	}
	current := t.CurrentAPI().Clone()
	current.NextProtos = []string{"h2", "http/1.1"}
	// The tunnel knows the node by its ID, so the certificate need not have the address.
	current.InsecureSkipVerify = current.InsecureSkipVerify || verified
	// A name could select the other node's public certificate; see wantsPublic.
	if current.ServerName == "" && !verified {
		current.ServerName, _, _ = net.SplitHostPort(address)
	}
	if t.Public != nil && current.MaxVersion == 0 {
		current.MinVersion = tls.VersionTLS13
	}
	conn := tls.Client(raw, current)
	err = conn.HandshakeContext(ctx)
	if err == nil && t.Revoked(conn.ConnectionState().PeerCertificates[0]) {
		err = &net.OpError{Op: "dial", Net: network, Addr: raw.RemoteAddr(), Err: transport.ErrCertificateRevoked}
	}
	if err != nil {
		raw.Close()
		return nil, err
	}
	return conn, nil
}
