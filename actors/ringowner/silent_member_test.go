package ringowner

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

func TestSilentMemberDelaysOnlyUnsafeMoves(t *testing.T) {
	c := newCluster(t, 1, ring.NewTable("cluster", nodes("a", "b", "c", "d", "e"), 32, 3), func(cfg *Config) {
		cfg.Limits.JoinStable = 5 * time.Second
	})
	c.seconds(3)
	c.nodes["e"].down = true
	c.join("f")
	for range 120 {
		c.seconds(1)
		for _, a := range c.ring.table().GetAssignments() {
			if slices.Contains(nodesOf(a.GetTarget()), "e") {
				t.Fatalf("partition %d gives up a working replica and keeps the silent one: %v", a.GetPartition(), a)
			}
		}
	}
	if n := replicasOn(c.ring.table(), "f"); n < 8 {
		t.Errorf("f has %d replicas, want at least half of its share of 16", n)
	}
	view := c.ask()
	if len(view.GetMoves()) == 0 || !strings.HasPrefix(view.GetWaits(), "name-e has not reported") {
		t.Errorf("%d moves wait for %q, want some that wait for e", len(view.GetMoves()), view.GetWaits())
	}
	for _, m := range view.GetMoves() {
		if m.GetStep() != "waiting for name-e to report" {
			t.Errorf("the move of partition %d is %q", m.GetPartition(), m.GetStep())
		}
	}
	c.nodes["e"].down = false
	c.settled(300)
}

// The owner decides nothing about a silent member right after its own suspension, but operators see the whole silence.
func TestSuspendedOwnerShowsTheWholeSilence(t *testing.T) {
	c := newCluster(t, 1, ring.NewTable("cluster", nodes("a", "b", "c", "d", "e"), 32, 3), func(cfg *Config) {
		cfg.Limits.JoinStable = 5 * time.Second
	})
	c.seconds(3)
	c.nodes["e"].down = true
	stopped := c.now
	c.join("f")
	c.seconds(120)
	c.now += int64(10 * time.Second)
	c.seconds(1)
	waits := c.ask().GetWaits()
	got, err := time.ParseDuration(strings.TrimPrefix(waits, "name-e has not reported for "))
	if want := time.Duration(c.now - stopped); err != nil || (got-want).Abs() > 2*time.Second {
		t.Errorf("moves wait because %q, want a silence of %v", waits, want)
	}
}

func TestUnsafeMoves(t *testing.T) {
	for _, test := range []struct{ from, to, silent, want string }{
		{"abc", "abx", "d", ""},
		{"abc", "abx", "c", ""},
		{"abc", "abx", "b", "b"},
		{"abc", "axy", "bc", "b"},
		{"a", "x", "a", "a"},
		{"abcde", "abcdx", "a", ""},
		{"abcde", "abcdx", "ab", "a"},
	} {
		e := &env{cfg: Config{Limits: Limits{}.withDefaults()}, now: int64(time.Hour)}
		p := newParts(e, nil).planner
		p.cluster.setTable(ring.NewTable("cluster", nodes(strings.Split(test.from, "")...), 1, uint32(len(test.from))))
		for _, m := range nodes(strings.Split("abcdexy", "")...) {
			if !strings.Contains(test.silent, m.GetNodeId()) {
				p.cluster.addReport(&messages.NodeReport{Member: m})
			}
		}
		got := p.waitsFor(step{group: 1, nodes: strings.Split(test.to, "")})
		if (got == "") != (test.want == "") || !strings.Contains(test.silent, got) {
			t.Errorf("%+v: the move waits for %q", test, got)
		}
	}
}

func TestGroupsSplitWithoutAMemberThatIsAway(t *testing.T) {
	for silent, want := range map[string]int{"c": 1, "bc": 0} {
		c := newSizedCluster(256, each(20*mebibyte))
		c.silent = silent
		if got := c.seconds(70); got != want {
			t.Errorf("%d splits while %s is silent, want %d", got, silent, want)
		}
	}
}

func TestMovesStopWaitingForASplitThatIsPrevented(t *testing.T) {
	c := newSizedCluster(256, each(0))
	c.cluster.table.Members = nodes("a", "b", "c", "d")
	c.lagging = true
	c.seconds(20)
	if waits := c.movesBlocked(); !strings.Contains(waits, "split first, but a replica on") {
		t.Errorf("moves wait for %q, want the split and its obstacle", waits)
	}
	if splits := c.seconds(30); splits > 0 || c.movesBlocked() != "" {
		t.Errorf("%d splits, and moves wait for %q", splits, c.movesBlocked())
	}
}

func TestOwnerSaysWhyANodeWaits(t *testing.T) {
	c := newCluster(t, 1, ring.NewTable("cluster", nodes("a", "b", "c"), 16, 3), nil)
	want := func(registered bool, reason string) {
		t.Helper()
		list := c.ask().GetJoining()
		if len(list) != 1 || list[0].GetRegistered() != registered || !strings.Contains(list[0].GetReason(), reason) {
			t.Fatalf("the joining nodes are %v, want one that waits for %q", list, reason)
		}
	}
	c.seconds(5)
	c.join("d")
	c.nodes["d"].member.Name = "name-b"
	c.emit(c.reportOf("d"))
	want(false, "has not registered it yet")
	c.seconds(2)
	want(false, `cannot use the name "name-b"`)
	c.nodes["d"].member.Name = "d"
	c.seconds(2)
	want(true, "must first run for --join-stable")
	c.nodes["d"].down = true
	c.seconds(5)
	c.nodes["d"].down = false
	c.seconds(1)
	want(true, "prolonged")
	if n := c.ask().GetJoining()[0]; n.GetWaitedMs() < 9000 || n.GetNormalMs() != 70_000 {
		t.Errorf("%v: want a wait of at least 9 s, of normally at most 70", n)
	}
	c.settled(300)
	if list := c.ask().GetJoining(); len(list) > 0 {
		t.Errorf("%v still wait", list)
	}
}
