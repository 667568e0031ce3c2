package chaos

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
)

// fakeNodes is a cluster that counts the kills, and the faults that find their node down.
type fakeNodes struct {
	Target
	control
	down         map[string]bool
	kills, empty int
}

// control renames the embedded interface, because Target has a method of its name.
type control = Control

func (f *fakeNodes) Nodes() []string { return []string{"n1", "n2", "n3"} }

func (f *fakeNodes) Disturb(context.Context, string, cluster.InjectedFaults) error { return nil }

func (f *fakeNodes) Resume(string) error { return nil }

func (f *fakeNodes) Pause(node string) error {
	if f.down[node] {
		f.empty++
	}
	return nil
}

func (f *fakeNodes) Kill(node string) error {
	f.kills++
	err := f.Pause(node)
	f.down[node] = true
	return err
}

func (f *fakeNodes) Start(_ context.Context, node string) error {
	delete(f.down, node)
	return nil
}

func TestSecondFaultSparesDeadNodes(t *testing.T) {
	nodes := &fakeNodes{down: map[string]bool{}}
	r := &run{
		cfg: Config{Faults: []string{"kill", "kill-all", "pause", "isolate"}, Patience: time.Minute, Report: func(Event) {}},
		ctx: t.Context(), rec: &recorder{zero: time.Now()}, target: nodes, control: nodes, counts: map[string]int{},
	}
	rng := rand.New(rand.NewPCG(1, 1))
	const episodes = 300
	for range episodes {
		if err := r.episode(t.Context(), rng, 0); err != nil {
			t.Fatal(err)
		}
	}
	if nodes.empty > 0 || nodes.kills == 0 || len(r.events) <= episodes || len(nodes.down) > 0 {
		t.Errorf("%d faults made %d kills, hit %d dead nodes, and left %v down", len(r.events), nodes.kills, nodes.empty, nodes.down)
	}
}
