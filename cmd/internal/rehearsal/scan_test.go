package rehearsal

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Actors have every combination of rows, and keys and kinds that start with those of others.
func TestScanGivesEachActorItsRows(t *testing.T) {
	f := newFixture(t, 2)
	want := map[actors.ActorID]string{}
	for i := 1; i < 1600; i++ {
		id := actors.ActorID{Kind: []string{"a", "a-b", "b"}[i%3], Key: fmt.Sprint(i * 7919 % 1601)}
		has := ""
		if i&1 != 0 {
			f.putState(id, 1, []byte(id.Key))
			has += " state " + id.Key
		}
		if i&2 != 0 {
			f.put(id, rows.BucketKey(0, id, "x", []byte{0, 1}), []byte(id.Key))
			f.put(id, rows.BucketKey(0, id, "xy", nil), make([]byte, 300))
			has += ` x "\x00\x01" xy "" get ` + id.Key
		}
		if i&4 != 0 {
			f.putTimer(id, &messages.TimerChange{Name: "t", Timer: &messages.Timer{Method: id.Key}})
			has += " timer " + id.Key
		}
		if i&8 != 0 {
			f.putTask(id, &messages.Work{Name: id.Key})
			f.putTask(id, &messages.Work{Name: "next"})
			has += " task " + id.Key + " task next"
		}
		if has != "" {
			want[id] = has
		}
	}
	var mu sync.Mutex
	got := map[actors.ActorID]string{}
	_, err := Run(t.Context(), Config{Backup: f, checks: []Check{{Actor: func(a *Actor) {
		mu.Lock()
		defer mu.Unlock()
		got[a.ID] += describeRows(a)
	}}}})
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %d actors, want %d, or their rows differ; error %v", len(got), len(want), err)
	}
}

func describeRows(a *Actor) string {
	var out strings.Builder
	if a.Row != nil {
		fmt.Fprintf(&out, " state %s", a.Row.GetState())
	}
	_ = a.Buckets.Each(func(bucket string, key, _ []byte) bool {
		fmt.Fprintf(&out, " %s %q", bucket, key)
		return true
	})
	if value, found, _ := a.Buckets.Get("x", []byte{0, 1}); found {
		fmt.Fprintf(&out, " get %s", value)
	}
	for _, c := range a.Timers {
		fmt.Fprintf(&out, " timer %s", c.GetTimer().GetMethod())
	}
	for _, w := range a.Tasks {
		fmt.Fprintf(&out, " task %s", w.GetName())
	}
	return out.String()
}

// blockingDepots returns a backup of one batch, and a program whose upgrade blocks for the keys until the test ends.
func blockingDepots(t *testing.T, entered func(), keys ...string) (*fixture, *actors.Behavior) {
	t.Helper()
	f := newFixture(t, 1)
	for _, key := range []string{"a", "b", "c", "d", "e"} {
		f.putState(actors.ActorID{Kind: "depot", Key: key}, 1, f.encode(blobOf(key)))
	}
	return f, actors.Define("depot", takes[blob]("depot", "Reserve"), actors.TurnLimit(time.Millisecond),
		actors.Version(2), actors.Upgrade(2, func(s blob) error {
			if slices.Contains(keys, string(s.GetValue()[1:])) {
				entered()
				<-t.Context().Done()
			}
			return nil
		}))
}

func TestScanSurvivesUpgradesThatHang(t *testing.T) {
	t.Parallel()
	f, depot := blockingDepots(t, func() {}, "b", "d", "e")
	r := f.rehearse(depot)
	wantData(t, r, "breaks activation/depot/hang 2", "breaks activation/depot/skipped 1")
	if want := (Counts{Actors: 5, Activated: 2, Upgraded: 2}); r.Checked != want {
		t.Errorf("checked %+v, want %+v", r.Checked, want)
	}
}

func TestScanEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	f, depot := blockingDepots(t, cancel, "b")
	if _, err := Run(ctx, Config{Backup: f, Behaviors: []*actors.Behavior{depot}}); !errors.Is(err, context.Canceled) {
		t.Errorf("error %v, want the context's", err)
	}
}

func TestScanRejectsDamagedRows(t *testing.T) {
	f := newFixture(t, 1)
	id := actors.ActorID{Kind: "depot", Key: "a"}
	f.put(id, rows.TimerKey(0, id, "t"), []byte{0xff})
	if _, err := Run(t.Context(), Config{Backup: f}); err == nil || !strings.HasPrefix(err.Error(), "partition 1: the row") {
		t.Errorf("error %v, want one about the row", err)
	}
}

func TestScanLimitsFindings(t *testing.T) {
	depot := actors.Define("depot", takes[blob]("depot", "Reserve"))
	f := newFixture(t, 2)
	for i := range 3 * findingsMax {
		f.putTimer(actors.ActorID{Kind: "depot", Key: fmt.Sprint(i)}, &messages.TimerChange{
			Name: "t", Timer: &messages.Timer{Method: fmt.Sprint("M", i), Due: fixtureTime.UnixNano()},
		})
	}
	r := f.rehearse(depot)
	sum := 0
	for _, finding := range r.Findings[:r.Breaks] {
		sum += finding.Actors
	}
	if r.Breaks != findingsMax+1 || sum != 3*findingsMax {
		t.Errorf("%d findings count %d actors", r.Breaks, sum)
	}
}
