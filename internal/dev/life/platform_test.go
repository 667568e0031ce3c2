package life

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	"github.com/ringmaster/ringmaster/internal/dev/released"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var platforms = flag.Bool("life.platforms", false, "run the tests of platforms; the scripts in the folder platforms prepare them")

// platformPatience limits each wait of a platform's test. An emulated machine can take minutes to start.
const platformPatience = 10 * time.Minute

// A platform is the outside of a cluster that something else runs: a ledger, its callers, and an operator's machine.
type platform struct {
	t   *testing.T
	ctx context.Context
	// dir has the operator's files, and is the working directory of all commands. A failure keeps it.
	dir string
	// program is the application for this machine, linked statically.
	program string
	// address is the only host:port that callers and commands use. The test sets it.
	address string
	// secretFile and adminTLS are set by useSecret.
	secretFile string
	adminTLS   *tls.Config
	// variables are added to the environment of all commands.
	variables []string
	ledger    *ledger
}

// newPlatform builds the application. It skips the test unless all tools are on the PATH.
func newPlatform(t *testing.T, tools ...string) *platform {
	if !*platforms {
		t.Skip("it takes minutes, and needs further tools: see the folder platforms")
	}
	for _, tool := range tools {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("not run: %s is missing", tool)
		}
	}
	dir, err := os.MkdirTemp("", "ringmaster-platform-") //nolint:usetesting // a failure keeps it
	if err != nil {
		t.Fatal(err)
	}
	p := &platform{t: t, ctx: t.Context(), dir: dir, ledger: &ledger{}}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%s has the test's files", dir)
		} else if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	t.Setenv("CGO_ENABLED", "0") // images and guests have no C library
	p.program = p.path("ringmaster")
	testkit.BuildAt(t, appFolder+"/program", p.program)
	return p
}

// buildReleased builds the application with the newest release of Ringmaster.
func (p *platform) buildReleased() string {
	return testkit.OpenRelease(p.t, released.Newest()).Build(p.t, appFolder+"/program", appFolder)
}

func (p *platform) path(parts ...string) string {
	return filepath.Join(append([]string{p.dir}, parts...)...)
}

func (p *platform) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

// await repeats a check until it passes.
func (p *platform) await(what string, check func() error) {
	p.t.Helper()
	testkit.Poll{Every: 250 * time.Millisecond, Within: platformPatience}.UntilNil(p.t, what, check)
}

// useSecret creates a cluster secret, which the test gives to the nodes. Commands and callers then act as its administrator.
func (p *platform) useSecret() (secret string) {
	secret = strings.TrimSpace(p.run("certs", "secret"))
	file := p.path("secret")
	p.must(certs.WriteFile(file, []byte(secret+"\n")))
	p.secretFile = file
	p.run("certs", "client", "admin", "--role", "admin")
	var err error
	p.adminTLS, err = certs.Load(p.path("certs", "clients", "admin"), "client")
	p.must(err)
	p.adminTLS.ServerName = "localhost" // no certificate names a load balancer's address
	return secret
}

// tool runs any program, which must succeed, and returns its output.
func (p *platform) tool(line ...string) string {
	p.t.Helper()
	o := p.attemptTool(line...)
	p.must(o.err())
	return o.stdout
}

// attemptTool runs any program once. It also works while the test cleans up.
func (p *platform) attemptTool(line ...string) outcome { return p.execute(p.variables, line) }

func (p *platform) execute(variables, line []string) outcome {
	ctx, cancel := context.WithTimeout(context.Background(), platformPatience)
	defer cancel()
	return execute(ctx, p.dir, variables, line)
}

// run runs a command of the application, which must succeed, and returns its output.
func (p *platform) run(args ...string) string {
	p.t.Helper()
	o := p.attempt(args...)
	p.must(o.err())
	return o.stdout
}

// attempt runs a command of the application once, with the cluster's address and secret.
func (p *platform) attempt(args ...string) outcome {
	variables := slices.Clone(p.variables)
	if p.address != "" {
		variables = append(variables, "RINGMASTER_ADDR="+p.address)
	}
	if p.secretFile != "" {
		variables = append(variables, "RINGMASTER_CLUSTER_SECRET_FILE="+p.secretFile)
	}
	return p.execute(variables, append([]string{p.program}, args...))
}

// awaitHealthy waits until the cluster is HEALTHY with some number of nodes, and moves no replica.
func (p *platform) awaitHealthy(nodes int) {
	p.t.Helper()
	p.await(fmt.Sprintf("a HEALTHY cluster of %d nodes", nodes), func() error {
		var r report
		if err := p.attempt("status", "-o", "json").decode(&r.ClusterStatus); err != nil {
			return err
		}
		moves := r.MovesUnderWay + r.MovesToCome + len(r.Joining)
		if r.Word != apitypes.Healthy || r.Nodes != nodes || r.NodesUp != nodes || moves > 0 {
			return fmt.Errorf("%s: %s; %d moves; %q, %q", r.Word, r.Headline(), moves, r.Reasons, r.Problems)
		}
		return nil
	})
}

// check compares the cluster with the ledger. No load may run.
func (p *platform) check() {
	p.t.Helper()
	p.must(p.compare(p.exportAll()))
}

// exportAll reads what the callers have written, from the cluster or from the source that the flags name.
func (p *platform) exportAll(flags ...string) map[string]table {
	p.t.Helper()
	tables := map[string]table{}
	for _, kind := range []string{app.Accounts, app.Profiles} {
		p.await("an export", func() (err error) {
			tables[kind], err = tableOf(p.attempt(slices.Concat([]string{"export", kind, "--quiet"}, flags)...))
			return err
		})
	}
	return tables
}

// compare checks the laws "once" and "whole". What it finds must be there in all later checks.
func (p *platform) compare(tables map[string]table) error {
	found, err := findings(tables)
	err = errors.Join(err, checkAttachments(tables[app.Profiles]), p.ledger.whole(found))
	if err := errors.Join(law("once", p.ledger.once(found)), law("whole", err)); err != nil {
		return err
	}
	// Unlike ledger.settle, this keeps an unanswered call open: its transaction may still commit.
	p.ledger.each(func(o *operation) {
		for _, e := range o.effects {
			e.least = found[e.place].times
			e.lost = ""
		}
	})
	return nil
}

// A platformBackup is a backup, and the times between which it was taken.
type platformBackup struct {
	location     string
	began, ended time.Time
}

// backUp takes a backup from the operator's machine. Load may run meanwhile.
func (p *platform) backUp(location string) platformBackup {
	p.t.Helper()
	b := platformBackup{location: location, began: time.Now()}
	p.run("backup", "create", location, "--verify")
	b.ended = time.Now()
	return b
}

// restore fills a new cluster from a backup, and checks it.
func (p *platform) restore(b platformBackup) {
	p.t.Helper()
	p.run("restore", b.location)
	p.ledger.goBack(b.began, b.ended)
	p.check()
}
