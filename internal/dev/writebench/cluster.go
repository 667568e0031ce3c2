//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/ringmaster/ringmaster/internal/load"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const nodeCount = 3

var nodeNames = [nodeCount]string{"n1", "n2", "n3"}

// A system is a product that runs as a cluster.
type system struct {
	name string
	// start starts the nodes, waits until they serve, and sets the cluster's addresses and version.
	start func(ctx context.Context, o options, c *cluster) error
	// check, if set, runs after a measurement, and fails if that does not count.
	check func(ctx context.Context, c *cluster) error
	// forks is set if the nodes work in further processes, so that CPU time and memory are unknown.
	forks bool
}

// A cluster is the processes, ports and files of one run.
type cluster struct {
	dir          string
	firstPort    int
	releasePorts func()
	// The first nodeCount processes are the nodes. mu guards them against the proxies, which start earlier.
	mu        sync.Mutex
	processes []*process
	// proxies are the functions that stop them.
	proxies []func()
	// addresses are those that clients call.
	addresses []string
	version   string
	// env has further variables for the processes.
	env []string
	// owner is the user of the processes; nil: this program's.
	owner *syscall.Credential
	// stopSignal ends a process, with its children.
	stopSignal syscall.Signal
}

type process struct {
	name  string
	cmd   *exec.Cmd
	ended chan struct{}
}

func newCluster(ctx context.Context, parent string) (*cluster, error) {
	first, release, err := machine.ClaimPorts(ctx)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(parent, "writebench-")
	if err != nil {
		release()
		return nil, err
	}
	return &cluster{dir: dir, firstPort: first, releasePorts: release, stopSignal: syscall.SIGKILL}, nil
}

// listeners returns an address for each node. Each purpose has its own number, from 0.
func (c *cluster) listeners(purpose int) (addresses []string) {
	for node := range nodeCount {
		addresses = append(addresses, "127.0.0.1:"+strconv.Itoa(c.firstPort+purpose*nodeCount+node))
	}
	return addresses
}

func (c *cluster) spawn(name, program string, args ...string) error {
	cmd := exec.Command(program, args...) //nolint:noctx // the cluster stops its servers
	// These variables could point a server at another cluster or store.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool {
		prefix, _, _ := strings.Cut(v, "_")
		return slices.Contains([]string{"RINGMASTER", "ETCD", "RESTATE", "AWS"}, prefix)
	})
	cmd.Env = append(cmd.Env, c.env...)
	return c.start(name, cmd)
}

func (c *cluster) start(name string, cmd *exec.Cmd) error {
	log, err := os.Create(filepath.Join(c.dir, name+".log"))
	if err != nil {
		return err
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	// Restate links the AWS SDK, which must not look for a cloud's metadata service.
	cmd.Env = append(cmd.Env, "AWS_EC2_METADATA_DISABLED=true")
	// Ctrl-C reaches only this program, and the servers don't outlive it even after kill -9.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL, Credential: c.owner}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := cmd.Start(); err != nil {
		return err
	}
	p := &process{name: name, cmd: cmd, ended: make(chan struct{})}
	c.processes = append(c.processes, p)
	go func() {
		_ = cmd.Wait() // its log says why it ended
		close(p.ended)
	}()
	return nil
}

// await calls check until it succeeds, a process ends, or a minute has passed.
func (c *cluster) await(ctx context.Context, check func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		attempt, cancel := context.WithTimeout(ctx, 3*time.Second)
		err := check(attempt)
		cancel()
		if err == nil || sched.Sleep(ctx, 50*time.Millisecond) != nil {
			return err
		}
		for _, p := range c.processes {
			select {
			case <-p.ended:
				return fmt.Errorf("%s ended with %v", p.name, p.cmd.ProcessState)
			default:
			}
		}
	}
}

// log returns the output of a process so far, or nothing if it cannot be read.
func (c *cluster) log(name string) string {
	output, _ := os.ReadFile(filepath.Join(c.dir, name+".log"))
	return string(output)
}

// logTails returns the last lines of each log, to explain a failure.
func (c *cluster) logTails() string {
	var tails strings.Builder
	for _, p := range c.processes {
		lines := slices.Collect(strings.Lines(c.log(p.name)))
		for _, line := range lines[max(0, len(lines)-3):] {
			fmt.Fprintf(&tails, "\n  %s: %.300s", p.name, strings.TrimSpace(line))
		}
	}
	return tails.String()
}

func (c *cluster) close() error {
	for _, p := range c.processes {
		_ = p.cmd.Process.Signal(c.stopSignal) // it may have ended
	}
	for _, p := range c.processes {
		<-p.ended
	}
	for _, stop := range c.proxies {
		stop()
	}
	c.releasePorts()
	return os.RemoveAll(c.dir)
}

// usage returns what each node has used since it started.
func (c *cluster) usage() ([]load.Usage, error) {
	var all []load.Usage
	for _, p := range c.processes[:min(nodeCount, len(c.processes))] {
		u, err := load.UsageOf(p.cmd.Process.Pid)
		if err != nil {
			return nil, fmt.Errorf("%s has ended: %w", p.name, err)
		}
		all = append(all, u)
	}
	return all, nil
}

// fetch returns the body of a successful response. With a body, the request is a POST of JSON.
func fetch(ctx context.Context, url, body string) ([]byte, error) {
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	return readBody(response)
}

func readBody(response *http.Response) ([]byte, error) {
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode/100 != 2 {
		return nil, errors.Join(fmt.Errorf("%s: %.300s", response.Status, body), err)
	}
	return body, err
}
