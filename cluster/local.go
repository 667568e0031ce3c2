package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/internal/devclock"
)

// Local is a cluster in one process: nodes n1, n2, ... on loopback, each with its own disk
// and sockets. It is for development, examples and tests.
// Its methods may be called from any goroutine.
type Local struct {
	// life is held while a node starts or stops.
	life sync.Mutex

	mu    sync.Mutex
	nodes []*localNode
}

// localNode is one node of a Local, running or not.
type localNode struct {
	cfg Config
	// disk is the node's in-memory disk, or nil if it has a directory.
	disk *storage.Disk
	// node is nil while the node is down.
	node *Node
}

// restartable lets injected faults stop and restart the nodes of a Local.
type restartable struct{ *Local }

// Running implements faults.Local.
func (r restartable) Running(name string) bool { return r.Node(name) != nil }

// localNodesMax limits the nodes in one process.
const localNodesMax = 100

// portStep is the distance between the API ports of a Local's nodes: 7420, 7430, ... The
// two ports above each are for links and gossip.
const portStep = 10

// StartLocal runs a cluster of n nodes in this process and returns when all of them run;
// Ready waits until they can serve. It sets Name, Join and Expect for each node, and uses
// a subdirectory of Dir for each; without Dir the disks are in memory. Listen is the
// address of the first node (default 127.0.0.1:7420); the ports of the others follow in
// steps of 10. With port 0 the system chooses all ports.
//
// A directory of an earlier run needs all its nodes: StartLocal fails if n is less than
// [LocalNodes] returns, because partitions could lack a majority.
func StartLocal(ctx context.Context, n int, cfg Config) (*Local, error) {
	if n < 1 || n > localNodesMax {
		return nil, fmt.Errorf("invalid number of nodes %d (--nodes); use 1 to %d", n, localNodesMax)
	}
	if cfg.Dir != "" {
		switch held, err := LocalNodes(cfg.Dir); {
		case err != nil:
			return nil, fmt.Errorf("Dir (--data-dir): %w", err)
		case n < held:
			return nil, fmt.Errorf("cannot start %d nodes: %s holds the data of %d nodes; start all %d, or choose another directory",
				n, cfg.Dir, held, held)
		}
	}
	cfg.devClock = devclock.FromContext(ctx)
	l := &Local{}
	var seed string
	for i := range n {
		c, err := cfg.forLocal(i, n, seed)
		c.local = restartable{l}
		if err != nil {
			return nil, err
		}
		ln := &localNode{cfg: c}
		if c.Dir == "" {
			ln.disk = storage.NewDisk()
		}
		l.nodes = append(l.nodes, ln)
		if err := ln.start(ctx); err != nil {
			return nil, errors.Join(fmt.Errorf("start node %s: %w", c.Name, err), l.Kill())
		}
		if seed == "" {
			seed = ln.node.GossipAddr()
		}
	}
	return l, nil
}

// LocalNodes returns the number of nodes that StartLocal needs for the data in dir, or 0 if
// there is none.
func LocalNodes(dir string) (int, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	most := 0
	for _, entry := range entries {
		i, notNumbered := strconv.Atoi(strings.TrimPrefix(entry.Name(), "n"))
		if notNumbered != nil || localName(i-1) != entry.Name() {
			continue
		}
		if _, missing := os.Stat(filepath.Join(dir, entry.Name(), storeDir)); missing == nil {
			most = max(most, i)
		}
	}
	return most, err
}

// localName is the name of node i and of its directory.
func localName(i int) string { return "n" + strconv.Itoa(i+1) }

// forLocal is the config of node i of n.
func (c Config) forLocal(i, n int, seed string) (Config, error) {
	c.Name = localName(i)
	c.Expect = n
	c.Loops = cmp.Or(c.Loops, 1)
	c.Join = nil
	if seed != "" {
		c.Join = []string{seed}
	}
	if c.Dir != "" {
		c.Dir = filepath.Join(c.Dir, c.Name)
	}
	c.Listen = cmp.Or(c.Listen, DefaultListen)
	host, portText, err := net.SplitHostPort(c.Listen)
	if err != nil {
		return c, fmt.Errorf("Listen (--listen) %q is not host:port: %w", c.Listen, err)
	}
	port, err := strconv.Atoi(portText)
	if err != nil {
		return c, fmt.Errorf("Listen (--listen) %q: the port is not a number: %w", c.Listen, err)
	}
	ports := [3]int{}
	if port != 0 {
		port += i * portStep
		ports = [3]int{port, port + 1, port + 2}
	}
	for j, address := range []*string{&c.Listen, &c.PeerListen, &c.GossipListen} {
		*address = net.JoinHostPort(host, strconv.Itoa(ports[j]))
	}
	return c, nil
}

func (ln *localNode) start(ctx context.Context) (err error) {
	var disk storage.FS
	if ln.disk != nil {
		disk = ln.disk.FS()
	}
	ln.node, err = start(ctx, ln.cfg, disk)
	if err != nil {
		ln.node = nil
		return err
	}
	// After a restart the node has the same addresses, so others find it immediately.
	ln.cfg.Listen = ln.node.Addr()
	ln.cfg.PeerListen = ln.node.PeerAddr()
	ln.cfg.GossipListen = ln.node.GossipAddr()
	return nil
}

// Ready waits until every running node can serve.
func (l *Local) Ready(ctx context.Context) error {
	for _, n := range l.Nodes() {
		select {
		case <-n.Ready():
		case err := <-n.Fatal():
			return fmt.Errorf("node %s: %w", n.Name(), err)
		case <-ctx.Done():
			return fmt.Errorf("node %s is not ready: %w; GET http://%s/readyz?verbose says why", n.Name(), ctx.Err(), n.Addr())
		}
	}
	return nil
}

// Nodes returns the running nodes in the order of their names.
func (l *Local) Nodes() []*Node {
	l.mu.Lock()
	defer l.mu.Unlock()
	var up []*Node
	for _, ln := range l.nodes {
		if ln.node != nil {
			up = append(up, ln.node)
		}
	}
	return up
}

// Names returns the names of all nodes, running or not.
func (l *Local) Names() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	names := make([]string, len(l.nodes))
	for i, ln := range l.nodes {
		names[i] = ln.cfg.Name
	}
	return names
}

// Addrs returns the addresses of the running nodes, for [client.Dial].
func (l *Local) Addrs() []string {
	var addrs []string
	for _, n := range l.Nodes() {
		addrs = append(addrs, n.Addr())
	}
	return addrs
}

// Node returns a running node by its name, or nil if there is none.
func (l *Local) Node(name string) *Node {
	for _, n := range l.Nodes() {
		if n.Name() == name {
			return n
		}
	}
	return nil
}

// Kill stops nodes as kill -9 and a power loss do: sockets close, no mastership is
// transferred, and writes that were not synced are lost. No name means all nodes.
func (l *Local) Kill(names ...string) error {
	return l.end(names, func(ln *localNode) error {
		// The node stops before its disk loses power, so it acknowledges no write that is lost.
		err := ln.node.Kill()
		if ln.disk != nil {
			ln.disk = ln.disk.Crash(0, nil)
		}
		return err
	})
}

// Stop shuts nodes down gracefully, one after the other. No name means all nodes; they then
// transfer no masterships and interrupt their tasks, because no node would be left to take over.
func (l *Local) Stop(ctx context.Context, names ...string) error {
	all := len(names) == 0
	return l.end(names, func(ln *localNode) error {
		if all {
			return ln.node.stop(ctx, false)
		}
		return ln.node.Stop(ctx)
	})
}

// Restart starts a node that was killed or stopped, with the data on its disk.
func (l *Local) Restart(ctx context.Context, name string) error {
	l.life.Lock()
	defer l.life.Unlock()
	ln, err := l.find(name)
	if err != nil {
		return err
	}
	if l.Node(name) != nil {
		return fmt.Errorf("node %s is up already", name)
	}
	again := &localNode{cfg: ln.cfg, disk: ln.disk}
	if err := again.start(ctx); err != nil {
		return fmt.Errorf("start node %s: %w", name, err)
	}
	l.mu.Lock()
	ln.cfg, ln.node = again.cfg, again.node
	l.mu.Unlock()
	return nil
}

// end stops running nodes, each with the given function.
func (l *Local) end(names []string, stop func(*localNode) error) error {
	l.life.Lock()
	defer l.life.Unlock()
	all := len(names) == 0
	if all {
		names = l.Names()
	}
	var errs []error
	for _, name := range names {
		ln, err := l.find(name)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if l.Node(name) == nil {
			if !all {
				errs = append(errs, fmt.Errorf("node %s is down already", name))
			}
			continue
		}
		if err := stop(ln); err != nil {
			errs = append(errs, fmt.Errorf("node %s: %w", name, err))
		}
		l.mu.Lock()
		ln.node = nil
		l.mu.Unlock()
	}
	return errors.Join(errs...)
}

func (l *Local) find(name string) (*localNode, error) {
	if i := slices.Index(l.Names(), name); i >= 0 {
		return l.nodes[i], nil
	}
	return nil, fmt.Errorf("there is no node %q; the nodes are %v", name, l.Names())
}
