package cmd_test

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// hostedNode is a process that may open 256 files. Both of its streams go to a pipe that nobody reads after its start.
type hostedNode struct {
	t       *testing.T
	process *exec.Cmd
	log     *os.File
	// addresses are those of its listeners: api, peer and gossip.
	addresses map[string]string
}

func startHosted(t *testing.T) *hostedNode {
	t.Parallel()
	n := &hostedNode{t: t, addresses: map[string]string{}}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	n.process = exec.CommandContext(ctx, "sh", "-c", `ulimit -n 256 && exec ringmaster-panicking node --data-dir "$0" --expect 1 `+
		`--partitions 4 --listen 127.0.0.1:0 --peer-listen 127.0.0.1:0 --gossip-listen 127.0.0.1:0`, t.TempDir())
	log, streams, err := os.Pipe()
	n.must(err)
	n.log, n.process.Stdout, n.process.Stderr = log, streams, streams
	n.must(n.process.Start())
	streams.Close()
	t.Cleanup(func() { n.process.Wait(); log.Close() })
	lines := bufio.NewScanner(log)
	for ready := false; !ready || len(n.addresses) == 0; {
		if last := lines.Text(); !lines.Scan() {
			t.Fatalf("the node ended with %q", last)
		}
		ready = ready || strings.Contains(lines.Text(), "is ready after")
		for field := range strings.FieldsSeq(lines.Text()) {
			if name, port, found := strings.Cut(field, "=127.0.0.1:"); found && strings.Contains(lines.Text(), "node started") {
				n.addresses[name] = "127.0.0.1:" + port
			}
		}
	}
	return n
}

func (n *hostedNode) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *hostedNode) dial(listener string) net.Conn {
	conn, err := net.Dial("tcp", n.addresses[listener])
	n.must(err)
	n.t.Cleanup(func() { conn.Close() })
	return conn
}

// send sends a request on a new connection, which stays open. It returns the response's status line.
func (n *hostedNode) send(line, body string) string {
	conn := n.dial("api")
	fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: n1\r\nRequest-Timeout: 1m\r\nContent-Length: %d\r\n\r\n%s", line, len(body), body)
	status, _ := bufio.NewReader(conn).ReadString('\n')
	return status
}

func (n *hostedNode) expect(line, body string, want int) {
	n.t.Helper()
	if got := n.send(line, body); !strings.Contains(got, http.StatusText(want)) {
		n.t.Fatalf("%s: got %q, want %d", line, got, want)
	}
}

// writeAndStop stores a value that needs a new file, and expects an orderly stop.
func (n *hostedNode) writeAndStop() {
	n.t.Helper()
	value := make([]byte, 48<<10)
	rand.Read(value)
	n.expect("POST /v1/actors/register/a/Write", `{"value":"`+base64.StdEncoding.EncodeToString(value)+`"}`, http.StatusOK)
	n.must(n.process.Process.Signal(syscall.SIGTERM))
	n.must(n.process.Wait())
}

func TestNodeOutlastsTheReaderOfItsLog(t *testing.T) {
	t.Parallel()
	for _, reader := range []string{"stalls", "exits"} {
		t.Run(reader, func(t *testing.T) {
			n := startHosted(t)
			if reader == "exits" {
				n.log.Close()
			}
			text := `"` + strings.Repeat("x", 1000) + `"`
			for i := range 80 {
				n.expect(fmt.Sprintf("POST /v1/actors/fragile/%d/Break", i), text, http.StatusInternalServerError)
			}
			n.must(n.process.Process.Signal(syscall.SIGHUP))
			n.writeAndStop()
		})
	}
}

func TestNodeOutlastsMoreConnectionsThanFiles(t *testing.T) {
	n := startHosted(t)
	go io.Copy(io.Discard, n.log)
	const crowd, live = 300, "GET /v1/actors/register/a/Read/live"
	for range crowd {
		n.expect("GET /healthz", "", http.StatusOK)
	}
	testkit.Poll{Every: 50 * time.Millisecond, Within: time.Minute}.Until(t, "idle connections to make room", func() bool {
		return strings.Contains(n.send(live, ""), "200")
	})
	refused := 0
	for range crowd {
		refused += strings.Count(n.send(live, ""), "429")
	}
	if refused < crowd-128 {
		t.Errorf("only %d streams were refused", refused)
	}
	for range crowd {
		n.dial("peer")
		n.dial("gossip")
	}
	for range 50 {
		n.dial("api")
	}
	n.writeAndStop()
}
