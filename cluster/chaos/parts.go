package chaos

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

// Run injects faults into a cluster under load and checks its data. The error means that
// the run was not possible; violations are in the result. A canceled context ends the run
// early, and the operations until then are checked.
//
// Each scenario is one part of the run, and the workloads are the last. The parts share the
// duration. [Processes] get a new cluster for each. A part that is not sound ends the run.
func Run(ctx context.Context, cfg Config) (*Result, error) {
	p, err := newPlan(cfg)
	if err != nil {
		return nil, err
	}
	var all *Result
	zero := time.Now()
	for i, part := range p.parts {
		if all != nil && (!all.Sound || ctx.Err() != nil) {
			p.skip(part.name(), "the run ended before it")
			continue
		}
		if nodes := part.processes(); nodes != nil && (i > 0 || nodes.served != "") {
			if err := nodes.renew(ctx, cmp.Or(nodes.served, p.parts[max(i-1, 0)].name())); err != nil {
				return nil, fmt.Errorf("start a new cluster for %s: %w", part.title(), err)
			}
		}
		began := time.Since(zero)
		part.began = began
		report := part.Report
		part.Report = func(e Event) { e.At += began; report(e) }
		part.announce = len(p.parts) > 1 || part.scenario != nil
		result, err := runPart(ctx, part)
		if err != nil {
			return nil, err
		}
		all = all.merge(result, began)
	}
	all.Coverage.Evidence = nil // only for adding reports
	all.Invariants = all.Coverage.Checked()
	all.Skipped = p.skipped
	all.Missing = append(all.Coverage.Missing(), p.skipped...)
	return all, nil
}

// plan has the parts of a run.
type plan struct {
	parts []Config
	// skipped explains the parts that do not run.
	skipped []string
}

func (c Config) name() string {
	if c.scenario == nil {
		return scenarios.Generated
	}
	return c.scenario.Name
}

func (c Config) scenarioNeeds(kind string) bool {
	return c.scenario != nil && (len(c.scenario.Kinds) == 0 || slices.Contains(c.scenario.Kinds, kind))
}

func (c Config) title() string { return titleOf(c.name()) }

func titleOf(part string) string {
	if part == scenarios.Generated {
		return "generated requests"
	}
	return "scenario " + part
}

func (p *plan) skip(part, why string) {
	p.skipped = append(p.skipped, fmt.Sprintf("skipped %s: %s", titleOf(part), why))
}

func newPlan(cfg Config) (*plan, error) {
	cfg, err := cfg.withDefaults()
	if err == nil {
		err = scenarios.Validate(cfg.Scenarios, cfg.Behaviors)
	}
	if err != nil {
		return nil, err
	}
	p := &plan{}
	for _, s := range cfg.Scenarios {
		if err := p.addScenario(cfg, s); err != nil {
			return nil, err
		}
	}
	if !cfg.OnlyScenarios {
		part, err := cfg.withWorkloads()
		switch {
		case err == nil:
			p.parts = append(p.parts, part)
		case len(p.parts) == 0 || len(cfg.Workloads) > 0:
			return nil, fmt.Errorf("%s%w", strings.Join(append(p.skipped, ""), "; "), err)
		default:
			p.skip(scenarios.Generated, err.Error())
		}
	}
	if len(p.parts) == 0 {
		return nil, fmt.Errorf("nothing to run: %s", cmp.Or(strings.Join(p.skipped, "; "), "there is no scenario"))
	}
	for i := range p.parts {
		p.parts[i].Duration /= time.Duration(len(p.parts))
		if i < len(p.parts)-1 && cfg.processes() != nil {
			p.parts[i].Receipt = nil // an audit reads the disks of one cluster
		}
	}
	return p, nil
}

// addScenario adds the part of a scenario, unless the target cannot run it.
func (p *plan) addScenario(cfg Config, s scenario.Scenario) error {
	trial, err := scenarios.Trial(s, cfg.Behaviors)
	if err != nil {
		return err
	}
	behaviors := scenarios.Behaviors(s, cfg.Behaviors)
	switch {
	case len(trial.Fakes) > 0 && !cfg.forwardsTasks():
		p.skip(s.Name, "its fakes cannot replace the tasks of these nodes; let the run start its own")
		return nil
	case cfg.reachesServices(behaviors):
		p.skip(s.Name, "these nodes would run its real tasks; --tasks allows that")
		return nil
	}
	cfg.scenario, cfg.Workloads = &s, nil
	cfg.part = xxhash.Sum64String(s.Name)
	if len(trial.Workloads) == 0 {
		own := cfg
		own.Behaviors = behaviors
		own, err = own.withWorkloads()
		if err != nil {
			p.skip(s.Name, "it has no workloads, and "+err.Error())
			return nil //nolint:nilerr // the other parts can run
		}
		cfg.Workloads, cfg.Clients = own.Workloads, own.Clients
	}
	p.parts = append(p.parts, cfg)
	return nil
}

// merge adds the result of a part that began at some time after the first. r is nil for the first.
func (r *Result) merge(next *Result, began time.Duration) *Result {
	if r == nil {
		return next
	}
	r.Duration, r.Clients = began+next.Duration, max(r.Clients, next.Clients)
	r.Scenarios = append(r.Scenarios, next.Scenarios...)
	for _, name := range next.Workloads {
		if !slices.Contains(r.Workloads, name) {
			r.Workloads = append(r.Workloads, name)
		}
	}
	// All earlier parts were sound.
	r.Sound = next.Sound
	r.NoVerdict = next.NoVerdict
	r.Violations = next.Violations
	r.Failures = next.Failures
	r.story = next.story
	r.verifier = next.verifier
	r.Undecided = append(r.Undecided, next.Undecided...)
	r.Coverage.Add(next.Coverage)
	r.Acked, r.Refused, r.Unknown = r.Acked+next.Acked, r.Refused+next.Refused, r.Unknown+next.Unknown
	r.Judged, r.JudgedOps = r.Judged+next.Judged, r.JudgedOps+next.JudgedOps
	r.Replayed, r.LiveUpdates, r.StoredStates = r.Replayed+next.Replayed, r.LiveUpdates+next.LiveUpdates, r.StoredStates+next.StoredStates
	r.latencies.Merge(next.latencies)
	r.P50Ms, r.P99Ms, r.MaxMs = latenciesMs(r.latencies)
	for name, n := range next.Faults {
		r.Faults[name] += n
	}
	maps.Copy(r.Samples, next.Samples)
	if len(next.Excerpts) > 0 || !next.Sound {
		r.Excerpts = next.Excerpts
	}
	r.mergeTimeline(next, began)
	return r
}

func (r *Result) mergeTimeline(next *Result, began time.Duration) {
	for _, e := range next.Events {
		e.At += began
		r.Events = append(r.Events, e)
	}
	for len(r.Seconds) < int(began/time.Second) {
		r.Seconds = append(r.Seconds, Second{})
	}
	for _, s := range next.Seconds {
		if s.Outage != nil {
			s.Outage.From += began
		}
		r.Seconds = append(r.Seconds, s)
	}
	for _, o := range next.Outages {
		o.From += began
		r.Outages = append(r.Outages, o)
	}
	slices.SortStableFunc(r.Outages, func(a, b Outage) int { return cmp.Compare(b.For, a.For) })
	r.Outages = r.Outages[:min(len(r.Outages), outagesKept)]
}
