package certs

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// publicFiles returns a chain of two certificates, and the key of the first in PKCS #8. The first expires after a lifetime.
func publicFiles(t *testing.T, key crypto.Signer, lifetime time.Duration, names ...string) (chain, keyText []byte) {
	t.Helper()
	for i, signer := range []crypto.Signer{key, newECKey(t)} {
		template := &x509.Certificate{
			SerialNumber: big.NewInt(1), DNSNames: names, IsCA: i > 0, BasicConstraintsValid: true,
			NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(lifetime),
		}
		raw, err := x509.CreateCertificate(rand.Reader, template, template, signer.Public(), signer)
		if err != nil {
			t.Fatal(err)
		}
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw})...)
	}
	keyText, err := encodeKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return chain, keyText
}

func newECKey(t *testing.T) *ecdsa.PrivateKey {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func TestPublicCertificateFormats(t *testing.T) {
	ec := newECKey(t)
	sec1, err := x509.MarshalECPrivateKey(ec)
	rsaKey, rsaErr := rsa.GenerateKey(rand.Reader, 2048)
	if err := errors.Join(err, rsaErr); err != nil {
		t.Fatal(err)
	}
	block := func(kind string, raw []byte) []byte { return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: raw}) }
	windows := func(text []byte) []byte {
		return append([]byte("\ufeff"), bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n"))...)
	}
	chain, key := publicFiles(t, ec, time.Hour, "app.example")
	rsaChain, pkcs8 := publicFiles(t, rsaKey, time.Hour, "app.example")
	expired, _ := publicFiles(t, ec, -time.Minute, "app.example")
	nameless, _ := publicFiles(t, ec, time.Hour)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), DNSNames: []string{"app.example"}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	forClients, err := x509.CreateCertificate(rand.Reader, template, template, ec.Public(), ec)
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		chain, key []byte
		problem    string
	}{
		"joined files":  {chain: bytes.ReplaceAll(chain, []byte("-----BEGIN"), []byte("\ufeff-----BEGIN")), key: key},
		"for clients":   {chain: block("CERTIFICATE", forClients), key: key, problem: "lacks serverAuth"},
		"PKCS #8":       {chain: chain, key: key},
		"SEC 1":         {chain: chain, key: slices.Concat(block("EC PARAMETERS", []byte{0}), block("EC PRIVATE KEY", sec1))},
		"RSA":           {chain: rsaChain, key: pkcs8},
		"PKCS #1":       {chain: rsaChain, key: block("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(rsaKey))},
		"CRLF and BOM":  {chain: windows(chain), key: windows(key)},
		"combined":      {chain: slices.Concat(key, chain), key: slices.Concat(chain, key)},
		"expired":       {chain: expired, key: key},
		"half of chain": {chain: chain[:len(chain)-100], key: key, problem: "incomplete"},
		"other key":     {chain: chain, key: pkcs8, problem: "is not the key"},
		"swapped":       {chain: key, key: chain, problem: "swapped"},
		"no name":       {chain: nameless, key: key, problem: "no DNS name"},
	} {
		dir := t.TempDir()
		certFile, keyFile := dir+"/fullchain.pem", dir+"/privkey.pem"
		if err := errors.Join(os.WriteFile(certFile, test.chain, 0o644), os.WriteFile(keyFile, test.key, 0o640)); err != nil {
			t.Fatal(err)
		}
		s, err := NewPublicSource(certFile, keyFile, nil)
		switch {
		case test.problem != "":
			if err == nil || !strings.Contains(err.Error(), test.problem) {
				t.Errorf("%s: got %v, want %q", name, err, test.problem)
			}
		case err != nil || len(s.Config().Certificates[0].Certificate) != 2:
			t.Errorf("%s: the source lacks the chain: %v", name, err)
		}
	}
}

// As certbot does, the test writes new files and then replaces one link after the other.
func TestPublicCertificateRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live := t.TempDir()
		link := func(name string, text []byte) {
			target := filepath.Join(t.TempDir(), name)
			next := filepath.Join(live, "next")
			if err := errors.Join(os.WriteFile(target, text, 0o600), os.Symlink(target, next)); err != nil {
				t.Skip("cannot create links:", err)
			}
			if err := os.Rename(next, filepath.Join(live, name)); err != nil {
				t.Fatal(err)
			}
		}
		chain, key := publicFiles(t, newECKey(t), time.Hour, "old.example")
		link("fullchain.pem", chain)
		link("privkey.pem", key)
		var log strings.Builder
		s, err := NewPublicSource(live+"/fullchain.pem", live+"/privkey.pem", slog.New(slog.NewTextHandler(&log, nil)))
		if err != nil {
			t.Fatal(err)
		}
		expect := func(name, problem string) {
			t.Helper()
			for range 2 {
				_ = sched.Sleep(t.Context(), checkInterval) // the context outlives it
				s.Config()
			}
			got := s.Config().Certificates[0].Leaf.DNSNames[0]
			err := s.Problem()
			if got != name || (err == nil) != (problem == "") || !strings.Contains(log.String(), problem) {
				t.Fatalf("got %s and %v, want %s and %q; the log:\n%s", got, err, name, problem, &log)
			}
		}
		next := newECKey(t)
		chain, key = publicFiles(t, next, time.Hour, "new.example")
		link("privkey.pem", key)
		expect("old.example", "is not the key")
		link("fullchain.pem", chain[:len(chain)-100])
		expect("old.example", "incomplete")
		expired, _ := publicFiles(t, next, -time.Minute, "expired.example")
		link("fullchain.pem", expired)
		expect("old.example", "is valid only from")
		link("fullchain.pem", chain)
		expect("new.example", "")
	})
}

func TestPublicCertificateKeepsItsIntermediate(t *testing.T) {
	keys := map[string]*ecdsa.PrivateKey{}
	pems := map[string][]byte{}
	templates := map[string]*x509.Certificate{}
	for _, c := range [][2]string{
		{"root", "root"},
		{"r1", "root"},
		{"r2", "root"},
		{"sub", "r1"},
		{"root2", "root2"},
		{"x1", "root2"},
		{"old", "r1"},
		{"deep", "sub"},
		{"same", "r1"},
		{"other", "r2"},
		{"direct", "root"},
		{"moved", "x1"},
		{"private", "root2"},
	} {
		name, issuer := c[0], c[1]
		keys[name] = newECKey(t)
		templates[name] = &x509.Certificate{
			SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, DNSNames: []string{"app.example"},
			IsCA: true, BasicConstraintsValid: true, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		}
		raw, err := x509.CreateCertificate(rand.Reader, templates[name], templates[issuer], keys[name].Public(), keys[issuer])
		if err != nil {
			t.Fatal(err)
		}
		pems[name] = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw})
	}
	file := filepath.Join(t.TempDir(), "public.pem")
	write := func(chain string) {
		names := strings.Fields(chain)
		text, err := encodeKey(keys[names[0]])
		for _, name := range names {
			text = append(text, pems[name]...)
		}
		if err := errors.Join(err, os.WriteFile(file, text, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for _, test := range []struct {
		before, after string
		accepted      bool
	}{
		{"old r1", "same", false},
		{"old r1", "other", false},
		{"old r1", "other r1", false},
		{"old r1 root", "same root", false},
		{"deep sub r1", "deep sub", false},
		{"old r1", "other r2", true},
		{"old r1 root", "same r1", true},
		{"old r1", "direct", true},
		{"old r1", "moved x1", true},
		{"old r1", "private root2", true},
		{"direct root", "private", true},
		{"old", "same", true},
		{"old r1", "deep r1 sub", true},
	} {
		write(test.before)
		s, err := NewPublicSource(file, file, nil)
		if err != nil {
			t.Fatal(err)
		}
		write(test.after)
		changed, err := s.Reload()
		if changed != test.accepted || (!changed && (err == nil || !strings.Contains(err.Error(), "lacks the intermediate"))) {
			t.Errorf("from %s to %s: changed %t, error %v", test.before, test.after, changed, err)
		}
	}
}
