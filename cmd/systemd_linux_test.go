package cmd_test

import (
	"context"
	"io"
	"net"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/counter"
)

// systemdSocket receives what services report to systemd.
type systemdSocket struct {
	t    *testing.T
	conn *net.UnixConn
	// lines are those that were received and not awaited yet.
	lines []string
}

// await returns when the service reports a line, after those of earlier calls.
func (s *systemdSocket) await(line string) {
	s.t.Helper()
	packet := make([]byte, 64<<10)
	for {
		for len(s.lines) > 0 {
			next := s.lines[0]
			s.lines = s.lines[1:]
			if next == line {
				return
			}
		}
		n, err := s.conn.Read(packet)
		if err != nil {
			s.t.Fatalf("no notification %q: %v", line, err)
		}
		s.lines = strings.Split(string(packet[:n]), "\n")
	}
}

// A service of Type=notify reports when it is ready, reloads and stops.
func TestSystemdNotifications(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notify")
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	if err := conn.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	t.Setenv("NOTIFY_SOCKET", path)
	t.Setenv("WATCHDOG_USEC", "3000000")
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	exited := make(chan int, 1)
	go func() {
		exited <- cmd.Run(ctx, []string{
			"node", "--in-memory", "--listen", "127.0.0.1:0", "--peer-listen",
			"127.0.0.1:0", "--gossip-listen", "127.0.0.1:0", "--log-level", "error",
		}, cmd.Streams{Out: io.Discard, Err: io.Discard}, counter.Behavior())
	}()
	service := systemdSocket{t: t, conn: conn}
	service.await("READY=1")
	service.await("STATUS=ready")
	service.await("WATCHDOG=1")
	if err := syscall.Kill(syscall.Getpid(), syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	service.await("RELOADING=1")
	service.await("READY=1")
	stop()
	service.await("STOPPING=1")
	service.await("EXTEND_TIMEOUT_USEC=333000000") // --task-handover, and the limits of the other steps
	if code := <-exited; code != cmd.ExitOK {
		t.Errorf("exit code %d, want 0", code)
	}
}
