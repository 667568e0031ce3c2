package chaos

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/chaos/internal/driver"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/causes"
)

// Failure is an error of a scenario: of an invariant, a workload, the setup or a fake.
type Failure struct {
	Scenario string `json:"scenario"`
	// Rule is what failed, such as `invariant "no order pays twice"`.
	Rule  string `json:"rule"`
	Error string `json:"error"`
	// Actors are those that the error involves, or else mentions, or else that were called last.
	Actors []string `json:"actors"`
}

// startDriver creates the state of the scenario, and starts to serve the nodes' tasks.
func (r *run) startDriver() (err error) {
	nodes := r.cfg.processes()
	r.prefix = fmt.Sprintf("s%06x-", time.Now().UnixMicro()&0xffffff)
	r.driver, err = driver.New(driver.Config{
		Scenario: r.cfg.scenario, Behaviors: r.cfg.Behaviors, Seed: r.cfg.Seed,
		Prefix: r.prefix, Restored: nodes == nil || nodes.hadData,
		Clock: &r.clock, Directory: r.directory, Actors: r.knownActors, Callers: r.cfg.forwardsTasks(), OwnTasks: r.cfg.Tasks,
		Thinking: r.cfg.Thinking, Patience: r.cfg.Patience, Addresses: r.target.Addresses, JoinTimeout: r.cfg.CallTimeout,
	})
	if err != nil {
		return err
	}
	r.bench.cleanups = append(r.bench.cleanups, r.driver.Close)
	if r.cfg.forwardsTasks() {
		nodes.served = r.cfg.name()
		nodes.tasks.Serve(r.driver.RunTask)
	}
	return nil
}

func (r *run) knownActors() []actors.ActorID {
	if r.checker == nil {
		return nil
	}
	return r.checker.Actors()
}

// untilFailure returns a context that also ends when the scenario fails.
func (r *run) untilFailure(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		for ctx.Err() == nil && !r.driver.Failed() {
			r.pause(ctx, pollEvery)
		}
	}()
	return ctx, cancel
}

// recoveryPatience is the share of Config.Patience in which the steps of workloads must succeed again.
const recoveryPatience = 4

// stopWorkloads lets no more steps begin, once the clients whose steps failed have succeeded again.
func (r *run) stopWorkloads() {
	deadline := time.Now().Add(r.cfg.Patience / recoveryPatience)
	for r.driver.Recovering(r.cfg.CallTimeout+time.Second) && !r.driver.Failed() && time.Now().Before(deadline) {
		r.pause(r.ctx, pollEvery)
	}
	r.driver.Stop()
}

// conclude waits for pending and failing work, and then checks the invariants.
func (r *run) conclude(workloads *driver.Crew) {
	end := r.settle(workloads)
	if r.driver.Failed() {
		return
	}
	found, waited := r.checkFailing()
	if waited && !found && r.noVerdict == "" {
		end = r.settle(workloads)
	}
	switch {
	case found || r.driver.Failed() || r.noVerdict != "" || !r.driver.HasInvariants():
	case end.busy != "":
		r.noVerdict = "the final invariants were not checked, because work was still pending: " + end.busy
	default:
		r.accompany(r.ctx, "the final invariants", r.driver.Check(end.observed, end.timers))
	}
}

// reportScenario turns the failures of the scenario into violations.
func (r *run) reportScenario() {
	r.rec.mu.Lock()
	failures, noVerdict := r.driver.Outcome(r.rec.coverage)
	r.rec.mu.Unlock()
	if noVerdict != "" {
		r.noVerdict = causes.Wrap(noVerdict)
	}
	for _, f := range failures {
		failure := Failure{Scenario: r.cfg.name(), Rule: f.Rule, Error: f.Error, Actors: []string{}}
		for _, id := range f.Actors {
			failure.Actors = append(failure.Actors, id.String())
		}
		r.failures = append(r.failures, failure)
		lines := []string{
			causes.Wrap(fmt.Sprintf("%s of scenario %s failed: %s", f.Rule, failure.Scenario, strings.ReplaceAll(f.Error, "\n", "\n    "))),
		}
		if len(f.Actors) > 0 {
			lines = append(lines, causes.Wrap("actors: "+strings.Join(failure.Actors, ", ")))
		}
		story := r.storyOf(f.Actors)
		story.Title, story.Violation = f.Rule+" failed", f.Error
		if len(r.failures) == 1 {
			r.story = story
		}
		lines = append(lines, storyText(story, r.cfg.Wide)...)
		r.verifier.violate("%s", strings.Join(lines, "\n    "))
	}
}
