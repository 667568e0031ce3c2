package actorstest_test

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// releasedRun describes a run in the files runs.txt of testdata. Its step "a" has ended.
type releasedRun struct {
	// stored is its status, with the reason or the first step that it waits for.
	stored string
	// end is its result or its status, with the effects from the upgrade on. finalEnd replaces it at feature level 4.
	end, finalEnd string
}

var releasedRuns = map[string]releasedRun{
	"task":           {stored: "running b", end: "b! [b]"},
	"call":           {stored: "running b", end: "b! [b]"},
	"child":          {stored: "running b", end: "yes []"},
	"sleep":          {stored: "running nap", end: "b! [b]"},
	"signal":         {stored: "running answer", end: "yes []"},
	"undecided race": {stored: "running answer", end: "winner 1! [winner 1]"},
	"decided race":   {stored: "running winner 0", end: "winner 0! [winner 0]"},
	"lost race":      {stored: "running slow", end: "b! [slow b]", finalEnd: "b! [slow b undo slow]"},
	"long":           {stored: "running nap 35", end: "b! [b]"},
	"mismatch":       {stored: "parked mismatch", end: "b! [b]"},
	"panic":          {stored: "parked panic", end: "b! [b]"},
	"too large":      {stored: "parked too_large", end: "parked []", finalEnd: "b! [b]"},
	"overdue":        {stored: "parked panic", end: "timed_out [undo a]"},
	"failed":         {stored: "compensating undo b, which has failed", end: "failed [undo b undo a]"},
	"canceled":       {stored: "compensating undo b", end: "canceled [undo b undo a]"},
}

// The runs that a release has left open finish before the upgrade is finalized, and afterwards. Only a run that needs
// higher limits waits until the upgrade is finalized.
func TestReleasedRunsFinish(t *testing.T) {
	for _, release := range []struct {
		version string
		level   uint32
		runs    int
	}{
		{"0.3.0", 3, len(releasedRuns)},
		// Later releases don't park the runs "too large" and "overdue".
		{"0.4.0", 4, len(releasedRuns) - 2},
		{"0.5.0", 5, len(releasedRuns) - 2},
	} {
		t.Run(release.version, func(t *testing.T) {
			file := release.version + "/runs.txt"
			eachReleased(t, file, release.runs, func(t *testing.T, id string, entry *messages.Entry, finalized bool) {
				finishReleasedRun(t, id, entry, levelOf(release.level, finalized))
			})
		})
	}
}

func TestReleasedMapsFinish(t *testing.T) {
	t.Run("0.4.0", func(t *testing.T) { finishReleasedMaps(t, "0.4.0/maps.txt", 4) })
	t.Run("0.5.0", func(t *testing.T) { finishReleasedMaps(t, "0.5.0/maps.txt", 5) })
}

func finishReleasedMaps(t *testing.T, file string, level uint32) {
	want := map[string]string{"sent": "edcba, paid edcba", "running": "edcba, paid cba", "stopping": ", paid -", "done": "edcba, paid "}
	eachReleased(t, file, len(want), func(t *testing.T, id string, entry *messages.Entry, finalized bool) {
		p := &payrolls{people: "edcba"}
		w := actorstest.New(t, p.behavior())
		w.Load(entry, func() uint32 { return levelOf(level, finalized) })
		w.Settle()
		if id == "running" { // the map has got its digest with its next item
			p.people = "abcde"
			w.Restart()
			w.RunTask(w.Tasks()[0])
			w.Settle()
			if info, err := payroll.Status(t.Context(), w, id); info.GetParked().GetCode() != "mismatch" {
				t.Fatalf("with sorted items, the run is %v (%v)", info, err)
			}
			p.people = "edcba"
		}
		result, err := payroll.Wait(t.Context(), w, id)
		if got := result.GetValue() + ", paid " + p.paid; got != want[id] {
			t.Errorf("got %q (%v), want %q", got, err, want[id])
		}
	})
}

// eachReleased tests each run of a file before the upgrade is finalized, and afterwards.
func eachReleased(t *testing.T, file string, runs int, test func(t *testing.T, id string, entry *messages.Entry, finalized bool)) {
	t.Helper()
	data, err := os.ReadFile("testdata/" + file)
	if n := strings.Count(string(data), "\n"); err != nil || n != runs {
		t.Fatalf("read %d of %d runs: %v", n, runs, err)
	}
	for line := range strings.Lines(string(data)) {
		id, encoded, _ := strings.Cut(line, "\t")
		for _, finalized := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/finalized=%t", id, finalized), func(t *testing.T) {
				entry := &messages.Entry{}
				if err := protojson.Unmarshal([]byte(encoded), entry); err != nil {
					t.Fatal(err)
				}
				test(t, id, entry, finalized)
			})
		}
	}
}

func levelOf(released uint32, finalized bool) uint32 {
	if finalized {
		return ring.Level6
	}
	return released
}

func finishReleasedRun(t *testing.T, id string, entry *messages.Entry, level uint32) {
	t.Helper()
	p, want := &errands{}, releasedRuns[id]
	w := actorstest.New(t, p.behaviors()...)
	w.Load(entry, func() uint32 { return level })
	status := func() *runpb.Info {
		info, err := errand.Status(t.Context(), w, id)
		if err != nil {
			t.Fatal(err)
		}
		return info
	}
	if got := storedText(status()); got != want.stored {
		t.Fatalf("the stored run is %q, want %q", got, want.stored)
	}
	_, _ = errandAnswer.Call(t.Context(), w, "signal", wrapperspb.String("yes")) // most Worlds have no such run
	wantEnd := func(want string) {
		t.Helper()
		for hours := 0; hours < 25 && !status().GetEnded(); hours++ {
			w.Advance(time.Hour)
			w.Settle()
			w.RunTasks()
		}
		result, _ := errand.Result(status())
		if got := fmt.Sprint(cmp.Or(result.GetValue(), status().GetStatus()), " ", p.effects); got != want {
			t.Fatalf("got the end and effects %q, want %q", got, want)
		}
	}
	if level < ring.Level4 {
		wantEnd(want.end)
		if actorstest.State[*runpb.Run](w, actors.ActorID{Kind: errand.Kind(), Key: id}).GetLevel4() {
			t.Fatal("the run uses feature level 4 before the upgrade is finalized")
		}
		if status().GetEnded() {
			return
		}
		level = levelOf(level, true)
	}
	wantEnd(cmp.Or(want.finalEnd, want.end))
}

func storedText(info *runpb.Info) string {
	if p := info.GetParked(); p != nil {
		return "parked " + p.GetCode()
	}
	step := info.GetWaiting()[0]
	if step.GetFailure() != nil {
		return fmt.Sprintf("%s %s, which has failed", info.GetStatus(), step.GetName())
	}
	return info.GetStatus() + " " + step.GetName()
}
