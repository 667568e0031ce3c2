package members

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/gossip"
)

// clockWorld is a few machines with clocks; "self" is the node under test.
type clockWorld struct {
	// passed is the monotonic time of self.
	passed time.Duration
	// off is how far each clock is ahead of that time.
	off     map[string]time.Duration
	checked *CheckedClock
}

func newClockWorld(off map[string]time.Duration) *clockWorld {
	w := &clockWorld{off: off}
	w.checked = NewCheckedClock(func() int64 { return w.clock("self") }, func() int64 { return int64(w.passed) }, len(off))
	return w
}

func (w *clockWorld) clock(node string) int64 { return int64(w.passed + w.off[node]) }

// probe advances the time by one second, in which the given nodes answer a probe.
func (w *clockWorld) probe(others ...string) {
	w.passed += time.Second
	for _, id := range others {
		w.checked.Probed(id, w.clock(id))
	}
}

// want checks how far the node's time is ahead of the monotonic time.
func (w *clockWorld) want(t *testing.T, when string, ahead time.Duration, known bool) {
	t.Helper()
	now, is := w.checked.Now()
	if got := time.Duration(now) - w.passed; got != ahead || is != known {
		t.Errorf("%s: %v ahead, known: %v; want %v, %v", when, got, is, ahead, known)
	}
}

const (
	farOff = 10 * time.Minute
	// tolerated is the remaining error of a clock that a majority contradicts.
	tolerated = 500 * time.Millisecond
)

func TestClockThatOthersContradict(t *testing.T) {
	w := newClockWorld(map[string]time.Duration{"self": 0, "a": 0, "b": 0})
	w.want(t, "before any probe", 0, false)
	w.probe("a")
	w.want(t, "another clock agrees", 0, true)
	w.probe("b")
	w.off["self"] = farOff
	w.want(t, "as soon as its clock jumps ahead", tolerated, true)
	w.off["self"] = -farOff
	w.want(t, "as soon as its clock jumps back", -tolerated, true)
	w.off["self"] = 0
	w.want(t, "its clock is right again", 0, true)
	w.off["a"] = farOff
	w.probe("a", "b")
	w.want(t, "another clock is wrong", 0, true)
	w.off["a"] = 0
	w.probe("a", "b")
	w.probe("a", "b")
	failed := []gossip.Member{{NodeID: "self", Self: true}, {NodeID: "a", State: gossip.Alive}, {NodeID: "b", State: gossip.Failed}}
	w.checked.update(failed, 3)
	w.off["self"] = farOff
	w.want(t, "its clock jumps while a member is down", tolerated, true)
}

func TestClockThatIsWrongAtTheStart(t *testing.T) {
	w := newClockWorld(map[string]time.Duration{"self": farOff, "a": 0, "b": 0})
	w.want(t, "before any probe", farOff, false)
	w.probe("a")
	w.want(t, "one clock against another", tolerated, false)
	w.probe("b")
	w.want(t, "two against one", tolerated, true)
}

func TestClockThatNobodyAnswersFor(t *testing.T) {
	w := newClockWorld(map[string]time.Duration{"self": farOff, "a": 0, "b": 0})
	w.passed += unknownFor
	w.checked.update([]gossip.Member{{NodeID: "self", Self: true}}, 3)
	w.want(t, "nobody answered for ten seconds", farOff, true)
}

// Without a majority of clocks, one that is ahead does not win.
func TestClockWithoutAMajority(t *testing.T) {
	w := newClockWorld(map[string]time.Duration{"self": farOff})
	w.want(t, "alone", farOff, true)
	w = newClockWorld(map[string]time.Duration{"self": farOff, "a": 0})
	w.want(t, "one of two, before any probe", farOff, false)
	w.probe("a")
	w.want(t, "one of two", tolerated, true)
	w = newClockWorld(map[string]time.Duration{"self": farOff, "a": 0, "b": 0, "c": farOff})
	w.probe("a", "b", "c")
	w.want(t, "two against two", tolerated, true)
	w = newClockWorld(map[string]time.Duration{"self": farOff, "a": 0, "b": 0})
	w.passed += unknownFor
	w.probe("a")
	w.want(t, "one of three is down", tolerated, true)
}

func TestOneOfTwoClocksJumps(t *testing.T) {
	for _, by := range []time.Duration{farOff, -farOff} {
		for node, want := range map[string]time.Duration{"self": tolerated * (by / farOff), "a": 0} {
			w := newClockWorld(map[string]time.Duration{"self": 0, "a": 0})
			w.probe("a")
			w.off[node] = by
			for range 3 {
				w.want(t, "the clock of "+node+" jumped by "+by.String(), want, true)
				w.probe("a")
			}
			w.off = map[string]time.Duration{"self": by, "a": by}
			w.probe("a")
			w.probe("a")
			w.want(t, "the other clock followed", by, true)
		}
	}
}

// TestAllClocksMove lets the machine sleep, alone or with the others, and sets all clocks at
// once. The time follows with the next probes.
func TestAllClocksMove(t *testing.T) {
	for _, by := range []time.Duration{time.Hour, -time.Hour} {
		w := newClockWorld(map[string]time.Duration{"self": 0, "a": 0, "b": 0})
		w.probe("a", "b")
		w.off = map[string]time.Duration{"self": by, "a": by, "b": by}
		w.probe("a", "b")
		w.probe("a", "b")
		w.want(t, "all clocks moved by "+by.String(), by, true)
	}
	// The others do not come back from the sleep: nothing holds the clock.
	w := newClockWorld(map[string]time.Duration{"self": 0, "a": 0, "b": 0})
	w.probe("a", "b")
	w.off["self"] = time.Hour
	w.checked.update([]gossip.Member{
		{NodeID: "self", Self: true}, {NodeID: "a", State: gossip.Failed}, {NodeID: "b", State: gossip.Failed},
	}, 3)
	w.want(t, "it wakes up alone", time.Hour, true)
}
