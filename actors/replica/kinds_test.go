package replica

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	redeem  = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("coupon", "Redeem")
	expire  = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("coupon", "Expire")
	fetched = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("coupon", "Fetched")
	fetch   = actors.NewTask[*counterpb.AddRequest, *counterpb.AddRequest]("coupon", "Fetch")
)

// coupon is a kind that an upgrade adds. Redeem begins a timer and a task.
func coupon() *actors.Behavior {
	count := func(by int64) func(*actors.Tx[*counterpb.Counter], *counterpb.AddRequest) (*counterpb.Count, error) {
		return func(tx *actors.Tx[*counterpb.Counter], _ *counterpb.AddRequest) (*counterpb.Count, error) {
			tx.State.Value += by
			return &counterpb.Count{Value: tx.State.GetValue()}, nil
		}
	}
	return actors.Define("coupon", actors.On(expire, count(10)), actors.On(fetched, count(100)),
		actors.On(redeem, func(tx *actors.Tx[*counterpb.Counter], m *counterpb.AddRequest) (*counterpb.Count, error) {
			expire.Send(tx, tx.Actor().Key, m, actors.In(time.Second))
			fetch.Go(tx, m, fetched)
			return count(1)(tx, m)
		}),
		actors.Do(fetch, func(_ context.Context, m *counterpb.AddRequest) (*counterpb.AddRequest, error) { return m, nil }))
}

// upgrade gives a node a program that has the coupons too; spawn runs their tasks.
func (g *testGroup) upgrade(upgraded string, spawn func(func())) {
	for _, id := range g.order {
		cfg := &g.nodes[id].host.node.Cfg
		if id == upgraded {
			cfg.Behaviors["coupon"] = coupon()
			cfg.Work = spawn
		}
		cfg.KindsOf = func(node string) []string { return slices.Collect(maps.Keys(g.nodes[node].host.node.Cfg.Behaviors)) }
	}
	g.table.Members = nil
	for _, id := range g.order {
		g.table.Members = append(g.table.Members, &messages.Member{NodeId: id, Name: "n" + id})
	}
	g.change(func(*messages.Assignment) {})
}

// groupWithNewerSlave also returns the only node that serves coupons.
func groupWithNewerSlave(t *testing.T) (*testGroup, string) {
	g := newGroup(t, 3, 3, Limits{})
	g.until("a master", func() bool { return g.master() != nil })
	newer := "A"
	if g.masterNode() == newer {
		newer = "B"
	}
	g.upgrade(newer, func(func()) {})
	return g, newer
}

// A call to a kind that an upgrade adds moves the mastership to a node that serves it.
func TestMasterTransfersForANewKind(t *testing.T) {
	g, newer := groupWithNewerSlave(t)
	redemption := command(t, "x", "Redeem", 2, 1)
	redemption.Kind = "coupon"
	g.do(redemption)
	if got := g.masterNode(); got != newer {
		t.Fatalf("%s is the master, and only %s serves coupons", got, newer)
	}
	g.until("the rows are written", func() bool {
		return slices.ContainsFunc(g.master().state.Base.GetKinds(), func(k *messages.KindVersion) bool { return k.GetKind() == "coupon" })
	})

	// Balance does not take the mastership from the only node that can serve.
	r := g.master()
	for _, id := range votersOf(r) {
		r.env.Cfg.System.Root.Send(r.env.PID, &messages.TransferMastership{Partition: groupPartition, ToReplica: id})
	}
	g.ticks(10)
	if got := g.masterNode(); got != newer {
		t.Errorf("%s became the master, and only %s serves coupons", got, newer)
	}

	// Without a call too, an elected master that lacks the kind gives way: a timer and a task wait.
	g.kill(newer)
	g.until("another master", func() bool { return g.master() != nil && g.masterNode() != newer })
	g.ticks(60)
	g.start(newer)
	g.upgrade(newer, func(run func()) { run() })
	g.until("the mastership comes back", func() bool { return g.master() != nil && g.masterNode() == newer })
	g.until("the timer fires and the task is done", func() bool {
		row, err := g.master().state.Partitions()[0].StoredActor(actors.ActorID{Kind: "coupon", Key: "x"})
		state := &counterpb.Counter{}
		return err == nil && proto.Unmarshal(row.GetState(), state) == nil && state.GetValue() == 111
	})
}

// A node that has just started is linked before its replica answers.
func TestNewKindWaitsForAReplicaThatStarts(t *testing.T) {
	g, newer := groupWithNewerSlave(t)
	g.kill(newer)
	g.ticks(60)
	r := g.master()
	r.env.Cfg.System.Root.Send(r.env.PID, &call.PeerChanged{Node: newer, Up: true})
	redemption := command(t, "x", "Redeem", 2, 1)
	redemption.Kind = "coupon"
	if got := askMaster(g, redemption); got.GetCode() != messages.Code_CODE_NOT_MASTER {
		t.Errorf("got %v, want the call to wait for the next master", got)
	}
}

// Where no replica's node serves a kind, the caller hears which nodes do, and sends wait.
func TestKindOfOtherNodes(t *testing.T) {
	g := newGroup(t, 4, 3, Limits{})
	g.until("a master", func() bool { return g.master() != nil })
	g.upgrade("D", nil)
	redemption := command(t, "x", "Redeem", 1, 1)
	redemption.Kind = "coupon"
	got := askMaster(g, redemption)
	if want := "nD has it"; got.GetCode() != messages.Code_CODE_NOT_FOUND || !strings.Contains(got.GetMessage(), want) {
		t.Errorf("got %v, want a refusal with %q", got, want)
	}
	refused := func() []string { return g.master().report(true).GetBacklog().GetRefusedKinds() }
	if !slices.Equal(refused(), []string{"coupon"}) {
		t.Errorf("the master reports the refused kinds %q, want coupon", refused())
	}
	redemption.Request = &messages.RequestID{Client: rows.SendSession(2), Sequence: 1, LowWater: 1}
	redemption.Cause = &messages.Cause{
		Cause: &messages.Cause_Delivery{
			Delivery: &messages.Delivery{Source: 2, Sequence: 1, LowWater: 1, FromKind: "counter", FromKey: "y"},
		},
	}
	if got := askMaster(g, redemption); got.GetCode() != messages.Code_CODE_OVERLOADED || got.GetRetryAfterMs() == 0 {
		t.Errorf("a send got %v, and has to wait", got)
	}
	delete(g.nodes["D"].host.node.Cfg.Behaviors, "coupon")
	if len(refused()) > 0 {
		t.Errorf("the master reports the refused kinds %q after the rollback", refused())
	}
}
