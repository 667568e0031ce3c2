// Package scenarios validates, selects and starts scenarios, in the same way for simulations and chaos runs. A
// [RelayHost] runs the tasks of real nodes in the process that has the fakes. [Example] returns the scenario of an
// example.
package scenarios

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
)

// Generated selects generated requests on the command line. No scenario has this name.
const Generated = "generated"

// OnBackup ends the name under which a simulation counts the checks of an invariant on a backup's data.
const OnBackup = ", in the backup"

var validName = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_-]{0,63}$`)

// Validate returns the first mistake in the scenarios of a program. It calls New of each.
func Validate(list []scenario.Scenario, behaviors []*actors.Behavior) error {
	for i, s := range list {
		if slices.Contains(Names(list[:i]), s.Name) {
			return fmt.Errorf("two scenarios have the name %q", s.Name)
		}
		if _, err := Trial(s, behaviors); err != nil {
			return err
		}
	}
	return nil
}

// Trial is [Start] for a run that is only looked at.
func Trial(s scenario.Scenario, behaviors []*actors.Behavior) (scenario.Run, error) {
	sleep := func(ctx context.Context, _ time.Duration) error { return ctx.Err() }
	return Start(s, scenario.Env{Rand: rand.New(rand.NewPCG(1, 1)), Sleep: sleep}, behaviors)
}

// Start calls New, validates its result and fills in the defaults.
func Start(s scenario.Scenario, env scenario.Env, behaviors []*actors.Behavior) (run scenario.Run, err error) {
	switch {
	case !validName.MatchString(s.Name):
		return run, fmt.Errorf("scenario %q: a name has 1 to 64 letters, digits, - and _, and does not start with -", s.Name)
	case s.Name == Generated:
		return run, fmt.Errorf("scenario %q: this name is reserved for generated requests", s.Name)
	}
	run, err = start(s, env, behaviors)
	if err != nil {
		return scenario.Run{}, fmt.Errorf("scenario %s: %w", s.Name, err)
	}
	return run, nil
}

func start(s scenario.Scenario, env scenario.Env, behaviors []*actors.Behavior) (run scenario.Run, err error) {
	if s.New == nil {
		return run, errors.New("New is nil")
	}
	for _, kind := range s.Kinds {
		if all := kindsOf(behaviors); !slices.Contains(all, kind) {
			return run, unknown("kind", kind, all)
		}
	}
	if err := Protect(func() error { run = s.New(env); return nil }); err != nil {
		return run, fmt.Errorf("New: %w", err)
	}
	if run.Horizon < 0 {
		return run, fmt.Errorf("the horizon %v is negative", run.Horizon)
	}
	run.Horizon = cmp.Or(run.Horizon, scenario.DefaultHorizon)
	run.Workloads = slices.Clone(run.Workloads)
	var workloads, invariants []string
	for i, w := range run.Workloads {
		if err := validPart("workload", w.Name, workloads, w.Step != nil); err != nil {
			return run, err
		}
		if w.Clients < 0 {
			return run, fmt.Errorf("workload %q has %d clients", w.Name, w.Clients)
		}
		run.Workloads[i].Clients = max(w.Clients, 1)
		workloads = append(workloads, w.Name)
	}
	for _, inv := range run.Invariants {
		if err := validPart("invariant", inv.Name, invariants, inv.Check != nil); err != nil {
			return run, err
		}
		invariants = append(invariants, inv.Name)
	}
	return run, validFakes(run.Fakes, Behaviors(s, behaviors))
}

func validPart(what, name string, earlier []string, hasFunction bool) error {
	switch {
	case strings.TrimSpace(name) == "":
		return fmt.Errorf("%s %d has no name", what, len(earlier)+1)
	case slices.Contains(earlier, name):
		return fmt.Errorf("%s %q occurs twice", what, name)
	case !hasFunction:
		return fmt.Errorf("%s %q has no function", what, name)
	}
	return nil
}

func validFakes(fakes []scenario.Fake, behaviors []*actors.Behavior) error {
	var tasks, faked []string
	for _, b := range behaviors {
		for _, task := range b.Works() {
			tasks = append(tasks, TaskName(task.Kind, task.Name))
		}
	}
	for _, f := range fakes {
		name := TaskName(f.Kind, f.Task)
		if !slices.Contains(kindsOf(behaviors), f.Kind) {
			return fmt.Errorf("fake %q: the scenario does not run the kind %q", name, f.Kind)
		}
		if !slices.Contains(tasks, name) {
			return fmt.Errorf("a fake replaces an %w", unknown("task", name, tasks))
		}
		if err := validPart("fake", name, faked, f.Run != nil); err != nil {
			return err
		}
		faked = append(faked, name)
	}
	return nil
}

// Behaviors returns the behaviors that a scenario needs.
func Behaviors(s scenario.Scenario, all []*actors.Behavior) []*actors.Behavior {
	return slices.DeleteFunc(slices.Clone(all), func(b *actors.Behavior) bool {
		return len(s.Kinds) > 0 && !slices.Contains(s.Kinds, b.Kind())
	})
}

// Names returns the names of scenarios.
func Names(list []scenario.Scenario) []string {
	var names []string
	for _, s := range list {
		names = append(names, s.Name)
	}
	return names
}

// Select returns the scenarios that the flags --scenario and --kind select, in the order of the list.
// Without names, these are all that need no other kinds. [Generated] is a valid name, and so are
// those of [WithExamples].
func Select(list []scenario.Scenario, names, kinds []string, behaviors []*actors.Behavior) ([]scenario.Scenario, error) {
	if len(names) > 0 {
		list = WithExamples(list, behaviors)
	}
	for _, name := range names {
		if all := append(Names(list), Generated); !slices.Contains(all, name) {
			return nil, unknown("scenario", name, all)
		}
	}
	var selected []scenario.Scenario
	for _, s := range list {
		omitted := slices.DeleteFunc(kindsOf(Behaviors(s, behaviors)), func(kind string) bool {
			return len(kinds) == 0 || slices.Contains(kinds, kind)
		})
		switch named := slices.Contains(names, s.Name); {
		case named && len(omitted) > 0:
			return nil, fmt.Errorf("scenario %s needs kinds that --kind omits: %s", s.Name, strings.Join(omitted, ", "))
		case named || (len(names) == 0 && len(omitted) == 0):
			selected = append(selected, s)
		}
	}
	return selected, nil
}

func kindsOf(behaviors []*actors.Behavior) []string {
	var kinds []string
	for _, b := range behaviors {
		kinds = append(kinds, b.Kind())
	}
	return kinds
}

// unknown suggests the most similar name.
func unknown(what, name string, all []string) error {
	if near := actors.Nearest(name, all); near != "" {
		return fmt.Errorf("unknown %s %q. Did you mean %q?", what, name, near)
	}
	return fmt.Errorf("unknown %s %q; there are: %s", what, name, cmp.Or(strings.Join(all, ", "), "none"))
}
