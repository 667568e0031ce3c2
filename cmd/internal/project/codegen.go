package project

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/protogo"
	"github.com/ringmaster/ringmaster/cmd/scaffold"
	"github.com/ringmaster/ringmaster/messages"
)

// This file updates the generated Go code of a project. [Plan] computes the content of all
// files and rejects changes that would break stored data; only [UpdateCode.Write] changes the disk.

// CodeUpdate is the generated code that a project should have.
type CodeUpdate struct {
	// Sources is the number of proto files that get code.
	Sources int
	// Notes are remarks for the user.
	Notes []string

	contents map[string][]byte
}

// Plan generates the code for the given files and directories, by default for all roots.
func Plan(ctx context.Context, cfg TreeConfig, paths []string) (*CodeUpdate, error) {
	first := "."
	if len(cfg.Roots) > 0 {
		first = cfg.Roots[0]
	}
	var err error
	cfg.Dir, cfg.Module, err = scaffold.FindModule(first)
	if err == nil && cfg.Module == "" {
		cfg.Dir, err = filepath.Abs(first)
	}
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "%w", err)
	}
	tree, err := LoadTree(cfg, paths)
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "%w", err)
	}
	files, err := protogo.Generate(ctx, tree.Files, cfg.Module, tree.Sources...)
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "%w", err)
	}
	contents := generatedFiles(cfg, tree, files)
	notes, err := checkReplaced(cfg.Dir, tree, contents)
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		notes = append(notes, f.Notes...)
	}
	return &CodeUpdate{Sources: len(tree.Sources), Notes: slices.Concat(tree.Notes, notes), contents: contents}, nil
}

// generatedFiles returns the content that each path should have. It is nil for the code of
// services that no longer exist.
func generatedFiles(cfg TreeConfig, tree *Tree, files []protogo.File) map[string][]byte {
	contents := map[string][]byte{}
	for _, f := range files {
		name := filepath.Join(cfg.Dir, filepath.FromSlash(f.Name))
		if cfg.Module == "" {
			name = filepath.Join(filepath.Dir(tree.Paths[f.Source]), path.Base(f.Name))
		}
		contents[name] = f.Content
		services := protogo.ServiceFile(name)
		if old, err := os.ReadFile(services); err == nil && contents[services] == nil &&
			bytes.HasPrefix(old, []byte(protogo.ServiceHeader)) {
			contents[services] = nil
		}
		if f.ImportsOptions {
			contents[tree.OptionsCopy] = []byte(messages.OptionsProto)
		}
	}
	return contents
}

// differing returns the paths of the files that differ from what they should be.
func (u *CodeUpdate) differing() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(u.contents)), func(name string) bool {
		have, err := os.ReadFile(name)
		return err == nil && bytes.Equal(have, u.contents[name])
	})
}

// Stale names the files that are out of date.
func (u *CodeUpdate) Stale() []string {
	names := u.differing()
	for i, name := range names {
		names[i] = Shown(name)
	}
	return names
}

// Write updates the stale files and prints their names.
func (u *CodeUpdate) Write(out io.Writer) (err error) {
	for _, name := range u.differing() {
		shown := Shown(name)
		if u.contents[name] == nil {
			err = os.Remove(name)
			shown += " (removed)"
		} else {
			err = os.MkdirAll(filepath.Dir(name), 0o755)
			if err == nil {
				err = os.WriteFile(name, u.contents[name], 0o644)
			}
		}
		if err != nil {
			return fmt.Errorf("cannot update %s: %w", Shown(name), err)
		}
		fmt.Fprintln(out, shown)
	}
	return nil
}
