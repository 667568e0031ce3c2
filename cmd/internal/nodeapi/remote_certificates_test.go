package nodeapi

import (
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
)

func TestExpiredClientCertificateIsNotSent(t *testing.T) {
	dir := certdir.Dir{Path: t.TempDir(), Days: 1}
	if _, err := dir.Init("n1", nil); err != nil {
		t.Fatal(err)
	}
	later := time.Now().Add(48 * time.Hour)
	for _, test := range []struct {
		now      time.Time
		hasToken bool
		sent     int
		want     string
	}{{time.Now(), false, 1, ""}, {later, true, 0, ""}, {later, false, 0, "client.crt expired at"}} {
		c, err := certs.Load(dir.Path, certs.ClientOwner)
		if err != nil {
			t.Fatal(err)
		}
		err = dropExpired(c, dir.Path, test.hasToken, test.now)
		if (err != nil) != (test.want != "") || (err != nil && !strings.Contains(err.Error(), test.want)) {
			t.Errorf("%+v: got the error %v", test, err)
		} else if err == nil && len(c.Certificates) != test.sent {
			t.Errorf("%+v: got %d certificates", test, len(c.Certificates))
		}
	}
}
