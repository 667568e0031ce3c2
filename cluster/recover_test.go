package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// TestRecoverFromOneReplica loses two of three nodes permanently. The third one rejects a wrong
// confirmation and serves again after the recovery. The lost nodes are former members.
func TestRecoverFromOneReplica(t *testing.T) {
	inVirtualTime(t, testRecoverFromOneReplica)
}

func testRecoverFromOneReplica(t *testing.T) {
	cfg := testConfig(t)
	l := startLocal(t, 3, cfg)
	n1 := l.Node("n1")
	const keys = 12
	for k := range keys {
		if _, err := counter.Add.Call(t.Context(), n1.Client(), fmt.Sprint(k), &counterpb.AddRequest{Delta: int64(k)}); err != nil {
			t.Fatal(err)
		}
	}
	o := NewOperator(Operator{Addrs: []string{n1.Addr()}, Say: t.Logf})
	t.Cleanup(o.Close)
	v := &vault{t: t}
	v.until("every copy has all", func() string { return lagging(l, t) })
	plansSomething := func() string {
		if p, err := o.PlanRecovery(t.Context()); err != nil || len(p.Partitions) != 0 {
			return fmt.Sprintf("%+v, %v", p, err)
		}
		return ""
	}
	v.until("the plan of the healthy cluster is empty", plansSomething)
	// Version 0.1.0 looks for a report of each partition.
	v.until("each partition has a report", func() string {
		if r, err := n1.operations().Copies(t.Context()); err != nil || len(r.GetCopies()) != cfg.Partitions+1 {
			return fmt.Sprint(r.GetCopies(), err)
		}
		return ""
	})
	if err := l.Kill("n2", "n3"); err != nil {
		t.Fatal(err)
	}
	var p *RecoverPlan
	v.until("the plan names every partition", func() string {
		var err error
		p, err = o.PlanRecovery(t.Context())
		if err != nil {
			return err.Error()
		}
		masters := 0
		for _, r := range p.Partitions {
			if r.Best().GetMaster() != 0 {
				masters++
			}
		}
		if len(p.Partitions) != cfg.Partitions+1 || len(p.Obstacles) > 0 || masters > 0 {
			return fmt.Sprintf("%d partitions, %d with a master, %v", len(p.Partitions), masters, p.Obstacles)
		}
		return ""
	})
	newest := int64(0)
	for _, r := range p.Partitions {
		newest = max(newest, r.Best().GetLastTime())
	}
	if len(p.Lost) != 2 || !strings.HasPrefix(p.Confirm, "without-n") || newest == 0 {
		t.Errorf("the plan: lost %v, confirm %q, newest entry at %d", p.Lost, p.Confirm, newest)
	}
	if p.Split != nil {
		t.Errorf("the logs are complete and have no transactions, but the plan reports %+v", p.Split)
	}
	if _, err := o.Recover(t.Context(), "yes"); err == nil {
		t.Fatal("a wrong confirmation was accepted")
	}
	if _, err := o.Recover(t.Context(), p.Confirm); err != nil {
		t.Fatal(err)
	}
	for k := range keys {
		v.until("what the copy had is there", func() string {
			c, err := counter.Get.Call(t.Context(), n1.Client(), fmt.Sprint(k), &counterpb.GetRequest{})
			if err != nil || c.GetValue() != int64(k) {
				return fmt.Sprintf("counter %d: %v, %v", k, c, err)
			}
			return ""
		})
	}
	table := n1.engine.Table()
	if len(table.GetFormer()) != 2 || table.GetEpoch() <= p.Table.GetEpoch() {
		t.Errorf("the table has epoch %d and the former members %v", table.GetEpoch(), table.GetFormer())
	}
	v.until("the plan after the recovery is empty", plansSomething)
}

// If the lost nodes return after an interrupted recovery, they continue their history. So the recovered groups must not
// acknowledge a write before.
func TestInterruptedRecoveryServesNoCall(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, lostReturn := range []bool{true, false} {
		runInVirtualTime(t, fmt.Sprint("return=", lostReturn), func(t *testing.T) {
			l := startLocal(t, 3, testConfig(t))
			v := &vault{t: t}
			n1 := l.Node("n1")
			countUp(t, n1, "before")
			v.until("every copy has all", func() string { return lagging(l, t) })
			if err := l.Kill("n2", "n3"); err != nil {
				t.Fatal(err)
			}
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			if err := recoverOnce(ctx, t, n1, interruptAt{apitypes.RecoverPath, interrupt}); !errors.Is(err, context.Canceled) {
				t.Fatalf("the interrupted recovery returns %v", err)
			}
			v.until("the group names the recovery", func() string {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				_, err := counter.Add.Call(ctx, n1.Client(), "during", &counterpb.AddRequest{Delta: 1})
				if err == nil {
					t.Fatal("a write was acknowledged before the lost nodes were removed")
				}
				if !strings.Contains(err.Error(), "recover plan") {
					return err.Error()
				}
				return ""
			})

			var err error
			if lostReturn {
				err = errors.Join(l.Restart(t.Context(), "n2"), l.Restart(t.Context(), "n3"))
			} else {
				err = recoverOnce(t.Context(), t, n1, nil)
			}
			if err != nil {
				t.Fatal(err)
			}
			v.until("the earlier write is there", func() string {
				if c, err := counter.Get.Call(t.Context(), n1.Client(), "before", &counterpb.GetRequest{}); c.GetValue() != 1 {
					return fmt.Sprint(c, err)
				}
				return ""
			})
		})
	}
}

// recoverOnce applies the first plan for all partitions that is not blocked.
func recoverOnce(ctx context.Context, t *testing.T, n *Node, transport http.RoundTripper) error {
	o := NewOperator(Operator{Addrs: []string{n.Addr()}, Say: t.Logf, Transport: transport})
	defer o.Close()
	var confirm string
	(&vault{t: t}).until("the plan can be applied", func() string {
		p, err := o.PlanRecovery(ctx)
		if err != nil || len(p.Partitions) != len(p.Table.GetAssignments()) || len(p.Obstacles) > 0 {
			return fmt.Sprintf("%+v, %v", p, err)
		}
		confirm = p.Confirm
		return ""
	})
	_, err := o.Recover(ctx, confirm)
	return err
}

// interruptAt is an http.RoundTripper that interrupts a command before its first request for a path.
type interruptAt struct {
	path      string
	interrupt func()
}

func (i interruptAt) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path == i.path {
		i.interrupt()
		return nil, context.Canceled
	}
	return http.DefaultClient.Transport.RoundTrip(r)
}

// lagging returns a replica that lacks entries of another one; empty: there is none.
func lagging(l *Local, t *testing.T) string {
	var reports []*messages.CopyReports
	last := map[uint64]uint64{}
	for _, n := range l.Nodes() {
		r, err := n.operations().Copies(t.Context())
		if err != nil {
			return err.Error()
		}
		reports = append(reports, r)
		for _, c := range r.GetCopies() {
			last[c.GetPartition()] = max(last[c.GetPartition()], c.GetLastIndex())
		}
	}
	for _, r := range reports {
		if len(r.GetCopies()) == 0 {
			return "no copies on " + r.GetName()
		}
		for _, c := range r.GetCopies() {
			if c.GetLastIndex() < last[c.GetPartition()] {
				return fmt.Sprintf("partition %d on %s", c.GetPartition(), r.GetName())
			}
		}
	}
	return ""
}
