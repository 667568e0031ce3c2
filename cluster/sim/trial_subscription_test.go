package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/launch"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// subscribed is a run with two subscriptions: one to speakers, and one to a kind without events,
// whose cursors must move past those of the speakers. Even seeds keep few events.
func subscribed(seed uint64) (Config, func(w *World)) {
	tr := trial{behaviors: func() []*actors.Behavior { return []*actors.Behavior{job(), speaker()} }, clients: []func(c *Client){working}}
	cfg := tr.config(seed)
	cfg.Duration, cfg.Limits.EventsKept = 40*time.Second, 0
	if seed%2 == 0 {
		cfg.Limits.EventsKept = 20
	}
	return cfg, func(w *World) {
		w.Subscribe("speech", "speaker")
		w.Subscribe("silence", "job")
		tr.body(w)
	}
}

func TestSubscriptions(t *testing.T) {
	testkit.Slow(t)
	probes := map[string]int{}
	list := seeds(t, 4)
	for _, seed := range list {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			cfg, body := subscribed(seed)
			addUp(probes, Test(t, cfg, body).Probes)
		})
	}
	for _, state := range []string{launch.ProbeDuplicate, launch.ProbeGap, launch.ProbeResent} {
		t.Logf("%s: %d times", state, probes[state])
		if probes[state] == 0 && len(list) >= 20 {
			t.Errorf("no seed reached the state %q", state)
		}
	}
}

// mirrored is a run with a change feed of shelves, which have buckets and large states, and are deleted at times. The
// feed starts late, so that it has rows to copy, and its batches are small. In every third run, groups split and move.
func mirrored(seed uint64) (Config, func(w *World)) {
	tr := trial{behaviors: func() []*actors.Behavior { return []*actors.Behavior{shelf()} }, clients: []func(c *Client){shelving}}
	cfg := tr.config(seed)
	cfg.Duration, cfg.Limits.AnswerBytes = 30*time.Second, 400<<(seed%4)
	if seed%3 == 0 {
		cfg = growing(cfg)
	}
	return cfg, func(w *World) {
		w.Go(shelving)
		w.Sleep(3 * time.Second)
		w.Mirror("shelves", "shelf")
		tr.body(w)
	}
}

func TestChangeFeeds(t *testing.T) {
	probes := map[string]int{}
	list := seeds(t, 3)
	for _, seed := range list {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			cfg, body := mirrored(seed)
			addUp(probes, Test(t, cfg, body).Probes)
		})
	}
	for _, state := range []string{launch.ProbeStaleChange, launch.ProbeVanished, launch.ProbeMirrorLost} {
		t.Logf("%s: %d times", state, probes[state])
		if probes[state] == 0 && len(list) >= 20 {
			t.Errorf("no seed reached the state %q", state)
		}
	}
}

// stageDamagedFeed damages the states and the backlog of a change feed.
func stageDamagedFeed(seed uint64) (Config, func(w *World)) {
	tr := valuesTrial()
	cfg := tr.config(seed)
	cfg.Duration = 30 * time.Second
	return cfg, func(w *World) {
		w.subscribe("vaults", "vault", 1<<20)
		tr.body(w)
	}
}
