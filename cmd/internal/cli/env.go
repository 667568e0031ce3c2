package cli

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// Env is what a command knows besides its flags.
type Env struct {
	term.Terminal
	// Behaviors are those of this program.
	Behaviors []*actors.Behavior
	// Scenarios are the tests that this program has registered.
	Scenarios []scenario.Scenario
	// Program is how the user started this program.
	Program term.Program
	// Version is the version of Ringmaster.
	Version string
	// Getenv looks up an environment variable.
	Getenv func(name string) (string, bool)
}

// Behavior returns this program's behavior of a kind, or nil.
func (env *Env) Behavior(kind string) *actors.Behavior {
	for _, b := range env.Behaviors {
		if b.Kind() == kind {
			return b
		}
	}
	return nil
}

// Kinds returns the kinds of this program's behaviors.
func (env *Env) Kinds() []string {
	var kinds []string
	for _, b := range env.Behaviors {
		kinds = append(kinds, b.Kind())
	}
	return kinds
}
