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
	OfferValues(c.Flags(), "output", formats)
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

// PrintNext prints one value of a stream: JSON on one line, and YAML as a document of its own.
func (env *Env) PrintNext(format string, value any, text func(*term.Page), names func() []string) error {
	if format == "json" {
		format = "jsonl"
	}
	out, err := env.Render(format, value, text, names)
	if err != nil {
		return err
	}
	if format == "yaml" {
		out = append([]byte("---\n"), out...)
	}
	_, err = env.Out.Write(out)
	return err
}

// Name returns the function for -o name of a result with one name.
func Name(name string) func() []string {
	return func() []string { return []string{name} }
}

// Names returns the function for -o name of a list.
func Names[T any](list []T, nameOf func(T) string) func() []string {
	return func() (names []string) {
		for _, item := range list {
			names = append(names, nameOf(item))
		}
		return names
	}
}
