package playground

import (
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
)

// The playground's actors are accounts that count the orders that they were charged for.
const kind = "account"

var (
	charge  = actors.NewCommand[*emptypb.Empty, *wrapperspb.Int64Value](kind, "Charge")
	charges = actors.NewQuery[*emptypb.Empty, *wrapperspb.Int64Value](kind, "Charges")
)

func behaviors() []*actors.Behavior {
	return []*actors.Behavior{actors.Define(kind,
		actors.On(charge, func(tx *actors.Tx[*wrapperspb.Int64Value], _ *emptypb.Empty) (*wrapperspb.Int64Value, error) {
			tx.State.Value++
			return wrapperspb.Int64(tx.State.GetValue()), nil
		}),
		// The final checks read each account with this.
		actors.Read(charges, func(v actors.View[*wrapperspb.Int64Value], _ *emptypb.Empty) (*wrapperspb.Int64Value, error) {
			return wrapperspb.Int64(v.State.GetValue()), nil
		}),
	)}
}

const (
	// ordersPerSecond is the rate of all clients together. It is low, so that a phone keeps up and a rewind is short.
	ordersPerSecond = 20
	// overdue is when a call counts as waiting.
	overdue = 200 * time.Millisecond
)

// load has one client for each partition, which charges one order after the other to its own account.
type load struct {
	w *sim.World
	// since is when each client's call began; 0: it has none.
	since []time.Duration
}

func startLoad(w *sim.World, partitions int) *load {
	l := &load{w: w, since: make([]time.Duration, partitions)}
	interval := time.Duration(partitions) * time.Second / ordersPerSecond
	for i := range partitions {
		key := w.KeyIn(kind, uint64(i+1))
		w.Go(func(c *sim.Client) {
			c.Typical()
			for c.Sleep(time.Duration(i) * time.Second / ordersPerSecond); c.Running(); c.Sleep(interval) {
				l.since[i] = w.Now()
				_, _ = charge.Call(c.Context(), c, key, &emptypb.Empty{}) // the checks count the outcomes
				l.since[i] = 0
			}
		})
	}
	return l
}

// waiting counts the overdue calls.
func (l *load) waiting() (n int) {
	for _, since := range l.since {
		if since > 0 && l.w.Now()-since > overdue {
			n++
		}
	}
	return n
}
