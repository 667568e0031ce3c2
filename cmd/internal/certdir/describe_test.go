package certdir

import (
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestChainMustAllowClientAuthentication(t *testing.T) {
	server := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	both := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	public, private, _ := ed25519.GenerateKey(nil)
	for _, test := range []struct {
		file               string
		intermediate, leaf []x509.ExtKeyUsage
		refused            bool
	}{
		{"node.crt", nil, both, false},
		{"node.crt", server, both, true},
		{"node.crt", nil, server, false},
		{"client.crt", nil, server, true},
		{"public.crt", server, both, false},
	} {
		var texts [][]byte
		var parent *x509.Certificate
		for i, usage := range [][]x509.ExtKeyUsage{nil, test.intermediate, test.leaf} {
			c := &x509.Certificate{
				Subject: pkix.Name{CommonName: strings.Repeat("a", i+1)}, NotAfter: time.Now().Add(time.Hour),
				ExtKeyUsage: usage, IsCA: i < 2, BasicConstraintsValid: true,
			}
			der, err := x509.CreateCertificate(rand.Reader, c, cmp.Or(parent, c), public, private)
			if err != nil {
				t.Fatal(err)
			}
			parent = c
			texts = append(texts, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
		}
		dir := t.TempDir()
		for name, text := range map[string][]byte{"ca.crt": texts[0], test.file: slices.Concat(texts[2], texts[1])} {
			if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		list, err := Describe(filepath.Join(dir, test.file), time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if got := list[0].Problem; (got != "") != test.refused || (test.refused && !strings.Contains(got, "client authentication")) {
			t.Errorf("%+v: got the problem %q", test, got)
		}
	}
}
