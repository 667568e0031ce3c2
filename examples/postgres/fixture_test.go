//go:build unix

package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/internal/machine"
)

const (
	testSecret = "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz"
	// asAdapter is the variable that makes the test program run as the adapter.
	asAdapter = "RUN_AS_ADAPTER"
)

// programDir gets the program ringmaster.
var programDir string

func TestMain(m *testing.M) {
	if os.Getenv(asAdapter) != "" {
		main()
	}
	var err error
	programDir, err = os.MkdirTemp("", "mirror")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(programDir)
	m.Run()
}

var buildRingmaster = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("go", "build", "-C", "../..", "-o", programDir, "./cmd/ringmaster").CombinedOutput()
})

// process is a server that a test can kill and start again.
type process struct {
	t       testing.TB
	command func() *exec.Cmd
	running *exec.Cmd
	// crash is the signal that ends it without any cleanup.
	crash syscall.Signal
	log   bytes.Buffer
}

func startProcess(t testing.TB, name string, crash syscall.Signal, command func() *exec.Cmd) *process {
	p := &process{t: t, command: command, crash: crash}
	p.start()
	t.Cleanup(func() {
		p.kill()
		if text := p.log.String(); t.Failed() {
			t.Logf("the log of %s ends with:\n%s", name, text[max(len(text)-4000, 0):])
		}
	})
	return p
}

func (p *process) start() {
	p.running = p.command()
	p.running.Stderr = &p.log
	if err := p.running.Start(); err != nil {
		p.t.Fatal(err)
	}
}

func (p *process) kill() {
	p.running.Process.Signal(p.crash) // it may have been killed before
	p.running.Wait()
}

// site is a database, and a block of ports for it, the adapter and nodes.
type site struct {
	t        testing.TB
	dir      string
	nextPort int
	// env tells programs where the database is.
	env      []string
	postgres *process
	pool     *pgxpool.Pool
	// endpoint is the adapter's address.
	endpoint string
}

func (s *site) address() string {
	s.nextPort++
	return fmt.Sprintf("127.0.0.1:%d", s.nextPort-1)
}

// serverProgram finds a program of PostgreSQL. Debian keeps them out of the PATH.
func serverProgram(t testing.TB, name string) string {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + name)
	if len(found) == 0 {
		found, _ = filepath.Glob("/usr/sbin/" + name)
	}
	if len(found) > 0 {
		return found[len(found)-1]
	}
	path, err := exec.LookPath(name)
	if err != nil {
		t.Fatalf("%v; install PostgreSQL's server and PgBouncer", err)
	}
	return path
}

// serverUser gives a directory to the user that runs PostgreSQL, which refuses to run as root.
func serverUser(t testing.TB, dir string) *syscall.SysProcAttr {
	if os.Getuid() != 0 {
		return nil
	}
	u, err := user.Lookup("nobody")
	if err != nil {
		t.Fatal(err)
	}
	uid, _ := strconv.Atoi(u.Uid)
	gid, _ := strconv.Atoi(u.Gid)
	if err := os.Chown(dir, uid, gid); err != nil {
		t.Fatal(err)
	}
	return &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
}

func newSite(t testing.TB) *site {
	first, release, err := machine.ClaimPorts(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	s := &site{t: t, dir: t.TempDir(), nextPort: first}
	s.endpoint = s.address()
	s.write("secret", testSecret)

	data, err := os.MkdirTemp("", "postgres") //nolint:usetesting // other users can't enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(data) })
	owner := serverUser(t, data)
	command := func(name string, args ...string) *exec.Cmd {
		c := exec.Command(serverProgram(t, name), append(args, "-D", data)...)
		c.SysProcAttr, c.Dir = owner, data
		return c
	}
	if out, err := command("initdb", "--no-sync", "-A", "trust", "-U", "test", "-E", "UTF8", "--no-locale").CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}
	host, port, _ := strings.Cut(s.address(), ":")
	s.postgres = startProcess(t, "postgres", syscall.SIGQUIT, func() *exec.Cmd {
		return command("postgres", "-h", host, "-p", port, "-k", "")
	})
	s.env = append(os.Environ(), "PGHOST="+host, "PGPORT="+port, "PGUSER=test", "PGDATABASE=postgres", "PGSSLMODE=disable")
	s.pool, err = pgxpool.New(context.Background(), fmt.Sprintf("host=%s port=%s user=test dbname=postgres sslmode=disable", host, port))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.pool.Close)
	s.awaitPostgres()
	return s
}

func (s *site) awaitPostgres() { eventually(s.t, func() error { return s.pool.Ping(s.t.Context()) }) }

// write creates a file and returns its path.
func (s *site) write(name, text string) string {
	path := filepath.Join(s.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
	return path
}

func (s *site) startAdapter() *process {
	return startProcess(s.t, "the adapter", syscall.SIGKILL, func() *exec.Cmd {
		c := exec.Command(os.Args[0], "-listen", s.endpoint, "-secret-file", filepath.Join(s.dir, "secret"))
		c.Env = append(s.env, asAdapter+"=1")
		return c
	})
}

// testCluster is a cluster of real nodes.
type testCluster struct {
	*site
	nodes     []*process
	addresses []string
}

func (s *site) startCluster(nodes, partitions int) *testCluster {
	if out, err := buildRingmaster(); err != nil {
		s.t.Fatalf("go build: %v\n%s", err, out)
	}
	c := &testCluster{site: s}
	dir := s.t.TempDir()
	seed := ""
	for i := range nodes {
		name := fmt.Sprint("n", i+1)
		address := s.address()
		peer := s.address()
		gossip := s.address()
		seed = cmp.Or(seed, gossip)
		c.addresses = append(c.addresses, address)
		c.nodes = append(c.nodes, startProcess(s.t, name, syscall.SIGKILL, func() *exec.Cmd {
			return exec.Command(filepath.Join(programDir, "ringmaster"), "node", "--name", name, "--data-dir", filepath.Join(dir, name),
				"--expect", strconv.Itoa(nodes), "--replicas", strconv.Itoa(nodes), "--partitions", strconv.Itoa(partitions),
				"--listen", address, "--peer-listen", peer, "--gossip-listen", gossip, "--join", seed)
		}))
	}
	c.ringmaster("actors", "counter")
	return c
}

// ringmaster repeats a command until it succeeds, and returns its output.
func (c *testCluster) ringmaster(args ...string) (out []byte) {
	c.t.Helper()
	eventually(c.t, func() (err error) {
		var problem bytes.Buffer
		command := exec.Command(filepath.Join(programDir, "ringmaster"), append(args, "--addr", strings.Join(c.addresses, ","))...)
		command.Stderr, command.Dir = &problem, c.dir
		out, err = command.Output()
		if err != nil {
			return fmt.Errorf("ringmaster %v: %w: %s%s", args, err, out, &problem)
		}
		return nil
	})
	return out
}

func (c *testCluster) dial() *client.Client {
	calls, err := client.Dial(c.t.Context(), c.addresses)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { calls.Close() })
	return calls
}

// createFeed creates a feed with the name of its kind.
func (c *testCluster) createFeed(kind string, flags ...string) {
	c.ringmaster(append([]string{
		"subscription", "create", kind, "--kind", kind, "--changes", "--url", "http://" + c.endpoint, "--secret-file", "secret",
	}, flags...)...)
}

type feedStatus struct {
	State           string
	Delivered, Gaps int
	Backlog         int `json:"backlog_bytes"`
}

// awaitStatus waits for a status of a feed. It cuts the delays of failing batches short.
func (c *testCluster) awaitStatus(name, what string, reached func(feedStatus) bool) (status feedStatus) {
	c.t.Helper()
	eventually(c.t, func() error {
		c.ringmaster("subscription", "resend", name, "failing")
		out := c.ringmaster("subscription", "show", name, "-o", "json")
		status = feedStatus{}
		if err := json.Unmarshal(out, &status); err != nil || !reached(status) {
			return fmt.Errorf("want %s, got %s", what, out)
		}
		return nil
	})
	return status
}

// awaitFeed waits until a feed reports that its endpoint has every change.
func (c *testCluster) awaitFeed(name string) feedStatus {
	c.t.Helper()
	return c.awaitStatus(name, "a feed that is up to date", func(s feedStatus) bool { return s.State == "active" && s.Backlog == 0 })
}

func eventually(t testing.TB, try func() error) {
	t.Helper()
	deadline := time.Now().Add(2 * time.Minute)
	tick := time.Tick(100 * time.Millisecond)
	for err := try(); err != nil; err = try() {
		if (<-tick).After(deadline) {
			t.Fatal(err)
		}
	}
}
