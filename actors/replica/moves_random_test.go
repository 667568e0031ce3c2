package replica

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// drawn is where random moves come from.
type drawn interface {
	number(name string, least, most int) int
}

type rapidly struct{ t *rapid.T }

func (d rapidly) number(name string, least, most int) int {
	return rapid.IntRange(least, most).Draw(d.t, name)
}

type seeded struct{ *rand.Rand }

func (d seeded) number(_ string, least, most int) int { return least + d.IntN(most-least+1) }

// TestRandomMoves draws tables, deaths and restarts, and looks at what must hold: one
// master in a term, what was acknowledged is there once, and at rest the group is
// where the table wants it and nobody else has a row of it.
func TestRandomMoves(t *testing.T) {
	testkit.Slow(t)
	rapid.Check(t, func(rt *rapid.T) { randomMoves(rt, rapidly{rt}, "") })
}

func randomMoves(t rapid.TB, d drawn, defect string) {
	nodes := d.number("nodes", 3, 6)
	g := newGroup(t, nodes, d.number("voters", 1, min(4, nodes)), Limits{
		FlushTicks: uint64(d.number("flush", 1, 20)), LogBytes: 2000, LogBytesMax: 4000,
		SnapshotChunkBytes: d.number("chunk", 200, 2000), CheckTicks: 5, PromoteLag: 2,
	})
	g.defect, g.revive = defect, true
	seedRaft(uint64(d.number("elections", 0, 1000)))
	g.add("k0")
	for range d.number("deeds", 3, 25) {
		node := g.order[d.number("node", 0, nodes-1)]
		switch d.number("deed", 0, 10) {
		case 0, 1:
			g.randomMove(d)
		case 2:
			g.callOff()
		case 3:
			if g.nodes[node].up {
				g.kill(node)
			}
		case 4:
			nth := d.number("point", 1, 200)
			g.crash = func(id, _ string) bool {
				if id == node {
					nth--
				}
				return id == node && nth == 0
			}
		case 5:
			g.startAll()
		case 6:
			g.restart(d)
		case 7:
			for range d.number("adds", 1, 20) {
				g.add(fmt.Sprintf("k%d", d.number("key", 0, 9)))
			}
		case 8:
			g.ticks(d.number("ticks", 1, 30))
		case 9:
			g.cut(node, g.order[d.number("from", 0, nodes-1)], d.number("told", 0, 1) == 1)
		case 10:
			g.heal()
		}
		g.check()
	}
	g.crash = nil
	g.heal()
	g.startAll()
	g.arrived()
	g.verify()
}

func (g *testGroup) randomMove(d drawn) {
	nodes := slices.Clone(g.order)
	rand.New(rand.NewPCG(uint64(d.number("where", 0, 1000)), 0)).Shuffle(len(nodes), func(i, j int) {
		nodes[i], nodes[j] = nodes[j], nodes[i]
	})
	if to := nodes[:d.number("copies", 1, min(4, len(nodes)))]; g.master() != nil {
		g.move(to...)
	}
}

// restart kills some nodes at the same time and starts them again.
func (g *testGroup) restart(d drawn) {
	which := d.number("which", 1, 1<<len(g.order)-1)
	for _, kill := range []bool{true, false} {
		for i, id := range g.order {
			if which&(1<<i) == 0 || g.nodes[id].up != kill {
				continue
			}
			if kill {
				g.kill(id)
			} else {
				g.start(id)
			}
		}
	}
}

func (g *testGroup) startAll() {
	for _, id := range g.order {
		if !g.nodes[id].up {
			g.start(id)
		}
	}
}

// failing is a test that only remembers that it failed.
type failing struct {
	rapid.TB
	why string
}

type failed struct{}

func (*failing) Helper() {}
func (f *failing) Fatalf(format string, args ...any) {
	f.why = fmt.Sprintf(format, args...)
	panic(failed{})
}
func (f *failing) Errorf(format string, args ...any) { f.Fatalf(format, args...) }
func (f *failing) Error(args ...any)                 { f.Fatalf("%s", fmt.Sprint(args...)) }
func (f *failing) Fatal(args ...any)                 { f.Fatalf("%s", fmt.Sprint(args...)) }

// catch runs a test and returns why it failed, or an empty string.
func (f *failing) catch(test func()) (why string) {
	defer func() {
		if p := recover(); p != nil {
			if _, ours := p.(failed); !ours {
				panic(p)
			}
			why = f.why
		}
	}()
	test()
	return ""
}

func failsWith(defect string, seed uint64) string {
	f := &failing{}
	return f.catch(func() { randomMoves(f, seeded{rand.New(rand.NewPCG(seed, 1))}, defect) })
}

// TestMovesCatchDefects plants each defect: random moves must find it.
func TestMovesCatchDefects(t *testing.T) {
	testkit.Slow(t)
	for _, defect := range []string{"single-step-change", "promote-early", "remove-unasked", "conf-not-in-batch"} {
		t.Run(defect, func(t *testing.T) {
			for seed := range uint64(300) {
				if why := failsWith(defect, seed); why != "" {
					t.Logf("seed %d: %s", seed, why)
					return
				}
			}
			t.Errorf("300 drawn moves did not notice %s", defect)
		})
	}
}
