package clients_test

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
)

var (
	enabled  = flag.Bool("clients", false, "run the tests that need Node.js, Python and Chromium")
	commands = flag.Int("clients.commands", 10_000, "the commands that each package sends under kills, a multiple of 100, and at least 300")
	// Distributions install packages for their own Python, which may not be the first in PATH.
	python = cmp.Or(os.Getenv("PYTHON"), "/usr/bin/python3")
)

const (
	// patience limits each wait, and is long enough for an overloaded machine.
	patience = 5 * time.Minute
	// adminToken may do everything, and issues tickets.
	adminToken = "admin"
)

// stage is a cluster, and a directory in which the packages are installed from their archives.
type stage struct {
	nodes *testnodes.Cluster
	dir   string
	// env tells nodes, scripts and workers of each other.
	env []string
	// probes has each probeRun by its ID.
	probes sync.Map
}

// The scripts in testdata use the packages against three node processes.
func TestPackages(t *testing.T) {
	if !*enabled {
		t.Skip("needs Node.js, Python and Chromium: make clients")
	}
	s := newStage(t)
	s.install(t, ".")
	s.expectLicense(t, "node_modules/@ringmaster/client/LICENSE")
	s.expectLicense(t, "ringmaster_client-*.dist-info/LICENSE")
	s.writeTypes(t)
	t.Run("types", func(t *testing.T) {
		s.run(t, tool(t, "tsc"))
		s.run(t, "mypy", "--strict", "--cache-dir", os.DevNull, "api.py", "client_test.py", "worker.py", "forking_worker.py",
			"conformance/driver.py")
	})
	s.run(t, tool(t, "esbuild"), "client.test.ts", "socket.test.ts", "browser.test.ts", "worker.ts", "conformance/driver.ts",
		"--bundle", "--packages=external", "--format=esm", "--outdir=out", "--log-level=warning")
	s.run(t, tool(t, "esbuild"), "page.tsx", "react19=guide.tsx", "calls=conformance/calls.ts",
		"--bundle", "--format=esm", "--outdir=out", "--log-level=warning")
	s.run(t, tool(t, "esbuild"), "react18=guide.tsx", "--alias:react=react-18", "--alias:react-dom=react-dom-18",
		"--bundle", "--format=esm", "--outdir=out", "--log-level=warning")

	t.Run("conformance", s.testConformance)
	t.Run("generated messages", s.testGeneratedMessages)
	s.testScripts(t)
	t.Run("Chromium", func(t *testing.T) { t.Log(s.run(t, "node", "--test-reporter=spec", "out/browser.test.js")) })
	s.testWorkers(t)
}

func (s *stage) writeTypes(t *testing.T) {
	s.nodes.AwaitReady(limited(t))
	var kinds []string
	for _, b := range scriptBehaviors() {
		kinds = append(kinds, b.Kind())
	}
	for _, file := range []string{"api.ts", "javascript/api.js", "javascript/api.cjs", "api.py"} {
		s.run(t, os.Args[0], "kinds", "types", file, "--kind", strings.Join(kinds, ","),
			"--addr", s.nodes.Addrs[0], "--token-file", "admin.token")
	}
}

func (s *stage) testScripts(t *testing.T) {
	t.Run("CommonJS", func(t *testing.T) { s.run(t, "node", "commonjs.cjs") })
	t.Run("Node.js", func(t *testing.T) { t.Log(s.run(t, "node", "--test-reporter=spec", "out/client.test.js")) })
	t.Run("Node.js socket", func(t *testing.T) { t.Log(s.run(t, "node", "--test-reporter=spec", "out/socket.test.js")) })
	t.Run("Python", func(t *testing.T) { s.run(t, python, "-W", "error", "-m", "unittest", "-v", "client_test") })
}

func (s *stage) testWorkers(t *testing.T) {
	t.Run("Node.js worker", func(t *testing.T) { s.testWorker(t, "NODE", s.nodes.SpareAddr(0), "node", "out/worker.js") })
	t.Run("Python worker", func(t *testing.T) { s.testWorker(t, "PYTHON", s.nodes.SpareAddr(1), python, "worker.py") })
}

func newStage(t *testing.T) *stage {
	if *commands < 300 || *commands%100 != 0 {
		t.Fatalf("-clients.commands is %d, but must be a multiple of 100, and at least 300 to leave room for three kills", *commands)
	}
	s := &stage{dir: t.TempDir()}
	rules := fmt.Sprintf("revision: 1\ntokens:\n  - {name: admin, hash: %q, ticket_key: %q, role: admin}\n",
		access.HashOf(adminToken), access.TicketKeyOf(adminToken))
	check(t, os.WriteFile(filepath.Join(s.dir, "access.yaml"), []byte(rules), 0o600))
	check(t, os.WriteFile(filepath.Join(s.dir, "admin.token"), []byte(adminToken), 0o600))
	control := httptest.NewUnstartedServer(nil)
	origin := "http://" + control.Listener.Addr().String()
	s.nodes = testnodes.New(t, func(int) *exec.Cmd {
		return s.command(t.Context(), os.Args[0], "--access-file", "access.yaml", "--allow-origin", origin)
	})
	untrusted := httptest.NewUnstartedServer(http.NotFoundHandler())
	untrusted.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError) // every handshake fails
	untrusted.StartTLS()
	t.Cleanup(untrusted.Close)
	s.env = []string{
		asProgram + "=1", "NODES=" + strings.Join(s.nodes.URLs, ","), "CONTROL=" + origin, "TOKEN=" + adminToken,
		"NODE_WORKER=http://" + s.nodes.SpareAddr(0), "PYTHON_WORKER=http://" + s.nodes.SpareAddr(1),
		"WORKER_SECRET=" + webhook.NewSecret().Text(), "CHROMIUM=" + chromium(t), "no_proxy=127.0.0.1",
		"COMMANDS=" + strconv.Itoa(*commands), "BALANCER=http://" + s.nodes.SpareAddr(balancerAddr), "UNTRUSTED=" + untrusted.URL,
	}
	s.nodes.StartAll()
	control.Config.Handler = s.controls()
	control.Start()
	t.Cleanup(control.Close)
	t.Cleanup(control.CloseClientConnections) // after a failure, functions may wait for orders
	return s
}

// controls lets the scripts kill nodes, and get tickets and orders. It also serves the page.
func (s *stage) controls() http.Handler {
	mux := http.NewServeMux()
	restarting := new(sync.Mutex)
	mux.Handle("/", http.FileServer(http.Dir(s.dir)))
	mux.HandleFunc("/order/{attempt}/{process}/{run...}", s.serveOrder)
	mux.HandleFunc("/restart/{nodes}", func(_ http.ResponseWriter, r *http.Request) {
		restarting.Lock()
		defer restarting.Unlock()
		for _, change := range []func(int){s.nodes.Kill, s.nodes.Start} {
			for _, digit := range r.PathValue("nodes") {
				change(int(digit - '0'))
			}
		}
		s.nodes.AwaitReady(r.Context())
	})
	mux.HandleFunc("/ticket/{user}/{seconds}", func(w http.ResponseWriter, r *http.Request) {
		user := r.PathValue("user")
		seconds, _ := strconv.Atoi(r.PathValue("seconds"))
		text, err := ticket.Issue(adminToken, ticket.Ticket{
			Kinds: []string{"counter"}, KeyPrefixes: []string{user + "/"}, Methods: []string{"Add", "Get", "(list)"},
			Subject: user, Lifetime: time.Duration(seconds) * time.Second,
		})
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		fmt.Fprint(w, text)
	})
	mux.HandleFunc("/room-ticket/{user}/{seconds}", serveRoomTicket)
	return mux
}

// install builds the archives of both packages in a folder, and installs them beside the scripts, without a registry.
func (s *stage) install(t *testing.T, source string) {
	here, err := os.Getwd()
	check(t, err)
	source, err = filepath.Abs(source)
	check(t, err)
	check(t, os.CopyFS(s.dir, os.DirFS(filepath.Join(source, "testdata"))))
	archive := s.run(t, "npm", "pack", "--silent", filepath.Join(source, "typescript"))
	s.run(t, "npm", "install", "--offline", "--no-audit", "--no-fund", "./"+strings.TrimSpace(archive))
	for _, name := range []string{"@types", "playwright-core", "react", "react-dom", "react-18", "react-dom-18", "ws"} {
		check(t, os.Symlink(filepath.Join(here, "node_modules", name), filepath.Join(s.dir, "node_modules", name)))
	}
	s.run(t, python, "-m", "pip", "--quiet", "wheel", "--no-index", "--wheel-dir", "wheels", filepath.Join(source, "python"))
	s.run(t, python, "-m", "pip", "--quiet", "install", "--no-index", "--find-links", "wheels", "--target", ".",
		"--root-user-action", "ignore", "ringmaster-client")
}

func (s *stage) expectLicense(t *testing.T, pattern string) {
	want, err := os.ReadFile("../LICENSE")
	check(t, err)
	paths, _ := filepath.Glob(filepath.Join(s.dir, pattern))
	if len(paths) != 1 {
		t.Fatalf("%s is missing", pattern)
	}
	if got, _ := os.ReadFile(paths[0]); string(got) != string(want) {
		t.Errorf("%s differs from the project's license", pattern)
	}
}

func (s *stage) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, program, args...)
	c.Dir = s.dir
	c.Env = append(os.Environ(), s.env...)
	c.WaitDelay = time.Minute
	return c
}

// run returns the output of a program that must succeed.
func (s *stage) run(t *testing.T, program string, args ...string) string {
	t.Helper()
	c := s.command(limited(t), program, args...)
	c.Stderr = t.Output()
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", c, err, out)
	}
	return string(out)
}

// tool returns the path of a program from this folder's npm packages.
func tool(t *testing.T, name string) string {
	path, err := filepath.Abs(filepath.Join("node_modules", ".bin", name))
	check(t, err)
	return path
}

func chromium(t *testing.T) string {
	path, err := exec.LookPath(cmp.Or(os.Getenv("CHROMIUM"), "chromium"))
	check(t, err)
	return path
}

func limited(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
