package simdriver

import (
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

// Select validates the scenarios, and returns the names for [Driver].Selected. Without names, these
// are generated requests and each scenario that needs only the job's kinds.
func (j *Job) Select(env *cli.Env, names []string) ([]string, error) {
	if err := scenarios.Validate(env.Scenarios, env.Behaviors); err != nil {
		return nil, exit.Errorf(exit.Usage, "%w", err)
	}
	if j.Requests != "" && len(names) == 0 {
		names = []string{scenarios.Generated}
	}
	list, err := scenarios.Select(env.Scenarios, names, j.Kinds, env.Behaviors)
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "%w", err)
	}
	selected := scenarios.Names(list)
	if len(names) == 0 || slices.Contains(names, scenarios.Generated) {
		selected = slices.Insert(selected, 0, scenarios.Generated)
	}
	if j.Requests != "" && len(selected) > 1 {
		return nil, exit.Errorf(exit.Usage, "--requests repeats one run; give only its --scenario")
	}
	return selected, nil
}

// isScenario reports whether a value of [Job].Scenario names a scenario of the program.
func isScenario(name string) bool { return name != "" && name != scenarios.Generated }

// addScenario adds the job's scenario, if it has one. Kinds that the scenario does not need are left out,
// unless a backup may have their actors.
func (j *Job) addScenario(cfg *sim.Config, list []scenario.Scenario) {
	i := slices.Index(scenarios.Names(list), j.Scenario)
	if i < 0 {
		return
	}
	s := list[i]
	if cfg.Backup == nil {
		cfg.Behaviors = scenarios.Behaviors(s, cfg.Behaviors)
		cfg.Hints = slices.DeleteFunc(slices.Clone(cfg.Hints), func(hint string) bool {
			return !slices.ContainsFunc(cfg.Behaviors, func(b *actors.Behavior) bool {
				return strings.HasPrefix(hint, b.Kind()+".") || strings.HasPrefix(hint, b.Kind()+"=")
			})
		})
	}
	if j.Tasks {
		s = withRealTasks(s, cfg.Behaviors)
	}
	cfg.Scenario = &s
}

// withRealTasks returns a scenario in which the tasks without a fake run their own functions.
func withRealTasks(s scenario.Scenario, behaviors []*actors.Behavior) scenario.Scenario {
	return scenario.Scenario{Name: s.Name, New: func(env scenario.Env) scenario.Run {
		run := s.New(env)
		run.Fakes = slices.Clone(run.Fakes)
		for _, b := range behaviors {
			for _, task := range b.Works() {
				if !slices.ContainsFunc(run.Fakes, func(f scenario.Fake) bool { return f.Kind == task.Kind && f.Task == task.Name }) {
					run.Fakes = append(run.Fakes, scenario.Fake{Kind: task.Kind, Task: task.Name, Run: task.Run})
				}
			}
		}
		return run
	}}
}
