package cmd

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/protogo"
	"github.com/ringmaster/ringmaster/cmd/scaffold"
	"github.com/ringmaster/ringmaster/messages"
)

// generateConfig holds the flags of generate.
type generateConfig struct {
	root  string
	check bool
}

func (a *app) generateCommand() *cobra.Command {
	var g generateConfig
	c := &cobra.Command{
		Use:   "generate [DIR|FILE.proto]...",
		Short: "Generate Go code from proto files",
		Long: `Generates the same Go code as protoc with protoc-gen-go, without needing
either. Without arguments, it processes all proto files below the root. The
code goes to the directory of its go_package in the enclosing module. Imports
between proto files are relative to the root.

For each service, it also generates typed commands and queries, an interface
for the handlers, a client and a test double. If a file imports
ringmaster/options.proto, a copy goes to the root, for the tools of other
languages.`,
		Example: "  ringmaster generate\n  ringmaster generate shop.proto\n  ringmaster generate --check",
		RunE:    func(c *cobra.Command, args []string) error { return a.generate(c.Context(), &g, args) },
	}
	c.Flags().StringVar(&g.root, "root", ".", "root directory for imports")
	c.Flags().BoolVar(&g.check, "check", false, "write nothing; exit with 8 if generated code is out of date")
	return c
}

func (a *app) generate(ctx context.Context, g *generateConfig, args []string) error {
	if len(args) == 0 {
		args = []string{g.root}
	}
	var sources []string
	for _, arg := range args {
		found, err := protoFiles(g.root, arg)
		if err != nil {
			return exitf(ExitUsage, "%w", err)
		}
		sources = append(sources, found...)
	}
	slices.Sort(sources)
	sources = slices.DeleteFunc(slices.Compact(sources), func(name string) bool { return strings.HasSuffix("/"+name, "/"+protogo.OptionsFile) })
	if len(sources) == 0 {
		return exitf(ExitUsage, "no proto files in %s", strings.Join(args, ", "))
	}
	top, module, err := scaffold.FindModule(g.root)
	if err != nil {
		return exitf(ExitUsage, "%w", err)
	}
	if module == "" {
		top = g.root
	}
	files, err := protogo.Generate(ctx, os.DirFS(g.root), module, sources...)
	if err != nil {
		return exitf(ExitUsage, "%w", err)
	}
	stale, err := a.writeGenerated(generatedFiles(top, g.root, files), g.check)
	switch {
	case err != nil:
		return err
	case len(stale) == 0:
		a.say("generated code is up to date (%s)", quantity(len(sources), "proto file"))
	case g.check:
		return exitf(ExitCheck, "generated code is out of date: %s; run 'ringmaster generate'", strings.Join(stale, ", "))
	}
	return nil
}

// generatedFiles returns the content that each path should have. It is nil for the code of
// services that no longer exist.
func generatedFiles(top, root string, files []protogo.File) map[string][]byte {
	contents := map[string][]byte{}
	for _, f := range files {
		name := filepath.Join(top, filepath.FromSlash(f.Name))
		contents[name] = f.Content
		services := protogo.ServiceFile(name)
		if old, err := os.ReadFile(services); err == nil && contents[services] == nil && bytes.HasPrefix(old, []byte(protogo.ServiceHeader)) {
			contents[services] = nil
		}
		if f.ImportsOptions {
			contents[filepath.Join(root, filepath.FromSlash(protogo.OptionsFile))] = []byte(messages.OptionsProto)
		}
	}
	return contents
}

// writeGenerated returns the files that differ. Unless check is set, it updates them.
func (a *app) writeGenerated(contents map[string][]byte, check bool) (stale []string, err error) {
	var differing []string
	for _, name := range slices.Sorted(maps.Keys(contents)) {
		have, err := os.ReadFile(name)
		if err == nil && bytes.Equal(have, contents[name]) {
			continue
		}
		if changes := protogo.Renumbered(have, contents[name]); len(changes) > 0 {
			return nil, exitf(ExitCheck, "the proto files renumber %s, so stored data would be misread. Restore the numbers or, if no data exists yet, delete %s",
				strings.Join(changes, ", "), fromHere(name))
		}
		differing = append(differing, name)
	}
	for _, name := range differing {
		shown := fromHere(name)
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
			return nil, fmt.Errorf("cannot update %s: %w", fromHere(name), err)
		}
		fmt.Fprintln(a.streams.Out, shown)
	}
	return stale, nil
}

// fromHere returns a path relative to the working directory if it is below it.
func fromHere(name string) string {
	here, err := filepath.Abs(".")
	if err != nil {
		return name
	}
	if short, err := filepath.Rel(here, name); err == nil && filepath.IsLocal(short) {
		return short
	}
	return name
}

// protoFiles lists the proto files of an argument as paths below root. It skips the
// directories that the go command skips.
func protoFiles(root, arg string) ([]string, error) {
	var found []string
	err := filepath.WalkDir(arg, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && name != arg && passedOver(d.Name()) {
			return fs.SkipDir
		}
		if d.IsDir() || filepath.Ext(name) != ".proto" && name != arg {
			return nil
		}
		below, err := belowRoot(root, name)
		found = append(found, below)
		return err
	})
	return found, err
}

func passedOver(folder string) bool {
	return strings.HasPrefix(folder, ".") || strings.HasPrefix(folder, "_") ||
		slices.Contains([]string{"testdata", "vendor", "node_modules"}, folder)
}

// belowRoot returns a file's path relative to root, with slashes.
func belowRoot(root, name string) (string, error) {
	absoluteRoot, err := filepath.Abs(root)
	if err != nil {
		return "", err
	}
	absolute, err := filepath.Abs(name)
	if err != nil {
		return "", err
	}
	below, err := filepath.Rel(absoluteRoot, absolute)
	if err != nil || !filepath.IsLocal(below) {
		return "", fmt.Errorf("%s is not below the root %s; set --root", name, root)
	}
	return filepath.ToSlash(below), nil
}
