package cluster

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	agedAdd = actors.NewCommand[*wrapperspb.Int64Value, *wrapperspb.Int64Value]("aged", "Add")
	agedGet = actors.NewQuery[*emptypb.Empty, *wrapperspb.Int64Value]("aged", "Get")
)

// aged is a behavior in two versions; the second counts in thousands. A handler of the first
// version counts an error if it sees a state of the second.
func aged(version uint64, alarm *atomic.Int64) *actors.Behavior {
	const unit = 1000
	options := []actors.Option{
		actors.Version(version),
		actors.On(agedAdd, func(tx *actors.Tx[*wrapperspb.Int64Value], m *wrapperspb.Int64Value) (*wrapperspb.Int64Value, error) {
			if version == 1 && tx.State.GetValue() >= unit {
				alarm.Add(1)
			}
			if version == 2 {
				tx.State.Value += m.GetValue() * unit
				return wrapperspb.Int64(tx.State.GetValue() / unit), nil
			}
			tx.State.Value += m.GetValue()
			return tx.State, nil
		}),
		actors.Read(agedGet, func(v actors.View[*wrapperspb.Int64Value], _ *emptypb.Empty) (*wrapperspb.Int64Value, error) {
			if version == 2 {
				return wrapperspb.Int64(v.State.GetValue() / unit), nil
			}
			if v.State.GetValue() >= unit {
				alarm.Add(1)
			}
			return v.State, nil
		}),
	}
	if version == 2 {
		options = append(options, actors.Upgrade(2, func(s *wrapperspb.Int64Value) error { s.Value *= unit; return nil }))
	}
	return actors.Define("aged", options...)
}

// A rolling restart under load upgrades a behavior. States are upgraded when they are used. A node
// with the older version never runs a handler on a newer state, although it has replicas and
// takes part in elections.
func TestMixedVersions(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testMixedVersions)
}

func testMixedVersions(t *testing.T) {
	var alarm atomic.Int64
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{aged(1, &alarm)}
	l := startLocal(t, 3, cfg)
	ctx, cancel := context.WithTimeout(t.Context(), 10*patience)
	defer cancel()
	const keys = 24
	acknowledged := make([]int64, keys)
	load := func(rounds int) {
		t.Helper()
		for range rounds {
			for k := range keys {
				n := l.Nodes()[k%len(l.Nodes())]
				call, cancel := context.WithTimeout(ctx, patience)
				got, err := agedAdd.Call(call, n.Client(), fmt.Sprintf("k%d", k), wrapperspb.Int64(1))
				cancel()
				if err != nil {
					t.Fatalf("Add to k%d through %s: %v", k, n.Name(), err)
				}
				acknowledged[k]++
				if got.GetValue() != acknowledged[k] {
					t.Fatalf("k%d has %d, and %d were acknowledged", k, got.GetValue(), acknowledged[k])
				}
			}
		}
	}
	load(2)
	for _, name := range l.Names() {
		if err := l.Stop(ctx, name); err != nil {
			t.Fatal(err)
		}
		l.setBehaviors(name, aged(2, &alarm))
		if err := l.Restart(ctx, name); err != nil {
			t.Fatal(err)
		}
		ready(t, l)
		load(2)
		if name != "n1" {
			continue
		}
		// Now one of three nodes has the newer version. It becomes a master, writes, and
		// is restarted. The others must not serve actors that it wrote to, but must serve
		// all others.
		newer := l.Node(name)
		waitFor(t, "n1 masters its share", func() bool { return masters(t, newer) >= 2 })
		load(3)
		if err := l.Kill(name); err != nil {
			t.Fatal(err)
		}
		if served := without(t, l, acknowledged); served == keys {
			t.Error("every call was served while the only node of the newer version was down")
		}
		if err := l.Restart(ctx, name); err != nil {
			t.Fatal(err)
		}
		ready(t, l)
	}
	load(2)
	if n := alarm.Load(); n != 0 {
		t.Errorf("handlers of the older version ran %d times on a newer state", n)
	}
	for k := range keys {
		got, err := agedGet.Call(ctx, l.Nodes()[0].Client(), fmt.Sprintf("k%d", k), nil)
		if err != nil || got.GetValue() != acknowledged[k] {
			t.Errorf("k%d: %v, %v; want %d", k, got, err, acknowledged[k])
		}
	}
}

// without calls every actor while the only node of the newer version is down. What
// it wrote to is out of reach then, and nothing runs there.
func without(t *testing.T, l *Local, acknowledged []int64) (served int) {
	t.Helper()
	replies := make([]error, len(acknowledged))
	var calls sync.WaitGroup
	for k := range acknowledged {
		calls.Go(func() {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			n := l.Nodes()[k%len(l.Nodes())]
			got, err := agedAdd.Call(ctx, n.Client(), fmt.Sprintf("k%d", k), wrapperspb.Int64(1))
			if err == nil && got.GetValue() != acknowledged[k]+1 {
				err = fmt.Errorf("it has %d, and %d were acknowledged", got.GetValue(), acknowledged[k])
			}
			replies[k] = err
		})
	}
	calls.Wait()
	for k, err := range replies {
		switch {
		case err == nil:
			acknowledged[k]++
			served++
		case strings.Contains(err.Error(), "version 2 of its behavior wrote"):
		case actors.CodeOf(err) != messages.Code_CODE_UNAVAILABLE && actors.CodeOf(err) != messages.Code_CODE_OUTCOME_UNKNOWN:
			t.Errorf("k%d: %v; want that it did not run, as the next round finds", k, err)
		}
	}
	return served
}

// masters counts the partitions that a node masters, as it reports itself.
func masters(t *testing.T, n *Node) int {
	t.Helper()
	status, err := n.status.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	count := 0
	for _, p := range status.Partitions {
		if p.Role == "master" && p.ID != 0 {
			count++
		}
	}
	return count
}

// setBehaviors sets the behaviors of a node that is down.
func (l *Local) setBehaviors(name string, b ...*actors.Behavior) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, n := range l.nodes {
		if n.cfg.Name == name {
			n.cfg.Behaviors = b
		}
	}
}
