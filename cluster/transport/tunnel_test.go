package transport

import (
	"errors"
	"io"
	"net"
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

func TestTunnelCarriesBytesWhileItsListenerIsOpen(t *testing.T) {
	b := newBook()
	one := startNode(t, b, "one")
	two := startNode(t, b, "two")
	wantRefusal := func(when string) {
		t.Helper()
		_, _, err := one.DialTunnel(t.Context(), "two")
		if e, ok := errors.AsType[*HandshakeError](err); !ok || e.Code != messages.LinkRefusalCode_LINK_REFUSAL_CODE_BUSY {
			t.Errorf("%s: got %v, want a refusal", when, err)
		}
	}
	wantRefusal("without a listener")
	l := two.Tunnels(&net.TCPAddr{})
	dialed, secure, err := one.DialTunnel(t.Context(), "two")
	if err != nil || secure {
		t.Fatalf("secure: %t, error: %v", secure, err)
	}
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer accepted.Close()
	if _, err := dialed.Write([]byte("request")); err != nil {
		t.Fatal(err)
	}
	dialed.Close()
	if got, err := io.ReadAll(accepted); err != nil || string(got) != "request" {
		t.Errorf("got %q, %v", got, err)
	}
	l.Close()
	wantRefusal("after Close")
}

func TestTunnelHasTheChecksOfALink(t *testing.T) {
	b := newBook()
	one := startNode(t, b, "one")
	foreign := startNode(t, b, "foreign", func(c *Config) { c.ClusterID = "c2" })
	defer foreign.Tunnels(&net.TCPAddr{}).Close()
	two := startNode(t, b, "two")
	defer two.Tunnels(&net.TCPAddr{}).Close()
	b.set("moved", two.Addr().String())
	for id, want := range map[string]messages.LinkRefusalCode{
		"foreign": messages.LinkRefusalCode_LINK_REFUSAL_CODE_CLUSTER,
		"moved":   messages.LinkRefusalCode_LINK_REFUSAL_CODE_WRONG_NODE,
	} {
		_, _, err := one.DialTunnel(t.Context(), id)
		if e, ok := errors.AsType[*HandshakeError](err); !ok || e.Code != want {
			t.Errorf("%s: got %v, want %v", id, err, want)
		}
	}
}
