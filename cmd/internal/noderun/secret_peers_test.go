package noderun

import (
	"crypto/tls"
	"errors"
	"net/netip"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/internal/machine"
)

// Behind a firewall, a new node reaches only the other nodes' ports for links and gossip.
func TestOutdatedSecretIsFoundWithoutTheClientPort(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	old, err := certdir.NewSecret()
	must(err)
	dir := certdir.Dir{Path: t.TempDir()}
	must(dir.Install(old, ""))
	_, err = certs.Rotate(dir.Path, certs.Options{})
	must(err)
	_, err = certs.FinishRotation(dir.Path)
	must(err)
	must(dir.SelfIssue("n1", []string{"127.0.0.1"}))
	current, err := dir.Secret()
	must(err)
	config, err := certs.Load(dir.Path, certs.NodeOwner)
	must(err)

	first, release, err := machine.ClaimPorts(t.Context())
	must(err)
	defer release()
	port := func(offset int) netip.AddrPort {
		return netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), uint16(first+offset))
	}
	links, err := tls.Listen("tcp", port(peerOffset).String(), config)
	must(err)
	defer links.Close()
	go func() {
		for conn, err := links.Accept(); err == nil; conn, err = links.Accept() {
			_, _ = conn.Read(make([]byte, 1)) // for the handshake
			conn.Close()
		}
	}()
	for secret, want := range map[*certdir.Secret]error{old: certdir.ErrOutdated, current: nil} {
		client, err := peerClient(secret)
		must(err)
		if got := askPeer(t.Context(), client, secret, port(gossipOffset), true).rejection; !errors.Is(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
