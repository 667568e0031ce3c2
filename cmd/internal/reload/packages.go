package reload

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/scaffold"
)

// goPackage is a package as 'go list' describes it.
type goPackage struct {
	ImportPath, Name, Dir, Export, DefaultGODEBUG        string
	Standard                                             bool
	Imports, Deps                                        []string
	ImportMap                                            map[string]string
	GoFiles, CgoFiles, SFiles, EmbedPatterns, EmbedFiles []string
	Module                                               *goModule
}

// goModule has no version if its source is a local directory.
type goModule struct {
	Path, Version, GoMod, GoVersion string
	Replace                         *goModule
}

func (b *builder) list(ctx context.Context, env []string, fields string, args ...string) (all []goPackage, err error) {
	out, err := b.goCommand(ctx, env, append([]string{"list", "-json=" + fields}, args...)...)
	for d := json.NewDecoder(bytes.NewReader(out)); err == nil && d.More(); {
		all = append(all, goPackage{})
		err = d.Decode(&all[len(all)-1])
	}
	return all, err
}

// survey lists packages with the user's settings, even if they have errors.
func (b *builder) survey(ctx context.Context, fields string, args ...string) ([]goPackage, error) {
	return b.list(ctx, nil, fields, append([]string{"-e", "-buildvcs=false", "-tags=" + b.flags["tags"]}, args...)...)
}

// findProgram returns the main package that uses package cmd: the one in the working directory, the module's only one, or else
// the watcher's own.
func (b *builder) findProgram(ctx context.Context, watcher string) (string, error) {
	all, err := b.survey(ctx, "ImportPath,Name,Dir,Deps", filepath.Join(b.root, "..."))
	if err != nil {
		return "", err
	}
	all = slices.DeleteFunc(all, func(p goPackage) bool {
		return p.Name != "main" || !slices.Contains(p.Deps, scaffold.Ringmaster+"/cmd")
	})
	here, err := os.Getwd()
	if err != nil {
		return "", err
	}
	var choices []string
	for _, p := range all {
		if p.Dir == here || len(all) == 1 {
			return p.ImportPath, nil
		}
		choices = append(choices, "go run "+p.ImportPath+" dev --watch")
	}
	if slices.ContainsFunc(all, func(p goPackage) bool { return p.ImportPath == watcher }) {
		return watcher, nil
	}
	if len(all) == 0 {
		return "", exit.Errorf(exit.Usage, "--watch found no program in %s that imports %s/cmd; check that 'go build' succeeds",
			b.root, scaffold.Ringmaster)
	}
	return "", exit.Errorf(exit.Usage, "this module has several programs; run one of them:\n  %s", strings.Join(choices, "\n  "))
}

// inspect runs after the imports have changed, and finds out whether the program needs cgo.
// It returns the inputs of the build, some of which a search of the module would miss.
func (b *builder) inspect(ctx context.Context) (inputs, error) {
	b.compiled = nil
	all, err := b.survey(ctx, "ImportPath,Dir,Standard,Imports,CgoFiles,EmbedPatterns,Module", "-deps", b.pkg)
	if err != nil {
		return inputs{}, err
	}
	// A failed build would not tell: some drivers compile without cgo, and then fail at run time. Ringmaster and its
	// dependencies work without it. The list has each package after its imports.
	needsCgo := map[string]bool{}
	for _, p := range all {
		if p.Standard || p.Module == nil {
			continue
		}
		if p.Module.Path != scaffold.Ringmaster || p.ImportPath == b.pkg {
			needsCgo[p.ImportPath] = len(p.CgoFiles) > 0 || slices.ContainsFunc(p.Imports, func(i string) bool { return needsCgo[i] })
		}
	}
	b.needsCgo = needsCgo[b.pkg]
	in := inputsOf(all)
	if filepath.IsAbs(b.workspace) {
		in.files = append(in.files, b.workspace)
	}
	return in, nil
}

// literal returns a pattern that matches only this path.
var literal = strings.NewReplacer("[", "[[]", "*", "[*]", "?", "[?]").Replace
