// Package certs is part of the engine: it creates the certificates of a cluster, and reads the certificates
// of any certificate authority (CA). A [Source] follows changes of the files, so certificates change without
// a restart.
//
// A certificate directory has these PEM files:
//
//	ca.crt              the CAs to trust, one or more
//	ca.key              the key of the cluster's own CA, only where certificates are issued
//	node.crt, node.key  a node's certificate, with intermediates, and its key
//	client.crt, client.key  the same for a client
//
// tls.crt and tls.key, as in Kubernetes secrets, replace the pair of a node or client.
package certs

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/lineage"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
)

// Names of files in a certificate directory.
const (
	CAFile    = "ca.crt"
	CAKeyFile = "ca.key"
)

// Default lifetimes.
const (
	CALifetime   = 10 * 365 * 24 * time.Hour
	LeafLifetime = 365 * 24 * time.Hour
)

// clockSkew is how far the clocks of other machines may be behind this machine's clock when they
// receive a new certificate.
const clockSkew = time.Hour

// caClockSkew replaces clockSkew for a CA, which no node can issue again by itself. It covers a clock that is set to the wrong time zone.
const caClockSkew = 24 * time.Hour

// Options describe a new CA.
type Options struct {
	// Name is the CA's subject. Default: "ringmaster CA" and the beginning of its hash.
	Name string
	// Lifetime is the time until the CA expires. Default: CALifetime.
	Lifetime time.Duration
}

// Authority is a CA with its key.
type Authority struct {
	cert *x509.Certificate
	key  crypto.Signer
	// cross are certificates that link this CA to the one before it.
	cross []*x509.Certificate
	// roots are all trusted CAs, including this CA.
	roots []*x509.Certificate
}

// Create makes a CA in a directory, which it creates if necessary. It never overwrites a
// CA: the error then matches fs.ErrExist.
func Create(dir string, o Options) (*Authority, error) {
	for _, name := range []string{CAKeyFile, CAFile} {
		file := filepath.Join(dir, name)
		if _, err := os.Lstat(file); !errors.Is(err, fs.ErrNotExist) {
			return nil, errors.Join(&fs.PathError{Op: "create", Path: file, Err: fs.ErrExist}, err)
		}
	}
	a, err := newAuthority(o)
	if err != nil {
		return nil, err
	}
	return a, a.write(dir)
}

func newAuthority(o Options, units ...string) (*Authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	o.Lifetime = cmp.Or(o.Lifetime, CALifetime)
	if o.Name == "" {
		public, err := x509.MarshalPKIXPublicKey(key.Public())
		if err != nil {
			return nil, err
		}
		o.Name = "ringmaster CA " + hashOf(public)[:8]
	}
	template := authorityTemplate(pkix.Name{CommonName: o.Name, OrganizationalUnit: units}, o.Lifetime)
	cert, err := sign(template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	return &Authority{cert: cert, key: key, roots: []*x509.Certificate{cert}}, nil
}

func authorityTemplate(subject pkix.Name, lifetime time.Duration) *x509.Certificate {
	return &x509.Certificate{
		Subject: subject, NotAfter: time.Now().Add(lifetime),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
}

// Open reads the CA of a directory. Without a ca.key, the error matches fs.ErrNotExist.
func Open(dir string) (*Authority, error) { return open(dir, os.ReadFile) }

// OpenFiles is like [Open] for the texts of a directory's files, by name. It is for keys that must not touch a disk.
func OpenFiles(texts map[string]string) (*Authority, error) {
	return open("", func(name string) ([]byte, error) {
		if text, found := texts[name]; found {
			return []byte(text), nil
		}
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	})
}

func open(dir string, read func(file string) ([]byte, error)) (*Authority, error) {
	l := newLoaded(read)
	roots, key, own, err := l.match(filepath.Join(dir, CAFile), filepath.Join(dir, CAKeyFile))
	if err != nil {
		return nil, err
	}
	cross, err := l.certificates(filepath.Join(dir, lineage.CrossFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	cross = slices.DeleteFunc(cross, func(c *x509.Certificate) bool { return !samePublicKey(c.PublicKey, key.Public()) })
	return &Authority{cert: roots[own], key: key, cross: cross, roots: roots}, nil
}

// ErrRotating is the error of Rotate while an earlier change of the CA is not finished.
var ErrRotating = errors.New("the CA is being changed already")

// Rotate replaces the CA of a directory. ca.crt then has the new and the previous CAs, and
// the certificates of the new one also have a chain to the previous one. So nodes and clients
// can be updated in any order. When all of them have certificates of the new CA, call
// [FinishRotation].
func Rotate(dir string, o Options) (*Authority, error) {
	old, err := Open(dir)
	if err != nil {
		return nil, err
	}
	if len(old.cross) > 0 {
		return nil, ErrRotating
	}
	if old.cert.MaxPathLenZero {
		return nil, fmt.Errorf("the CA %q must not issue certificates of other CAs (path length 0), "+
			"which a change without interruption needs", old.cert.Subject.CommonName)
	}
	a, err := newAuthority(o, lineage.Successor(old.cert.Subject))
	if err != nil {
		return nil, err
	}
	template := authorityTemplate(a.cert.Subject, CALifetime)
	template.NotAfter = old.cert.NotAfter
	cross, err := sign(template, old.cert, a.key.Public(), old.key)
	if err != nil {
		return nil, err
	}
	a.cross = []*x509.Certificate{cross}
	a.roots = append(a.roots, old.roots...)
	// Open ignores a cross-certificate of another key, so an interruption changes nothing.
	if err := WriteFile(filepath.Join(dir, lineage.CrossFile), encodeCertificates(cross)); err != nil {
		return nil, err
	}
	return a, a.write(dir)
}

// FinishRotation removes the previous CAs from a directory: their certificates are no longer
// accepted where the new ca.crt is used.
func FinishRotation(dir string) (*Authority, error) {
	a, err := Open(dir)
	if err != nil {
		return nil, err
	}
	a.roots, a.cross = []*x509.Certificate{a.cert}, nil
	if err := WriteFile(filepath.Join(dir, CAFile), a.Roots()); err != nil {
		return nil, err
	}
	if err := files.Remove(filepath.Join(dir, lineage.CrossFile)); !errors.Is(err, fs.ErrNotExist) {
		return a, err
	}
	return a, nil
}

// Rotating reports whether certificates of previous CAs are still accepted.
func (a *Authority) Rotating() bool { return len(a.cross) > 0 }

func (a *Authority) write(dir string) error {
	key, err := encodeKey(a.key)
	if err != nil {
		return err
	}
	return (&Pair{Certificate: a.Roots(), Key: key}).Write(dir, lineage.CAOwner)
}

// Certificate returns the CA's certificate.
func (a *Authority) Certificate() *x509.Certificate { return a.cert }

// Roots returns the content of ca.crt: all trusted CAs as PEM.
func (a *Authority) Roots() []byte { return encodeCertificates(a.roots...) }

// Hash returns the SHA-256 of a certificate's public key info in hex. It identifies a CA,
// also after its certificate was renewed with the same key.
func Hash(cert *x509.Certificate) string { return hashOf(cert.RawSubjectPublicKeyInfo) }

func hashOf(public []byte) string {
	sum := sha256.Sum256(public)
	return hex.EncodeToString(sum[:])
}

// Pair is a certificate and its key as PEM.
type Pair struct {
	// Certificate starts with the certificate itself; intermediates follow.
	Certificate []byte
	Key         []byte
}

// Node creates a certificate for a node. It is valid for the node's name, for the hosts
// (names or IPs) that clients use to reach it, and for this machine's loopback addresses.
// Lifetime 0 means LeafLifetime.
func (a *Authority) Node(name string, hosts []string, lifetime time.Duration) (*Pair, error) {
	template, err := nodeTemplate(name, hosts, lifetime)
	if err != nil {
		return nil, err
	}
	return a.pair(template)
}

// Client creates a certificate for a client with roles; see [Roles]. Lifetime 0 means
// LeafLifetime.
func (a *Authority) Client(name string, roles []string, lifetime time.Duration) (*Pair, error) {
	if strings.TrimSpace(name) == "" {
		return nil, errors.New("a client certificate needs a name")
	}
	subject := pkix.Name{CommonName: name}
	for _, role := range roles {
		subject.Organization = append(subject.Organization, rolePrefix+role)
	}
	return a.pair(&x509.Certificate{
		Subject: subject, NotAfter: expiry(lifetime),
		// It has no DNS name, so it never authenticates a node.
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
}

// Renew creates a certificate with a new key and the names, role and uses of an old one.
func (a *Authority) Renew(old *x509.Certificate, lifetime time.Duration) (*Pair, error) {
	return a.pair(renewalTemplate(old, lifetime))
}

// SignRenewal is Renew for the key of a certificate request; see [Request].
func (a *Authority) SignRenewal(request []byte, old *x509.Certificate, lifetime time.Duration) ([]byte, error) {
	public, err := requestedKey(request)
	if err != nil {
		return nil, err
	}
	return a.issue(renewalTemplate(old, lifetime), public)
}

func renewalTemplate(old *x509.Certificate, lifetime time.Duration) *x509.Certificate {
	return &x509.Certificate{
		Subject: old.Subject, NotAfter: expiry(lifetime),
		DNSNames: old.DNSNames, IPAddresses: old.IPAddresses, URIs: old.URIs, EmailAddresses: old.EmailAddresses,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: old.ExtKeyUsage,
	}
}

// Sign creates a node certificate for the key of a certificate request (PEM or DER). The name and hosts come
// from the arguments; any in the request are ignored.
func (a *Authority) Sign(request []byte, name string, hosts []string, lifetime time.Duration) ([]byte, error) {
	public, err := requestedKey(request)
	if err != nil {
		return nil, err
	}
	template, err := nodeTemplate(name, hosts, lifetime)
	if err != nil {
		return nil, err
	}
	return a.issue(template, public)
}

// requestedKey returns the public key of a certificate request, and checks that its sender has
// the private key.
func requestedKey(request []byte) (crypto.PublicKey, error) {
	if block, _ := pem.Decode(plain(request)); block != nil {
		request = block.Bytes
	}
	r, err := x509.ParseCertificateRequest(request)
	if err == nil {
		err = r.CheckSignature()
	}
	if err != nil {
		return nil, fmt.Errorf("invalid certificate request: %w", err)
	}
	return r.PublicKey, nil
}

// Request creates a key and a certificate request for it, both as PEM; see [Authority.Sign].
func Request(name string) (request, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	raw, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: name}}, private)
	if err != nil {
		return nil, nil, err
	}
	key, err = encodeKey(private)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: raw}), key, err
}

// rolePrefix marks the organization that names a client's role.
const rolePrefix = "ringmaster:"

// Roles returns the roles in a certificate's subject: ROLE of each organization
// "ringmaster:ROLE". A certificate without such an organization has no roles.
func Roles(cert *x509.Certificate) []string {
	var roles []string
	for _, o := range cert.Subject.Organization {
		if role, ok := strings.CutPrefix(o, rolePrefix); ok {
			roles = append(roles, role)
		}
	}
	return roles
}

func nodeTemplate(name string, hosts []string, lifetime time.Duration) (*x509.Certificate, error) {
	c := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotAfter: expiry(lifetime),
		KeyUsage: x509.KeyUsageDigitalSignature,
		// Nodes are servers and clients of each other.
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, host := range slices.Concat([]string{name}, hosts, []string{"localhost", "127.0.0.1", "::1"}) {
		host = ownaddress.Host(host)
		if ip := net.ParseIP(host); ip != nil {
			if !slices.ContainsFunc(c.IPAddresses, ip.Equal) {
				c.IPAddresses = append(c.IPAddresses, ip)
			}
			continue
		}
		if !validHost(host) {
			return nil, fmt.Errorf("%q cannot be in a certificate: a node name or host has letters, digits, dots, hyphens and underscores",
				host)
		}
		if !slices.Contains(c.DNSNames, host) {
			c.DNSNames = append(c.DNSNames, host)
		}
	}
	return c, nil
}

// validHost reports whether a certificate for the name is accepted for it.
func validHost(name string) bool {
	name = strings.TrimPrefix(name, "*.")
	return name != "" && !strings.HasPrefix(name, ".") &&
		strings.Trim(name, "-.0123456789_abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
}

func expiry(lifetime time.Duration) time.Time {
	return time.Now().Add(cmp.Or(lifetime, LeafLifetime))
}

func (a *Authority) pair(template *x509.Certificate) (*Pair, error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	certificate, err := a.issue(template, private.Public())
	if err != nil {
		return nil, err
	}
	key, err := encodeKey(private)
	return &Pair{Certificate: certificate, Key: key}, err
}

func (a *Authority) issue(template *x509.Certificate, public crypto.PublicKey) ([]byte, error) {
	if time.Now().After(a.cert.NotAfter) {
		return nil, fmt.Errorf("the CA %q expired on %s; create a new one with 'ringmaster certs renew --ca'",
			a.cert.Subject.CommonName, a.cert.NotAfter.Format(time.DateOnly))
	}
	if template.NotAfter.After(a.cert.NotAfter) {
		template.NotAfter = a.cert.NotAfter
	}
	cert, err := sign(template, a.cert, public, a.key)
	if err != nil {
		return nil, err
	}
	return encodeCertificates(append([]*x509.Certificate{cert}, a.cross...)...), nil
}

func sign(template, parent *x509.Certificate, public crypto.PublicKey, key crypto.Signer) (*x509.Certificate, error) {
	template.NotBefore = time.Now().Add(-clockSkew)
	if template.IsCA {
		template.NotBefore = time.Now().Add(-caClockSkew)
	}
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, err
	}
	template.SerialNumber = serial
	raw, err := x509.CreateCertificate(rand.Reader, template, parent, public, key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(raw)
}
