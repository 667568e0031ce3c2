package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// EveryCommand calls do for c and all commands below it.
func EveryCommand(c *cobra.Command, do func(*cobra.Command)) {
	do(c)
	for _, sub := range c.Commands() {
		EveryCommand(sub, do)
	}
}

// KnownCommand rejects unknown commands and suggests the most similar one.
func KnownCommand(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var names []string
	for _, sub := range c.Commands() {
		names = append(names, sub.Name())
	}
	if near := actors.Nearest(args[0], names); near != "" {
		return fmt.Errorf("unknown command %q. Did you mean %q?", args[0], near)
	}
	return fmt.Errorf("unknown command %q", args[0])
}

// UnknownName is the error of a name that is not among the known ones. what is a noun such as "kind".
func UnknownName(what, name string, known []string) error {
	known = slices.Compact(slices.Sorted(slices.Values(known)))
	text := fmt.Sprintf("no %s %q", what, name)
	if len(known) > 0 {
		text += fmt.Sprintf("; the %ss are %s", what, strings.Join(known, ", "))
	}
	if near := actors.Nearest(name, known); near != "" {
		text += fmt.Sprintf(". Did you mean %q?", near)
	}
	return exit.Errorf(exit.NotFound, "%s", text)
}

// Between checks the number of arguments; what describes them.
func Between(least, most int, what string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) < least || len(args) > most {
			return fmt.Errorf("%s takes %s; got %s", c.CommandPath(), what, term.Quantity(len(args), "argument"))
		}
		return nil
	}
}

// NoArguments rejects any argument.
func NoArguments(c *cobra.Command, args []string) error {
	return Between(0, 0, "no arguments")(c, args)
}
