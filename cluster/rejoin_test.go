package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// countUp adds to a counter through a node.
func countUp(t testing.TB, n *Node, key string) int64 {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	got, err := counter.Add.Call(ctx, n.Client(), key, &counterpb.AddRequest{Delta: 1})
	if err != nil {
		t.Fatalf("Add to %s through %s: %v", key, n.Name(), err)
	}
	return got.GetValue()
}

// retired lists the data that was set aside in a data directory.
func retired(t *testing.T, dir string) (list []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), "retired-") {
			list = append(list, e.Name())
		}
	}
	return list
}

// TestStaleDataStartsNewNode restarts a node on an old copy of its directory.
func TestStaleDataStartsNewNode(t *testing.T) {
	inVirtualTime(t, testStaleDataStartsNewNode)
}

func testStaleDataStartsNewNode(t *testing.T) {
	cfg := testConfig(t)
	cfg.Dir = t.TempDir()
	l := startLocal(t, 3, cfg)
	countUp(t, l.Node("n1"), "page")
	dir := filepath.Join(cfg.Dir, "n2")
	copied := filepath.Join(t.TempDir(), "copy")
	if err := l.Stop(t.Context(), "n2"); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	if err := l.Restart(t.Context(), "n2"); err != nil {
		t.Fatal(err)
	}
	ready(t, l)
	before := l.Node("n2").ID()
	for k := range 40 {
		countUp(t, l.Node("n1"), fmt.Sprintf("k%d", k))
	}
	if err := l.Stop(t.Context(), "n2"); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(dir, os.DirFS(copied)); err != nil {
		t.Fatal(err)
	}
	if err := l.Restart(t.Context(), "n2"); err != nil {
		t.Fatal(err)
	}
	n := l.Node("n2")
	if n.ID() == before || n.Name() != "n2" || n.self.GetBoot() != 1 {
		t.Errorf("node %s %s at boot %d came back, want another one than %s with its name", n.Name(), n.ID(), n.self.GetBoot(), before)
	}
	if list := retired(t, dir); len(list) != 1 {
		t.Errorf("set aside: %v, want the old copy", list)
	}
	if got := countUp(t, l.Node("n3"), "page"); got != 2 {
		t.Errorf("page counts %d, want 2", got)
	}
}

// TestClusterRestart restarts all nodes. They confirm each other's data and keep their identities.
// The first one is alone and waits for the full RejoinWait.
func TestClusterRestart(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	cfg.Dir = t.TempDir()
	l := startLocal(t, 3, cfg)
	ids := map[string]string{}
	for _, n := range l.Nodes() {
		ids[n.Name()] = n.ID()
		countUp(t, n, n.Name())
	}
	for _, name := range l.Names() {
		if err := l.Kill(name); err != nil {
			t.Fatal(err)
		}
	}
	failed := make(chan error, 3)
	for _, name := range l.Names() {
		go func() { failed <- l.Restart(t.Context(), name) }()
	}
	for range 3 {
		if err := <-failed; err != nil {
			t.Fatal(err)
		}
	}
	ready(t, l)
	for _, n := range l.Nodes() {
		if n.ID() != ids[n.Name()] {
			t.Errorf("node %s came back as another one", n.Name())
		}
		if got := countUp(t, n, n.Name()); got != 2 {
			t.Errorf("%s counts %d, want 2", n.Name(), got)
		}
	}
}

// TestSingleNodeRestart restarts a cluster of one node, which has no other node to wait for.
func TestSingleNodeRestart(t *testing.T) {
	inVirtualTime(t, testSingleNodeRestart)
}

func testSingleNodeRestart(t *testing.T) {
	cfg := testConfig(t)
	cfg.Dir = t.TempDir()
	cfg.RejoinWait = 10 * time.Minute
	for boot := range 3 {
		n, err := Start(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		await(t, "the node to be ready", n.Ready())
		if got := countUp(t, n, "page"); got != int64(boot+1) {
			t.Errorf("page counts %d at boot %d", got, boot+1)
		}
		if err := n.Stop(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

// TestDuplicateNameIsRejected starts a second node with the name of a running one. It fails during
// or just after its start, and the first node does not list it as a failed member.
func TestDuplicateNameIsRejected(t *testing.T) {
	inVirtualTime(t, testDuplicateNameIsRejected)
}

func testDuplicateNameIsRejected(t *testing.T) {
	first := testConfig(t)
	first.Name = "ada"
	ada := startNode(t, first)
	await(t, "the node to be ready", ada.Ready())
	second := testConfig(t)
	second.Name = "ada"
	second.Join = []string{ada.GossipAddr()}
	other, err := Start(t.Context(), second)
	if err == nil {
		t.Cleanup(func() { _ = other.Kill() })
		select {
		case err = <-other.Fatal():
		case <-time.After(patience):
			t.Fatal("the second node was not rejected")
		}
	}
	if !errors.Is(err, gossip.ErrNameTaken) || !strings.Contains(err.Error(), "--name") {
		t.Errorf("the second node ended with %v", err)
	}
	waitFor(t, "the first node to be alone", func() bool {
		s, err := ada.status.Status(t.Context())
		return err == nil && len(s.Members) == 1
	})
	if got := countUp(t, ada, "page"); got != 1 {
		t.Errorf("page counts %d", got)
	}
}

// TestBootstrapJoinsExistingCluster starts a node that expects to form a new cluster with members of
// a running one. It joins that cluster instead.
func TestBootstrapJoinsExistingCluster(t *testing.T) {
	inVirtualTime(t, testBootstrapJoinsExistingCluster)
}

func testBootstrapJoinsExistingCluster(t *testing.T) {
	cfg := testConfig(t)
	l := startLocal(t, 3, cfg)
	countUp(t, l.Node("n1"), "page")
	late := testConfig(t)
	late.Name, late.Expect = "late", 1
	late.Join = []string{l.Node("n1").GossipAddr()}
	n := startNode(t, late)
	waitFor(t, "the newcomer to belong to a cluster", func() bool { return n.store.ClusterID() != "" })
	got := n.store.ClusterID()
	if want := l.Node("n1").store.ClusterID(); got != want {
		t.Fatalf("the newcomer belongs to cluster %s, want %s", got, want)
	}
	if got := countUp(t, n, "page"); got != 2 {
		t.Errorf("page counts %d through the newcomer, want 2", got)
	}
}

func TestWaitingNodeNamesOtherExpectations(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	cfg.Expect = 3
	first := startNode(t, cfg)
	for name, expect := range map[string]int{"ada": 0, "bob": 4} {
		other := testConfig(t)
		other.Name, other.Expect = name, expect
		other.Join = []string{first.GossipAddr()}
		startNode(t, other)
	}
	const want = "3 nodes to form a cluster; gossip has found 2; ada has no --expect; bob has --expect 4"
	waitFor(t, "the status "+want, func() bool {
		s, err := first.status.Status(t.Context())
		return err == nil && s.Waiting == want
	})
}

// The first tick of these nodes comes before gossip has an answer.
func TestLoneFounderLooksForAClusterFirst(t *testing.T) {
	inVirtualTime(t, testLoneFounderLooksForAClusterFirst)
}

func testLoneFounderLooksForAClusterFirst(t *testing.T) {
	first := startNode(t, testConfig(t))
	await(t, "the node to be ready", first.Ready())
	want := first.store.ClusterID()
	for _, name := range []string{"ada", "bob", "eve"} {
		cfg := testConfig(t)
		cfg.Name = name
		cfg.Expect = 1
		cfg.Join = []string{first.GossipAddr()}
		cfg.TickInterval = time.Millisecond
		n := startNode(t, cfg)
		waitFor(t, name+" to belong to a cluster", func() bool { return n.store.ClusterID() != "" })
		if got := n.store.ClusterID(); got != want {
			t.Fatalf("%s belongs to cluster %s, want %s", name, got, want)
		}
	}
}

// TestNamesAndAddressesChange restarts a node with another name and other ports. Its identity is in
// its directory and stays the same.
func TestNamesAndAddressesChange(t *testing.T) {
	inVirtualTime(t, testNamesAndAddressesChange)
}

func testNamesAndAddressesChange(t *testing.T) {
	cfg := testConfig(t)
	cfg.Dir = t.TempDir()
	l := startLocal(t, 3, cfg)
	countUp(t, l.Node("n1"), "page")
	old := l.Node("n3")
	if err := l.Stop(t.Context(), "n3"); err != nil {
		t.Fatal(err)
	}
	moved := testConfig(t)
	moved.Dir = filepath.Join(cfg.Dir, "n3")
	moved.Name = "eve"
	moved.Join = []string{l.Node("n1").GossipAddr()}
	n := startNode(t, moved)
	await(t, "the renamed node to be ready", n.Ready())
	if n.ID() != old.ID() || n.Name() != "eve" || n.PeerAddr() == old.PeerAddr() {
		t.Errorf("node %s %s at %s, want %s with a new name and address", n.Name(), n.ID(), n.PeerAddr(), old.ID())
	}
	waitFor(t, "the table to have the new name and address", func() bool {
		for _, m := range l.Node("n1").members.Table().GetMembers() {
			if m.GetNodeId() == n.ID() {
				return m.GetName() == "eve" && m.GetPeerAddress() == n.PeerAddr()
			}
		}
		return false
	})
	if got := countUp(t, n, "page"); got != 2 {
		t.Errorf("page counts %d, want 2", got)
	}
}

// TestRejectedNameIsNotKept starts a node with the name of another one by mistake. Without a
// configured name it then has its old name again, even if its directory has the wrong one.
func TestRejectedNameIsNotKept(t *testing.T) {
	inVirtualTime(t, testRejectedNameIsNotKept)
}

func testRejectedNameIsNotKept(t *testing.T) {
	first := testConfig(t)
	first.Name = "ada"
	ada := startNode(t, first)
	await(t, "the node to be ready", ada.Ready())
	cfg := testConfig(t)
	cfg.Dir = t.TempDir()
	cfg.Name = "bob"
	cfg.Join = []string{ada.GossipAddr()}
	bob := startNode(t, cfg)
	waitFor(t, "the table to name bob", func() bool { return ring.MemberByName(bob.members.Table(), "bob") != nil })
	if err := bob.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	cfg.Name = "ada"
	if n, err := Start(t.Context(), cfg); err == nil {
		err = <-n.Fatal()
		if !errors.Is(err, gossip.ErrNameTaken) {
			t.Errorf("under a taken name the node ended with %v", err)
		}
		_ = n.Kill() // waits until it has ended
	}
	cfg.Name = ""
	for _, kept := range []string{"bob", "ada"} {
		store, err := storage.Open(storage.Config{Dir: filepath.Join(cfg.Dir, storeDir)})
		if err != nil {
			t.Fatal(err)
		}
		if name := store.Identity().GetName(); kept == "bob" && name != "bob" {
			t.Errorf("the directory keeps the name %q, want bob", name)
		}
		if err := errors.Join(store.UpdateIdentity(func(id *messages.Identity) { id.Name = kept }), store.Close()); err != nil {
			t.Fatal(err)
		}
		n := startNode(t, cfg)
		if n.Name() != "bob" {
			t.Errorf("with the name %s in its directory, the node calls itself %s", kept, n.Name())
		}
		if err := n.Kill(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestCopiedDirectoryIsRejected starts a node on a copy of a running node's directory: with the same
// name, with another one, and with a higher boot number. The original keeps running.
func TestCopiedDirectoryIsRejected(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testCopiedDirectoryIsRejected)
}

func testCopiedDirectoryIsRejected(t *testing.T) {
	first := testConfig(t)
	first.Name = "ada"
	ada := startNode(t, first)
	await(t, "the node to be ready", ada.Ready())
	cfg := testConfig(t)
	cfg.Dir = t.TempDir()
	cfg.Name = "bob"
	cfg.Join = []string{ada.GossipAddr()}
	bob := startNode(t, cfg)
	waitFor(t, "the table to name bob", func() bool { return ring.MemberByName(bob.members.Table(), "bob") != nil })
	if err := bob.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	copied := cfg
	copied.Dir = filepath.Join(t.TempDir(), "copy")
	if err := os.CopyFS(copied.Dir, os.DirFS(cfg.Dir)); err != nil {
		t.Fatal(err)
	}
	bob = startNode(t, cfg)
	await(t, "bob to be ready", bob.Ready())
	for i, start := range []struct {
		name string
		join []string
	}{{"bob", cfg.Join}, {"eve", cfg.Join}, {"eve", nil}, {"", []string{bob.GossipAddr()}}} {
		copied.Name, copied.Join = start.name, start.join
		n, err := Start(t.Context(), copied)
		if !errors.Is(err, gossip.ErrNodeIDTaken) {
			t.Errorf("start %d of the copy: %v", i+1, err)
		}
		if err == nil {
			_ = n.Kill() // it should not run
		}
	}
	if err := bob.failure.get(); err != nil {
		t.Errorf("the original ended: %v", err)
	}
	waitFor(t, "the table to have the original", func() bool {
		seen := ring.MemberByID(ada.members.Table(), bob.ID())
		return seen.GetName() == "bob" && seen.GetBoot() == bob.self.GetBoot()
	})
	countUp(t, bob, "page")
}
