package sched

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"sync/atomic"
)

// This file lets tests run nodes under testing/synctest, whose clock stands still while a goroutine waits for a socket.

// A Dialer is a net.Dialer or a tls.Dialer.
type Dialer interface {
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// A Network replaces the sockets of goroutines that run in virtual time.
type Network interface {
	// Applies reports whether the calling goroutine runs in virtual time.
	Applies() bool
	Listen(address string) (net.Listener, error)
	// ListenGossip returns a transport for memberlist, which clients must not import.
	ListenGossip(address string) (any, error)
	// Dial connects as d would.
	Dial(ctx context.Context, d Dialer, address string) (net.Conn, error)
}

var virtualNetwork atomic.Pointer[Network]

// SetVirtualNetwork sets the network for virtual time. Only tests call it.
func SetVirtualNetwork(n Network) { virtualNetwork.Store(&n) }

// VirtualNetwork returns the network of the calling goroutine, or nil if it uses sockets.
func VirtualNetwork() Network {
	if n := virtualNetwork.Load(); n != nil && (*n).Applies() {
		return *n
	}
	return nil
}

// Listen opens a TCP port.
func Listen(address string) (net.Listener, error) {
	if n := VirtualNetwork(); n != nil {
		return n.Listen(address)
	}
	return net.Listen("tcp", address)
}

// Dial connects with the default dialer.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return DialWith(ctx, &net.Dialer{}, network, address)
}

// DialWith connects with d.
func DialWith(ctx context.Context, d Dialer, network, address string) (net.Conn, error) {
	if n := VirtualNetwork(); n != nil {
		return n.Dial(ctx, d, address)
	}
	return d.DialContext(ctx, network, address)
}

// AskForOwnCertificate prepares a second attempt after a handshake that found an unknown CA, and reports whether one may help.
// If both of a node's certificates have the dialed name, only a client that offers nothing but TLS 1.3 gets the node's own.
func AskForOwnCertificate(c *tls.Config, err error) bool {
	_, unknown := errors.AsType[x509.UnknownAuthorityError](err)
	if !unknown || c.MinVersion >= tls.VersionTLS13 || (c.MaxVersion != 0 && c.MaxVersion < tls.VersionTLS13) {
		return false
	}
	c.MinVersion = tls.VersionTLS13
	return true
}
