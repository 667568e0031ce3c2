package cluster

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/messages"
)

// recorder is a listener that writes each event as a line.
func recorder(line func(string)) *EventListener {
	say := func(format string, args ...any) { line(fmt.Sprintf(format, args...)) }
	return &EventListener{
		NodeStarted: func(i NodeStartedInfo) { say("%s started", i.Node) },
		MasterChanged: func(i MasterChangedInfo) {
			say("%s: partition %d: master %q, was %q", i.Node, i.Partition, i.Master, i.Previous)
		},
		PartitionUnavailable: func(i PartitionUnavailableInfo) {
			say("%s: partition %d: unavailable, master was %q", i.Node, i.Partition, i.Previous)
		},
		PartitionAvailable: func(i PartitionAvailableInfo) {
			say("%s: partition %d: available on %q after %v", i.Node, i.Partition, i.Master, i.Unavailable)
		},
		MoveFinished: func(i MoveFinishedInfo) {
			say("%s: partition %d: moved from %v to %v", i.Node, i.Partition, i.From, i.To)
		},
		EventsDropped: func(i EventsDroppedInfo) { say("%s: %d dropped", i.Node, i.Count) },
	}
}

// TestEventsOfTableAndRoute feeds a watcher with what a node sees at its ticks.
func TestEventsOfTableAndRoute(t *testing.T) {
	on := func(nodes ...string) (list []*messages.ReplicaAddress) {
		for i, n := range nodes {
			list = append(list, &messages.ReplicaAddress{NodeId: n, ReplicaId: uint64(i + 1)})
		}
		return list
	}
	table := func(epoch uint64, replicas, target []*messages.ReplicaAddress) *messages.Table {
		return &messages.Table{
			Epoch: epoch, Members: []*messages.Member{{NodeId: "a", Name: "n1"}, {NodeId: "b", Name: "n2"}, {NodeId: "c", Name: "n3"}},
			Assignments: []*messages.Assignment{{Partition: 0, Replicas: on("a", "b")}, {Partition: 1, Replicas: replicas, Target: target}},
		}
	}
	var lines []string
	w := newListener(*recorder(func(line string) { lines = append(lines, line) }), &messages.Member{Name: "n2", NodeId: "b"})
	tick := func(second int64, table *messages.Table, masters ...string) {
		w.watcher.Check(&messages.Route{Masters: masters}, table, time.Unix(second, 0))
	}
	still := table(1, on("a", "b"), nil)
	tick(1, still, "a", "")
	tick(2, still, "a", "a")
	tick(3, still, "a", "")
	tick(4, still, "a", "")
	tick(5, still, "a", "b")
	tick(6, table(2, on("a", "b"), on("b", "c")), "a", "b")
	tick(7, table(3, on("b", "c"), nil), "a", "b")
	tick(8, table(4, on("b", "c"), on("a", "b")), "a", "b")
	tick(9, table(5, on("b", "c"), nil), "a", "b") // the move was canceled
	w.queue.Close()
	w.queue.Run()
	want := []string{
		`n2 started`,
		`n2: partition 0: master "n1", was ""`,
		`n2: partition 1: master "n1", was ""`,
		`n2: partition 1: unavailable, master was "n1"`,
		`n2: partition 1: master "n2", was "n1"`,
		`n2: partition 1: available on "n2" after 2s`,
		`n2: partition 1: moved from [n1 n2] to [n2 n3]`,
	}
	if diff := cmp.Diff(want, lines); diff != "" {
		t.Errorf("events (-want +got):\n%s", diff)
	}
}

// TestListenerSeesOutage kills two of three nodes. The third reports every partition as
// unavailable, and as available after a restart, even though its listener blocks.
func TestListenerSeesOutage(t *testing.T) {
	inVirtualTime(t, testListenerSeesOutage)
}

func testListenerSeesOutage(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	type change struct {
		partition   uint64
		unavailable bool
	}
	changes := make(chan change) // no buffer: the listener blocks until the test reads
	report := func(node string, c change) {
		if node != "n3" {
			return
		}
		select {
		case changes <- c:
		case <-ctx.Done():
		}
	}
	cfg := testConfig(t)
	cfg.EventListener = &EventListener{
		PartitionUnavailable: func(i PartitionUnavailableInfo) { report(i.Node, change{i.Partition, true}) },
		PartitionAvailable:   func(i PartitionAvailableInfo) { report(i.Node, change{i.Partition, false}) },
	}
	l := startLocal(t, 3, cfg)
	unavailable := map[uint64]bool{}
	await := func(count int) {
		t.Helper()
		for len(unavailable) != count {
			select {
			case c := <-changes:
				delete(unavailable, c.partition)
				if c.unavailable {
					unavailable[c.partition] = true
				}
			case <-ctx.Done():
				t.Fatalf("n3 reports %d unavailable partitions, want %d", len(unavailable), count)
			}
		}
	}
	if err := l.Kill("n1", "n2"); err != nil {
		t.Fatal(err)
	}
	await(cfg.Partitions + 1) // and the system partition
	if err := l.Restart(ctx, "n1"); err != nil {
		t.Fatal(err)
	}
	await(0)
	cancel()
	if err := l.Kill(); err != nil {
		t.Error(err)
	}
}
