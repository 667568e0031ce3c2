package clients_test

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// The browsers resolve only these names, both to this machine.
const appHost, otherHost = "app.test", "other.test"

const firefoxSettings = `
user_pref("network.dns.localDomains", "` + appHost + "," + otherHost + `");
user_pref("network.dns.disabled", true);
user_pref("network.dns.disableIPv6", true);
user_pref("network.trr.mode", 5);
user_pref("network.proxy.type", 0);
user_pref("network.captive-portal-service.enabled", false);
user_pref("network.connectivity-service.enabled", false);
user_pref("dom.push.connection.enabled", false);
user_pref("datareporting.policy.dataSubmissionEnabled", false);
`

// browser shows testdata/deployed.tsx, which fetches its orders. Playwright can't drive a stock Firefox, and it turns off
// the back/forward cache.
type browser struct {
	name    string
	link    *slowLink
	orders  chan []string
	results chan string
}

func (b *browser) url(host string) string {
	return fmt.Sprintf("https://%s:%d/deployed.html?%s", host, b.link.port, b.name)
}

func (b *browser) start(t *testing.T, s *stage) {
	profile := t.TempDir()
	var c *exec.Cmd
	if b.name == "Firefox" {
		check(t, os.WriteFile(filepath.Join(profile, "user.js"), []byte(firefoxSettings), 0o600))
		s.run(t, "certutil", "-d", profile, "-N", "--empty-password")
		s.run(t, "certutil", "-d", profile, "-A", "-n", "test", "-t", "C,,", "-i", "ca.crt")
		c = s.command(t.Context(), cmp.Or(os.Getenv("FIREFOX"), "firefox-esr"), "--no-remote", "--profile", profile)
	} else {
		c = s.command(t.Context(), chromium(t), "--disable-gpu", "--no-first-run", "--disable-background-networking",
			"--disable-component-update", "--no-proxy-server", "--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND",
			"--ignore-certificate-errors", "--user-data-dir="+profile)
		if os.Getuid() == 0 {
			c.Args = append(c.Args, "--no-sandbox")
		}
	}
	c.Args = append(c.Args, "--headless", b.url(appHost))
	c.Env = append(c.Env, "HOME="+profile)
	c.Cancel = func() error { return c.Process.Signal(syscall.SIGTERM) }
	c.Stderr = io.Discard // with a pipe, Wait also waits for the child processes, which write to the profile
	check(t, c.Start())
	t.Cleanup(func() { c.Wait() })
	b.result(t, "load")
}

// ServeHTTP takes the result of an order, and answers with the next one. Without one, it answers before nginx would time out.
func (b *browser) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if result, _ := io.ReadAll(r.Body); len(result) > 0 {
		b.results <- string(result)
	}
	var order []string
	select {
	case order = <-b.orders:
	case <-time.After(20 * time.Second):
	case <-r.Context().Done():
	}
	json.NewEncoder(w).Encode(order)
}

func (b *browser) result(t *testing.T, order string) (result string) {
	t.Helper()
	select {
	case result = <-b.results:
	case <-limited(t).Done():
		t.Fatalf("%s: %s has not ended", b.name, order)
	}
	return result
}

// do calls a function of the page.
func (b *browser) do(t *testing.T, order ...string) string {
	t.Helper()
	b.orders <- order
	return b.result(t, order[0])
}

func (b *browser) expect(t *testing.T, want string, order ...string) {
	t.Helper()
	if got := b.do(t, order...); got != want {
		t.Fatalf("%s: %v: got %q, want %q", b.name, order, got, want)
	}
}

// slowLink passes connections on. Each carries at most rate bytes a second toward its client, unless that is 0.
type slowLink struct {
	port int
	rate atomic.Int64
}

func newSlowLink(t *testing.T, target string) *slowLink {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { listener.Close() })
	l := &slowLink{port: listener.Addr().(*net.TCPAddr).Port}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go l.carry(t, client, target)
		}
	}()
	return l
}

func (l *slowLink) carry(t *testing.T, client net.Conn, target string) {
	defer client.Close()
	server, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	go func() {
		io.Copy(server, client)
		server.Close()
	}()
	for err == nil {
		const packetBytes = 2048
		_, err = io.CopyN(client, server, packetBytes)
		if rate := l.rate.Load(); rate > 0 {
			sched.Sleep(t.Context(), packetBytes*time.Second/time.Duration(rate))
		}
	}
}

// writeCertificates writes ca.crt, and site.crt with site.key.
func writeCertificates(t *testing.T, dir string) {
	write := func(name, label string, der []byte) {
		check(t, os.WriteFile(filepath.Join(dir, name), pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}), 0o600))
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	check(t, err)
	write("site.key", "PRIVATE KEY", der)
	ca := &x509.Certificate{Subject: pkix.Name{CommonName: "test"}, IsCA: true, BasicConstraintsValid: true}
	site := &x509.Certificate{Subject: pkix.Name{CommonName: appHost}, DNSNames: []string{appHost, otherHost}}
	for name, c := range map[string]*x509.Certificate{"ca.crt": ca, "site.crt": site} {
		c.NotBefore = time.Now().Add(-time.Hour)
		c.NotAfter = time.Now().Add(24 * time.Hour)
		der, err := x509.CreateCertificate(rand.Reader, c, ca, key.Public(), key)
		check(t, err)
		write(name, "CERTIFICATE", der)
	}
}
