package clients_test

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/released"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var releases = flag.String("clients.releases", "", "releases for TestReleasedPackages: all, newest, or versions separated by spaces")

// The packages of a release pass that release's scripts against new nodes.
func TestReleasedPackages(t *testing.T) {
	versions, err := released.Select(*releases)
	if err != nil {
		t.Fatalf("-clients.releases: %v", err)
	}
	if len(versions) == 0 {
		t.Skip("it takes packages from the history of the repository: make upgrade")
	}
	for _, version := range versions {
		t.Run(version, func(t *testing.T) {
			source := filepath.Join(testkit.OpenRelease(t, version).Dir(), "clients")
			if _, err := os.Stat(filepath.Join(source, "testdata", "socket.test.ts")); err != nil {
				t.Skip("the scripts of this release need another test program")
			}
			s := newStage(t)
			s.install(t, source)
			if version == "0.5.0" {
				s.delayForkingWorker(t)
			}
			s.writeTypes(t)
			s.run(t, tool(t, "esbuild"), "client.test.ts", "socket.test.ts", "worker.ts",
				"--bundle", "--packages=external", "--format=esm", "--outdir=out", "--log-level=warning")
			s.testScripts(t)
			s.testWorkers(t)
		})
	}
}

// delayForkingWorker makes a script fork and send SIGTERM only once its worker has started, which the worker's first sleep shows.
// The released worker exits with a traceback if the signal arrives earlier.
func (s *stage) delayForkingWorker(t *testing.T) {
	const start = "threading.Thread(target=fork_and_stop).start()\n"
	const delayed = `sleep = time.sleep
def first_sleep(_):
    time.sleep = sleep
    ` + start + "time.sleep = first_sleep\n"
	file := filepath.Join(s.dir, "forking_worker.py")
	script, err := os.ReadFile(file)
	check(t, err)
	check(t, os.WriteFile(file, []byte(strings.Replace(string(script), start, delayed, 1)), 0o600))
}
