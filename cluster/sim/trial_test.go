package sim

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/launch"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// trial is a test suite: behaviors that check themselves, their clients, and additional
// final checks.
type trial struct {
	name      string
	behaviors func() []*actors.Behavior
	clients   []func(c *Client)
	// engine, if set, opens the store of every node.
	engine func(node int) (Engine, error)
	// clientsOf replaces clients if one of them changes the world.
	clientsOf func(w *World) []func(c *Client)
	finally   finals
	// then, if set, ends the first phase.
	then func(w *World)
	// always names the checks of finally that hold at every moment.
	always []string
	// watch: the suite watches events.
	watch bool
	// states must be reached by some seed, and nodes must crash at points.
	states, points []string
}

// finals are checks by name.
type finals = map[string]func(w *World) func(c *Client) error

func trials() []trial {
	return []trial{
		{
			name: "sends", behaviors: func() []*actors.Behavior { return []*actors.Behavior{ledger()} },
			clients: []func(c *Client){pushing}, finally: finals{"ledgers agree": ledgersAgree},
			states: []string{committed.ProbeDeliveredLater, committed.ProbeCompensatedLater, committed.ProbeGaveUp, probeRedelivered},
			points: []string{"replica.deliver"},
		},
		{
			name: "timers", behaviors: func() []*actors.Behavior { return []*actors.Behavior{alarm()} },
			clients: []func(c *Client){ringing}, finally: finals{"alarms ring once": alarmsRang}, always: []string{"alarms ring once"},
			states: []string{committed.ProbeFiredLater, committed.ProbePeriodic, committed.ProbeMissed, committed.ProbeGaveUp},
			points: []string{"replica.fire"},
		},
		{
			name: "buckets", behaviors: func() []*actors.Behavior { return []*actors.Behavior{shelf()} },
			clients: []func(c *Client){shelving},
			states:  []string{probeStale, "outcome: OUTCOME_STATE_COMMITTED", "outcome: OUTCOME_STATE_FENCED"},
		},
		indexTrial(),
		{
			name: "works", behaviors: func() []*actors.Behavior { return []*actors.Behavior{job(), speaker()} },
			clients: []func(c *Client){working}, finally: finals{"jobs end": jobsEnded}, watch: true,
			states: []string{launch.ProbeTask, committed.ProbeTaskLater, probeGap}, points: []string{"replica.work"},
		},
		schedulesTrial(),
		declaredTrial(),
		agendasTrial(),
		queuesTrial(),
		callersTrial(),
		rollbacksTrial(),
		attemptsTrial(),
		liveTrial(),
		workflowsTrial(),
		parkingTrial(),
		valuesTrial(),
	}
}

// config is the default run of a trial: a minute with all kinds of faults.
func (tr trial) config(seed uint64) Config {
	cfg := swarm(seed)
	cfg.Behaviors = tr.behaviors()
	cfg.Duration, cfg.OpsMax = time.Minute, 120
	random := virtual.Stream(cfg.Seed, "limits")
	cfg.Limits, cfg.CoordinatorLimits = virtual.RandomLimits(random)
	virtual.DrawMemoryLimits(random, &cfg.Limits)
	if tr.engine != nil {
		cfg.Engine = tr.engine
	}
	if cfg.Limits.SendFailures == 0 {
		cfg.Limits.SendFailures = 4 // or a run is mostly spent on what fails always
	}
	if cfg.CoordinatorLimits.MaxInFlight > 0 {
		cfg.CoordinatorLimits.MaxInFlight += 15 // or sends are not delivered as fast as they are made
	}
	return cfg
}

// body starts clients and checks.
func (tr trial) body(w *World) {
	for _, name := range slices.Sorted(maps.Keys(tr.finally)) {
		if check := tr.finally[name](w); slices.Contains(tr.always, name) {
			w.Invariant(name, 5*time.Second, check)
		} else {
			w.Finally(name, check)
		}
	}
	clients := tr.clients
	if tr.clientsOf != nil {
		clients = tr.clientsOf(w)
	}
	for i := range w.cfg.Clients {
		w.Go(clients[i%len(clients)])
	}
	if tr.watch {
		for range 2 {
			w.Go(listening(w.watchSpeakers()))
		}
	}
	w.Sleep(w.cfg.Duration)
	if tr.then != nil {
		tr.then(w)
	}
}

// word returns one of a few words, so that clients use the same ones.
func word(r *rand.Rand) string { return string(rune('a' + r.IntN(4))) }

// watchSpeakers returns watchers of all speakers, and of one of them.
func (w *World) watchSpeakers() []*Watcher {
	var watchers []*Watcher
	for p := range uint64(w.cfg.Partitions) {
		watchers = append(watchers, w.Watch(p+1, "speaker", ""))
	}
	one := actors.ActorID{Kind: "speaker", Key: "a0"}
	return append(watchers, w.Watch(w.cfg.partitionOf(one), one.Kind, one.Key))
}

// Runs every suite with one seed. 'make long' and 'make sim' run more.
func TestTrials(t *testing.T) {
	testkit.Slow(t)
	for _, tr := range trials() {
		t.Run(tr.name, func(t *testing.T) {
			probes, crashed := map[string]int{}, ""
			list := seeds(t, 8)
			ran, replayed := 0, 0
			if os.Getenv("LONG") == "" {
				list = seeds(t, 1)
			}
			for _, seed := range list {
				t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
					ran++ // a resumed run skips seeds
					r := Test(t, tr.config(seed), tr.body)
					t.Log(r)
					addUp(probes, r.Probes)
					replayed += r.Replayed
					for _, f := range r.Schedule {
						crashed += f.What + "\n"
					}
				})
			}
			t.Logf("states: %v; %d turns run again", probes, replayed)
			if ran > 0 && replayed == 0 {
				t.Error("no turn was run again")
			}
			if ran < 100 {
				return
			}
			for _, state := range tr.states {
				if probes[state] == 0 {
					t.Errorf("no seed reached the state %q", state)
				}
			}
			for _, point := range tr.points {
				if !strings.Contains(crashed, ": crash at "+point) {
					t.Errorf("no node crashed at %s", point)
				}
			}
		})
	}
}
