package cmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func explainCommand(env *cli.Env) *cobra.Command {
	var out cli.Output
	c := &cobra.Command{
		Use:   "explain [ID]",
		Short: "Explain an error ID, such as RM-0204",
		Long: "Explains an error, its causes and its fixes. " +
			"Every error message has an ID.\nWithout an ID, lists all errors. Works offline.",
		Example: "  ringmaster explain RM-0204\n  ringmaster explain",
		Args:    cli.Between(0, 1, "at most one error ID"),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return env.Print(&out, apitypes.ErrorCatalog(), errorsText, errorIDs)
			}
			t, err := findError(args[0])
			if err != nil {
				return err
			}
			return env.Print(&out, t, func(p *term.Page) { explanation(p, t) }, func() []string { return []string{t.ID} })
		},
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			var words []string
			for _, t := range apitypes.ErrorCatalog() {
				words = append(words, t.ID+"\t"+t.Title)
			}
			return words, cobra.ShellCompDirectiveNoFileComp
		},
	}
	out.AddFlags(c)
	return c
}

func errorIDs() []string {
	var ids []string
	for _, t := range apitypes.ErrorCatalog() {
		ids = append(ids, t.ID)
	}
	return ids
}

// findError accepts RM-0204, rm-204 and 204.
func findError(text string) (apitypes.ErrorInfo, error) {
	number := strings.TrimLeft(strings.TrimPrefix(strings.ToUpper(text), "RM-"), "0")
	all := apitypes.ErrorCatalog()
	at := slices.IndexFunc(all, func(t apitypes.ErrorInfo) bool {
		return number != "" && strings.TrimLeft(strings.TrimPrefix(t.ID, "RM-"), "0") == number
	})
	if at >= 0 {
		return all[at], nil
	}
	hint := ""
	if near := actors.Nearest(strings.ToUpper(text), errorIDs()); near != "" {
		hint = fmt.Sprintf(". Did you mean %s?", near)
	}
	return apitypes.ErrorInfo{}, exit.Errorf(exit.NotFound, "unknown error ID %q%s\n  list all: ringmaster explain", text, hint)
}

func errorsText(p *term.Page) {
	var rows [][]string
	for _, t := range apitypes.ErrorCatalog() {
		rows = append(rows, []string{t.ID, t.Title})
	}
	p.Table([]string{"ID", "ERROR"}, rows)
}

func explanation(p *term.Page, t apitypes.ErrorInfo) {
	p.Linef("%s: %s", t.ID, t.Title)
	p.Linef("")
	p.Wrapped("", "", t.Cause)
	p.Linef("")
	p.Linef("What to do:")
	for _, step := range t.Next {
		p.Wrapped("  - ", "    ", step)
	}
}
