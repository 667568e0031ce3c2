package certs

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/internal/files"
)

// The owners of certificates in a directory, for [Load] and [NewSource].
const (
	// NodeOwner reads node.crt and node.key.
	NodeOwner = "node"
	// ClientOwner reads client.crt and client.key.
	ClientOwner = "client"
	// NoOwner reads only ca.crt, for clients that authenticate with a token.
	NoOwner = ""
)

// Load reads ca.crt and the certificate and key of an owner. The result works for servers,
// which require a client certificate, and for clients.
func Load(dir, owner string) (*tls.Config, error) {
	l, err := load(dir, owner)
	if err != nil {
		return nil, err
	}
	return l.config, nil
}

// Read returns the certificates in a PEM file.
func Read(file string) ([]*x509.Certificate, error) {
	return newLoaded(os.ReadFile).certificates(file)
}

// loaded is the content of a certificate directory.
type loaded struct {
	config *tls.Config
	// roots are the certificates of ca.crt.
	roots []*x509.Certificate
	// files are the texts that were read.
	files map[string][]byte
	read  func(file string) ([]byte, error)
}

func newLoaded(read func(file string) ([]byte, error)) *loaded {
	return &loaded{files: make(map[string][]byte), read: read}
}

func load(dir, owner string) (*loaded, error) {
	l := newLoaded(os.ReadFile)
	var err error
	l.roots, err = l.certificates(filepath.Join(dir, CAFile))
	if err != nil {
		return nil, err
	}
	pool := poolOf(l.roots)
	l.config = &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: pool, ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert}
	if owner == NoOwner {
		return l, nil
	}
	pair, err := l.pair(dir, owner)
	if err != nil {
		return nil, err
	}
	l.config.Certificates = []tls.Certificate{*pair}
	return l, nil
}

// pair reads the certificate and key of an owner.
func (l *loaded) pair(dir, owner string) (*tls.Certificate, error) {
	name := owner
	if !exists(filepath.Join(dir, owner+".crt")) && exists(filepath.Join(dir, "tls.crt")) {
		name = "tls"
	}
	return l.pairOf(filepath.Join(dir, name+".crt"), filepath.Join(dir, name+".key"))
}

func (l *loaded) pairOf(certFile, keyFile string) (*tls.Certificate, error) {
	chain, key, leaf, err := l.match(certFile, keyFile)
	if err != nil {
		return nil, err
	}
	// Some authorities write the intermediates first.
	chain[0], chain[leaf] = chain[leaf], chain[0]
	pair := &tls.Certificate{PrivateKey: key, Leaf: chain[0]}
	for _, c := range chain {
		pair.Certificate = append(pair.Certificate, c.Raw)
	}
	return pair, nil
}

// match reads certificates and a key, and finds the certificate of the key.
func (l *loaded) match(certFile, keyFile string) (chain []*x509.Certificate, key crypto.Signer, leaf int, err error) {
	chain, err = l.certificates(certFile)
	if err != nil {
		return nil, nil, 0, err
	}
	// With newSuffix, a replacement of the two files was interrupted; see Pair.Write.
	for _, file := range []string{keyFile, keyFile + newSuffix} {
		next, keyErr := l.key(file)
		if keyErr != nil {
			err = cmp.Or(err, keyErr)
			continue
		}
		leaf = leafOf(chain, next)
		if leaf >= 0 {
			return chain, next, leaf, nil
		}
		err = fmt.Errorf("%s is not the key of a certificate in %s; copy both files from the same place", keyFile, certFile)
	}
	return nil, nil, 0, err
}

func leafOf(chain []*x509.Certificate, key crypto.Signer) int {
	return slices.IndexFunc(chain, func(c *x509.Certificate) bool { return samePublicKey(c.PublicKey, key.Public()) })
}

func (l *loaded) certificates(file string) ([]*x509.Certificate, error) {
	text, err := l.read(file)
	if err != nil {
		return nil, err
	}
	l.files[file] = text
	return parseCertificates(file, text)
}

func (l *loaded) key(file string) (crypto.Signer, error) {
	text, err := l.read(file)
	if err != nil {
		return nil, err
	}
	l.files[file] = text
	return parseKey(file, text)
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return !errors.Is(err, fs.ErrNotExist)
}

// plain removes what editors and copies add to PEM text: byte order marks, UTF-16, and
// spaces around lines.
func plain(text []byte) []byte {
	text, _ = io.ReadAll(files.Text(bytes.NewReader(text))) // reading from memory cannot fail
	lines := bytes.Split(text, []byte("\n"))
	for i := range lines {
		lines[i] = bytes.TrimSpace(bytes.TrimPrefix(lines[i], []byte("\ufeff"))) // each part of a joined file may have a byte order mark
	}
	return append(bytes.Join(lines, []byte("\n")), '\n')
}

// parseCertificates returns all certificates of a PEM file. Other blocks are ignored.
func parseCertificates(file string, text []byte) ([]*x509.Certificate, error) {
	var found []*x509.Certificate
	var other string
	var damaged error
	for rest := plain(text); ; {
		var block *pem.Block
		block, rest = pem.Decode(rest)
		if block == nil {
			break
		}
		if block.Type != "CERTIFICATE" {
			other = block.Type
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			damaged = err // a bundle of many CAs may have an odd one
			continue
		}
		found = append(found, c)
	}
	switch {
	case len(found) > 0:
		return found, nil
	case damaged != nil:
		return nil, fmt.Errorf("%s has a damaged certificate: %w", file, damaged)
	case strings.HasSuffix(other, "PRIVATE KEY"):
		return nil, fmt.Errorf("%s has a private key instead of a certificate; are the two files swapped?", file)
	case other != "":
		return nil, fmt.Errorf("%s has a %s instead of a certificate", file, strings.ToLower(other))
	}
	return nil, fmt.Errorf("%s has no PEM certificate", file)
}

// parseKey returns the private key of a PEM file. Errors never contain the file's text.
func parseKey(file string, text []byte) (crypto.Signer, error) {
	var other string
	for rest := plain(text); ; {
		var block *pem.Block
		block, rest = pem.Decode(rest)
		if block == nil {
			break
		}
		if !strings.HasSuffix(block.Type, "PRIVATE KEY") {
			other = block.Type
			continue
		}
		if block.Type == "ENCRYPTED PRIVATE KEY" || strings.Contains(block.Headers["Proc-Type"], "ENCRYPTED") {
			return nil, fmt.Errorf("%s is encrypted with a passphrase; decrypt it with 'openssl pkey -in %s -out NEWFILE'", file, file)
		}
		return decodeKey(file, block)
	}
	if other == "CERTIFICATE" {
		return nil, fmt.Errorf("%s has a certificate instead of a private key; are the two files swapped?", file)
	}
	return nil, fmt.Errorf("%s has no PEM private key", file)
}

func decodeKey(file string, block *pem.Block) (crypto.Signer, error) {
	var key any
	var err error
	switch block.Type {
	case "RSA PRIVATE KEY":
		key, err = x509.ParsePKCS1PrivateKey(block.Bytes)
	case "EC PRIVATE KEY":
		key, err = x509.ParseECPrivateKey(block.Bytes)
	default:
		key, err = x509.ParsePKCS8PrivateKey(block.Bytes)
	}
	if err != nil {
		return nil, fmt.Errorf("%s has a damaged key: %w", file, err)
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("%s has a key that cannot sign (%T); use RSA, ECDSA or Ed25519", file, key)
	}
	return signer, nil
}

func samePublicKey(a, b crypto.PublicKey) bool {
	k, ok := a.(interface{ Equal(x crypto.PublicKey) bool })
	return ok && k.Equal(b)
}

func encodeCertificates(certs ...*x509.Certificate) []byte {
	var text []byte
	for _, c := range certs {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	return text
}

func encodeKey(key crypto.Signer) ([]byte, error) {
	raw, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: raw}), nil
}

// newSuffix marks a new file that replaces another one in the next step.
const newSuffix = ".new"

// Write stores the pair as an owner's files in a directory, which it creates if necessary. A
// process that reads or restarts at any moment finds a matching pair.
func (p *Pair) Write(dir, owner string) error {
	certFile := filepath.Join(dir, owner+".crt")
	keyFile := filepath.Join(dir, owner+".key")
	if err := files.ReplaceLike(keyFile+newSuffix, keyFile, p.Key, 0o600); err != nil {
		return err
	}
	if err := WriteFile(certFile, p.Certificate); err != nil {
		return err
	}
	return files.Rename(keyFile+newSuffix, keyFile)
}

// WriteFile replaces a file atomically. It keeps its owner and mode; only the owner of the
// directory can read a new one.
func WriteFile(file string, text []byte) error { return files.Replace(file, text, 0o600) }

func poolOf(certs []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range certs {
		pool.AddCert(c)
	}
	return pool
}
