package cluster

import (
	"context"
	"errors"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/feature"
)

// TestLevelNeverFalls downgrades a node before the upgrade is finalized. The node rejoins, and the
// cluster keeps its feature level.
func TestLevelNeverFalls(t *testing.T) {
	inVirtualTime(t, testLevelNeverFalls)
}

func testLevelNeverFalls(t *testing.T) {
	cfg := movesConfig(t)
	first, old := uint32(ring.FirstLevel), uint32(0)
	cfg.level = &first
	l := startLocal(t, 3, cfg)
	waitFor(t, "the level to rise", func() bool { return newest(l.Nodes()).GetLevel() == first })
	l.setLevel("n3", &old)
	if err := l.Stop(t.Context(), "n3"); err != nil {
		t.Fatal(err)
	}
	if err := l.Restart(t.Context(), "n3"); err != nil {
		t.Fatal(err)
	}
	ready(t, l)
	waitFor(t, "the older program to be known", func() bool {
		return ring.MemberByName(newest(l.Nodes()), "n3").GetLevel() == 0
	})
	if level := newest(l.Nodes()).GetLevel(); level != first {
		t.Errorf("the level fell to %d", level)
	}
}

// TestOldProgramDelaysMoves adds a node while another runs a program that cannot move replicas.
// The new node serves calls, but receives replicas only after the last upgrade.
func TestOldProgramDelaysMoves(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testOldProgramDelaysMoves)
}

func testOldProgramDelaysMoves(t *testing.T) {
	old, newer := uint32(0), uint32(ring.FirstLevel)
	first := movesConfig(t)
	first.Dir = t.TempDir()
	first.Expect, first.Name, first.level = 3, "n1", &newer
	a := startNode(t, first)
	second := movesConfig(t)
	second.Dir = t.TempDir()
	second.Expect, second.Name = 3, "n2"
	second.Join = []string{a.GossipAddr()}
	second.level = &newer
	b := startNode(t, second)
	third := movesConfig(t)
	third.Dir = t.TempDir()
	third.Expect, third.Name = 3, "n3"
	third.Join = []string{a.GossipAddr()}
	third.level = &old
	c := startNode(t, third)
	for _, n := range []*Node{a, b, c} {
		await(t, n.Name()+" to be ready", n.Ready())
	}
	fourth := movesConfig(t)
	fourth.Name = "n4"
	fourth.Join = []string{a.GossipAddr()}
	fourth.level = &newer
	d := startNode(t, fourth)
	waitFor(t, "n4 to be a member", func() bool { return ring.MemberByID(newest([]*Node{a, b}), d.ID()) != nil })
	if got := countUp(t, d, "page"); got != 1 {
		t.Errorf("page counts %d", got)
	}
	waitFor(t, "the owner to say why nothing moves", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		v, err := d.backend().Owner(ctx, false)
		return err == nil && strings.Contains(v.GetWaits(), "feature level")
	})
	table := newest([]*Node{a, b, c, d})
	if n := len(ring.PartitionsOn(table, d.ID())); n != 0 || table.GetLevel() != 0 {
		t.Errorf("n4 has %d copies at level %d", n, table.GetLevel())
	}
	if err := c.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	third.level = &newer
	c = startNode(t, third)
	eventuallySettled(t, "four nodes of one level", 3, a, b, c, d)
	if table := newest([]*Node{a, b, c, d}); table.GetLevel() != ring.FirstLevel || len(ring.PartitionsOn(table, d.ID())) == 0 {
		t.Errorf("level %d, and n4 holds %d", table.GetLevel(), len(ring.PartitionsOn(table, d.ID())))
	}
	if got := countUp(t, d, "page"); got != 2 {
		t.Errorf("page counts %d", got)
	}
}

// setLevel sets the feature level of a node that is down.
func (l *Local) setLevel(name string, level *uint32) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, n := range l.nodes {
		if n.cfg.Name == name {
			n.cfg.level = level
		}
	}
}

// The first calls of a new cluster may use every feature.
func TestNewClusterIsReadyAtItsLevel(t *testing.T) {
	inVirtualTime(t, testNewClusterIsReadyAtItsLevel)
}

func testNewClusterIsReadyAtItsLevel(t *testing.T) {
	for _, n := range startLocal(t, 3, testConfig(t)).Nodes() {
		if got := n.engine.Table().GetLevel(); got != n.cfg.featureLevel() {
			t.Errorf("%s is ready at level %d, want %d", n.Name(), got, n.cfg.featureLevel())
		}
		if !n.engine.Table().GetUpgrade().GetFromStart() {
			t.Errorf("%s would not store the attempts of tasks that start before it is ready", n.Name())
		}
	}
}

func finalizeUpgrade(t *testing.T, l *Local) {
	t.Helper()
	waitFor(t, "level 7", func() bool {
		request, _ := http.NewRequestWithContext(within(t, patience),
			http.MethodPost, "http://"+l.Addrs()[0]+api.FinalizePath, http.NoBody)
		request.Close = true
		response, err := http.DefaultClient.Do(request)
		return err == nil && response.Body.Close() == nil && ring.Allows(newest(l.Nodes()), ring.Level7)
	})
}

// A cluster of any release keeps its level under the new program, can return to the old one,
// and takes backups of level 7 only after its upgrade is finalized.
func TestUpgradeToLevel7(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testUpgradeToLevel7)
}

func testUpgradeToLevel7(t *testing.T) {
	path := filepath.Join(t.TempDir(), "level7")
	if m, err := operatorOf(t, startLocal(t, 1, testConfig(t))).Backup(t.Context(),
		BackupConfig{Path: path}); err != nil || m.GetFormat() != 7 {
		t.Fatalf("the backup of a new cluster has format %d, want 7: %v", m.GetFormat(), err)
	}
	for _, old := range []uint32{ring.FirstLevel, ring.Level2, ring.Level3, ring.Level4, ring.Level5, ring.Level6} {
		cfg := testConfig(t)
		cfg.level = &old
		l := startLocal(t, 3, cfg)
		waitFor(t, "the old level", func() bool { return newest(l.Nodes()).GetLevel() == old })
		restart := func(level *uint32, names ...string) {
			for _, name := range names {
				l.setLevel(name, level)
				if err := errors.Join(l.Stop(t.Context(), name), l.Restart(t.Context(), name)); err != nil {
					t.Fatal(err)
				}
				ready(t, l)
			}
		}
		restart(nil, "n1", "n2")
		waitFor(t, "a mixed cluster", func() bool {
			return strings.Contains(httpText(t, http.MethodGet, l.Node("n2"), api.UpgradePath), api.UpgradeMixed)
		})
		if got := httpText(t, http.MethodPost, l.Node("n2"), api.FinalizePath); !strings.Contains(got, "old_program") {
			t.Errorf("finalizing while n3 has the old program: %s", got)
		}
		restart(&old, "n1")
		restart(nil, "n1", "n3")
		waitFor(t, "the new programs to be known", func() bool { return ring.CommonLevel(newest(l.Nodes()).GetMembers()) == ring.Level7 })
		for _, n := range l.Nodes() {
			used := n.engine.Table().GetLevel()
			if marked := n.store.Identity().GetLevel(); used != old || marked > old {
				t.Errorf("before finalizing, %s uses level %d and its store has level %d, want %d", n.Name(), used, marked, old)
			}
		}
		if _, err := operatorOf(t, l).Restore(t.Context(), RestoreConfig{Path: path}); err == nil ||
			!strings.Contains(err.Error(), "upgrade finalize") {
			t.Errorf("restore at level %d: %v", old, err)
		}
		finalizeUpgrade(t, l)
		for _, n := range l.Nodes() {
			if marked := n.store.Identity().GetLevel(); marked != ring.Level7 {
				t.Errorf("the store of %s has level %d, want 7", n.Name(), marked)
			}
		}
		if got := feature.ErasedRejections.FromStart(newest(l.Nodes())); got != (old >= ring.Level5) {
			t.Errorf("a cluster of level %d has had the features of level 5 from the start: %t", old, got)
		}
		if newest(l.Nodes()).GetUpgrade().GetFromStart() {
			t.Errorf("a cluster of level %d claims to have had level 7 from the start", old)
		}
		if _, err := operatorOf(t, l).Restore(t.Context(), RestoreConfig{Path: path}); err != nil {
			t.Errorf("restore after the upgrade from level %d: %v", old, err)
		}
	}
}
