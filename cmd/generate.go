package cmd

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/prototree"
	"github.com/ringmaster/ringmaster/cmd/protogo"
	"github.com/ringmaster/ringmaster/cmd/scaffold"
	"github.com/ringmaster/ringmaster/messages"
)

// generateConfig holds the flags of generate.
type generateConfig struct {
	prototree.Config
	check bool
}

func (a *app) generateCommand() *cobra.Command {
	var g generateConfig
	c := &cobra.Command{
		Use:   "generate [DIR|FILE.proto]...",
		Short: "Generate Go code from proto files",
		Long: `Generates the same Go code as protoc with protoc-gen-go, without needing
either. Without arguments, it processes all proto files below the roots. The
code goes to the directory of its go_package in the enclosing module. Files
of other modules are only imported. Imports are relative to a root, or are
found in the module. The modules and managed mode of buf apply.

For each service, it also generates typed commands and queries, an interface
for the handlers, a client and a test double. If a file imports
ringmaster/options.proto, a copy goes to the root, for the tools of other
languages.

It rejects changes after which stored data would be misread.`,
		Example: "  ringmaster generate\n  ringmaster generate shop.proto\n  ringmaster generate --root api -I ../googleapis\n  ringmaster generate --check",
		RunE:    func(c *cobra.Command, args []string) error { return a.generate(c.Context(), &g, args) },
	}
	c.Flags().StringArrayVar(&g.Roots, "root", nil, "`directory` with proto files, at which their names start; repeatable; default: the working directory")
	c.Flags().StringArrayVarP(&g.ImportDirs, "proto-path", "I", nil, "another `directory` for imports; repeatable")
	c.Flags().BoolVar(&g.check, "check", false, "write nothing; exit with 8 if generated code is out of date")
	return c
}

func (a *app) generate(ctx context.Context, g *generateConfig, args []string) error {
	first := "."
	if len(g.Roots) > 0 {
		first = g.Roots[0]
	}
	var err error
	if g.Dir, g.Module, err = scaffold.FindModule(first); err == nil && g.Module == "" {
		g.Dir, err = filepath.Abs(first)
	}
	if err != nil {
		return exitf(ExitUsage, "%w", err)
	}
	tree, err := prototree.Load(g.Config, args)
	if err != nil {
		return exitf(ExitUsage, "%w", err)
	}
	files, err := protogo.Generate(ctx, tree.Files, g.Module, tree.Sources...)
	if err != nil {
		return exitf(ExitUsage, "%w", err)
	}
	contents := g.generatedFiles(tree, files)
	notes, err := checkReplaced(g.Dir, tree, contents)
	if err != nil {
		return err
	}
	for _, f := range files {
		notes = append(notes, f.Notes...)
	}
	for _, note := range slices.Concat(tree.Notes, notes) {
		a.say("note: %s", note)
	}
	stale, err := a.writeGenerated(contents, g.check)
	switch {
	case err != nil:
		return err
	case len(stale) == 0:
		a.say("generated code is up to date (%s)", quantity(len(tree.Sources), "proto file"))
	case g.check:
		return exitf(ExitCheck, "generated code is out of date: %s; run 'ringmaster generate'", strings.Join(stale, ", "))
	}
	return nil
}

// generatedFiles returns the content that each path should have. It is nil for the code of
// services that no longer exist.
func (g *generateConfig) generatedFiles(tree *prototree.Tree, files []protogo.File) map[string][]byte {
	contents := map[string][]byte{}
	for _, f := range files {
		name := filepath.Join(g.Dir, filepath.FromSlash(f.Name))
		if g.Module == "" {
			name = filepath.Join(filepath.Dir(tree.Paths[f.Source]), path.Base(f.Name))
		}
		contents[name] = f.Content
		services := protogo.ServiceFile(name)
		if old, err := os.ReadFile(services); err == nil && contents[services] == nil && bytes.HasPrefix(old, []byte(protogo.ServiceHeader)) {
			contents[services] = nil
		}
		if f.ImportsOptions {
			contents[tree.OptionsCopy] = []byte(messages.OptionsProto)
		}
	}
	return contents
}

// writeGenerated returns the files that differ. Unless check is set, it updates them.
func (a *app) writeGenerated(contents map[string][]byte, check bool) (stale []string, err error) {
	for _, name := range slices.Sorted(maps.Keys(contents)) {
		if have, err := os.ReadFile(name); err == nil && bytes.Equal(have, contents[name]) {
			continue
		}
		shown := prototree.Shown(name)
		stale = append(stale, shown)
		if check {
			continue
		}
		if contents[name] == nil {
			err = os.Remove(name)
			shown += " (removed)"
		} else if err = os.MkdirAll(filepath.Dir(name), 0o755); err == nil {
			err = os.WriteFile(name, contents[name], 0o644)
		}
		if err != nil {
			return nil, fmt.Errorf("cannot update %s: %w", prototree.Shown(name), err)
		}
		fmt.Fprintln(a.streams.Out, shown)
	}
	return stale, nil
}
