package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// issued is a directory with certificates of a cluster's CA, and its source.
type issued struct {
	dir, owner, name string
	source           *certs.Source
}

func issue(t *testing.T, a *certs.Authority, owner, name string) *issued {
	t.Helper()
	i := &issued{dir: t.TempDir(), owner: owner, name: name}
	i.write(t, a)
	var err error
	i.source, err = certs.NewSource(i.dir, owner, nil)
	if err != nil {
		t.Fatal(err)
	}
	return i
}

// write replaces the files by new ones of a CA.
func (i *issued) write(t *testing.T, a *certs.Authority) {
	t.Helper()
	pair, err := a.Node(i.name, nil, 0)
	if i.owner == certs.ClientOwner {
		pair, err = a.Client(i.name, nil, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(certs.WriteFile(filepath.Join(i.dir, certs.CAFile), a.Roots()), pair.Write(i.dir, i.owner)); err != nil {
		t.Fatal(err)
	}
}

// renew replaces the files of a running node or client.
func (i *issued) renew(t *testing.T, a *certs.Authority) {
	t.Helper()
	i.write(t, a)
	// The node may have noticed the files already.
	if _, err := i.source.Reload(); err != nil {
		t.Fatal(err)
	}
}

// TestCACanBeReplacedUnderLoad replaces the CA and all certificates of three nodes and a
// client, and restarts a node in between, so that old and new certificates meet.
func TestCACanBeReplacedUnderLoad(t *testing.T) {
	inVirtualTime(t, testCACanBeReplacedUnderLoad)
}

func testCACanBeReplacedUnderLoad(t *testing.T) {
	home := t.TempDir()
	ca, err := certs.Create(home, certs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var owners []*issued
	var nodes []*Node
	var configs []Config
	for _, name := range []string{"n1", "n2", "n3"} {
		owner := issue(t, ca, certs.NodeOwner, name)
		cfg := testConfig(t)
		cfg.Certificates, cfg.Expect = owner.source, 3
		cfg.Dir = t.TempDir()
		if len(nodes) > 0 {
			cfg.Join = []string{nodes[0].GossipAddr()}
		}
		n := startNode(t, cfg)
		if n.Name() != name {
			t.Errorf("the node's name is %s, want %s, that of its certificate", n.Name(), name)
		}
		owners = append(owners, owner)
		nodes = append(nodes, n)
		configs = append(configs, cfg)
	}
	for _, n := range nodes {
		await(t, n.Name()+" to be ready", n.Ready())
	}
	app := issue(t, ca, certs.ClientOwner, "app")
	dial := func() *client.Client {
		c, err := client.Dial(t.Context(), []string{nodes[0].Addr(), nodes[1].Addr(), nodes[2].Addr()},
			client.WithCurrentTLS(app.source.Config))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	load := startCallers(t, dial())

	ca, err = certs.Rotate(home, certs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	owners[2].renew(t, ca)
	if err := nodes[2].Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	configs[2].Join = []string{nodes[0].GossipAddr()}
	nodes[2] = startNode(t, configs[2])
	await(t, "n3 to return with a certificate of the new CA", nodes[2].Ready())
	load.await(t, "between nodes with old and new certificates")
	owners[0].renew(t, ca)
	owners[1].renew(t, ca)
	mustAdd(t, dial()) // a new connection with an old client certificate
	app.renew(t, ca)

	ca, err = certs.FinishRotation(home)
	if err != nil {
		t.Fatal(err)
	}
	for _, owner := range append(owners, app) {
		owner.renew(t, ca)
	}
	mustAdd(t, dial())
	load.await(t, "after the change")
	if err := load.stop(); err != nil {
		t.Errorf("a call failed: %v", err)
	}
	for _, n := range nodes {
		for _, c := range n.certificates.Status(time.Now()) {
			if c.Issuer != ca.Certificate().Subject.String() || c.Warning != "" {
				t.Errorf("%s uses %+v, want a certificate of %s", n.Name(), c, ca.Certificate().Subject)
			}
		}
	}
}

func mustAdd(t *testing.T, c *client.Client) {
	t.Helper()
	if _, err := counter.Add.Call(t.Context(), c, "page", &counterpb.AddRequest{Delta: 1}); err != nil {
		t.Error(err)
	}
}

// callers call actors until they are stopped.
type callers struct {
	calls   atomic.Int64
	cancel  context.CancelFunc
	running sync.WaitGroup
	failed  atomic.Pointer[error]
}

func startCallers(t *testing.T, c *client.Client) *callers {
	l := &callers{}
	ctx, cancel := context.WithCancel(t.Context())
	l.cancel = cancel
	for _, key := range []string{"a", "b", "c", "d"} {
		l.running.Go(func() {
			for nextCall(ctx) {
				if _, err := counter.Add.Call(t.Context(), c, key, &counterpb.AddRequest{Delta: 1}); err != nil {
					l.failed.CompareAndSwap(nil, &err)
					return
				}
				l.calls.Add(1)
			}
		})
	}
	return l
}

// await waits for more calls.
func (l *callers) await(t *testing.T, when string) {
	t.Helper()
	before := l.calls.Load()
	waitFor(t, "calls "+when, func() bool { return l.failed.Load() != nil || l.calls.Load() > before+100 })
}

func (l *callers) stop() error {
	l.cancel()
	l.running.Wait()
	if err := l.failed.Load(); err != nil {
		return *err
	}
	return nil
}

func TestCertificateWarnings(t *testing.T) {
	ca, err := certs.Create(t.TempDir(), certs.Options{Lifetime: 60 * 24 * time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	cfg := testConfig(t)
	cfg.Certificates = issue(t, ca, certs.NodeOwner, "n1").source
	n := startNode(t, cfg)
	const day = 24 * time.Hour
	for _, test := range []struct {
		after time.Duration
		want  string
	}{
		{0, ""},
		{41 * day, ""}, // an issuer renews it now
		{50 * day, "the certificate of n1 expires in 9 days, on "},
		{61 * day, "the certificate of n1 expired on "},
	} {
		status := n.certificates.Status(time.Now().Add(test.after))
		if len(status) != 2 || !strings.HasPrefix(status[0].Warning, test.want) || (test.want == "") != (status[0].Warning == "") {
			t.Errorf("after %v: %+v, want %q", test.after, status, test.want)
		}
	}
	if c := n.trust.Transport(); c.DialTLSContext == nil {
		t.Error("requests to other nodes do not use TLS")
	}
	if auth := n.trust.Server().ClientAuth; auth != tls.VerifyClientCertIfGiven {
		t.Errorf("ClientAuth = %v", auth)
	}
}
