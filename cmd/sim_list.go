package cmd

import (
	"cmp"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

// listedScenario is an entry of --list-scenarios.
type listedScenario struct {
	Name       string   `json:"name"`
	Kinds      []string `json:"kinds"`
	Workloads  []string `json:"workloads"`
	Fakes      []string `json:"fakes"`
	Invariants []string `json:"invariants"`
}

func listScenarios(env *cli.Env) ([]listedScenario, error) {
	list := []listedScenario{}
	for _, s := range env.Scenarios {
		run, err := scenarios.Trial(s, env.Behaviors)
		if err != nil {
			return nil, err
		}
		list = append(list, listedScenario{
			Name:       s.Name,
			Kinds:      namesOf(scenarios.Behaviors(s, env.Behaviors), (*actors.Behavior).Kind),
			Workloads:  namesOf(run.Workloads, func(w scenario.Workload) string { return w.Name }),
			Fakes:      namesOf(run.Fakes, func(f scenario.Fake) string { return scenarios.TaskName(f.Kind, f.Task) }),
			Invariants: namesOf(run.Invariants, func(i scenario.Invariant) string { return i.Name }),
		})
	}
	return list, scenarios.Validate(env.Scenarios, env.Behaviors)
}

func namesOf[T any](list []T, name func(T) string) []string {
	names := make([]string, len(list))
	for i, item := range list {
		names[i] = name(item)
	}
	return names
}

func simScenarios(env *cli.Env, cfg *simConfig) error {
	list, err := listScenarios(env)
	if err != nil {
		return exit.Errorf(exit.Usage, "%w", err)
	}
	if len(list) == 0 {
		env.Say("this program has no scenarios; see docs/guides/scenarios.md")
	}
	return env.Print(&cfg.out, list, func(p *term.Page) {
		for _, s := range list {
			p.Linef("%s", s.Name)
			p.Linef("  kinds      %s", strings.Join(s.Kinds, ", "))
			p.Linef("  workloads  %s", cmp.Or(strings.Join(s.Workloads, ", "), "generated requests"))
			p.Linef("  fakes      %s", cmp.Or(strings.Join(s.Fakes, ", "), "none"))
			for _, name := range s.Invariants {
				p.Linef("  invariant  %s", name)
			}
		}
	}, func() []string { return scenarios.Names(env.Scenarios) })
}

func simPlants(env *cli.Env, cfg *simConfig) error {
	type plant struct {
		Name   string `json:"name"`
		Breaks string `json:"breaks"`
		Needs  string `json:"needs"`
	}
	var list []plant
	for _, d := range sim.Defects() {
		list = append(list, plant{d.Name, d.Breaks, string(d.Needs)})
	}
	return env.Print(&cfg.out, list, func(p *term.Page) {
		rows := make([][]string, len(list))
		for i, d := range list {
			rows[i] = []string{d.Name, d.Needs, d.Breaks}
		}
		p.Table([]string{"DEFECT", "NEEDS", "VIOLATES"}, rows)
	}, plantNames)
}

func simFaults(env *cli.Env, cfg *simConfig) error {
	names := sim.Classes()
	return env.Print(&cfg.out, names, func(p *term.Page) {
		for _, name := range names {
			p.Linef("%s", name)
		}
	}, func() []string { return names })
}
