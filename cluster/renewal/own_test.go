package renewal

import (
	"crypto/x509"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
)

// Each bubble starts at the same time, so the second one is the first after its clock was set back.
func TestCertificateOfClockThatWasAhead(t *testing.T) {
	dir := t.TempDir()
	leaf := func(t *testing.T) *x509.Certificate {
		config, err := certs.Load(dir, certs.NodeOwner)
		if err != nil {
			t.Fatal(err)
		}
		return config.Certificates[0].Leaf
	}
	var early *x509.Certificate
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(2 * time.Hour)
		authority, err := certs.Create(dir, certs.Options{})
		if err != nil {
			t.Fatal(err)
		}
		pair, err := authority.Node("n1", []string{"127.0.0.1"}, 0)
		if err == nil {
			err = pair.Write(dir, certs.NodeOwner)
		}
		if err != nil {
			t.Fatal(err)
		}
		early = leaf(t)
	})
	synctest.Test(t, func(t *testing.T) {
		if changed, err := Own(dir, early); !changed || err != nil {
			t.Fatalf("renewed: %t, %v", changed, err)
		}
		if got := leaf(t); time.Now().Before(got.NotBefore) || got.VerifyHostname("127.0.0.1") != nil {
			t.Errorf("the new certificate is for %v, from %v", got.IPAddresses, got.NotBefore)
		}
		if changed, err := Own(dir, leaf(t)); changed || err != nil {
			t.Errorf("a valid certificate was renewed: %t, %v", changed, err)
		}
	})
}
