package certs

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

func newCA(t *testing.T, dir string) *Authority {
	t.Helper()
	a, err := Create(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// nodeDir returns a directory with the CA's certificate and a node's pair.
func nodeDir(t *testing.T, a *Authority, name string) string {
	t.Helper()
	dir := t.TempDir()
	writeNode(t, a, dir, name)
	return dir
}

func writeNode(t *testing.T, a *Authority, dir, name string) {
	t.Helper()
	pair, err := a.Node(name, []string{"10.0.0.5:7420", "[::2]", "db1.example"}, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(WriteFile(filepath.Join(dir, CAFile), a.Roots()), pair.Write(dir, NodeOwner)); err != nil {
		t.Fatal(err)
	}
}

func mustLoad(t *testing.T, dir, owner string) *tls.Config {
	t.Helper()
	c, err := Load(dir, owner)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// handshake connects a client to a server and returns both results.
func handshake(t *testing.T, client, server *tls.Config, name string) (clientErr, serverErr error) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	done := make(chan error, 1)
	go func() {
		conn, err := l.Accept()
		if err == nil {
			defer conn.Close()
			s := tls.Server(conn, server)
			err = s.Handshake()
			if err == nil {
				_, err = s.Write([]byte("x"))
			}
		}
		done <- err
	}()
	client = client.Clone()
	client.ServerName = name
	conn, err := tls.Dial("tcp", l.Addr().String(), client)
	if err == nil {
		_, err = conn.Read(make([]byte, 1)) // TLS 1.3 reports a rejected client here
		conn.Close()
	}
	return err, <-done
}

func TestCreatedCertificatesAuthenticateNodesAndClients(t *testing.T) {
	home := filepath.Join(t.TempDir(), "certs")
	newCA(t, home)
	a, err := Open(home)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Create(home, Options{}); !errors.Is(err, fs.ErrExist) {
		t.Errorf("Create in a directory with a CA: %v, want ErrExist", err)
	}
	server := mustLoad(t, nodeDir(t, a, "n1"), NodeOwner)
	for _, name := range []string{"n1", "10.0.0.5", "::2", "db1.example", "localhost", "127.0.0.1"} {
		if c, s := handshake(t, server, server, name); c != nil || s != nil {
			t.Errorf("node to node as %s: %v, %v", name, c, s)
		}
	}
	if c, _ := handshake(t, server, server, "n2"); c == nil {
		t.Error("the certificate of n1 was accepted for n2")
	}

	dir := t.TempDir()
	pair, err := a.Client("alice", []string{"viewer"}, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(WriteFile(filepath.Join(dir, CAFile), a.Roots()), pair.Write(dir, ClientOwner)); err != nil {
		t.Fatal(err)
	}
	client := mustLoad(t, dir, ClientOwner)
	if c, s := handshake(t, client, server, "n1"); c != nil || s != nil {
		t.Errorf("client to node: %v, %v", c, s)
	}
	if c, _ := handshake(t, server, client, "alice"); c == nil {
		t.Error("a client certificate was accepted for a server")
	}
	if roles := Roles(client.Certificates[0].Leaf); !slices.Equal(roles, []string{"viewer"}) {
		t.Errorf("Roles = %q, want viewer", roles)
	}
	if c, _ := handshake(t, mustLoad(t, dir, NoOwner), server, "n1"); c == nil {
		t.Error("a node that requires client certificates accepted a client without one")
	}
	foreign := mustLoad(t, nodeDir(t, newCA(t, t.TempDir()), "n1"), NodeOwner)
	if c, _ := handshake(t, foreign, server, "n1"); c == nil {
		t.Error("a certificate of another CA was accepted")
	}

	if _, err := os.Stat(filepath.Join(home, CAKeyFile)); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{filepath.Join(home, CAKeyFile), filepath.Join(dir, "client.key")} {
		if info, err := os.Stat(file); err != nil || (info.Mode().Perm()&0o077 != 0 && os.PathSeparator == '/') {
			t.Errorf("%s is readable by others: %v, %v", file, info.Mode(), err)
		}
	}
}

func TestSignIgnoresNamesInTheRequest(t *testing.T) {
	a := newCA(t, t.TempDir())
	request, key, err := Request("n1")
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := a.Sign(request, "n2", []string{"10.0.0.6"}, 0)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := errors.Join(WriteFile(filepath.Join(dir, CAFile), a.Roots()), (&Pair{certificate, key}).Write(dir, NodeOwner)); err != nil {
		t.Fatal(err)
	}
	leaf := mustLoad(t, dir, NodeOwner).Certificates[0].Leaf
	if leaf.VerifyHostname("n2") != nil || leaf.VerifyHostname("10.0.0.6") != nil || leaf.VerifyHostname("n1") == nil {
		t.Errorf("the certificate is for %v and %v, want n2 and 10.0.0.6", leaf.DNSNames, leaf.IPAddresses)
	}
	if _, err := a.Sign([]byte("x"), "n2", nil, 0); err == nil {
		t.Error("Sign accepted an invalid request")
	}
	for _, name := range []string{"", "n 1", "n1/x", "ä"} {
		if _, err := a.Node(name, nil, 0); err == nil {
			t.Errorf("Node accepted the name %q", name)
		}
	}
}

// TestLoadReadsFilesAsPeopleSaveThem replaces one file of a valid directory at a time.
func TestLoadReadsFilesAsPeopleSaveThem(t *testing.T) {
	a := newCA(t, t.TempDir())
	read := func(dir, name string) string {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	dir := nodeDir(t, a, "n1")
	other := read(nodeDir(t, a, "n1"), "node.key")
	ca := read(dir, "ca.crt")
	cert := read(dir, "node.crt")
	key := read(dir, "node.key")
	for _, test := range []struct{ about, file, text, want string }{
		{"byte order mark and CRLF", "node.crt", "\ufeff" + strings.ReplaceAll(cert, "\n", "\r\n"), ""},
		{"UTF-16", "node.key", utf16Text(key), ""},
		{"text around and indentation", "ca.crt", "Root:\n  " + strings.ReplaceAll(ca, "\n", "\n  ") + "end", ""},
		{"the CA first", "node.crt", ca + cert, ""},
		{"two CAs", "ca.crt", string(newCA(t, t.TempDir()).Roots()) + ca, ""},
		{"certificate as key", "node.key", cert, "swapped"},
		{"key as certificate", "node.crt", key, "swapped"},
		{"another key", "node.key", other, "is not the key of a certificate"},
		{"an encrypted key", "node.key", strings.ReplaceAll(key, "PRIVATE", "ENCRYPTED PRIVATE"), "openssl pkey"},
		{"an empty file", "node.crt", "", "no PEM certificate"},
		{"half a file", "node.crt", cert[:len(cert)/2], "no PEM certificate"},
		{"a damaged key", "node.key", strings.Replace(key, "\nM", "\nA", 1), "damaged key"},
	} {
		work := t.TempDir()
		for name, text := range map[string]string{"ca.crt": ca, "node.crt": cert, "node.key": key, test.file: test.text} {
			if err := WriteFile(filepath.Join(work, name), []byte(text)); err != nil {
				t.Fatal(err)
			}
		}
		_, err := Load(work, NodeOwner)
		if (test.want == "" && err != nil) || (test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want))) {
			t.Errorf("%s: got %v, want %q", test.about, err, test.want)
		}
	}
}

func utf16Text(text string) string {
	out := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(text)) {
		out = append(out, byte(unit), byte(unit>>8))
	}
	return string(out)
}

// TestLoadReadsOtherAuthorities uses an RSA and an ECDSA CA with an intermediate, all key
// formats, and the names of Kubernetes secrets.
func TestLoadReadsOtherAuthorities(t *testing.T) {
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	ecKey, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	sec1, err := x509.MarshalECPrivateKey(ecKey)
	if err != nil {
		t.Fatal(err)
	}
	pkcs8, err := x509.MarshalPKCS8PrivateKey(rsaKey)
	if err != nil {
		t.Fatal(err)
	}
	root := newCA(t, t.TempDir())
	between := newCA(t, t.TempDir())
	cross, err := sign(authorityTemplate(between.cert.Subject, CALifetime), root.cert, between.key.Public(), root.key)
	if err != nil {
		t.Fatal(err)
	}
	between.cross = []*x509.Certificate{cross}
	server := mustLoad(t, nodeDir(t, root, "n1"), NodeOwner)
	for _, test := range []struct {
		kind string
		raw  []byte
		key  crypto.Signer
	}{
		{"RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(rsaKey), rsaKey},
		{"EC PRIVATE KEY", sec1, ecKey},
		{"PRIVATE KEY", pkcs8, rsaKey},
	} {
		template, err := nodeTemplate("n2", nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		chain, err := between.issue(template, test.key.Public())
		if err != nil {
			t.Fatal(err)
		}
		dir := t.TempDir()
		for name, text := range map[string][]byte{
			"ca.crt": root.Roots(), "tls.crt": chain, "tls.key": pem.EncodeToMemory(&pem.Block{Type: test.kind, Bytes: test.raw}),
		} {
			if err := WriteFile(filepath.Join(dir, name), text); err != nil {
				t.Fatal(err)
			}
		}
		config := mustLoad(t, dir, NodeOwner)
		if c, s := handshake(t, config, server, "n1"); c != nil || s != nil {
			t.Errorf("%s, as a client: %v, %v", test.kind, c, s)
		}
		if c, s := handshake(t, server, config, "n2"); c != nil || s != nil {
			t.Errorf("%s, as a server: %v, %v", test.kind, c, s)
		}
	}
}

func TestSourceFollowsNewFiles(t *testing.T) {
	first := newCA(t, t.TempDir())
	second := newCA(t, t.TempDir())
	dir := nodeDir(t, first, "n1")
	source, err := NewSource(dir, NodeOwner, nil)
	if err != nil {
		t.Fatal(err)
	}
	server := source.Server(tls.RequireAndVerifyClientCert)
	before := mustLoad(t, dir, NodeOwner)
	after := mustLoad(t, nodeDir(t, second, "n1"), NodeOwner)
	if changed, err := source.Reload(); changed || err != nil {
		t.Errorf("Reload of the same files: %t, %v", changed, err)
	}
	if c, s := handshake(t, before, server, "n1"); c != nil || s != nil {
		t.Errorf("before the change: %v, %v", c, s)
	}

	// Half of the change: the old certificates stay in use.
	pair, err := second.Node("n1", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := WriteFile(filepath.Join(dir, "node.crt"), pair.Certificate); err != nil {
		t.Fatal(err)
	}
	if changed, err := source.Reload(); changed || err == nil {
		t.Errorf("Reload of a certificate without its key: %t, %v", changed, err)
	}
	if c, s := handshake(t, before, server, "n1"); c != nil || s != nil {
		t.Errorf("in the middle of the change: %v, %v", c, s)
	}

	writeNode(t, second, dir, "n1")
	if changed, err := source.Reload(); !changed || err != nil {
		t.Errorf("Reload of new files: %t, %v", changed, err)
	}
	if c, s := handshake(t, after, server, "n1"); c != nil || s != nil {
		t.Errorf("after the change: %v, %v", c, s)
	}
	if c, _ := handshake(t, before, server, "n1"); c == nil {
		t.Error("a certificate of the removed CA was accepted")
	}
}

func TestInterruptedWriteLeavesAMatchingPair(t *testing.T) {
	a := newCA(t, t.TempDir())
	dir := nodeDir(t, a, "n1")
	pair, err := a.Node("n2", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(WriteFile(filepath.Join(dir, "node.key.new"), pair.Key),
		WriteFile(filepath.Join(dir, "node.crt"), pair.Certificate)); err != nil {
		t.Fatal(err)
	}
	if leaf := mustLoad(t, dir, NodeOwner).Certificates[0].Leaf; leaf.Subject.CommonName != "n2" {
		t.Errorf("loaded the certificate of %s, want n2", leaf.Subject.CommonName)
	}
}

// TestRotationAcceptsOldAndNewInAnyOrder connects nodes before, during and after a change of
// the CA.
func TestRotationAcceptsOldAndNewInAnyOrder(t *testing.T) {
	home := t.TempDir()
	before := nodeDir(t, newCA(t, home), "n1")
	if _, err := Rotate(home, Options{}); err != nil {
		t.Fatal(err)
	}
	if _, err := Rotate(home, Options{}); !errors.Is(err, ErrRotating) {
		t.Errorf("a second Rotate: %v, want ErrRotating", err)
	}
	a, err := Open(home)
	if err != nil || !a.Rotating() {
		t.Fatalf("Open during the change: %v", err)
	}
	during := nodeDir(t, a, "n1")
	finished, err := FinishRotation(home)
	if err != nil {
		t.Fatal(err)
	}
	a, err = Open(home)
	if err != nil || a.Rotating() || !a.cert.Equal(finished.cert) {
		t.Fatalf("Open after the change: %v", err)
	}
	after := nodeDir(t, a, "n1")
	for _, test := range []struct {
		about, client, server string
		fits                  bool
	}{
		{"old client, new server", before, during, true},
		{"new client, old server", during, before, true},
		{"last client, new server", after, during, true},
		{"new client, last server", during, after, true},
		{"last client, old server", after, before, false},
	} {
		c, s := handshake(t, mustLoad(t, test.client, NodeOwner), mustLoad(t, test.server, NodeOwner), "n1")
		if ok := c == nil && s == nil; ok != test.fits {
			t.Errorf("%s: %v, %v; want it accepted: %t", test.about, c, s, test.fits)
		}
	}
	old := mustLoad(t, before, NodeOwner).Certificates[0].Leaf
	pair, err := a.Renew(old, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := pair.Write(after, NodeOwner); err != nil {
		t.Fatal(err)
	}
	renewed := mustLoad(t, after, NodeOwner)
	if got := renewed.Certificates[0].Leaf; !slices.Equal(got.DNSNames, old.DNSNames) || samePublicKey(got.PublicKey, old.PublicKey) {
		t.Errorf("the renewed certificate has the names %v, want %v and a new key", got.DNSNames, old.DNSNames)
	}
	if e := Expiries(renewed); len(e) != 2 || e[0].Certificate != "node" || e[1].Certificate != "ca" || !e[1].Expires.After(e[0].Expires) {
		t.Errorf("Expiries = %v", e)
	}
}

// TestRenewalNeedsTheCurrentCA checks answers of a node that wants to add a CA of its own.
func TestRenewalNeedsTheCurrentCA(t *testing.T) {
	a := newCA(t, t.TempDir())
	foreign := newCA(t, t.TempDir())
	current := mustLoad(t, nodeDir(t, a, "n1"), NodeOwner)
	old := current.Certificates[0].Leaf
	request, key, err := Request("n1")
	if err != nil {
		t.Fatal(err)
	}
	sign := func(a *Authority) []byte {
		certificate, err := a.SignRenewal(request, old, 0)
		if err != nil {
			t.Fatal(err)
		}
		return certificate
	}
	for _, test := range []struct {
		about, name string
		certificate []byte
		ca          []byte
		want        string
	}{
		{"the same CA", "n1", sign(a), a.Roots(), ""},
		{"another node's name", "n2", sign(a), a.Roots(), "not n2"},
		{"a foreign CA", "n1", sign(foreign), foreign.Roots(), "not valid with the current CAs"},
		{"a foreign CA in addition", "n1", sign(a), append(a.Roots(), foreign.Roots()...), "no current one vouches for"},
		{"without its own CA", "n1", sign(a), foreign.Roots(), "not valid with the new ca.crt"},
	} {
		err := AcceptRenewal(current, test.name, test.certificate, test.ca, key)
		if (test.want == "" && err != nil) || (test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want))) {
			t.Errorf("%s: got %v, want %q", test.about, err, test.want)
		}
	}
}
