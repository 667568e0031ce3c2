package clients_test

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var releases = flag.String("clients.releases", "", "commits whose packages TestReleasedPackages uses, separated by spaces")

// The packages of a release pass that release's scripts against new nodes.
func TestReleasedPackages(t *testing.T) {
	if *releases == "" {
		t.Skip("it takes packages from the history of the repository: make upgrade")
	}
	for commit := range strings.FieldsSeq(*releases) {
		t.Run(commit, func(t *testing.T) {
			source := filepath.Join(testkit.OpenRelease(t, commit).Dir(), "clients")
			if _, err := os.Stat(filepath.Join(source, "testdata", "socket.test.ts")); err != nil {
				t.Skip("the scripts of this release need another test program")
			}
			s := newStage(t)
			s.install(t, source)
			if commit == "909014db" {
				s.skipForkingWorker(t)
			}
			s.writeTypes(t)
			s.run(t, tool(t, "esbuild"), "client.test.ts", "socket.test.ts", "worker.ts",
				"--bundle", "--packages=external", "--format=esm", "--outdir=out", "--log-level=warning")
			s.testScripts(t)
			s.testWorkers(t)
		})
	}
}

// skipForkingWorker skips a script that calls no node. It sometimes fails on a bug of the released package,
// whose worker exits with a traceback if SIGTERM arrives while it starts. TestPackages runs it with the current package.
func (s *stage) skipForkingWorker(t *testing.T) {
	const definition = "    def test_the_child_of_a_worker_is_no_worker("
	const decorator = "    @unittest.skip('this release mishandles an early SIGTERM')\n"
	file := filepath.Join(s.dir, "client_test.py")
	script, err := os.ReadFile(file)
	check(t, err)
	check(t, os.WriteFile(file, []byte(strings.Replace(string(script), definition, decorator+definition, 1)), 0o600))
}
