package cluster

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// startLocal starts a cluster on reserved ports, which stay free while a node restarts.
func startLocal(t *testing.T, n int, cfg Config) *Local {
	t.Helper()
	cfg.Listen = "127.0.0.1:0" // the network of virtual time keeps its ports free
	if sched.VirtualNetwork() == nil {
		port, release, err := machine.ClaimPorts(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(release)
		cfg.Listen = fmt.Sprintf("127.0.0.1:%d", port)
	}
	l, err := StartLocal(t.Context(), n, cfg)
	if err != nil {
		t.Fatalf("StartLocal: %v", err)
	}
	t.Cleanup(func() { _ = l.Kill() }) // tests that care look at errors themselves
	ready(t, l)
	return l
}

func ready(t *testing.T, l *Local) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := l.Ready(ctx); err != nil {
		t.Fatal(err)
	}
}

// eventually retries a call until it succeeds; the idempotency key makes it run once.
func eventually(t *testing.T, n *Node, key, method, body, once string) map[string]any {
	t.Helper()
	deadline := time.Now().Add(patience)
	for {
		status, reply := httpCall(t, n, key, method, body, once)
		if status == http.StatusOK {
			return reply
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s %s on node %s: status %d, %v", method, key, n.Name(), status, reply)
		}
	}
}

func TestThreeNodesSurviveLossOfEach(t *testing.T) {
	defer testkit.NoLeaks(t)()
	surviveLossOfEach(t, testConfig(t))
}

func TestNodesWithSeveralLoopsSurviveLossOfEach(t *testing.T) {
	inVirtualTime(t, testNodesWithSeveralLoopsSurviveLossOfEach)
}

func testNodesWithSeveralLoopsSurviveLossOfEach(t *testing.T) {
	cfg := testConfig(t)
	cfg.Loops = 4
	surviveLossOfEach(t, cfg)
}

func surviveLossOfEach(t *testing.T, cfg Config) {
	l := startLocal(t, 3, cfg)
	if diff := cmp.Diff([]string{"n1", "n2", "n3"}, l.Names()); diff != "" {
		t.Errorf("names (-want +got):\n%s", diff)
	}
	const keys = 20 // enough for every partition
	add := func(round int) {
		t.Helper()
		for k := range keys {
			n := l.Nodes()[k%len(l.Nodes())]
			eventually(t, n, fmt.Sprintf("k%d", k), "Add", `{"delta":1}`, fmt.Sprintf("round %d key %d", round, k))
		}
	}
	check := func(want int) {
		t.Helper()
		for k := range keys {
			for _, n := range l.Nodes() {
				got := eventually(t, n, fmt.Sprintf("k%d", k), "Get", `{}`, "")
				if diff := cmp.Diff(map[string]any{"value": fmt.Sprint(want)}, got); diff != "" {
					t.Fatalf("k%d on node %s (-want +got):\n%s", k, n.Name(), diff)
				}
			}
		}
	}
	add(0)
	check(1)
	for i, name := range l.Names() {
		if err := l.Kill(name); err != nil {
			t.Fatal(err)
		}
		if l.Node(name) != nil || len(l.Nodes()) != 2 {
			t.Fatalf("node %s is still there", name)
		}
		start := time.Now()
		add(i + 1)
		t.Logf("%d calls after the loss of %s took %v", keys, name, time.Since(start))
		check(i + 2)
		if err := l.Restart(t.Context(), name); err != nil {
			t.Fatal(err)
		}
		ready(t, l)
		check(i + 2)
	}
	if err := l.Stop(t.Context()); err != nil {
		t.Errorf("Stop: %v", err)
	}
}

func TestStopTransfersMasterships(t *testing.T) {
	inVirtualTime(t, testStopTransfersMasterships)
}

func testStopTransfersMasterships(t *testing.T) {
	l := startLocal(t, 3, testConfig(t))
	mustCall(t, l.Node("n1"), "page", "Add", `{"delta":1}`)
	if err := l.Stop(t.Context(), "n2"); err != nil {
		t.Fatalf("Stop: %v", err)
	}
	for k := range 20 {
		mustCall(t, l.Node("n1"), fmt.Sprintf("k%d", k), "Add", `{"delta":1}`)
	}
	if err := l.Restart(t.Context(), "n2"); err != nil {
		t.Fatal(err)
	}
	ready(t, l)
	if diff := cmp.Diff(map[string]any{"value": "1"}, mustCall(t, l.Node("n2"), "page", "Get", `{}`)); diff != "" {
		t.Errorf("on the restarted node (-want +got):\n%s", diff)
	}
}

func TestLocalErrors(t *testing.T) {
	inVirtualTime(t, testLocalErrors)
}

func testLocalErrors(t *testing.T) {
	l := startLocal(t, 1, testConfig(t))
	for name, err := range map[string]error{
		"kill unknown":    l.Kill("n9"),
		"restart running": l.Restart(t.Context(), "n1"),
		"restart unknown": l.Restart(t.Context(), "n9"),
		"stop unknown":    l.Stop(t.Context(), "n9"),
	} {
		if err == nil {
			t.Errorf("%s: no error", name)
		}
	}
	if err := l.Kill("n1"); err != nil {
		t.Fatal(err)
	}
	if err := l.Kill("n1"); err == nil {
		t.Errorf("a node was killed twice")
	}
	for _, n := range []int{0, 1000} {
		if _, err := StartLocal(t.Context(), n, testConfig(t)); err == nil {
			t.Errorf("a cluster of %d nodes started", n)
		}
	}
}

// Without all its nodes a cluster might never serve.
func TestLocalStartsAllNodesOfItsDirectory(t *testing.T) {
	cfg := testConfig(t)
	cfg.Dir = t.TempDir()
	for _, name := range []string{"n1", "n2", "n3"} {
		if err := os.MkdirAll(filepath.Join(cfg.Dir, name, storeDir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for n := 1; n < 3; n++ {
		l, err := StartLocal(t.Context(), n, cfg)
		if err == nil {
			_ = l.Kill()
		}
		if err == nil || !strings.Contains(err.Error(), "holds the data of 3 nodes; start all 3") {
			t.Errorf("%d of 3 nodes: got %v", n, err)
		}
	}
}
