// Package labs is part of the engine: it has the scripted simulations of docs/labs. Each shows
// one idea of distributed systems on a small cluster. Equal seeds give equal runs.
package labs

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/internal/labcluster"
)

// Lab is one scripted simulation.
type Lab struct {
	Name, Title string

	script func(s *stage)
}

// All returns the labs in the order in which to take them.
func All() []*Lab {
	return []*Lab{
		{"failover", "Replication and failover", failover},
		{"hashing", "Consistent hashing", hashing},
		{"partitions", "Coordinators and partitions", partitions},
		{"split", "Network splits", split},
		{"supervision", "Supervision", supervision},
		{"linearizability", "Linearizability", linearizability},
		{"escalation", "Supervision trees", escalation},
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
	cfg, _ := labcluster.Config(l.Name)
	cfg.Seed = seed
	cfg.Behaviors = append(factory(), s.behavior)
	result := sim.Run(cfg, func(w *sim.World) {
		s.w = w
		labcluster.Form(w)
		w.Go(s.film)
		l.script(s)
		s.over = true
	})
	if !result.OK() {
		return nil, fmt.Errorf("the simulated cluster violated a guarantee, a bug of ringmaster: %s", result.Violations[0])
	}
	return s.recording, nil
}
