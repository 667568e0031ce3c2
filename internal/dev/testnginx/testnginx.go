// Package testnginx runs nginx with the configurations in the manual, for tests one or two folders below the root.
package testnginx

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// Addrs replace the addresses in the guide.
type Addrs struct {
	// HTTP and GRPC are where nginx listens: HOST:PORT, or unix:PATH.
	HTTP, GRPC string
	// Pages gets the requests outside /rm/.
	Pages string
	// Nodes has three addresses.
	Nodes []string
	// With the files Certificate and Key, HTTP serves TLS and HTTP/2.
	Certificate, Key string
	// CA is the ca.crt of a secure cluster. It selects the configuration for one, which needs Certificate, and has no GRPC or Pages.
	CA string
}

const mainConfig = `
daemon off; master_process off; pid nginx.pid; error_log stderr error;
events {}
http {
    access_log off;
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
    %s
}`

var configBlock = regexp.MustCompile("(?s)```nginx\n(.*?)```")

// Start returns when nginx listens. The test must call stop, which returns the errors that nginx has logged.
func Start(t *testing.T, program string, addrs Addrs) (stop func() string) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "nginx.conf"), config(t, addrs), 0o600); err != nil {
		t.Fatal(err)
	}
	running, ended := context.WithCancel(context.Background())
	var output strings.Builder
	proxy := exec.CommandContext(running, program, "-p", dir, "-c", "nginx.conf", "-e", "stderr")
	proxy.Stdout, proxy.Stderr = &output, &output
	if err := proxy.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		_ = proxy.Wait() // its output says more
		ended()
	}()
	for !listens(running, addrs.HTTP) || (addrs.CA == "" && !listens(running, addrs.GRPC)) {
		if sched.Sleep(running, 10*time.Millisecond) != nil {
			t.Fatalf("nginx has ended:\n%s", &output)
		}
	}
	return func() string {
		_ = proxy.Process.Kill() // it may have ended
		<-running.Done()
		return output.String()
	}
}

func config(t *testing.T, addrs Addrs) []byte {
	page := "../docs/guides/clients.md"
	if addrs.CA != "" {
		page = "../docs/operating/end-users.md"
	}
	guide, err := os.ReadFile("../" + page)
	if err != nil {
		guide, err = os.ReadFile(page)
	}
	if err != nil {
		t.Fatal(err)
	}
	if addrs.Certificate != "" && addrs.CA == "" {
		addrs.HTTP += fmt.Sprintf(" ssl http2; ssl_certificate %q; ssl_certificate_key %q", addrs.Certificate, addrs.Key)
	}
	replacer := strings.NewReplacer(
		"listen 8080", "listen "+addrs.HTTP, "listen 8420", "listen "+addrs.GRPC, "127.0.0.1:3000", addrs.Pages,
		"127.0.0.1:7420", addrs.Nodes[0], "127.0.0.1:7430", addrs.Nodes[1], "127.0.0.1:7440", addrs.Nodes[2],
		"10.0.0.5:7420", addrs.Nodes[0], "10.0.0.6:7420", addrs.Nodes[1], "10.0.0.7:7420", addrs.Nodes[2],
		"listen 443", "listen "+addrs.HTTP, "/etc/nginx/ca.crt", addrs.CA,
		"/etc/letsencrypt/live/api.example/fullchain.pem", addrs.Certificate, "/etc/letsencrypt/live/api.example/privkey.pem", addrs.Key,
	)
	var servers strings.Builder
	for _, block := range configBlock.FindAllStringSubmatch(string(guide), -1) {
		servers.WriteString(replacer.Replace(block[1]))
	}
	return fmt.Appendf(nil, mainConfig, &servers)
}

func listens(ctx context.Context, addr string) bool {
	network := "tcp"
	if path, ok := strings.CutPrefix(addr, "unix:"); ok {
		network, addr = "unix", path
	}
	conn, err := new(net.Dialer).DialContext(ctx, network, addr)
	return err == nil && conn.Close() == nil
}
