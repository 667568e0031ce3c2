// Package certdir manages a directory of certificates: the CA, the first node's and the
// administrator's certificates, the gossip key and the access file, with one subdirectory for each
// further node and client. A [Secret] is the shared part of such a directory as one line of text.
package certdir

import (
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
)

// Files in the directory besides certificates.
const (
	GossipKeyFile = "gossip.key"
	AccessFile    = "access.yaml"
)

// gossipPort is the default one.
const gossipPort = 7422

// Dir is a directory of certificates.
type Dir struct {
	Path string
	// Days is the lifetime of new certificates.
	Days int
}

func (d *Dir) lifetime() (time.Duration, error) {
	if d.Days < 1 || d.Days > 3650 {
		return 0, exit.Errorf(exit.Usage, "--days is %d; it must be between 1 and 3650", d.Days)
	}
	return time.Duration(d.Days) * 24 * time.Hour, nil
}

// authority opens the CA of the directory.
func (d *Dir) authority() (*certs.Authority, error) {
	authority, err := certs.Open(d.Path)
	switch {
	case errors.Is(err, fs.ErrNotExist) && exists(filepath.Join(d.Path, certs.CAFile)):
		return nil, exit.Errorf(exit.Usage, "%s has %s but not %s, so it cannot issue certificates; "+
			"run this command where the key is, or get the certificates from the CA that issued the others",
			d.Path, certs.CAFile, certs.CAKeyFile)
	case errors.Is(err, fs.ErrNotExist):
		return nil, exit.Errorf(exit.Usage,
			"%s has no CA; create one with 'ringmaster certs init', or choose its directory with --certs-dir. "+
				"A node with a cluster secret keeps it in DATA_DIR/certs", d.Path)
	case err != nil:
		return nil, exit.Errorf(exit.Usage, "--certs-dir: %w", err)
	}
	return authority, nil
}

// issuer returns the CA and the lifetime of new certificates.
func (d *Dir) issuer() (*certs.Authority, time.Duration, error) {
	lifetime, err := d.lifetime()
	if err != nil {
		return nil, 0, err
	}
	authority, err := d.authority()
	return authority, lifetime, err
}

// LoadError explains why the certificates in --certs-dir cannot be used.
func LoadError(err error, owner string) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrNotExist):
		return exit.Errorf(exit.Usage,
			"--certs-dir: %w; the directory needs ca.crt, %s.crt and %s.key; create them with 'ringmaster certs'", err, owner, owner)
	}
	return exit.Errorf(exit.Usage, "--certs-dir: %w", err)
}

func exists(file string) bool {
	_, err := os.Lstat(file)
	return err == nil
}

// fileNames lists the files in a directory, without hidden ones.
func fileNames(dir string) []string {
	entries, _ := os.ReadDir(dir) // a directory that does not exist has none
	var names []string
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			names = append(names, e.Name())
		}
	}
	return names
}

// GossipAddress is the gossip address at which another host reaches the directory's own node, if that uses the default port.
func (d *Dir) GossipAddress(n ownaddress.Network, from []netip.Addr) string {
	own := netip.AddrFrom4([4]byte{127, 0, 0, 1})
	cert := d.NodeCertificate()
	if cert == nil || (len(from) > 0 && from[0].IsLoopback()) {
		return netip.AddrPortFrom(own, gossipPort).String()
	}
	certified := func(ip netip.Addr) bool { return !ip.IsLoopback() && cert.VerifyHostname(ip.String()) == nil }
	if chosen := ownaddress.Choose(n, ownaddress.Evidence{Members: from, Certified: certified}).Addr; certified(chosen) {
		return netip.AddrPortFrom(chosen, gossipPort).String()
	}
	// The directory may be on another machine than its node.
	for _, ip := range slices.Backward(cert.IPAddresses) {
		if address, _ := netip.AddrFromSlice(ip); !ip.IsLoopback() {
			own = address.Unmap()
		}
	}
	return netip.AddrPortFrom(own, gossipPort).String()
}
