package certdir

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
)

// Init creates the files that are missing and returns their names. name and hosts are for the first node's
// certificate; an empty name accepts the existing certificate.
func (d *Dir) Init(name string, hosts []string) (created []string, err error) {
	lifetime, err := d.lifetime()
	if err != nil {
		return nil, err
	}
	before := fileNames(d.Path)
	if !exists(filepath.Join(d.Path, certs.CAFile)) && !exists(filepath.Join(d.Path, certs.CAKeyFile)) {
		if err := createCA(d.Path); err != nil {
			return nil, err
		}
	}
	authority, err := d.authority()
	if err != nil {
		return nil, err
	}
	if err := ensurePair(d.Path, certs.NodeOwner, func() (*certs.Pair, error) {
		return authority.Node(name, slices.Concat(hosts, MachineHosts()), lifetime)
	}); err != nil {
		return nil, err
	}
	if err := ensurePair(d.Path, certs.ClientOwner, func() (*certs.Pair, error) {
		return authority.Client("admin", []string{"admin"}, lifetime)
	}); err != nil {
		return nil, err
	}
	if err := checkNode(d.Path, name, hosts); err != nil {
		return nil, err
	}
	if err := ensureGossipKey(d.Path); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(fileNames(d.Path), func(file string) bool { return slices.Contains(before, file) }), nil
}

// createCA creates a CA with an access file. An old CA gets none, because its clients may have certificates without roles.
func createCA(dir string) error {
	if _, err := certs.Create(dir, certs.Options{}); err != nil {
		return err
	}
	if err := access.Create(filepath.Join(dir, AccessFile)); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// HasNode reports whether the directory has a certificate for the first node.
func (d *Dir) HasNode() bool { return exists(filepath.Join(d.Path, certs.NodeOwner+".crt")) }

// ensurePair creates an owner's certificate and key if neither exists.
func ensurePair(dir, owner string, create func() (*certs.Pair, error)) error {
	if exists(filepath.Join(dir, owner+".crt")) || exists(filepath.Join(dir, owner+".key")) {
		if _, err := certs.Load(dir, owner); err != nil {
			return exit.Errorf(exit.Usage, "%w; to create a new pair, delete %s.crt and %s.key in %s first", err, owner, owner, dir)
		}
		return nil
	}
	pair, err := create()
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	return pair.Write(dir, owner)
}

// checkNode checks that the node certificate is valid for what the command line names.
func checkNode(dir, name string, hosts []string) error {
	config, err := certs.Load(dir, certs.NodeOwner)
	if err != nil {
		return err
	}
	leaf := config.Certificates[0].Leaf
	for _, host := range append([]string{name}, hosts...) {
		if host != "" && leaf.VerifyHostname(ownaddress.Host(host)) != nil {
			return exit.Errorf(exit.Usage, "%s already has a certificate for %s, "+
				"which is not valid for %s; for another node, run 'ringmaster certs node NAME ADDRESS'; "+
				"to replace this one, delete node.crt and node.key first", dir, leaf.Subject.CommonName, host)
		}
	}
	return nil
}

func ensureGossipKey(dir string) error {
	file := filepath.Join(dir, GossipKeyFile)
	if exists(file) {
		return nil
	}
	key := make([]byte, 32)
	rand.Read(key) // never fails
	return certs.WriteFile(file, []byte(base64.StdEncoding.EncodeToString(key)+"\n"))
}

// MachineHosts returns this machine's name and its addresses that others can reach.
func MachineHosts() []string {
	var hosts []string
	addresses, _ := net.InterfaceAddrs() // without them, the loopback addresses remain
	for _, address := range addresses {
		if n, ok := address.(*net.IPNet); ok && n.IP.IsGlobalUnicast() {
			hosts = append(hosts, n.IP.String())
		}
	}
	name, err := os.Hostname()
	if err == nil && name != "" && strings.IndexFunc(name, func(r rune) bool { return !isHostRune(r) }) < 0 {
		hosts = append(hosts, name)
	}
	return hosts
}

func isHostRune(r rune) bool {
	return r == '-' || r == '.' || r == '_' || ('0' <= r && r <= '9') || ('a' <= r && r <= 'z') || ('A' <= r && r <= 'Z')
}

// AddNode creates a subdirectory with the files for another node and returns its path.
func (d *Dir) AddNode(name string, hosts []string) (string, error) {
	authority, lifetime, err := d.issuer()
	if err != nil {
		return "", err
	}
	pair, err := authority.Node(name, hosts, lifetime)
	if err != nil {
		return "", exit.With(exit.Usage, err)
	}
	if err := d.checkNotRevoked(name); err != nil {
		return "", err
	}
	dir := filepath.Join(d.Path, "nodes", name)
	if err := writeOwner(dir, certs.NodeOwner, authority, pair); err != nil {
		return "", err
	}
	return dir, d.copyShared(dir, GossipKeyFile, AccessFile) // without the access file, the node would accept every client
}

// copyShared copies files that all nodes have to the directory for another node.
func (d *Dir) copyShared(to string, names ...string) error {
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(d.Path, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = certs.WriteFile(filepath.Join(to, name), text)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// AddedNodes counts the subdirectories of nodes.
func (d *Dir) AddedNodes() int { return len(fileNames(filepath.Join(d.Path, "nodes"))) }

// AddClient creates a subdirectory with the files for a client and returns its path.
// If the directory has no CA, that of the cluster secret issues the certificate, and replaces an earlier one.
func (d *Dir) AddClient(name string, roles []string, secretFile string) (string, error) {
	lifetime, err := d.lifetime()
	if err != nil {
		return "", err
	}
	secret, err := d.SecretInstead(secretFile)
	if err != nil {
		return "", err
	}
	var authority *certs.Authority
	if secret != nil {
		authority = secret.authority
	} else {
		authority, err = d.authority()
	}
	if err != nil {
		return "", err
	}
	if name != filepath.Base(name) || strings.HasPrefix(name, ".") {
		return "", exit.Errorf(exit.Usage, "%q is not a valid directory name", name)
	}
	if err := d.checkNotRevoked(name); err != nil {
		return "", err
	}
	pair, err := authority.Client(name, roles, lifetime)
	if err != nil {
		return "", exit.With(exit.Usage, err)
	}
	dir := filepath.Join(d.Path, "clients", name)
	if secret != nil { // 'certs renew' needs a CA in the directory
		return dir, errors.Join(certs.WriteFile(filepath.Join(dir, certs.CAFile), authority.Roots()), pair.Write(dir, certs.ClientOwner))
	}
	return dir, writeOwner(dir, certs.ClientOwner, authority, pair)
}

// writeOwner writes a new directory for a node or client.
func writeOwner(dir, owner string, authority *certs.Authority, pair *certs.Pair) error {
	if exists(filepath.Join(dir, owner+".crt")) {
		return exit.Errorf(exit.Usage, "%s exists; to replace its certificate, run 'ringmaster certs renew', or delete the directory first",
			dir)
	}
	if err := certs.WriteFile(filepath.Join(dir, certs.CAFile), authority.Roots()); err != nil {
		return err
	}
	return pair.Write(dir, owner)
}
