package trust

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"

	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// RelayTunnels opens the connections for requests that this node relays for clients. Unlike [TLS.Transport], it gives them none of
// the node's rights, and never uses a port for clients, where any process may answer.
type RelayTunnels struct {
	TLS *TLS
	// Node returns the other node that has an ID, or nil.
	Node func(nodeID string) *messages.Member
}

// unsupportedError is a reason why a relay fails although its target may be up.
type unsupportedError string

func (e unsupportedError) Error() string { return string(e) }

func (unsupportedError) Unwrap() error { return errors.ErrUnsupported }

// Open connects to the API of a node, for api.Config.Tunnels.
func (t RelayTunnels) Open(ctx context.Context, nodeID string) (conn net.Conn, name string, err error) {
	node := t.Node(nodeID)
	name = node.GetName()
	switch {
	case node == nil:
		return nil, "", fmt.Errorf("it knows no node with the ID %.64q", nodeID)
	case !feature.Tunnels.At(node.GetLevel()):
		return nil, name, unsupportedError(name + " runs an earlier release; upgrade it, or run the command where its address is reachable")
	}
	conn, verified, err := t.TLS.Tunnels.Links.DialTunnel(ctx, nodeID)
	switch {
	case err != nil:
		return nil, name, fmt.Errorf("%s is down or unreachable: %w", name, err)
	case !t.TLS.Secure():
		return conn, name, nil
	case !verified:
		conn.Close()
		return nil, name, unsupportedError("its link to " + name + " has no TLS; set Config.PeerTLS")
	}
	// The tunnel has authenticated both nodes. This handshake only satisfies the API's server.
	secured := tls.Client(conn, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"http/1.1"}})
	if err := secured.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, name, fmt.Errorf("%s is down or unreachable: %w", name, err)
	}
	return secured, name, nil
}
