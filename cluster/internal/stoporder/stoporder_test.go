package stoporder

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/sched"
)

func TestBlockers(t *testing.T) {
	for _, test := range []struct{ about, replicas, down, behind, leaving, want string }{
		{"all are up", "a b c", "", "", "", ""},
		{"one is down", "a b c", "b", "", "", "b"},
		{"one is behind", "a b c", "", "c", "", "c"},
		{"this one is behind", "a b c", "", "a", "", ""},
		{"no majority", "a b c", "b c", "", "", ""},
		{"one of five is down", "a b c d e", "b", "", "", ""},
		{"two of five are down", "a b c d e", "b c", "", "", "b c"},
		{"not its partition", "b c d", "b", "", "c", ""},
		{"a single node", "a", "", "", "", ""},
		{"one leaves", "a b c", "", "", "b", "b"},
		{"two leave", "a b c", "", "", "b c", "b c"},
		{"one leaves, and one is down", "a b c", "c", "", "b", "b c"},
		{"one of five leaves", "a b c d e", "", "", "b", ""},
		{"one of five leaves, and one is down", "a b c d e", "c", "", "b", "b c"},
		{"the one that leaves has no replica", "a b c", "", "", "d", ""},
	} {
		s := &apitypes.Status{
			Name: "a", Partitions: []apitypes.PartitionStatus{{Replicas: strings.Fields(test.replicas)}},
			Health: &apitypes.HealthStatus{Partitions: []apitypes.PartitionHealth{{Master: "a", Lacking: strings.Fields(test.behind)}}},
		}
		for name := range strings.FieldsSeq("a b c d e") {
			s.Members = append(s.Members, apitypes.MemberStatus{Name: name, Linked: !strings.Contains(test.down, name)})
		}
		if got := strings.Join(blockers(s, strings.Fields(test.leaving)), " "); got != test.want {
			t.Errorf("%s: got %q, want %q", test.about, got, test.want)
		}
	}
}

// A group is nodes that all have a replica of one partition. Their requests take random times.
type group struct {
	level uint32

	mu     sync.Mutex
	random *rand.Rand
	orders map[string]*Order
	// left has the time at which each stopped node has left.
	left map[string]time.Time
	// crashed is the one among them that has failed instead.
	crashed string
	// mostDown is the largest number of nodes that were stopped at once.
	mostDown int
}

func newGroup(seed uint64, names string) *group {
	g := &group{
		level: feature.OrderedStops.Level(), random: rand.New(rand.NewPCG(seed, 0)),
		orders: map[string]*Order{}, left: map[string]time.Time{},
	}
	for name := range strings.FieldsSeq(names) {
		g.start(name)
	}
	return g
}

func (g *group) start(name string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.left, name)
	g.orders[name] = &Order{Get: g.get, Status: func(context.Context) (*apitypes.Status, error) { return g.status(name), nil }}
}

func (g *group) order(name string) (o *Order, running bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.orders[name], g.left[name].IsZero()
}

func (g *group) delay(ctx context.Context, most time.Duration) {
	g.mu.Lock()
	d := time.Duration(g.random.Int64N(int64(most)))
	g.mu.Unlock()
	_ = sched.Sleep(ctx, d)
}

func (g *group) status(self string) *apitypes.Status {
	g.mu.Lock()
	defer g.mu.Unlock()
	s := &apitypes.Status{Name: self, Partitions: make([]apitypes.PartitionStatus, 1)}
	for name := range g.orders {
		m := apitypes.MemberStatus{Name: name, APIAddress: name, Self: name == self, Linked: true, Level: g.level}
		if since, found := g.left[name]; found {
			m.Linked, m.State, m.Since = false, "left", since
		}
		if name == g.crashed {
			m.State = "failed"
		}
		s.Members = append(s.Members, m)
		s.Partitions[0].Replicas = append(s.Partitions[0].Replicas, name)
	}
	return s
}

func (g *group) get(ctx context.Context, name, path string, into any) error {
	g.delay(ctx, 50*time.Millisecond)
	o, running := g.order(name)
	if !running || g.level < feature.OrderedStops.Level() {
		return errors.New("no answer")
	}
	response := httptest.NewRecorder()
	o.Routes()["GET "+path].ServeHTTP(response, httptest.NewRequestWithContext(ctx, http.MethodGet, path, nil))
	g.delay(ctx, 50*time.Millisecond)
	return json.Unmarshal(response.Body.Bytes(), into)
}

// stop signals nodes within a moment. Each waits for up to half a minute, and returns after downtime unless that is 0.
func (g *group) stop(ctx context.Context, names string, downtime time.Duration) (expired int) {
	limited, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	var nodes sync.WaitGroup
	for name := range strings.FieldsSeq(names) {
		nodes.Go(func() {
			g.delay(ctx, 100*time.Millisecond)
			o, _ := g.order(name)
			err := o.Await(limited, func([]string) {})
			g.delay(ctx, time.Second)
			g.mu.Lock()
			g.left[name] = time.Now()
			g.mostDown = max(g.mostDown, len(g.left))
			if err != nil {
				expired++
			}
			g.mu.Unlock()
			if downtime > 0 && sched.Sleep(ctx, downtime) == nil {
				g.start(name)
			}
		})
	}
	nodes.Wait()
	return expired
}

func TestSimultaneousStops(t *testing.T) {
	for _, test := range []struct {
		about, nodes, stopped string
		downtime              time.Duration
		mostDown, expired     int
	}{
		{"two of three restart", "a b c", "b c", 3 * time.Second, 1, 0},
		{"four of five restart", "a b c d e", "b c d e", 3 * time.Second, 2, 0},
		{"two of three stay away", "a b c", "b c", 0, 2, 1},
		{"all three stop", "a b c", "a b c", 0, 3, 0},
		{"all five stop", "a b c d e", "a b c d e", 0, 5, 0},
	} {
		for seed := range uint64(50) {
			synctest.Test(t, func(t *testing.T) {
				g := newGroup(seed, test.nodes)
				if expired := g.stop(t.Context(), test.stopped, test.downtime); g.mostDown != test.mostDown || expired != test.expired {
					t.Fatalf("%s, seed %d: %d were down at once and %d waits expired; want %d and %d",
						test.about, seed, g.mostDown, expired, test.mostDown, test.expired)
				}
			})
		}
	}
}

func TestNodeThatLeftEarlierIsAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(1, "a b c")
		g.left["a"] = time.Now().Add(-time.Minute)
		if expired := g.stop(t.Context(), "b c", 0); expired != 2 {
			t.Errorf("%d nodes have waited for a, want 2", expired)
		}
	})
}

func TestOlderProgramsAreNotAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(1, "a b c")
		g.level--
		if g.stop(t.Context(), "a", 0) > 0 {
			t.Error("a has waited for nodes that can't answer")
		}
	})
}

func TestClusterWithAFailedNodeStopsAtOnce(t *testing.T) {
	for stopped, want := range map[string]int{"b c": 0, "b": 1} {
		synctest.Test(t, func(t *testing.T) {
			g := newGroup(1, "a b c")
			g.crashed = "a"
			g.left["a"] = time.Now().Add(-time.Minute)
			if expired := g.stop(t.Context(), stopped, 0); expired != want {
				t.Errorf("of %s, %d have waited for a; want %d", stopped, expired, want)
			}
		})
	}
}

func TestWaitingNodeRaisesAnAlert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(1, "a b c")
		g.left["a"] = time.Now()
		o, _ := g.order("b")
		var during []apitypes.Alert
		err := o.Await(t.Context(), func([]string) {
			during = o.Alerts("b")
			g.start("a")
		})
		if err != nil || len(during) != 1 || !strings.HasPrefix(during[0].Message, "b was told to stop, and waits for a,") {
			t.Errorf("got the alerts %v and the error %v", during, err)
		}
		if after := o.Alerts("b"); after != nil {
			t.Errorf("after the wait: %v", after)
		}
	})
}
