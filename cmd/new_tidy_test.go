package cmd

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/scaffold"
)

func TestNewFailsWithoutItsModules(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GOPROXY", "off")
	p := &scaffold.Project{Name: "shop", Library: scaffold.Library{Version: "v0.0.1", GoVersion: "1.27.0"}}
	if err := p.Check(); err != nil {
		t.Fatal(err)
	}
	if err := writeProject(t.Context(), &cli.Env{}, p); err == nil || !strings.Contains(err.Error(), "run 'go mod tidy' in shop") {
		t.Errorf("got %v, want an error with the next step", err)
	}
}
