package chaos

import (
	"context"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// operating is a cluster during its upgrade, with its operator's command line.
type operating struct {
	*upgrading
	// dir has the archive and the test's other files.
	dir string
}

func startOperating(t *testing.T, cfg ProcessConfig) *operating {
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	t.Cleanup(cancel)
	dir := t.TempDir()
	cfg.Dir = t.TempDir()
	p, err := StartProcesses(ctx, cfg)
	if p != nil {
		t.Cleanup(func() { p.Close() })
	}
	u := &operating{upgrading: &upgrading{t: t, ctx: ctx, p: p}, dir: dir}
	u.require(err)
	u.awaitNodes()
	return u
}

func (u *operating) require(err error) {
	u.t.Helper()
	if err != nil {
		u.t.Fatal(err)
	}
}

// run runs a command of the program that was started last.
func (u *operating) run(args ...string) string {
	u.t.Helper()
	return testkit.Execute(u.t, u.dir, u.p.cfg.Program, append(args, "--addr", u.p.Addresses()[0], "--timeout", "2m")...)
}

func (u *operating) awaitNodes() {
	u.t.Helper()
	for _, node := range u.p.Nodes() {
		u.wait(node+" to be ready", func() bool { return u.p.Ready(u.ctx, node) })
	}
	u.whole("the cluster")
}

func (u *operating) startArchive() {
	u.t.Helper()
	u.run("backup", "schedule", "set", filepath.Join(u.dir, "archive"), "--every", "24h", "--log-every", "1s")
	u.awaitArchive()
}

// awaitArchive returns the present time once the archive has passed it.
func (u *operating) awaitArchive() time.Time {
	u.t.Helper()
	now := time.Now().Add(time.Second) // --at may end a second early
	var v backups.View
	u.wait("the archive", func() bool {
		err := ask(u.ctx, http.MethodGet, u.p.Addresses()[0], backups.Path, nil, &v)
		return err == nil && v.Archive != nil && v.Archive.RecoveryPoint.After(now)
	})
	if len(v.Archive.Gaps) > 0 {
		u.t.Errorf("the archive has the gaps %v", v.Archive.Gaps)
	}
	return now
}
