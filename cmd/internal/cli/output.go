package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// Output is the --output flag.
type Output struct{ Format string }

var formats = []string{"table", "wide", "json", "jsonl", "yaml", "name"}

// AddFlags adds --output to a command.
func (o *Output) AddFlags(c *cobra.Command) {
	c.Flags().StringVarP(&o.Format, "output", "o", "table", "output format: "+strings.Join(formats, ", "))
	_ = c.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(formats, cobra.ShellCompDirectiveNoFileComp))
}

// Check rejects an unknown format. A command that changes something calls it first.
func (o *Output) Check() error {
	if !slices.Contains(formats, o.Format) {
		return exit.Errorf(exit.Usage, "-o %s: unknown format; use %s", o.Format, strings.Join(formats, ", "))
	}
	return nil
}

// Print prints a value in the chosen format; text and names are used for tables and names.
func (env *Env) Print(o *Output, value any, text func(*term.Page), names func() []string) error {
	if err := o.Check(); err != nil {
		return err
	}
	out, err := env.Render(o.Format, value, text, names)
	if err != nil {
		return err
	}
	_, err = env.Out.Write(out)
	return err
}
