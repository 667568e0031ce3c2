// Package testnodes runs nodes for tests: as three processes whose clients are other programs, or in the test's own process, in
// virtual time.
package testnodes

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// Count is the number of nodes. Node i has the name n(i+1).
const Count = 3

// Cluster is the processes, which end with the test. Its methods are safe for concurrent use.
type Cluster struct {
	// Addrs are the client addresses, and URLs the same with a scheme.
	Addrs, URLs []string

	t         *testing.T
	command   func(node int) *exec.Cmd
	firstPort int
	dir       string

	mu        sync.Mutex
	processes [Count]*exec.Cmd
	logs      [Count]strings.Builder
	// scriptErrors is what the program of RunScript wrote to its standard error.
	scriptErrors strings.Builder
}

// New claims the ports of a cluster, and starts nothing. command returns the program of a node, with any flags of
// the test as its arguments.
func New(t *testing.T, command func(node int) *exec.Cmd) *Cluster {
	t.Helper()
	first, release, err := machine.ClaimPorts(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	c := &Cluster{t: t, command: command, firstPort: first, dir: t.TempDir()}
	t.Cleanup(func() { // runs last, so that the long logs don't bury the cause
		if t.Failed() && c.scriptErrors.Len() > 0 {
			t.Logf("errors of the script:\n%s", &c.scriptErrors)
		}
	})
	for i := range Count {
		c.Addrs = append(c.Addrs, c.addr(i))
		c.URLs = append(c.URLs, "http://"+c.addr(i))
		t.Cleanup(func() {
			c.Kill(i)
			if t.Failed() {
				t.Logf("log of n%d:\n%s", i+1, &c.logs[i])
			}
		})
	}
	return c
}

func (c *Cluster) addr(offset int) string { return fmt.Sprint("127.0.0.1:", c.firstPort+offset) }

// SpareAddr returns one of ten addresses that the test may use for its own servers.
func (c *Cluster) SpareAddr(i int) string { return c.addr(30 + i) }

// StartAll starts all nodes.
func (c *Cluster) StartAll() {
	for i := range Count {
		c.Start(i)
	}
}

// Start starts a node with the data that it had.
func (c *Cluster) Start(node int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	name := fmt.Sprint("n", node+1)
	process := c.command(node)
	process.Args = append([]string{
		process.Args[0], "node", "--name", name, "--data-dir", filepath.Join(c.dir, name), "--expect", "3", "--partitions", "8",
		"--listen", c.addr(node), "--peer-listen", c.addr(10 + node), "--gossip-listen", c.addr(20 + node),
		"--join", c.addr(20) + "," + c.addr(21) + "," + c.addr(22),
	}, process.Args[1:]...)
	process.Stderr = &c.logs[node]
	if err := process.Start(); err != nil {
		c.t.Error(err)
		return
	}
	c.processes[node] = process
}

// Kill is kill -9.
func (c *Cluster) Kill(node int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if process := c.processes[node]; process != nil {
		_ = process.Process.Kill() // it may have ended
		_ = process.Wait()         // it has been killed
		c.processes[node] = nil
	}
}

// Stop shuts a running node down in an orderly way, and returns the error of its process.
func (c *Cluster) Stop(node int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	process := c.processes[node]
	if err := process.Process.Signal(os.Interrupt); err != nil {
		return err
	}
	c.processes[node] = nil
	return process.Wait()
}

// AwaitReady returns when all nodes are ready, or when the context ends.
func (c *Cluster) AwaitReady(ctx context.Context) {
	for _, url := range c.URLs {
		for !Answers(ctx, url+"/readyz") && sched.Sleep(ctx, 50*time.Millisecond) == nil {
		}
	}
}

// RunScript runs a client in Node.js, and fails the test if the client fails. A test calls it once.
func (c *Cluster) RunScript(args ...string) {
	c.t.Helper()
	script := exec.CommandContext(c.t.Context(), "node", args...)
	script.Stdout = c.t.Output()
	script.Stderr = io.MultiWriter(c.t.Output(), &c.scriptErrors)
	script.WaitDelay = time.Minute
	if err := script.Run(); err != nil {
		c.t.Error(err)
	}
}

// Answers reports whether a GET succeeds.
func Answers(ctx context.Context, url string) bool { return Status(ctx, url, "") == http.StatusOK }

// Status returns the status of a GET with an optional token, or 0 if there is no response.
func Status(ctx context.Context, url, token string) int {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return 0
	}
	request.Close = true
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil || response.Body.Close() != nil {
		return 0
	}
	return response.StatusCode
}
