package playground

import (
	"fmt"
	"regexp"
	"slices"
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

// solution returns what "Watch the solution" plays for the challenge of a link.
func solution(t *testing.T, body string) Script {
	t.Helper()
	p := openPage(t, body)
	defer p.session.Close()
	a := p.ask(request{Link: p.Link, Solve: true})
	s, err := ParseLink(a.Link, release)
	if err != nil || a.Frame.Tick != 0 {
		t.Fatalf("%s: got %+v and %v", body, a, err)
	}
	return s
}

// Each solution wins its challenge. It does no harm without the defect, and the defect does none without it.
func TestSolutions(t *testing.T) {
	for _, c := range challenges {
		t.Run(c.Title, func(t *testing.T) {
			s := solution(t, "failover/1/"+c.defect+"//0/")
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

func TestSolutionsStayOnTheirCluster(t *testing.T) {
	testkit.Slow(t)
	for i, lab := range []string{"split", "hashing", "linearizability"} {
		for _, c := range challenges {
			s := solution(t, fmt.Sprintf("%s/%d/%s/3.add/9/", lab, i+5, c.defect))
			if r := replay(t, s); s.Lab != lab || s.Seed != uint64(i+5) || s.Defect != c.defect || r.last.Verdict == "" || r.Differs {
				t.Errorf("%s of %s: %s:\n%s", c.Title, lab, s.Link(), r)
			}
		}
	}
}

// With this seed, the disks keep everything in the first power cut.
func TestLuckyDisksGetAnotherTry(t *testing.T) {
	r := playScript(t, solution(t, "supervision/9/ack-before-fsync//0/"))
	told := slices.ContainsFunc(r.sentences, func(s sentence) bool { return strings.Contains(s.Text, "for another try") })
	if again := len(r.script.commands) > 6; told != again || r.frames[r.head()].Verdict == "" {
		t.Errorf("%s: %v", r.script.Link(), r.sentences)
	}
	checkStory(t, r)
}

func TestOneCopyHasNoSlavesOrMajorities(t *testing.T) {
	p := openPage(t, "hashing/1//0.kill.n1,1.call,10.restart.n1/50/")
	p.seek(5)
	texts := []string{p.Challenges[0].Hint, p.Frame.Outage}
	p.seek(50)
	texts = append(texts, p.Frame.Verdict)
	for _, s := range p.Sentences {
		texts = append(texts, s.Text)
	}
	for _, text := range texts {
		if text == "" || regexp.MustCompile(`slave|majority|[eE]lection|several|missed`).MatchString(text) {
			t.Errorf("got %q", text)
		}
	}
}

func TestOutageThatNoCallNoticesWinsNothing(t *testing.T) {
	if f := play(t, "failover/1//5.pause.n1,5.pause.n2,6.resume.n1,6.resume.n2/20/").frames[20]; f.Verdict != "" {
		t.Errorf("got %q", f.Verdict)
	}
}

// Whatever a visitor has tried before, following the hint ends with a lost write, or with the advice to start again.
func TestSecondChallengeHasNoSilentDeadEnd(t *testing.T) {
	const blackout = "204.kill.n1,211.kill.n2,222.kill.n3,246.restart.n1,261.restart.n2,268.restart.n3"
	for _, before := range []string{"", "39.kill.n1,74.restart.n1,", "39.kill.n1,74.restart.n1,119.kill.n3,154.restart.n3,"} {
		r := play(t, "failover/1/ack-before-fsync/"+before+blackout+"/400/")
		f := r.frames[r.head()]
		if (f.Verdict == "") == (f.FreshStart == "") || r.frames[30].FreshStart != "" {
			t.Errorf("after %q: verdict %q, advice %q", before, f.Verdict, f.FreshStart)
		}
		if hangs := f.Verdict == "" && f.Waiting > 0; hangs && (!f.Last || !strings.Contains(f.Outage, "Start again")) {
			t.Errorf("after %q, %d clients wait, and the page says %q", before, f.Waiting, f.Outage)
		}
		checkStory(t, r)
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
	for i, lab := range labs.Names() {
		s := randomScript(t, lab, "", i+1)
		if r := replay(t, s); len(r.Violated) > 0 || !strings.Contains(r.String(), " 0 lost, 0 charged twice") || len(s.commands) < 15 {
			t.Errorf("%s:\n%s", s.Link(), r)
		}
	}
}
