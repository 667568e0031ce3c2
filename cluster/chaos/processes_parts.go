package chaos

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

// tasksFile tells the nodes where to forward their tasks.
const tasksFile = "tasks"

// create starts a new cluster.
func (p *Processes) create(ctx context.Context) (err error) {
	_, err = os.Stat(filepath.Join(p.cfg.Dir, nodeName(1), "data"))
	p.hadData = err == nil
	if p.hadData && p.cfg.ForwardTasks {
		if err := p.moveAside("earlier"); err != nil {
			return fmt.Errorf("move the data of an earlier run aside: %w", err)
		}
		p.hadData = false
	}
	if err := p.startRecord(); err != nil {
		return err
	}
	for range p.cfg.Nodes {
		if err := p.add(ctx); err != nil {
			return err
		}
	}
	if p.cfg.ForwardTasks {
		ip := "127.0.0.1"
		if p.cfg.Namespaces != nil {
			ip = routerAddress
		}
		p.tasks, err = scenarios.ListenForTasks(ctx, ip, filepath.Join(p.cfg.Dir, tasksFile))
		if err != nil {
			return fmt.Errorf("listen for the tasks of the nodes: %w", err)
		}
	}
	return forEach(p.Nodes(), func(name string) error { return p.Start(ctx, name) })
}

// moveAside moves the data and logs of all nodes to a new directory whose name starts with earlier.
func (p *Processes) moveAside(earlier string) error {
	kept, err := os.MkdirTemp(p.cfg.Dir, earlier+"-")
	for i := 1; err == nil; i++ {
		dir := filepath.Join(p.cfg.Dir, nodeName(i))
		_, err = os.Stat(dir)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		err = files.Rename(dir, filepath.Join(kept, nodeName(i)))
	}
	return err
}

// renew replaces the cluster with an empty one; see moveAside.
func (p *Processes) renew(ctx context.Context, earlier string) error {
	if err := p.Close(); err != nil {
		return err
	}
	if err := p.moveAside(earlier); err != nil {
		return err
	}
	if spaces := p.cfg.Namespaces; spaces != nil {
		for _, n := range p.nodes {
			spaces.give(n.host)
		}
	}
	p.mu.Lock()
	p.nodes = nil
	p.count, p.nextPort, p.endPort = 0, 0, 0
	p.mu.Unlock()
	p.ahead.Store(0)
	p.served = ""
	return p.create(ctx)
}

// closeTasks cancels the attempts of tasks.
func (p *Processes) closeTasks() error {
	host := p.tasks
	p.tasks = nil
	if host == nil {
		return nil
	}
	return errors.Join(host.Close(), files.Remove(filepath.Join(p.cfg.Dir, tasksFile)))
}

// withClock adds the jumps since a node's start to its faults. They must then not expire.
func (p *Processes) withClock(n *process, u cluster.InjectedFaults) cluster.InjectedFaults {
	if jumped := time.Duration(p.ahead.Load() - n.aheadAtStart.Load()); jumped > 0 {
		u.ClockOffsetMs += jumped.Milliseconds()
		u.ForMs = 0
	}
	return u
}

// processes returns the target if the run has started its nodes, else nil.
func (c Config) processes() *Processes {
	p, _ := c.Target.(*Processes)
	return p
}

// forwardsTasks reports whether the nodes' tasks run in this process.
func (c Config) forwardsTasks() bool { return c.processes() != nil && c.processes().cfg.ForwardTasks }

// reachesServices reports whether the tasks of some behaviors would run their own functions without
// the user's consent.
func (c Config) reachesServices(behaviors []*actors.Behavior) bool {
	return !c.forwardsTasks() && !c.Tasks && slices.ContainsFunc(behaviors, func(b *actors.Behavior) bool { return len(b.Works()) > 0 })
}
