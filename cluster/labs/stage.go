package labs

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/internal/english"
)

// stage is a running lab: its cluster, its clients and its story so far.
type stage struct {
	w         *sim.World
	recording *Recording
	behavior  *actors.Behavior
	clients   []*labClient
	over      bool
}

// labClient is a client that orders one meal after the other from its own kitchen.
type labClient struct {
	key    string
	client *sim.Client
	// served and failed count its calls. since is when its present call began, longest the
	// longest wait since resetLongest was called.
	served, failed int64
	since, longest time.Duration
}

// say adds a line to the story.
func (s *stage) say(format string, args ...any) {
	s.recording.Steps = append(s.recording.Steps, Step{s.w.Now(), fmt.Sprintf(format, args...)})
}

func (s *stage) wait(d time.Duration) { s.w.Sleep(d) }

// until waits until a condition holds and returns how long that took.
func (s *stage) until(condition func() bool) time.Duration {
	began := s.w.Now()
	for !condition() && s.w.Now()-began < time.Minute {
		s.wait(10 * time.Millisecond)
	}
	return s.w.Now() - began
}

// masterless returns the partitions without a master.
func (s *stage) masterless() []uint64 {
	var list []uint64
	for _, a := range s.w.Table().GetAssignments() {
		if s.w.MasterOf(a.GetPartition()) < 0 {
			list = append(list, a.GetPartition())
		}
	}
	return list
}

// busiest returns the node that is master of most partitions.
func (s *stage) busiest() int {
	best := 0
	for i := range s.w.Nodes() {
		if len(s.masters(i)) > len(s.masters(best)) {
			best = i
		}
	}
	return best
}

// masters returns the partitions of users' actors that a node is master of.
func (s *stage) masters(node int) []uint64 {
	return slices.DeleteFunc(s.w.Masters(node), func(p uint64) bool { return p == 0 || s.w.MasterOf(p) != node })
}

// startClients starts one client for each partition. It orders about 20 meals a second.
func (s *stage) startClients(partitions int) {
	for p := range partitions {
		g := &labClient{key: s.w.KeyIn("kitchen", uint64(p+1))}
		s.clients = append(s.clients, g)
		s.w.Go(func(c *sim.Client) { s.runClient(g, c) })
	}
	s.until(func() bool { return !slices.ContainsFunc(s.clients, func(g *labClient) bool { return g.served == 0 }) })
}

// runClient orders meals until the lab ends.
func (s *stage) runClient(g *labClient, c *sim.Client) {
	g.client = c
	c.Typical()
	for c.Running() && !s.over {
		g.since = s.w.Now()
		if _, err := cook.Call(c.Context(), c, g.key, wrapperspb.String("soup")); err != nil {
			g.failed++
		} else {
			g.served++
		}
		g.longest = max(g.longest, s.w.Now()-g.since)
		g.since = 0
		c.Sleep(50 * time.Millisecond)
	}
}

// resetLongest starts a new measurement of the longest wait.
func (s *stage) resetLongest() {
	for _, g := range s.clients {
		g.longest = 0
	}
}

// longest returns the longest time that a call took since resetLongest, and how many calls have
// failed in the whole run.
func (s *stage) longest() (wait time.Duration, failed int64) {
	for _, g := range s.clients {
		wait, failed = max(wait, g.longest), failed+g.failed
	}
	return wait, failed
}

// served returns the number of successful calls.
func (s *stage) served() (sum int64) {
	for _, g := range s.clients {
		sum += g.served
	}
	return sum
}

// blocked returns how many calls have waited longer than a moment.
func (s *stage) blocked() int {
	n := 0
	for _, g := range s.clients {
		if g.since > 0 && s.w.Now()-g.since > 200*time.Millisecond {
			n++
		}
	}
	return n
}

// stored returns the sum of the meals that all kitchens remember. The clients must have stopped.
func (s *stage) stored() (sum int64) {
	c := s.w.Client()
	c.Typical()
	for _, g := range s.clients {
		n, err := meals.Call(c.Context(), c, g.key, &emptypb.Empty{})
		if err != nil {
			return -1
		}
		sum += n.GetValue()
	}
	return sum
}

// close stops the clients and reports whether the kitchens remember every served meal.
func (s *stage) close() {
	s.over = true
	s.until(func() bool { return !slices.ContainsFunc(s.clients, func(g *labClient) bool { return g.since > 0 }) })
	served := s.served()
	stored := s.stored()
	verdict := "nothing is lost, and nothing was done twice"
	if served != stored {
		verdict = "they differ"
	}
	s.say("clients got %d answers, and the actors remember %d meals: %s", served, stored, verdict)
}

// name is a node's name in the story.
func name(node int) string { return fmt.Sprintf("n%d", node+1) }

func names(nodes []int) string {
	var list []string
	for _, n := range nodes {
		list = append(list, name(n))
	}
	return english.List(list, len(list))
}

func ms(d time.Duration) string { return fmt.Sprintf("%d ms", d.Milliseconds()) }
