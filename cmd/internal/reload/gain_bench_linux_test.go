package reload

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd/scaffold"
	"github.com/ringmaster/ringmaster/internal/dev/paired"
	"github.com/ringmaster/ringmaster/internal/machine"
)

// BenchmarkGainOfRelink saves a changed handler in a project of 'ringmaster new', and rebuilds the program. Both variants use
// the default flags of 'dev --watch'. BenchmarkReload in package cmd also includes the program's restart.
func BenchmarkGainOfRelink(b *testing.B) {
	b.Setenv("GOFLAGS", "")
	b.Setenv("GOWORK", "off")
	enterNewProject(b)
	const handler, reply = "behavior.go", "Closed: t.Closed}"
	source, err := os.ReadFile(handler)
	if err != nil || !strings.Contains(string(source), reply) {
		b.Fatalf("%s lacks %q: %v", handler, reply, err)
	}
	saves := 0
	rebuild := func(with *builder) {
		saves++
		edited := strings.Replace(string(source), reply, fmt.Sprintf("Closed: %d}", saves), 1)
		if err := os.WriteFile(handler, []byte(edited), 0o600); err != nil {
			b.Fatal(err)
		}
		if _, err := with.build(b.Context(), newSources(with.root, "", "").scan()); err != nil {
			b.Fatal(err)
		}
	}
	relinker := newBenchBuilder(b)
	goBuild := newBenchBuilder(b)
	goBuild.flags["x"] = "false" // any flag outside of harmlessFlags turns relinking off
	paired.Comparison{
		Own: func() { rebuild(relinker) }, Library: func() { rebuild(goBuild) }, Calls: 1, CPUTime: cpuTimeWithChildren,
	}.Run(b)
	if relinker.linked == "" || goBuild.linked != "" {
		b.Error("the variants did not build in their own ways")
	}
}

func enterNewProject(b *testing.B) {
	checkout, _, err := scaffold.FindModule(".")
	if err != nil {
		b.Fatal(err)
	}
	project := &scaffold.Project{Name: "shop", Library: scaffold.Library{Version: "v0.1.0", Dir: checkout}}
	if err := project.Check(); err != nil {
		b.Fatal(err)
	}
	files, err := project.Files(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	dir := filepath.Join(b.TempDir(), project.Name)
	if err := scaffold.Write(dir, files); err != nil {
		b.Fatal(err)
	}
	b.Chdir(dir)
}

func newBenchBuilder(b *testing.B) *builder {
	created, err := newBuilder(b.Context(), &Config{})
	if err != nil {
		b.Fatal(err)
	}
	created.work = b.TempDir()
	return created
}

func cpuTimeWithChildren() time.Duration {
	var children syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_CHILDREN, &children) // it fails only for invalid arguments
	return machine.CPUTime() + time.Duration(children.Utime.Nano()+children.Stime.Nano())
}
