package cluster

import (
	"context"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/slow"
)

// TestLevelNeverFalls downgrades a node before the upgrade is finalized. The node rejoins, and the
// cluster keeps its feature level.
func TestLevelNeverFalls(t *testing.T) {
	t.Parallel()
	cfg, first, old := movesConfig(t), uint32(ring.FirstLevel), uint32(0)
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
	slow.Test(t)
	t.Parallel()
	old, newer := uint32(0), uint32(ring.FirstLevel)
	first := movesConfig(t)
	first.Dir, first.Expect, first.Name, first.level = t.TempDir(), 3, "n1", &newer
	a := startNode(t, first)
	second := movesConfig(t)
	second.Dir, second.Expect, second.Name, second.Join, second.level = t.TempDir(), 3, "n2", []string{a.GossipAddr()}, &newer
	b := startNode(t, second)
	third := movesConfig(t)
	third.Dir, third.Expect, third.Name, third.Join, third.level = t.TempDir(), 3, "n3", []string{a.GossipAddr()}, &old
	c := startNode(t, third)
	for _, n := range []*Node{a, b, c} {
		await(t, n.Name()+" to be ready", n.Ready())
	}
	fourth := movesConfig(t)
	fourth.Name, fourth.Join, fourth.level = "n4", []string{a.GossipAddr()}, &newer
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
	t.Parallel()
	for _, n := range startLocal(t, 3, testConfig(t)).Nodes() {
		if got := n.engine.Table().GetLevel(); got != n.cfg.featureLevel() {
			t.Errorf("%s is ready at level %d, want %d", n.Name(), got, n.cfg.featureLevel())
		}
	}
}
