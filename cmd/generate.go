package cmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/project"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// generateConfig holds the flags of generate.
type generateConfig struct {
	project.TreeConfig
	check bool
}

func generateCommand(env *cli.Env) *cobra.Command {
	var g generateConfig
	c := &cobra.Command{
		Use:   "generate [DIR|FILE.proto]...",
		Short: "Generate Go code from proto files",
		Long: `Generates the same Go code as protoc with protoc-gen-go, without needing
either. Without arguments, it processes all proto files below each --root,
which is the working directory by default. A file's code goes to the
directory that its option go_package names in the enclosing Go module. Files
of other modules are only imported. Imports are relative to a root, or are
found in the module. If you use Buf, its modules and managed mode apply.

For each service, it also generates typed commands and queries, an interface
for the handlers, a client and a test double. If a file imports
ringmaster/options.proto, a copy goes to the root, for the tools of other
languages.

The command refuses a change of a proto file if the new code would misread
data that was stored with the previous definition.`,
		Example: "  ringmaster generate\n  ringmaster generate shop.proto\n  ringmaster " +
			"generate --root api -I ../googleapis\n  ringmaster generate --check",
		RunE: func(c *cobra.Command, args []string) error { return runGenerate(c.Context(), env, &g, args) },
	}
	c.Flags().StringArrayVar(&g.Roots, "root", nil,
		"`directory` with proto files, at which their names start; repeatable; default: the working directory")
	c.Flags().StringArrayVarP(&g.ImportDirs, "proto-path", "I", nil, "another `directory` for imports; repeatable")
	c.Flags().BoolVar(&g.check, "check", false, "write nothing; exit with 8 if generated code is out of date")
	return c
}

func runGenerate(ctx context.Context, env *cli.Env, g *generateConfig, args []string) error {
	update, err := project.Plan(ctx, g.TreeConfig, args)
	if err != nil {
		return err
	}
	for _, note := range update.Notes {
		env.Say("note: %s", note)
	}
	stale := update.Stale()
	switch {
	case len(stale) == 0:
		env.Say("generated code is up to date (%s)", term.Quantity(update.Sources, "proto file"))
		return nil
	case g.check:
		return exit.Errorf(exit.Check, "generated code is out of date: %s; run 'ringmaster generate'", strings.Join(stale, ", "))
	}
	return update.Write(env.Out)
}
