package certdir

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/lineage"
)

// This file keeps the directory of a node that starts with a cluster secret.

// unconfirmedFile exists until the node has been ready for the first time. It has the hash of the secret that the other
// files came from. Until then, the operator can correct a wrong secret by starting the node with another one.
const unconfirmedFile = "secret-unconfirmed"

func (s *Secret) hash() string {
	h := sha256.New()
	for _, name := range secretFiles {
		fmt.Fprintf(h, "%q\n", s.files[name])
	}
	return fmt.Sprintf("%x\n", h.Sum(nil))
}

// Needs reports whether the node has no files yet, or unconfirmed ones from another secret.
func (d *Dir) Needs(s *Secret) bool {
	if hash, err := os.ReadFile(filepath.Join(d.Path, unconfirmedFile)); err == nil {
		return string(hash) != s.hash() || !d.HasCA()
	}
	return !d.HasCA() && !d.HasKey() // a confirmed key may be newer than the secret's
}

// Install writes the files of a secret, and leaves all others alone. accessFile is a newer access file than the secret's, or empty.
func (d *Dir) Install(s *Secret, accessFile string) error {
	// ca.crt goes first and returns last. Without it, the next start repeats an interrupted installation.
	for _, name := range secretFiles {
		if err := files.RemoveAll(filepath.Join(d.Path, name)); err != nil {
			return err
		}
	}
	if err := certs.WriteFile(filepath.Join(d.Path, unconfirmedFile), []byte(s.hash())); err != nil {
		return err
	}
	for _, name := range slices.Backward(secretFiles) {
		text := s.files[name]
		if name == AccessFile && accessFile != "" {
			text = accessFile
		}
		if text == "" {
			continue
		}
		if err := certs.WriteFile(filepath.Join(d.Path, name), []byte(text)); err != nil {
			return err
		}
	}
	return nil
}

// Confirmed reports whether the node has been ready with these files.
func (d *Dir) Confirmed() bool { return !exists(filepath.Join(d.Path, unconfirmedFile)) }

// Confirm keeps the files, whatever secret the node gets later.
func (d *Dir) Confirm() error {
	if err := files.Remove(filepath.Join(d.Path, unconfirmedFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// HasKey reports whether the directory has the CA's key.
func (d *Dir) HasKey() bool { return exists(filepath.Join(d.Path, certs.CAKeyFile)) }

// HasCA reports whether the directory has the CA's certificate.
func (d *Dir) HasCA() bool { return exists(filepath.Join(d.Path, certs.CAFile)) }

// ErrNewer means that a secret is from after a rotation that a node has not followed.
var ErrNewer = errors.New("the cluster secret has a newer CA than this node")

// Compare returns [ErrOtherCluster], [ErrOutdated] or [ErrNewer] if the secret has another CA than a node's stored files.
func (s *Secret) Compare(stored *Secret) error {
	ca := stored.authority.Certificate()
	if ca.Equal(s.authority.Certificate()) {
		return nil
	}
	if err := s.compare(ca.Subject); err != nil {
		return err
	}
	return ErrNewer
}

// NodeCertificate returns the certificate of the directory's node, or nil if it has no usable one.
func (d *Dir) NodeCertificate() *x509.Certificate {
	config, err := certs.Load(d.Path, certs.NodeOwner)
	if err != nil {
		return nil
	}
	return config.Certificates[0].Leaf
}

// SelfIssue gives the directory's node a new certificate, unless the present one is valid for the name and the hosts.
func (d *Dir) SelfIssue(name string, hosts []string) error {
	authority, err := d.authority()
	if err != nil {
		return err
	}
	plain, err := authority.Node(name, hosts, 0)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	block, _ := pem.Decode(plain.Certificate)
	wanted, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return err
	}
	old := d.NodeCertificate()
	if lineage.IsSelfIssued(old) && old.CheckSignatureFrom(authority.Certificate()) == nil && covers(old, wanted) {
		return nil
	}
	wanted.Subject.OrganizationalUnit = []string{lineage.SelfIssued}
	pair, err := authority.Renew(wanted, 0)
	if err != nil {
		return err
	}
	return pair.Write(d.Path, certs.NodeOwner)
}

// covers reports whether a certificate is valid now, and for all that another one is for.
func covers(old, wanted *x509.Certificate) bool {
	hosts := slices.Clone(wanted.DNSNames)
	for _, ip := range wanted.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	now := time.Now()
	return old.Subject.CommonName == wanted.Subject.CommonName && now.After(old.NotBefore) && now.Before(old.NotAfter) &&
		!slices.ContainsFunc(hosts, func(host string) bool { return old.VerifyHostname(host) != nil })
}
