package playground

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/labs"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/labcluster"
)

func play(t *testing.T, body string) *run {
	t.Helper()
	return playScript(t, scriptOf(t, body))
}

func playScript(t *testing.T, s Script) *run {
	t.Helper()
	r := start(s)
	defer r.stop(abandon)
	for r.head() < s.end && !r.over() {
		r.step()
	}
	if r.failure != "" {
		t.Fatalf("%s: %s", s.Link(), r.failure)
	}
	return r
}

// randomScript returns about 30 commands. Many follow each other at once, and many undo an earlier fault.
func randomScript(t *testing.T, lab, defect string, seed int) Script {
	t.Helper()
	undo := map[string]string{kill: restart, pause: resume, isolate: heal}
	verbs := []string{kill, kill, restart, pause, pause, resume, isolate, isolate, heal, add, call, call, call}
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	s := scriptOf(t, fmt.Sprintf("%s/%d/%s//0/", lab, seed, defect))
	var remedies []string
	for range 30 {
		verb := verbs[random.IntN(len(verbs))]
		node := nodeName(random.IntN(4))
		action := verb
		switch {
		case random.IntN(4) < len(remedies):
			i := random.IntN(len(remedies))
			action = remedies[i]
			remedies = slices.Delete(remedies, i, i+1)
		case verb != add && verb != call:
			action += "." + node
			if undo[verb] != "" {
				remedies = append(remedies, undo[verb]+"."+node)
			}
		}
		if next, err := s.with(s.end+random.IntN(2)*random.IntN(25), action); err == nil { // the node may not exist
			s = next
		}
	}
	s.end += 30
	return s
}

func TestStoryMatchesTheState(t *testing.T) {
	testkit.Slow(t)
	runs := 12
	if os.Getenv("LONG") != "" {
		runs = 300
	}
	for seed := 1; seed <= runs; seed++ {
		lab, defect := "failover", ""
		if seed%2 == 0 {
			lab = labs.Names()[seed/2%len(labs.Names())]
		}
		if seed%3 == 0 {
			defect = challenges[1+seed/3%2].defect
		}
		checkStory(t, playScript(t, randomScript(t, lab, defect, seed)))
	}
}

// checkStory holds each sentence, banner and hop of a run against the frames. A sentence without a rule fails.
func checkStory(t *testing.T, r *run) {
	t.Helper()
	for _, s := range r.sentences {
		if !(story{r, s.Tick}).supports(s.Text) {
			t.Errorf("%s: no frame supports: %s", r.script.Link(), s)
		}
	}
	for tick := 1; tick <= r.head(); tick++ {
		s := story{r, tick}
		if wrong := s.wrongOutage() + s.wrongHop(); wrong != "" {
			t.Errorf("%s: at tick %d, %s", r.script.Link(), tick, wrong)
			return
		}
	}
}

// story is a run, seen from one tick.
type story struct {
	*run
	tick int
}

func (s story) now() *frame { return &s.frames[s.tick] }

func (s story) before() *frame { return &s.frames[max(0, s.tick-1)] }

// lately reports whether one of the newest frames matches.
func (s story) lately(ticks int, matches func(*frame) bool) bool {
	return slices.ContainsFunc(s.frames[max(0, s.tick-ticks):s.tick+1], func(f frame) bool { return matches(&f) })
}

func (f *frame) node(name string) node {
	if i := slices.IndexFunc(f.Nodes, func(n node) bool { return n.Name == name }); i >= 0 {
		return f.Nodes[i]
	}
	return node{}
}

func (n node) works() bool { return n.Running && !n.Paused }

func (n node) connected() bool { return n.works() && !n.Isolated }

var (
	nodeInText       = regexp.MustCompile(`\bn\d\b`)
	partitionsInText = regexp.MustCompile(`(\d+) partitions|partitions? (\d+(?:(?:, | and )\d+)*)`)
)

// holdsFor reports whether the partitions that a text names or counts all match.
func (s story) holdsFor(text string, matches func(id uint64) bool) bool {
	matching := s.now().where(func(p labcluster.Partition) bool { return matches(p.ID) })
	m := partitionsInText.FindStringSubmatch(text)
	if m == nil || m[1] != "" {
		return m == nil || len(matching) >= number(m[1])
	}
	return !slices.ContainsFunc(regexp.MustCompile(`\d+`).FindAllString(m[2], -1), func(id string) bool {
		return !slices.Contains(matching, uint64(number(id)))
	})
}

func (s story) supports(text string) bool {
	name := nodeInText.FindString(text)
	now := s.now()
	before := s.before()
	is := now.node(name)
	was := before.node(name)
	has := func(part string) bool { return strings.Contains(text, part) }
	led := s.holdsFor(text, func(id uint64) bool { return slices.Contains(was.Masters, id) && !slices.Contains(was.Replaced, id) })
	// A node that gives up its data stops and starts by itself, perhaps in the tick of a command.
	stopped := is.id != was.id
	started := !was.Running && has("no power") && s.lately(s.tick, func(f *frame) bool { return f.node(name).id != is.id })
	faultsAreTold := stopped || (started && is.Running) || (has("no power") == !is.Running &&
		has("still frozen") == is.Paused && (!is.works() || has("still cut off") == is.Isolated))
	lost := func(id uint64) bool {
		return lacksMajority(now.Partitions[id]) && !lacksMajority(before.Partitions[id])
	}
	back := func(id uint64) bool {
		return !lacksMajority(now.Partitions[id]) && lacksMajority(before.Partitions[id])
	}
	switch {
	case s.tick == 0:
		return true
	case has("loses power"):
		return was.Running && !is.Running && led
	case has("starts from its disk"):
		return !was.Running && faultsAreTold
	case has("freezes"):
		return is.Paused && led
	case has("wakes up"):
		return was.Paused && faultsAreTold && s.holdsFor(text, func(id uint64) bool { return slices.Contains(was.Replaced, id) })
	case has("clients still reach it"):
		return was.works() && is.Isolated && led
	case has("are cut"):
		return is.Isolated && !is.works() && faultsAreTold
	case has("are restored"):
		return was.Isolated && !is.Isolated && faultsAreTold
	case has("looks for the cluster"):
		return was.Name == "" && is.Running
	case has("has caught up"):
		return is.connected() && s.lately(s.tick, func(f *frame) bool { return !f.node(name).connected() })
	case has("stops itself"):
		return stopped && s.script.Defect == ackBeforeFsync
	case has("empty disk"):
		return is.Running && (stopped || !was.Running)
	case has("has removed"):
		return s.lately(20, func(f *frame) bool { return !f.node(name).connected() }) && !slices.ContainsFunc(now.Partitions, holds(name))
	case has("was removed"):
		return stopped && was.removed
	case has("No majority is left"), has("is out of reach"):
		return s.holdsFor(text, lost)
	case has("is back"):
		return s.holdsFor(text, back)
	case has("Elections restore"):
		return s.holdsFor(text, func(id uint64) bool { return !lacksMaster(now.Partitions[id]) && s.lostItsMaster(id) })
	case has("has handed"):
		return s.holdsFor(text, s.changedItsMaster)
	case has("has moved replicas"):
		return s.holdsFor(text, func(id uint64) bool {
			return s.lately(quietTicks+1, func(f *frame) bool { return len(f.Partitions[id].Target) > 0 })
		})
	case has("ring owner now runs"):
		return now.Partitions[0].Master == name && s.ownerBefore() != name
	case has("Your call is acknowledged"), has("gives up"):
		return now.Call.Done && (!before.Call.Done || before.Call.Tick != now.Call.Tick)
	case has("writes are lost"), has("contradicted"):
		return now.Writes.Lost > 0
	case has("charged twice"):
		return now.Writes.Twice > before.Writes.Twice
	case has("for another try"):
		return now.works() && now.Writes.Lost == 0 && len(now.names(isEmptied)) == 0
	case has("completes the challenge"):
		return now.Verdict != ""
	case has("can't recover"):
		return now.Last && s.holdsFor(text, func(id uint64) bool { return lacksMaster(now.Partitions[id]) })
	}
	return false
}

func holds(name string) func(labcluster.Partition) bool {
	return func(p labcluster.Partition) bool {
		return slices.ContainsFunc(p.Replicas, func(r labcluster.Replica) bool { return r.Node == name })
	}
}

// lostItsMaster reports whether no node has been master of a partition in all the newest frames, or its term can't have lasted.
func (s story) lostItsMaster(id uint64) bool {
	master := s.now().Partitions[id].Master
	deposed := s.lately(quietTicks+2, func(f *frame) bool { return !slices.Contains(f.node(master).Masters, id) })
	// A master that wakes up can lose its role and win it again between two frames.
	return deposed || s.lately(quietTicks+2, func(f *frame) bool { return f.node(master).Paused })
}

func (s story) changedItsMaster(id uint64) bool {
	return s.lately(quietTicks+2, func(f *frame) bool { return f.Partitions[id].Master != s.now().Partitions[id].Master })
}

// ownerBefore returns the node of the last ring owner before this tick.
func (s story) ownerBefore() string {
	for _, f := range slices.Backward(s.frames[:s.tick]) {
		if owner := f.Partitions[0].Master; owner != "" {
			return owner
		}
	}
	return ""
}

// wrongOutage checks that the ring's "0 partitions work" is true, and that the banner names only commands that the page offers.
func (s story) wrongOutage() string {
	f := s.now()
	idle := !s.lately(3, func(f *frame) bool { return len(f.where(lacksMajority)) < len(f.Partitions)-1 })
	if idle && f.Writes.Stored > s.before().Writes.Stored {
		return "a write was stored although no partition has a majority"
	}
	if len(f.ruined) > 0 {
		return ""
	}
	remedies := regexp.MustCompile(`(restart|resume|heal) ((?:n\d|, n\d| and )+)`).FindAllStringSubmatch(f.Outage, -1)
	if (len(remedies) > 0) != (len(f.where(lacksMajority)) > 0) {
		return "the banner is " + strconv.Quote(f.Outage)
	}
	for _, m := range remedies {
		for _, name := range nodeInText.FindAllString(m[2], -1) {
			if n := f.node(name); !map[string]bool{restart: !n.Running, resume: n.Paused, heal: n.Isolated}[m[1]] {
				return "the banner is " + strconv.Quote(f.Outage)
			}
		}
	}
	return ""
}

// wrongHop checks the hops that are new or changed in this frame.
func (s story) wrongHop() string {
	c := s.now().Call
	old := s.before().Call
	charges := 0
	for i, h := range c.Hops {
		if strings.Contains(h.Text, "which charges the order") && !strings.Contains(h.Text, "discarded") {
			charges++
		}
		if old.Tick == c.Tick && i < len(old.Hops) && old.Hops[i].Text == h.Text {
			continue
		}
		repeated := i > 0 && slices.Equal(h.From, c.Hops[i-1].From) && slices.Equal(h.To, c.Hops[i-1].To) && h.Text == c.Hops[i-1].Text
		if charges > 1 || repeated || !s.possible(h) {
			return fmt.Sprintf("hop %d is wrong in %q", i, c.Hops)
		}
	}
	if last := len(c.Hops) - 1; c.Done && len(c.Hops[last].From) > 0 {
		if charges != 1 || !slices.ContainsFunc(c.Hops, func(h hop) bool { return slices.Equal(h.To, c.Hops[last].From) && isAnswer(h) }) {
			return fmt.Sprintf("the acknowledgment comes from nowhere in %q", c.Hops)
		}
	}
	return ""
}

func isAnswer(h hop) bool { return len(h.From) > 0 && strings.Contains(h.From[0], "/master/") }

// possible reports whether the replicas of a hop could do what it says. A message may wait in a frozen node since the call began.
func (s story) possible(h hop) bool {
	for _, to := range h.To {
		name, role, _ := strings.Cut(to, "/")
		if !strings.Contains(role, "/") {
			continue
		}
		acts := s.lately(1, func(f *frame) bool { return f.node(name).works() })
		met := !slices.ContainsFunc(h.From, func(from string) bool {
			sender, _, _ := strings.Cut(from, "/")
			return sender != name && !s.lately(s.tick-s.now().Call.Tick+1, func(f *frame) bool {
				a := f.node(sender)
				b := f.node(name)
				return a.Running && b.Running && !a.Isolated && !b.Isolated
			})
		})
		if !acts || !met {
			return false
		}
	}
	return true
}

// What visitors have tried. Each run's story and newest call have the texts of want in this order, and nothing that matches never.
func TestStories(t *testing.T) {
	const rerun = "n3 runs the handler|no majority|wins an election|result of n3 is not in the master's log|committed|acknowledgment"
	for name, c := range map[string]struct{ body, want, never string }{
		"the master dies with the only copy of a call": {
			"13.kill.n1,14.kill.n2,15.call,37.kill.n3,50.restart.n1,59.restart.n2/99/", rerun, `n3/master/1\] \[n./slave`,
		},
		"the master is cut off with the only copy of a call": {
			"10.isolate.n1,11.isolate.n2,12.isolate.n3,13.call,50.heal.n1,51.heal.n2/99/", rerun, `n3/master/1\] \[n./slave`,
		},
		"short faults": {
			"5.pause.n1,6.resume.n1,15.isolate.n1,18.heal.n1/40/", "freezes|wakes up|cut off|restored", "Elections|ring owner",
		},
		"a dead node's links": {
			"5.kill.n2,6.isolate.n2,7.heal.n2/10/", "cut, and it still has no power|restored, and it still has no power",
			"reach it|caught up",
		},
		"a long outage": {
			"10.kill.n1,15.kill.n2,30.call,290.restart.n1/330/",
			"no majority|again and again|runs the handler|to its slaves|committed|answer the coordinator|acknowledgment",
			`(?s)(tries again.*){4}`,
		},
		"a frozen coordinator": {
			"10.kill.n1,15.kill.n2,30.call,35.pause.n3,40.restart.n1,41.restart.n2/100/", "tries again|acknowledgment", "gives up",
		},
		"a node returns after its removal": {
			"5.add,10.kill.n1,300.restart.n1/460/", "has removed n1|n1 learns that it was removed|empty disk", "defect",
		},
		"a call before the election": {"10.kill.n3,11.call/40/", "waits for an election|wins an election|acknowledgment", "discarded"},
		"a node returns": {
			"10.kill.n3,30.restart.n3/70/", "Elections restore|n3 has caught up|has handed", `(?s)caught up.*Elections`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := play(t, "failover/1//"+c.body)
			got := fmt.Sprintln(r.sentences, r.frames[r.head()].Call.Hops)
			want := "(?s)" + strings.ReplaceAll(c.want, "|", ".*")
			if !regexp.MustCompile(want).MatchString(got) || regexp.MustCompile(c.never).MatchString(got) {
				t.Errorf("got %swant %s, and never %s", got, want, c.never)
			}
			checkStory(t, r)
		})
	}
}

func TestReplacedMasterIsMarked(t *testing.T) {
	r := play(t, "failover/1//5.pause.n1/30/")
	if n := r.frames[6].Nodes[0]; len(n.Masters) == 0 || len(n.Replaced) > 0 {
		t.Errorf("before the elections: %+v", n)
	}
	if n := r.frames[30].Nodes[0]; len(n.Masters) == 0 || !slices.Equal(n.Replaced, n.Masters) {
		t.Errorf("after the elections: %+v", n)
	}
}
