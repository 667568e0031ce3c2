package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

// ProcessConfig configures a cluster of processes.
type ProcessConfig struct {
	// Program is the executable; it must have the command node. Required.
	Program string
	// Prefix has the arguments before the command, for a program that calls cmd.Run under
	// a subcommand.
	Prefix []string
	// Dir is for the nodes' data and logs. Required.
	Dir string
	// Nodes is the initial number of nodes; Partitions and Replicas are those of the
	// cluster. Defaults 5, 16 and 3.
	Nodes, Partitions, Replicas int
	// Flags are additional flags for each node.
	Flags []string
	// FlagsOf returns further flags for one node, such as its zone. Nodes count from 1. It may be nil.
	FlagsOf func(node int) []string
	// Record makes the nodes write their turns to a file in Dir, with which a run checks kinds that have
	// sends, timers or tasks. It has no effect if Dir has the data of an earlier cluster.
	Record bool
	// ForwardTasks makes the nodes pass each attempt of a task to the run, which has the fakes. It
	// also lets the run move their clocks ahead. The cluster then starts empty: the nodes of an
	// earlier one move to a subdirectory of Dir. The program must be of this release.
	ForwardTasks bool
	// Namespaces gives each node its own network, where the kernel drops packets; nil:
	// nodes share loopback, and faults are injected into their own links.
	Namespaces *Namespaces
}

// Processes is a cluster of processes on this machine. Its methods may be called from
// any goroutine.
type Processes struct {
	cfg ProcessConfig
	// tasks accepts the attempts of tasks, and served names the part of a run that has handled them.
	tasks  *scenarios.RelayHost
	served string
	// hadData is set if the cluster did not start empty.
	hadData bool
	// ahead is the sum of the jumps of all clocks.
	ahead atomic.Int64

	mu    sync.Mutex
	nodes []*process
	count int
	// The ports from nextPort up to endPort are reserved and unused.
	nextPort, endPort int
	releases          []func()
}

// process is one node.
type process struct {
	number            int
	name              string
	api, peer, gossip string
	dir               string
	// host is the number of its network namespace; 0: none.
	host int
	// aheadAtStart is the part of Processes.ahead that the process got as a flag.
	aheadAtStart atomic.Int64

	mu sync.Mutex
	// cmd is nil while the node is down; ended is closed when the process has ended.
	cmd   *exec.Cmd
	ended chan struct{}
}

// StartProcesses starts a cluster. Call Close afterwards, also after an error.
func StartProcesses(ctx context.Context, cfg ProcessConfig) (*Processes, error) {
	cfg.Nodes = cmp.Or(max(cfg.Nodes, 0), 5)
	cfg.Partitions = cmp.Or(max(cfg.Partitions, 0), 16)
	cfg.Replicas = cmp.Or(max(cfg.Replicas, 0), 3)
	p := &Processes{cfg: cfg}
	return p, p.create(ctx)
}

func nodeName(number int) string { return "n" + strconv.Itoa(number) }

// add creates a node that is down.
func (p *Processes) add(ctx context.Context) error {
	n := &process{}
	if spaces := p.cfg.Namespaces; spaces != nil {
		host, err := spaces.take()
		if err != nil {
			return err
		}
		at := hostAddress(host)
		n.host = host
		n.api = at + ":" + hostAPI
		n.peer = at + ":" + hostPeer
		n.gossip = at + ":" + hostGossip
	} else {
		for _, address := range []*string{&n.api, &n.peer, &n.gossip} {
			var err error
			*address, err = p.freePort(ctx)
			if err != nil {
				return err
			}
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.count++
	n.number = p.count
	n.name = nodeName(p.count)
	n.dir = filepath.Join(p.cfg.Dir, n.name)
	p.nodes = append(p.nodes, n)
	return os.MkdirAll(n.dir, 0o700)
}

// freePort returns a loopback address that stays reserved until Close, also while its node is down.
func (p *Processes) freePort(ctx context.Context) (string, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.nextPort == p.endPort {
		first, release, err := machine.ClaimPorts(ctx)
		if err != nil {
			return "", err
		}
		p.nextPort, p.endPort = first, first+machine.PortsPerBlock
		p.releases = append(p.releases, release)
	}
	p.nextPort++
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(p.nextPort-1)), nil
}

func (p *Processes) node(name string) (*process, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(p.nodes, func(n *process) bool { return n.name == name })
	if i < 0 {
		return nil, fmt.Errorf("unknown node %s", name)
	}
	return p.nodes[i], nil
}

// Nodes implements Target.
func (p *Processes) Nodes() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var names []string
	for _, n := range p.nodes {
		names = append(names, n.name)
	}
	return names
}

// Addresses implements Target.
func (p *Processes) Addresses() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var all []string
	for _, n := range p.nodes {
		all = append(all, n.api)
	}
	return all
}

// Control implements Target.
func (p *Processes) Control() Control { return p }

// Disturb implements Target.
func (p *Processes) Disturb(ctx context.Context, node string, u cluster.InjectedFaults) error {
	n, err := p.node(node)
	if err != nil {
		return err
	}
	if spaces := p.cfg.Namespaces; spaces != nil {
		delays, err := spaces.cut(n.host, u.Links, func(to string) []string { return p.hostsOf(n, to) })
		if err != nil {
			return err
		}
		u.Links = delays
	}
	return disturbAt(ctx, direct, n.api, p.withClock(n, u))
}

// hostsOf returns the addresses of a node, or of all others.
func (p *Processes) hostsOf(self *process, node string) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var all []string
	for _, n := range p.nodes {
		if n != self && (node == n.name || node == "*") {
			all = append(all, hostAddress(n.host))
		}
	}
	return all
}

// Ready implements Target.
func (p *Processes) Ready(ctx context.Context, node string) bool {
	n, err := p.node(node)
	return err == nil && readyAt(ctx, direct, n.api)
}

// Whole implements Target.
func (p *Processes) Whole(ctx context.Context) bool { return wholeAt(ctx, p.Addresses()) }

// Start implements Control.
func (p *Processes) Start(_ context.Context, node string) error {
	n, err := p.node(node)
	if err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.running() {
		return nil
	}
	log, err := os.OpenFile(filepath.Join(n.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	n.aheadAtStart.Store(p.ahead.Load())
	flags := slices.Concat(p.cfg.Prefix, p.flags(n))
	program := p.cfg.Program
	if spaces := p.cfg.Namespaces; spaces != nil {
		flags = append([]string{"netns", "exec", spaces.host(n.host), program}, flags...)
		program = "ip"
	}
	cmd := exec.Command(program, flags...) //nolint:noctx // the process outlives the call
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Env = environment()
	ended, err := startChild(cmd)
	if err != nil {
		return fmt.Errorf("start %s: %w", node, err)
	}
	n.cmd, n.ended = cmd, ended
	return nil
}

// environment returns this process's environment without the variables that set flags,
// which are meant for other commands.
func environment() []string {
	return slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "RINGMASTER_") })
}

func (p *Processes) flags(n *process) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var join []string
	for _, other := range p.nodes {
		join = append(join, other.gossip)
	}
	flags := []string{
		"node", "--name", n.name, "--data-dir", filepath.Join(n.dir, "data"), "--listen", n.api, "--peer-listen", n.peer,
		"--gossip-listen", n.gossip, "--join", strings.Join(join, ","), "--expect", strconv.Itoa(p.expect(n)),
		"--partitions", strconv.Itoa(p.cfg.Partitions), "--replicas", strconv.Itoa(p.cfg.Replicas), "--allow-chaos",
		// Low, so that a run of a minute shows the effects.
		"--join-stable", "2s", "--replace-after", "20s",
	}
	if p.cfg.Record {
		flags = append(flags, "--chaos-record", p.recordFile())
	}
	if p.cfg.ForwardTasks {
		flags = append(flags, "--chaos-tasks", filepath.Join(p.cfg.Dir, tasksFile),
			"--debug-clock-offset", time.Duration(n.aheadAtStart.Load()).String())
	}
	if p.cfg.Namespaces != nil {
		flags = append(flags, "--insecure") // nobody else is in these networks
	}
	flags = append(flags, p.cfg.Flags...)
	if p.cfg.FlagsOf != nil {
		flags = append(flags, p.cfg.FlagsOf(n.number)...)
	}
	return flags
}

// expect is how many nodes form the cluster; later nodes join it.
func (p *Processes) expect(n *process) int {
	if n.number > p.cfg.Nodes {
		return 0
	}
	return p.cfg.Nodes
}

// PID returns the ID of a node's process; 0 if it is down or unknown.
func (p *Processes) PID(node string) int {
	n, err := p.node(node)
	if err != nil {
		return 0
	}
	return n.pid()
}

// pid is the ID of the node's process; 0: it is down.
func (p *process) pid() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.running() {
		return 0
	}
	return p.cmd.Process.Pid
}

// running reports whether the node's process has started and not ended. The caller holds p.mu.
func (p *process) running() bool {
	select {
	case <-p.ended: // it may have ended by itself
		return false
	default:
		return p.cmd != nil
	}
}

// signal sends a signal to a running node, and reports whether it runs.
func (p *process) signal(s syscall.Signal) (bool, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.running() {
		return false, nil
	}
	if err := sendSignal(p.cmd.Process, s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return true, fmt.Errorf("send %v to %s: %w", s, p.name, err)
	}
	return true, nil
}

// Kill implements Control.
func (p *Processes) Kill(node string) error {
	n, err := p.node(node)
	if err != nil {
		return err
	}
	running, err := n.signal(syscall.SIGKILL)
	if running && err == nil {
		<-n.ended
	}
	return err
}

// stopPatience is how long a graceful shutdown may take before the node is killed.
const stopPatience = 45 * time.Second

// Stop implements Control.
func (p *Processes) Stop(ctx context.Context, node string) error {
	n, err := p.node(node)
	if err != nil {
		return err
	}
	running, err := n.signal(syscall.SIGTERM)
	if !running || err != nil {
		return err
	}
	patience := time.NewTimer(stopPatience)
	defer patience.Stop()
	select {
	case <-n.ended:
		return nil
	case <-ctx.Done():
	case <-patience.C:
	}
	return errors.Join(fmt.Errorf("%s did not stop in time; see its log %s", node, filepath.Join(n.dir, "log")), p.Kill(node))
}

// Pause implements Control.
func (p *Processes) Pause(node string) error { return p.send(node, signalPause) }

// Resume implements Control.
func (p *Processes) Resume(node string) error { return p.send(node, signalResume) }

func (p *Processes) send(node string, s syscall.Signal) error {
	n, err := p.node(node)
	if err != nil {
		return err
	}
	_, err = n.signal(s)
	return err
}

// Wipe implements Control.
func (p *Processes) Wipe(node string) error {
	n, err := p.node(node)
	if err != nil {
		return err
	}
	return files.RemoveAll(filepath.Join(n.dir, "data"))
}

// Save implements Control.
func (p *Processes) Save(node string) error {
	n, err := p.node(node)
	if err != nil {
		return err
	}
	saved := filepath.Join(n.dir, "saved")
	return errors.Join(files.RemoveAll(saved), os.CopyFS(saved, os.DirFS(filepath.Join(n.dir, "data"))))
}

// SetBack implements Control.
func (p *Processes) SetBack(node string) error {
	n, err := p.node(node)
	if err != nil {
		return err
	}
	if err := p.Wipe(node); err != nil {
		return err
	}
	return files.Rename(filepath.Join(n.dir, "saved"), filepath.Join(n.dir, "data"))
}

// Grow implements Control.
func (p *Processes) Grow(ctx context.Context) (string, error) {
	if err := p.add(ctx); err != nil {
		return "", err
	}
	p.mu.Lock()
	name := p.nodes[len(p.nodes)-1].name
	p.mu.Unlock()
	return name, p.Start(ctx, name)
}

// Shrink implements Control. The node is decommissioned, stopped and forgotten.
func (p *Processes) Shrink(ctx context.Context, node string) error {
	n, err := p.node(node)
	if err != nil {
		return err
	}
	args := []string{"node", "decommission", node, "--wait", "--addr", strings.Join(p.others(node), ",")}
	cmd := exec.CommandContext(ctx, p.cfg.Program, slices.Concat(p.cfg.Prefix, args)...)
	cmd.Env = environment()
	if text, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("decommission %s: %w: %s", node, err, text)
	}
	if err := p.Stop(ctx, node); err != nil {
		return err
	}
	if spaces := p.cfg.Namespaces; spaces != nil {
		if _, err := spaces.cut(n.host, nil, nil); err != nil {
			return err
		}
		spaces.give(n.host)
	}
	p.mu.Lock()
	p.nodes = slices.DeleteFunc(slices.Clone(p.nodes), func(o *process) bool { return o == n })
	p.mu.Unlock()
	return nil
}

// others returns the client addresses of all nodes but one.
func (p *Processes) others(node string) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var all []string
	for _, n := range p.nodes {
		if n.name != node {
			all = append(all, n.api)
		}
	}
	return all
}

// Close kills all nodes.
func (p *Processes) Close() error {
	var errs []error
	for _, name := range p.Nodes() {
		errs = append(errs, p.Kill(name))
	}
	errs = append(errs, p.closeTasks())
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, release := range p.releases {
		release()
	}
	p.releases = nil
	return errors.Join(errs...)
}
