package cmd

import (
	"cmp"
	_ "embed"
	"fmt"
	"reflect"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/machine"
)

// version is the version of this source. Nodes exchange it for display.
const version = "0.8.0-dev"

// commit is set by 'make build' and by releases.
var commit string //nolint:gochecknoglobals // set by the linker

// archived is the commit in source archives, which git archive writes into the file.
//
//go:embed commit.txt
var archived string

type versionView struct {
	Version string `json:"version"`
	// Commit is the commit or tag of ringmaster's source; "+changes" marks uncommitted
	// changes.
	Commit   string `json:"commit"`
	Go       string `json:"go"`
	Platform string `json:"platform"`
	// Program and ProgramVersion describe a program of another module that contains
	// ringmaster.
	Program        string `json:"program,omitempty"`
	ProgramVersion string `json:"program_version,omitempty"`
	// Release is the name that nodes of this program have without --release.
	Release string `json:"release"`
}

func newVersionView() versionView {
	v := versionView{Version: version, Commit: commit, Go: runtime.Version(), Platform: machine.Platform}
	v.Release = machine.Release()
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	own := strings.TrimSuffix(reflect.TypeFor[app]().PkgPath(), "/cmd")
	if info.Main.Path != own && info.Main.Path != "" {
		v.Program = info.Path
		v.ProgramVersion = machine.SourceCommit(info, info.Main.Path)
	}
	if v.Commit == "" {
		v.Commit = machine.SourceCommit(info, own)
	}
	if hash := strings.TrimSpace(archived); v.Commit == "" && !strings.HasPrefix(hash, "$") {
		v.Commit = machine.ShortHash(hash)
	}
	return v
}

func versionCommand(env *cli.Env) *cobra.Command {
	var out cli.Output
	c := &cobra.Command{
		Use:     "version",
		Short:   "Print the version of Ringmaster",
		Example: "  ringmaster version\n  ringmaster version -o json",
		Args:    cli.NoArguments,
		RunE: func(*cobra.Command, []string) error {
			v := newVersionView()
			return env.Print(&out, v, func(p *term.Page) {
				p.Linef("ringmaster %s (commit %s, %s, %s)", v.Version, cmp.Or(v.Commit, "unknown"), v.Go, v.Platform)
				if v.Program != "" {
					p.Linef("%s (commit %s), release %s", v.Program, cmp.Or(v.ProgramVersion, "unknown"), v.Release)
				}
			}, func() []string { return []string{fmt.Sprint(v.Version)} })
		},
	}
	out.AddFlags(c)
	return c
}
