package actorstest_test

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

func TestOnlyAnUnconditionalResetPassesABrokenUpgrade(t *testing.T) {
	b, wantNotices := newWatchBench(t, actors.Version(2), actors.Upgrade(2, func(*pb.Counter) error { panic("no conversion") }))
	b.Put(id("child"), &pb.Counter{Value: 13}, 1)
	b.watch("a", "child")
	for range 3 {
		_, _ = get.Call(t.Context(), b, "child", nil)
	}
	wantNotices("child CHANGE_FAILING .*no conversion")

	for _, deletes := range []func(toyTx) bool{
		func(toyTx) bool { return false },
		func(tx toyTx) bool { return tx.State.Value != 1300 },
		func(tx toyTx) bool { return tx.State.GetValue() != 13 },
		func(tx toyTx) bool { return tx.State.GetValue() < 100 },
		func(tx toyTx) bool {
			add.Send(tx, "heir", one(tx.State.GetValue()))
			return true
		},
	} {
		b.in("a", func(tx toyTx) { do.Send(tx, "child", nil) })
		b.toy.job = func(tx toyTx) {
			if deletes(tx) {
				tx.Delete()
			}
		}
		wantNotices("")
		b.Reject(b.Sent()[0])
	}
	b.in("other", func(tx toyTx) { vanish.Send(tx, "child", nil) })
	wantNotices("")
	b.Reject(b.Sent()[0])

	b.in("a", func(tx toyTx) { vanish.Send(tx, "child", nil) })
	wantNotices("child CHANGE_GONE deleted")
	b.want("child", 0)
}

func TestParkedRunIsFailing(t *testing.T) {
	flow := workflow.New[*pb.Count, *pb.Count]("flow")
	release := func(broken bool) *actors.Behavior {
		return workflow.Define(flow, func(r *workflow.Run, in *pb.Count) (*pb.Count, error) {
			r.Sleep("wait", time.Second)
			if broken {
				panic("boom")
			}
			return in, nil
		})
	}
	b, wantNotices := newWatchBench(t)
	b.Deploy(release(true))
	b.in("a", func(tx toyTx) {
		flow.Send(tx, "early", &pb.Count{})
		flow.Send(tx, "late", &pb.Count{})
		tx.Watch(actors.ActorID{Kind: "flow", Key: "early"}, noticed)
	})
	wantNotices("")
	b.Advance(10 * time.Minute)
	wantNotices("early CHANGE_FAILING the run is parked: [^[]*boom[^[]*")
	b.in("b", func(tx toyTx) { tx.Watch(actors.ActorID{Kind: "flow", Key: "late"}, noticed) })
	wantNotices("late CHANGE_FAILING [^[]*")
	b.in("b", func(tx toyTx) { tx.Delete() })

	b.Deploy(release(false))
	b.Advance(10 * time.Minute)
	wantNotices("early CHANGE_RECOVERED ")
}
