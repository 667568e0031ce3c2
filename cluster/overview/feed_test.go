package overview

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// world is a cluster as its nodes report it.
type world struct {
	mu sync.Mutex
	// nodes are n1, n2, ...; down ones do not answer.
	nodes, partitions int
	down              map[string]bool
	masters           []string
	calls             map[string]uint64
	asked             int
}

func newWorld(nodes, partitions int) *world {
	w := &world{nodes: nodes, partitions: partitions, down: map[string]bool{}, calls: map[string]uint64{}}
	for p := range partitions + 1 {
		w.masters = append(w.masters, name(p%nodes))
	}
	return w
}

func name(i int) string { return fmt.Sprintf("n%d", i+1) }

// status is the view of one node.
func (w *world) status(self string) *apitypes.Status {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := &apitypes.Status{
		Name: self, NodeID: self, ClusterID: "c", Epoch: 7, PartitionCount: w.partitions, ReplicationFactor: 3, Ready: true,
		Started: time.Unix(1000, 0), Health: &apitypes.HealthStatus{Epoch: 7, CanLose: 1},
	}
	for i := range w.nodes {
		n := name(i)
		s.Members = append(s.Members,
			apitypes.MemberStatus{Name: n, NodeID: n, State: "alive", Linked: !w.down[n], Self: n == self, APIAddress: n + ":7420"})
		s.Health.Members = append(s.Health.Members, apitypes.MemberHealth{Name: n, NodeID: n})
	}
	for p, master := range w.masters {
		status := apitypes.PartitionStatus{ID: uint64(p), Role: apitypes.RoleNone, Term: 2, Master: master, MasterID: master}
		for r := range 3 {
			n := name((p + r) % w.nodes)
			status.Replicas = append(status.Replicas, n)
			if n == self {
				status.Role = apitypes.RoleSlave
			}
		}
		if master == self {
			status.Role, status.Voters = apitypes.RoleMaster, status.Replicas
		}
		s.Partitions = append(s.Partitions, status)
	}
	return s
}

func (w *world) callStats(node string) []apitypes.CallStats {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := w.calls[node]
	return []apitypes.CallStats{{
		Kind: "counter", Method: "Add", Results: map[string]uint64{"ok": n, "failed": n / 10},
		Seconds: apitypes.Histogram{Bounds: []float64{0.001, 0.002}, Counts: []uint64{n / 2, n}, Count: n, Sum: float64(n) / 1000},
	}}
}

func (w *world) feedOf(node string, events func(ctx context.Context, from string, emit func(apitypes.RingEventView, bool)) error) *Feed {
	if events == nil {
		events = func(ctx context.Context, _ string, _ func(apitypes.RingEventView, bool)) error {
			<-ctx.Done()
			return ctx.Err()
		}
	}
	return New(Config{
		Status: func(context.Context) (*apitypes.Status, error) { return w.status(node), nil },
		Usage:  func() (apitypes.Histogram, uint64) { return apitypes.Histogram{}, 1 << 20 },
		Calls:  func() []apitypes.CallStats { return w.callStats(node) },
		Events: events, Others: api.Peers{Transport: w}, Logger: slog.New(slog.DiscardHandler),
		Timeline: func(context.Context, apitypes.TimelineQuery) ([]apitypes.TimelineEvent, []string) { return nil, nil },
		Sockets:  func() (int, int) { return 3, 5 },
		Revision: func() uint64 { return 0 },
		LastLoss: func() (string, time.Time) { return "", time.Time{} },
	})
}

// RoundTrip implements http.RoundTripper: it answers for the other nodes.
func (w *world) RoundTrip(r *http.Request) (*http.Response, error) {
	node := r.URL.Hostname()
	w.mu.Lock()
	down := w.down[node]
	w.asked++
	w.mu.Unlock()
	if down {
		return nil, fmt.Errorf("%s is down", node)
	}
	report, err := w.feedOf(node, nil).Report(r.Context())
	if err != nil {
		return nil, err
	}
	body, err := json.Marshal(report)
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewReader(body))}, err
}

// requests counts the calls of RoundTrip.
func (w *world) requests() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.asked
}

// kill makes a node fail; its masterships go to the next replicas at once.
func (w *world) kill(node string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.down[node] = true
	for p, master := range w.masters {
		if master == node {
			w.masters[p] = name((p + 1) % w.nodes)
		}
	}
}

// next reads one message; its data is added to the snapshot.
func next(t *testing.T, messages <-chan []byte, into *Snapshot) (event, id string) {
	t.Helper()
	text, open := <-messages
	if !open {
		t.Fatal("the stream ended")
	}
	lines := strings.SplitN(strings.TrimSpace(string(text)), "\n", 3)
	if len(lines) != 3 {
		t.Fatalf("malformed event: %s", text)
	}
	*into = Snapshot{}
	if err := json.Unmarshal([]byte(strings.TrimPrefix(lines[2], "data: ")), into); err != nil {
		t.Fatal(err)
	}
	return strings.TrimPrefix(lines[1], "event: "), strings.TrimPrefix(lines[0], "id: ")
}

func TestStreamReportsALostNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(4, 8)
		f := w.feedOf("n1", nil)
		defer f.Close()
		messages, stop := f.Watch("")
		defer stop()
		var p Snapshot
		if event, _ := next(t, messages, &p); event != "snapshot" ||
			p.Health.Word != apitypes.Healthy || len(p.Members) != 4 || len(p.Partitions) != 9 {
			t.Fatalf("first message: %s with %+v", event, p)
		}
		for _, m := range p.Members {
			if m.Sockets != 3 || m.Memberships != 5 {
				t.Errorf("%s has %d sockets with %d memberships, want 3 with 5", m.Name, m.Sockets, m.Memberships)
			}
		}
		time.Sleep(3 * time.Second)
		for len(messages) > 0 {
			next(t, messages, &p)
		}
		w.kill("n2")
		f.LinkChanged("n2", false)
		began := time.Now()
		for next(t, messages, &p); p.Health == nil; next(t, messages, &p) {
		}
		if took := time.Since(began); p.Health.Word != apitypes.Degraded || p.Health.NodesUp != 3 || took > time.Second {
			t.Errorf("after %v the verdict is %s with %d nodes up, want %s and 3 within a second",
				took, p.Health.Word, p.Health.NodesUp, apitypes.Degraded)
		}
		if p.Failover == nil || p.Failover.Node != "n2" || p.Failover.Partitions != 2 || !p.Failover.Done {
			t.Errorf("failover: %+v, want 2 partitions of n2, done", p.Failover)
		}
		for _, changed := range p.Partitions {
			if changed.Master == "n2" {
				t.Errorf("partition %d still has the lost master", changed.ID)
			}
		}
	})
}

func TestStreamSendsOnlyChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(3, 8)
		f := w.feedOf("n1", nil)
		defer f.Close()
		messages, stop := f.Watch("")
		defer stop()
		var p Snapshot
		next(t, messages, &p)
		w.mu.Lock()
		w.calls["n1"], w.calls["n2"] = 100, 50
		w.mu.Unlock()
		event, _ := next(t, messages, &p)
		if event != "delta" || p.Partitions != nil || p.Members != nil || p.Health != nil || p.Cluster != nil {
			t.Errorf("%s with %+v, want only the load", event, p)
		}
		if p.Load.OK != 150 || p.Load.Failed != 15 || p.Load.CallsPerSec != 165 || p.Load.P50Millis != 1 {
			t.Errorf("load: %+v, want 150 successful and 15 failed calls in a second, median 1 ms", p.Load)
		}
	})
}

func TestStreamResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(3, 8)
		f := w.feedOf("n1", nil)
		defer f.Close()
		messages, stop := f.Watch("")
		var p Snapshot
		next(t, messages, &p)
		_, id := next(t, messages, &p)
		stop()
		time.Sleep(3500 * time.Millisecond)

		again, stop := f.Watch(id)
		defer stop()
		if event, _ := next(t, again, &p); event != "delta" || p.Seq != 3 {
			t.Errorf("a viewer that saw message 2 resumes with %s %d, want delta 3", event, p.Seq)
		}
		for _, unknown := range []string{"other-2", id + "000", "x", f.id + "-0"} {
			late, stop := f.Watch(unknown)
			if event, _ := next(t, late, &p); event != "snapshot" || p.LoadHistory == nil || p.History == nil {
				t.Errorf("a viewer with the event ID %q gets %s, want a complete snapshot", unknown, event)
			}
			stop()
		}
	})
}

func TestSlowViewersAreDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(3, 8)
		f := w.feedOf("n1", nil)
		defer f.Close()
		slow, stopSlow := f.Watch("")
		defer stopSlow()
		fast, stop := f.Watch("")
		defer stop()
		var p Snapshot
		for range 2 * backlog {
			next(t, fast, &p)
		}
		read := 0
		for range slow { // it ends
			read++
		}
		if read != backlog {
			t.Errorf("the slow viewer had %d messages, want %d", read, backlog)
		}
	})
}

func TestFeedRestsWithoutViewers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(3, 8)
		f := w.feedOf("n1", nil)
		defer f.Close()
		messages, stop := f.Watch("")
		var p Snapshot
		next(t, messages, &p)
		stop()
		time.Sleep(2 * lingerTime)
		asked := w.requests()
		time.Sleep(time.Minute)
		if more := w.requests() - asked; more != 0 {
			t.Errorf("%d requests to other nodes while nobody watched", more)
		}
		messages, stop = f.Watch("")
		defer stop()
		if event, _ := next(t, messages, &p); event != "snapshot" {
			t.Errorf("after a pause the stream begins with %s", event)
		}
	})
}

func TestRingEventsFollow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		news := make(chan apitypes.RingEventView)
		f := newWorld(3, 8).feedOf("n1", func(ctx context.Context, _ string, emit func(apitypes.RingEventView, bool)) error {
			for i := range eventsMax + 10 {
				emit(apitypes.RingEventView{Time: time.Unix(int64(i), 0), Text: fmt.Sprint(i)}, i < eventsMax+9)
			}
			for {
				select {
				case e := <-news:
					emit(e, false)
				case <-ctx.Done():
					return ctx.Err()
				}
			}
		})
		defer f.Close()
		messages, stop := f.Watch("")
		defer stop()
		var p Snapshot
		next(t, messages, &p)
		news <- apitypes.RingEventView{Time: time.Now(), Text: "new"}
		for p.History == nil || len(p.History.Events) == 0 || p.History.Events[0].Text != "new" {
			next(t, messages, &p)
		}
		if events := p.History.Events; len(events) != eventsMax || events[eventsMax-1].Text != "11" {
			t.Errorf("events: %+v, want the newest %d", events, eventsMax)
		}
	})
}

// BenchmarkUpdate measures one update of a cluster with 1,024 partitions on 50 nodes.
func BenchmarkUpdate(b *testing.B) {
	w := newWorld(50, 1024)
	f := w.feedOf("n1", nil)
	defer f.Close()
	reports := map[string]*apitypes.NodeReport{}
	for i := 1; i < w.nodes; i++ {
		reports[name(i)], _ = w.feedOf(name(i), nil).Report(b.Context())
	}
	for id, r := range reports {
		f.collector.members[id] = &member{report: r, asked: time.Now().Add(time.Hour)}
	}
	var before *Snapshot
	for b.Loop() {
		p, err := f.collector.collect(b.Context(), time.Now(), nil)
		if err != nil {
			b.Fatal(err)
		}
		if before != nil {
			Message("x", before, p)
		}
		before = p
	}
}
