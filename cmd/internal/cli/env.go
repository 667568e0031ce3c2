package cli

import (
	"slices"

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
	// Completing is set if a shell asks for completions. Only then may flags be registered for completion, because cobra keeps
	// them in a global map. Each call of cmd.Run would otherwise leave all its commands in memory.
	Completing bool
}

// Fixtures are the kinds that the stock program serves only for its commands chaos and bench. Human-readable lists of kinds
// omit them. The stock program sets this variable before it runs a command; users' programs have no fixtures.
var Fixtures []*actors.Behavior

// IsFixture reports whether a kind is one of [Fixtures]. state is the description of its state message, which tells a
// fixture from a user's kind of the same name.
func IsFixture(kind, state string) bool {
	return slices.ContainsFunc(Fixtures, func(b *actors.Behavior) bool {
		return b.Kind() == kind && actors.DescribeMessage(b.State().Descriptor()) == state
	})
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
