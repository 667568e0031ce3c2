package playground

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/labs"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func replay(t *testing.T, s Script) *Report {
	t.Helper()
	r, err := Replay(t.Context(), s)
	if err != nil {
		t.Fatalf("%s: %v", s.Link(), err)
	}
	return r
}

// Each solution wins its challenge. It does no harm without the defect, and the defect does none without it.
func TestSolutions(t *testing.T) {
	for _, c := range challengesFor(Script{Release: release, Lab: "failover", Seed: 1}) {
		t.Run(c.Title, func(t *testing.T) {
			s, err := ParseLink(c.Solution, release)
			if err != nil {
				t.Fatal(err)
			}
			r := replay(t, s)
			w := r.last.Writes
			harmed := (w.Lost > 0) == (c.defect == ackBeforeFsync) && (w.Twice > 0) == (c.defect == noDedup)
			adds := w.Acknowledged > 0 && w.Stored >= w.Acknowledged-w.Lost+w.Twice
			if r.last.Verdict == "" || !harmed || !adds || (len(r.Violated) > 0) != (c.defect != "") {
				t.Errorf("verdict %q after\n%s", r.last.Verdict, r)
			}
			if c.defect == "" {
				return
			}
			idle, sound := s, s
			idle.commands, sound.Defect = nil, ""
			for _, s := range []Script{idle, sound} {
				if r := replay(t, s); r.last.Writes.Lost+r.last.Writes.Twice+len(r.Violated) > 0 {
					t.Errorf("%s:\n%s", s.Link(), r)
				}
			}
		})
	}
}

func TestNothingHappensWithoutCommands(t *testing.T) {
	p := openPage(t, "failover/1///0/")
	p.seek(100)
	if f := p.Frame; f.Verdict != "" || f.Waiting > 0 || p.Sentences[len(p.Sentences)-1].Tick > 0 {
		t.Errorf("%+v, %v", f, p.Sentences)
	}
}

func TestRandomCommandsViolateNothing(t *testing.T) {
	testkit.Slow(t)
	verbs := []string{kill, restart, restart, pause, resume, isolate, heal, add, call}
	for i, lab := range labs.Names() {
		random := rand.New(rand.NewPCG(uint64(i), 0))
		s := scriptOf(t, fmt.Sprintf("%s/%d///0/", lab, i+1))
		for range 30 {
			action := verbs[random.IntN(len(verbs))]
			if action != add && action != call {
				action += "." + nodeName(random.IntN(4))
			}
			if next, err := s.with(s.end+random.IntN(20), action); err == nil { // the node may not exist
				s = next
			}
		}
		if r := replay(t, s); len(r.Violated) > 0 || !strings.Contains(r.String(), " 0 lost, 0 charged twice") || len(s.commands) < 15 {
			t.Errorf("%s:\n%s", s.Link(), r)
		}
	}
}
