package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"flag"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gobwas/ws"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/testnginx"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// writePublic writes a certificate for server authentication only, with its key in the same file.
func (a *authority) writePublic(file string, names ...string) {
	a.t.Helper()
	key, cert := a.issue(&x509.Certificate{
		SerialNumber: big.NewInt(5), DNSNames: names, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	})
	raw, err := x509.MarshalPKCS8PrivateKey(key)
	text := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: raw})...)
	if err := errors.Join(err, os.WriteFile(file, text, 0o600)); err != nil {
		a.t.Fatal(err)
	}
}

func (a *authority) publicSource(file string, names ...string) *certs.Source {
	a.t.Helper()
	a.writePublic(file, names...)
	source, err := certs.NewPublicSource(file, file, nil)
	if err != nil {
		a.t.Fatal(err)
	}
	return source
}

// publicNode has a public certificate for app.example and *.apps.example. Its own certificate has both.apps.example too.
type publicNode struct {
	*Node
	file, token string
	public      *authority
	// command and browser are the configurations of clients that trust only the cluster's CA, and only the public one.
	command, browser *tls.Config
}

func startPublicNode(t *testing.T, fixed bool) *publicNode {
	dir := t.TempDir()
	ca, err := certs.Create(dir, certs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	own, err := ca.Node("n1", []string{"both.apps.example", "nodes.internal"}, 0)
	admin, adminErr := ca.Client("admin", []string{"admin"}, 0)
	if err := errors.Join(err, adminErr); err != nil {
		t.Fatal(err)
	}
	p := &publicNode{file: filepath.Join(dir, "public.pem"), public: newAuthority(t)}
	cfg := testConfig(t)
	cfg.AccessFile = filepath.Join(dir, "access.yaml")
	token := access.Token{Name: "web", Roles: access.RoleList{access.RoleCaller}}
	p.token, token.Hash = access.NewToken()
	if err := errors.Join(own.Write(dir, certs.NodeOwner), admin.Write(dir, certs.ClientOwner),
		access.Create(cfg.AccessFile), access.PutToken(cfg.AccessFile, token)); err != nil {
		t.Fatal(err)
	}
	cfg.Certificates, err = certs.NewSource(dir, certs.NodeOwner, nil)
	p.command, adminErr = certs.Load(dir, certs.ClientOwner)
	if err := errors.Join(err, adminErr); err != nil {
		t.Fatal(err)
	}
	if fixed {
		own := cfg.Certificates.Config()
		cfg.Certificates, cfg.APITLS, cfg.PeerTLS = nil, own, own
	}
	cfg.PublicCertificate = p.public.publicSource(p.file, "App.example", "*.apps.example")
	p.browser = &tls.Config{RootCAs: x509.NewCertPool()}
	p.browser.RootCAs.AddCert(p.public.cert)
	p.Node = startNode(t, cfg)
	await(t, "the node to be ready", p.Ready())
	return p
}

// handshake reports whether the node asks for a client certificate.
func (p *publicNode) handshake(ctx context.Context, base *tls.Config, name string) (asked bool, err error) {
	c := base.Clone()
	c.ServerName = name
	c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		asked = true
		return &tls.Certificate{}, nil
	}
	conn, err := sched.DialWith(ctx, &tls.Dialer{Config: c}, "tcp", p.Addr())
	if err == nil {
		conn.Close()
	}
	return asked, err
}

func TestPublicCertificateIsChosenByName(t *testing.T) {
	for name, fixed := range map[string]bool{"Certificates": false, "APITLS": true} {
		runInVirtualTime(t, name, func(t *testing.T) {
			p := startPublicNode(t, fixed)
			strict := p.browser.Clone()
			strict.MinVersion = tls.VersionTLS13
			curl := &tls.Config{RootCAs: p.command.RootCAs}
			for _, test := range []struct {
				config *tls.Config
				name   string
				public bool
			}{
				{p.browser, "app.example", true},
				{p.browser, "APP.Example", true},
				{p.browser, "One.apps.example", true},
				{p.browser, "both.apps.example", true},
				{strict, "app.example", true},
				{p.command, "both.apps.example", false},
				{p.command, "n1", false},
				{curl, "n1", false},
				{curl, "127.0.0.1", false},
			} {
				if asked, err := p.handshake(t.Context(), test.config, test.name); err != nil || asked == test.public {
					t.Errorf("%s, public %t: %v; asked for a client certificate: %t", test.name, test.public, err, asked)
				}
			}
			for _, name := range []string{"apps.example", "a.b.apps.example"} {
				if asked, err := p.handshake(t.Context(), &tls.Config{InsecureSkipVerify: true}, name); err != nil || !asked {
					t.Errorf("%s did not get the node's own certificate: %v", name, err)
				}
			}
			p.checkGoClients(t)
			p.checkBrowser(t, func(ctx context.Context, network, _ string) (net.Conn, error) {
				return sched.Dial(ctx, network, p.Addr())
			})
		})
	}
}

func (p *publicNode) checkGoClients(t *testing.T) {
	const name = "both.apps.example"
	for about, options := range map[string][]client.Option{
		"certificate": {client.WithTLS(&tls.Config{ServerName: name, RootCAs: p.command.RootCAs, Certificates: p.command.Certificates})},
		"token":       {client.WithTLS(&tls.Config{ServerName: name, RootCAs: p.command.RootCAs}), client.WithToken(p.token)},
		"public CA":   {client.WithTLS(&tls.Config{ServerName: name, RootCAs: p.browser.RootCAs}), client.WithToken(p.token)},
	} {
		c, err := client.Dial(t.Context(), []string{p.Addr()}, options...)
		if err == nil {
			_, err = counter.Add.Call(t.Context(), c, "a", &counterpb.AddRequest{Delta: 1})
			c.Close()
		}
		if err != nil {
			t.Errorf("a Go client with a %s: %v", about, err)
		}
	}
}

func (p *publicNode) checkBrowser(t *testing.T, dial func(context.Context, string, string) (net.Conn, error)) {
	transport := &http.Transport{DialContext: dial, TLSClientConfig: p.browser.Clone(), ForceAttemptHTTP2: true}
	defer transport.CloseIdleConnections()
	for token, want := range map[string]int{"Bearer " + p.token: http.StatusOK, "": http.StatusUnauthorized} {
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://app.example/v1/actors/counter/a/Get", nil)
		r.Header.Set("Authorization", token)
		response, err := transport.RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != want || response.ProtoMajor != 2 {
			t.Errorf("got %s over %s, want %d over HTTP/2", response.Status, response.Proto, want)
		}
	}
	socket, _, _, err := ws.Dialer{NetDial: dial, TLSConfig: p.browser}.Dial(t.Context(), "wss://app.example"+apitypes.SocketPath)
	if err != nil {
		t.Fatal(err)
	}
	socket.Close()
}

var nginx = flag.String("nginx", "", "the program nginx; 'make nginx' sets it")

func TestBehindNginx(t *testing.T) {
	if *nginx == "" {
		t.Skip("needs nginx; run 'make nginx'")
	}
	p := startPublicNode(t, false)
	dir := filepath.Dir(p.file)
	stop := testnginx.Start(t, *nginx, testnginx.Addrs{
		HTTP: "unix:" + dir + "/https", Nodes: []string{p.Addr(), p.Addr(), p.Addr()},
		Certificate: p.file, Key: p.file, CA: filepath.Join(dir, certs.CAFile),
	})
	defer func() {
		if log := stop(); log != "" {
			t.Errorf("nginx reports:\n%s", log)
		}
	}()
	p.checkBrowser(t, func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", dir+"/https") })
}

func TestPublicCertificateIsRenewedAndReported(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := startPublicNode(t, false)
		if err := os.WriteFile(p.file, []byte("-----BEGIN CERT"), 0o600); err != nil {
			t.Fatal(err)
		}
		awaitAccessAlert(t, p.Node, "public_certificate_rejected", true)
		if _, err := p.handshake(t.Context(), p.browser, "app.example"); err != nil {
			t.Errorf("after a bad renewal: %v", err)
		}
		p.public.writePublic(p.file, "new.example")
		awaitAccessAlert(t, p.Node, "public_certificate_rejected", false)
		if _, err := p.handshake(t.Context(), p.browser, "new.example"); err != nil {
			t.Errorf("after a renewal: %v", err)
		}
		later := time.Now().Add(2 * time.Hour)
		status := p.certificates.Status(later)
		last := status[len(status)-1]
		if last.Certificate != "public" || !strings.Contains(last.Warning, "public certificate of n1 expired") {
			t.Errorf("the status after the expiry: %+v", status)
		}
		if problems := p.certificates.Problems(later); problems["certificate_expired"] != 1 {
			t.Errorf("the problems after the expiry: %v", problems)
		}
	})
}

func TestPublicCertificateReplacesNoOtherOne(t *testing.T) {
	public := newAuthority(t).publicSource(filepath.Join(t.TempDir(), "public.pem"), "app.example")
	for want, cfg := range map[string]Config{
		"add a cluster secret":     {PublicCertificate: public},
		"pass it as --public-cert": {Expect: 3, APITLS: public.Config(), PeerTLS: public.Config()},
	} {
		if _, err := cfg.WithDefaults(); !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
