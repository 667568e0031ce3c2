package clients_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/sched"
)

type shutdownCase struct {
	Name         string
	Nodes, Stops int
	Timeout      time.Duration
}

// load tells a driver to add 1 to the counters Prefix + "CALLER/N", until the run named Prefix gets an order.
type load struct {
	Nodes   []string `json:"nodes"`
	Token   string   `json:"token"`
	Prefix  string   `json:"prefix"`
	Callers int      `json:"callers"`
	// Timeout is in milliseconds.
	Timeout int64 `json:"timeout"`
}

func (s *suite) testShutdowns(t *testing.T) {
	for i, test := range s.Shutdowns {
		t.Run(test.Name, func(t *testing.T) {
			l := load{
				Nodes: s.nodes.Addrs[:test.Nodes], Token: adminToken, Prefix: fmt.Sprintf("%s-%s-%d/", s.language, s.role, i),
				Callers: 4, Timeout: test.Timeout.Milliseconds(),
			}
			closeClient := s.startLoad(t, l)
			s.awaitMoreCalls(t, l)
			for node := range test.Stops {
				check(t, s.nodes.Stop(node))
				s.nodes.Start(node)
				s.nodes.AwaitReady(limited(t))
				s.awaitMoreCalls(t, l)
			}
			outcomes := s.checkOutcomes(t, l, closeClient())
			if test.Nodes > 1 && outcomes["not_run"]+outcomes["unknown"] > l.Callers {
				t.Errorf("got %v, but only the last call of each of the %d callers may fail", outcomes, l.Callers)
			}
			t.Log(outcomes)
		})
	}
}

// startLoad returns a function that closes the client, and returns the result of each call by its actor's key.
func (s *suite) startLoad(t *testing.T, l load) func() map[string]result {
	ctx := limited(t)
	ended := make(chan error, 1)
	closing := make(chan struct{})
	var results map[string]result
	order := func() { close(closing) }
	if s.program == nil {
		go func() {
			var err error
			results, err = loadFromGo(ctx, l, closing)
			ended <- err
		}()
	} else {
		run := probeRun{l.Prefix, make(chan function, 1)}
		s.probes.Store(run.id, run)
		text, err := json.Marshal(map[string]load{"load": l})
		check(t, err)
		process := s.command(ctx, s.program[0], s.arguments(string(text))...)
		process.Stderr = t.Output()
		go func() {
			out, err := process.Output()
			if err == nil {
				err = json.Unmarshal(out, &results)
			}
			ended <- err
		}()
		f := run.next(t)
		order = func() { f.order <- "close" }
	}
	return func() map[string]result {
		order()
		select {
		case err := <-ended:
			check(t, err)
		case <-ctx.Done():
			t.Fatal("the calls hang")
		}
		return results
	}
}

// awaitMoreCalls returns when further calls have taken effect.
func (s *suite) awaitMoreCalls(t *testing.T, l load) {
	ctx := limited(t)
	for want := len(s.versions(t, l)) + 5*l.Callers; len(s.versions(t, l)) < want; {
		check(t, sched.Sleep(ctx, 20*time.Millisecond))
	}
}

// versions returns how many turns have changed each actor of a load.
func (s *suite) versions(t *testing.T, l load) map[string]uint64 {
	versions := map[string]uint64{}
	for actor, err := range actors.List(limited(t), s.client, "counter", l.Prefix) {
		check(t, err)
		versions[actor.GetKey()] = actor.GetVersion()
	}
	return versions
}

// checkOutcomes compares the results with the actors, and returns how many calls have each outcome.
func (s *suite) checkOutcomes(t *testing.T, l load, results map[string]result) map[string]int {
	versions := s.versions(t, l)
	outcomes := map[string]int{}
	for key := range versions {
		if _, ended := results[key]; !ended {
			t.Errorf("the call of %s has no result", key)
		}
	}
	for key, got := range results {
		outcomes[got.Outcome]++
		turns := versions[key]
		if truthful := map[string]bool{"ok": turns == 1, "not_run": turns == 0, "unknown": turns <= 1}; !truthful[got.Outcome] {
			t.Errorf("%s got %+v, and ran %d times", key, got, turns)
		}
	}
	return outcomes
}
