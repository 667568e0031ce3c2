package chaos

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func TestSubscriptionSurvivesKills(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("builds the program and kills its processes")
	}
	dir := t.TempDir()
	program := testkit.Build(t, "cmd/ringmaster")
	p, err := StartProcesses(t.Context(), ProcessConfig{Program: program, Dir: dir, Nodes: 3, Partitions: 6})
	t.Cleanup(func() { _ = p.Close() })
	if err != nil {
		t.Fatal(err)
	}
	// The faults end once nodes were killed and restarted this many times.
	const killsWanted = 2
	ctx, enough := context.WithCancel(t.Context())
	defer enough()
	var kills atomic.Int32
	r, err := Run(ctx, Config{
		Target: p, Behaviors: []*actors.Behavior{room.Behavior()}, Workloads: []string{subscriptionsWorkload}, Faults: []string{"kill"},
		Seed: 3, Duration: time.Hour, Clients: 4, Thinking: 20 * time.Millisecond, Patience: 3 * time.Minute,
		Report: func(e Event) {
			t.Log(e)
			if e.Kind == "kill" && kills.Add(1) == killsWanted {
				enough()
			}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Violations) > 0 || r.JudgedOps == 0 {
		t.Errorf("%d events were delivered, with the violations %q", r.JudgedOps, r.Violations)
	}
}

func TestSubscriberFindsWrongDeliveries(t *testing.T) {
	// A delivery is the number of a post and a letter, which together are its ID.
	for name, test := range map[string]struct {
		deliveries []string
		violations int
	}{
		"duplicates": {[]string{"1a", "2a", "1a", "2a", "3a"}, 0},
		"lost":       {[]string{"1a", "3a"}, 1},
		"reordered":  {[]string{"2a", "1a"}, 1},
		"another ID": {[]string{"1a", "1b"}, 1},
	} {
		v := newVerifier(nil, func(string, string) {})
		s := &subscriber{bench: &bench{verifier: v}, received: map[string]uint64{}, ids: map[roomPost]string{}}
		for _, id := range test.deliveries {
			s.receive(id, roomPost{"hall", uint64(id[0] - '0')})
		}
		v.end()
		if len(v.violations) != test.violations {
			t.Errorf("%s: violations %q, want %d", name, v.violations, test.violations)
		}
	}
}
