package cluster

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// addToAll adds one to 48 counters, and checks their new value.
func addToAll(t *testing.T, n *Node, book *receiptBook, want int64) {
	t.Helper()
	for k := range 48 {
		var r actors.Receipt
		got, err := counter.Add.Call(t.Context(), n.Client(), fmt.Sprint(k), &counterpb.AddRequest{Delta: 1}, actors.WithReceipt(&r))
		if err != nil || got.GetValue() != want {
			t.Fatalf("counter %d is %v, %v; want %d", k, got, err, want)
		}
		book.add(r)
	}
}

// splitAt splits groups as the ring owner does, and waits until that is complete.
func splitAt(t *testing.T, n *Node, starts ...uint64) {
	t.Helper()
	waitFor(t, "the split", func() bool {
		table := n.engine.Table()
		if ring.AssignmentOf(table, starts[0]).GetShared() {
			// It is rejected if the table has changed.
			_, _ = n.operations().ChangeTable(t.Context(), ringowner.Split.Name(),
				&messages.SplitRequest{Epoch: table.GetEpoch(), Starts: starts})
			return false
		}
		return !slices.ContainsFunc(table.GetAssignments(), (*messages.Assignment).GetSplitting)
	})
}

// The history of an actor and the audit find entries from before a split.
func TestLogsContinueAcrossSplits(t *testing.T) {
	inVirtualTime(t, testLogsContinueAcrossSplits)
}

func testLogsContinueAcrossSplits(t *testing.T) {
	cfg := testConfig(t)
	cfg.Dir = t.TempDir()
	l := startLocal(t, 1, cfg)
	book := &receiptBook{}
	n := l.Node("n1")
	addToAll(t, n, book, 1)
	splitAt(t, n, 4)
	addToAll(t, n, book, 2)
	splitAt(t, n, 2, 6, 8)
	addToAll(t, n, book, 3)
	for _, r := range book.all[:48] {
		var page *apitypes.TurnPage
		var err error
		waitFor(t, "the replicas of the ring owner's own splits to load", func() bool {
			page, err = n.operations().Turns(t.Context(), r.Partition, actors.ActorID{Kind: r.Kind, Key: r.Key}, 0, 10)
			return actors.CodeOf(err) != actors.CodeUnavailable
		})
		if err != nil || len(page.Turns) != 3 || page.Turns[2].Index != r.Index {
			t.Fatalf("the history of %s is %+v, %v; want three turns", r, page, err)
		}
	}
	if err := l.Kill("n1"); err != nil {
		t.Fatal(err)
	}
	dirs := []string{n.cfg.Dir}
	report, err := Audit(dirs, book.all)
	if err != nil || !report.Sound() || report.ByEntry != len(book.all) || report.Partitions != 9 {
		t.Fatalf("the audit: %+v, %v", report, err)
	}
	book.all[0].Partition = book.all[0].Partition%8 + 1
	if report, err := Audit(dirs, book.all); err != nil || len(report.Violations) != 1 {
		t.Errorf("the audit of a receipt for another partition of the group: %+v, %v", report, err)
	}
}

// The only node that is left has missed a split. Its replica is recovered, and splits again.
func TestRecoverReplicaFromBeforeSplit(t *testing.T) {
	inVirtualTime(t, testRecoverReplicaFromBeforeSplit)
}

func testRecoverReplicaFromBeforeSplit(t *testing.T) {
	cfg := testConfig(t)
	cfg.Dir = t.TempDir()
	l := startLocal(t, 3, cfg)
	book, v := &receiptBook{}, &vault{t: t}
	addToAll(t, l.Node("n1"), book, 1)
	v.until("all replicas are complete", func() string { return lagging(l, t) })
	if err := l.Stop(t.Context(), "n1"); err != nil {
		t.Fatal(err)
	}
	splitAt(t, l.Node("n2"), 4, 7)
	table := l.Node("n2").engine.Table()
	if err := errors.Join(l.Kill("n2", "n3"), l.Restart(t.Context(), "n1")); err != nil {
		t.Fatal(err)
	}
	n := l.Node("n1")
	n.engine.Learn(table)
	o := NewOperator(Operator{Addrs: []string{n.Addr()}, Say: t.Logf})
	t.Cleanup(o.Close)
	v.until("the recovery", func() string {
		p, err := o.PlanRecovery(t.Context())
		if err == nil && slices.ContainsFunc(p.Partitions, func(r operator.PartitionRecovery) bool { return r.Best() == nil }) {
			return "replicas are starting"
		}
		if err == nil {
			_, err = o.Recover(t.Context(), p.Confirm)
		}
		if err != nil {
			return err.Error()
		}
		return ""
	})
	waitFor(t, "five groups and the system partition", func() bool {
		r, err := n.operations().Copies(t.Context())
		return err == nil && len(r.GetCopies()) == 6
	})
	addToAll(t, n, book, 2)
}
