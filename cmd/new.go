package cmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/scaffold"
)

// newTidyTimeout limits 'go mod tidy', which may download modules.
const newTidyTimeout = 5 * time.Minute

func (a *app) newCommand() *cobra.Command {
	var p scaffold.Project
	var checkout string
	c := &cobra.Command{
		Use:   "new NAME",
		Short: "Create a project with a behavior, program and tests",
		Long: `Creates a Go module in the directory NAME: messages with generated code, a
behavior, a program that runs it, a unit test and a simulation test. It builds
and passes its tests; adapt it to your needs.`,
		Example: "  ringmaster new shop\n  ringmaster new shop --kind basket --module example.com/me/shop",
		Args:    between(1, 1, "one project name"),
		RunE: func(c *cobra.Command, args []string) error {
			p.Name = args[0]
			return a.newProject(c.Context(), &p, checkout)
		},
	}
	f := c.Flags()
	f.StringVar(&p.Kind, "kind", "", "actor kind; default: NAME")
	f.StringVar(&p.Module, "module", "", "Go module path; default: example.com/NAME")
	f.BoolVar(&p.Service, "service", false, "declare the methods as a protobuf service, for typed clients in other languages")
	f.StringVar(&checkout, "ringmaster", "", "Ringmaster checkout to build with; default: the source of this program")
	return c
}

func (a *app) newProject(ctx context.Context, p *scaffold.Project, checkout string) error {
	if err := p.Check(); err != nil {
		return &exitError{ExitUsage, err}
	}
	library, err := findLibrary(checkout)
	if err != nil {
		return &exitError{ExitUsage, err}
	}
	p.Library = library
	files, err := p.Files(ctx)
	if err != nil {
		return &exitError{ExitUsage, err}
	}
	if err := scaffold.Write(p.Name, files); err != nil {
		return err
	}
	var steps []string
	if library.Dir == "" {
		if err := tidy(ctx, p.Name); err != nil {
			a.say("%v", err)
			steps = append(steps, "go mod tidy")
		}
	}
	a.printSteps(p, len(files), steps)
	return nil
}

// printSteps describes the project and the next steps.
func (a *app) printSteps(p *scaffold.Project, files int, steps []string) {
	out := a.streams.Out
	fmt.Fprintf(out, "%s: %d files, kind %s, module %s\n\n", p.Name, files, p.Kind, p.Module)
	fmt.Fprintf(out, "  cd %s\n", p.Name)
	for _, s := range append(steps, "go test ./...", "go run . dev") {
		fmt.Fprintf(out, "  %s\n", s)
	}
	fmt.Fprintf(out, "\nThen, in another terminal:\n\n  go run . call %s/one Add '{\"delta\":1}'\n", p.Kind)
}

func tidy(ctx context.Context, dir string) error {
	ctx, cancel := context.WithTimeout(ctx, newTidyTimeout)
	defer cancel()
	c := exec.CommandContext(ctx, "go", "mod", "tidy")
	c.Dir = dir
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("go mod tidy: %w\n%s", err, strings.TrimSpace(string(out)))
	}
	return nil
}

// findLibrary finds the Ringmaster module for a new project: the given checkout, the one
// that this program was built from, or its released version.
func findLibrary(checkout string) (scaffold.Library, error) {
	if checkout != "" {
		dir, err := filepath.Abs(checkout)
		return scaffold.Library{Version: "v" + version, Dir: dir}, err
	}
	for _, dir := range []string{sourceDir(), programDir()} {
		if dir != "" {
			return scaffold.Library{Version: "v" + version, Dir: dir}, nil
		}
	}
	if v := linkedVersion(); v != "" {
		return scaffold.Library{Version: v, GoVersion: languageVersion(runtime.Version())}, nil
	}
	return scaffold.Library{}, errors.New("cannot find the Ringmaster checkout that this program was built from; set --ringmaster DIR")
}

// sourceDir is the checkout that this program was built from, or "". It ignores the module
// cache, whose paths contain @, and the relative paths of -trimpath.
func sourceDir() string {
	_, file, _, ok := runtime.Caller(0)
	dir := filepath.Dir(filepath.Dir(filepath.FromSlash(file)))
	if !ok || !filepath.IsAbs(dir) || strings.Contains(dir, "@") || !scaffold.IsCheckout(dir) {
		return ""
	}
	return dir
}

// programDir is the checkout that contains this executable, such as bin/ringmaster, or "".
// Programs built with -trimpath have no source path.
func programDir() string {
	program, err := os.Executable()
	if err != nil {
		return ""
	}
	if target, err := filepath.EvalSymlinks(program); err == nil {
		program = target
	}
	return checkoutAbove(program)
}

// checkoutAbove is the innermost checkout that contains a path, or "".
func checkoutAbove(path string) string {
	for dir := filepath.Dir(path); ; dir = filepath.Dir(dir) {
		if scaffold.IsCheckout(dir) {
			return dir
		}
		if dir == filepath.Dir(dir) {
			return ""
		}
	}
}

// linkedVersion is the released version of Ringmaster in this program, or "".
func linkedVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	for _, m := range append([]*debug.Module{&info.Main}, info.Deps...) {
		if m.Path != scaffold.Ringmaster {
			continue
		}
		if m.Replace != nil {
			m = m.Replace
		}
		if m.Path == scaffold.Ringmaster && strings.HasPrefix(m.Version, "v") && !strings.Contains(m.Version, "+dirty") {
			return m.Version
		}
	}
	return ""
}

// languageVersion converts a Go release to the version for a go.mod.
func languageVersion(release string) string {
	m := goRelease.FindStringSubmatch(release)
	if m == nil {
		return oldestGo
	}
	return m[1] + ".0"
}

var goRelease = regexp.MustCompile(`\bgo(\d+\.\d+)`)

// oldestGo is the Go version that this module requires.
const oldestGo = "1.26.0"
