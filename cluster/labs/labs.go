// Package labs is part of the engine: it has the scripted simulations of docs/labs. Each shows
// one idea of distributed systems on a small cluster. Equal seeds give equal runs.
package labs

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim"
)

// Lab is one scripted simulation.
type Lab struct {
	Name, Title string

	nodes, partitions, replicas int
	script                      func(s *stage)
}

// All returns the labs in the order in which to take them.
func All() []*Lab {
	return []*Lab{
		{"failover", "Replication and failover", 3, 8, 3, failover},
		{"hashing", "Consistent hashing", 3, 24, 1, hashing},
		{"partitions", "Coordinators and partitions", 3, 6, 3, partitions},
		{"split", "Network splits", 5, 6, 5, split},
		{"supervision", "Supervision", 3, 4, 3, supervision},
		{"linearizability", "Linearizability", 3, 1, 3, linearizability},
		{"escalation", "Supervision trees", 3, 4, 3, escalation},
	}
}

// Names returns the names of all labs.
func Names() []string {
	var names []string
	for _, l := range All() {
		names = append(names, l.Name)
	}
	return names
}

// Find returns the lab with a name; nil if there is none.
func Find(name string) *Lab {
	all := All()
	if i := slices.IndexFunc(all, func(l *Lab) bool { return l.Name == name }); i >= 0 {
		return all[i]
	}
	return nil
}

// Step is one line of a lab's story.
type Step struct {
	At   time.Duration
	Text string
}

func (s Step) String() string { return fmt.Sprintf("%5.1f s  %s", s.At.Seconds(), s.Text) }

// Recording is a finished run of a lab.
type Recording struct {
	Steps  []Step
	Frames []Frame
}

// Run runs the lab. An error means that the cluster violated a guarantee, a bug.
func (l *Lab) Run(seed uint64) (*Recording, error) {
	s := &stage{recording: &Recording{}, behavior: kitchen()}
	result := sim.Run(sim.Config{
		Seed: seed, Nodes: l.nodes, Partitions: l.partitions, Replicas: l.replicas, SeparateLogs: true,
		Behaviors: append(factory(), s.behavior), OpsMax: 1 << 30,
	}, func(w *sim.World) {
		s.w = w
		s.form()
		w.Go(s.film)
		l.script(s)
		s.over = true
	})
	if !result.OK() {
		return nil, fmt.Errorf("the simulated cluster violated a guarantee, a bug of ringmaster: %s", result.Violations[0])
	}
	return s.recording, nil
}
