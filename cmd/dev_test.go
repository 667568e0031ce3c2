package cmd_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/machine"
)

// devRun runs 'dev' until it is ready or exits, and returns its output.
func devRun(t *testing.T, args ...string) (code int, out, errs string) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	r, w := io.Pipe()
	var errors strings.Builder
	ended := make(chan int, 1)
	go func() {
		ended <- cmd.Run(ctx, append([]string{"dev"}, args...), cmd.Streams{Out: w, Err: &errors}, counter.Behavior())
		w.Close()
	}()
	for lines := bufio.NewScanner(r); lines.Scan(); {
		out += lines.Text() + "\n"
		if strings.HasPrefix(lines.Text(), "Ready") {
			stop()
		}
	}
	return <-ended, out, errors.String()
}

// If two 'dev' start at the same time, both see the same free ports, but only one gets
// them. A UDP port simulates the other one: the check for free ports misses it, and the
// start fails.
//
// The test is serial: a process that another test starts would briefly inherit the sockets of that check.
func TestDevRetriesOnOtherPorts(t *testing.T) {
	first, release, err := machine.ClaimPorts(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	var lc net.ListenConfig
	taken, err := lc.ListenPacket(t.Context(), "udp", "127.0.0.1:"+strconv.Itoa(first+2))
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	code, out, errs := devRun(t, "--listen", "127.0.0.1:"+strconv.Itoa(first), "--nodes", "1", "--partitions", "1")
	want := "using the ports from " + strconv.Itoa(first+100)
	if code != cmd.ExitOK || !strings.Contains(errs, want) || !strings.Contains(out, "Ready") {
		t.Errorf("exit code %d, want 0 and %q\n%s%s", code, want, out, errs)
	}
}

func TestDevStartsAllNodesOfADirectory(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	start := func(args ...string) (int, string, string) {
		return devRun(t, append([]string{"--listen", "127.0.0.1:0", "--data-dir", dir}, args...)...)
	}
	if code, out, errs := start("--nodes", "4", "--partitions", "2"); code != cmd.ExitOK ||
		!strings.Contains(out, "4 nodes, 2 partitions, 3 replicas each") {
		t.Fatalf("exit code %d\n%s%s", code, out, errs)
	}
	code, out, errs := start("--nodes", "1")
	if code != cmd.ExitUsage || !strings.Contains(errs, "--nodes 4") || out != "" {
		t.Errorf("one node of four: exit code %d, want %d, no banner, and the number to give\n%s%s", code, cmd.ExitUsage, out, errs)
	}
	code, out, errs = start("--partitions", "16")
	if code != cmd.ExitOK || !strings.Contains(out, "4 nodes, 2 partitions, 3 replicas each") ||
		!strings.Contains(errs, "--partitions 16 has no effect") {
		t.Errorf("another number of partitions: exit code %d\n%s%s", code, out, errs)
	}
}
