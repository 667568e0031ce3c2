package cmd_test

import (
	"math"
	"os"
	"sync"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
)

// faulty is the program with nodes that violate guarantees, while its other commands are
// correct. BUG selects the violation: "lost", "twice" or "stale". The nodes then lose an
// acknowledged write, apply one twice, or answer a query like a deposed master.
func faulty() {
	if bug := os.Getenv("BUG"); bug != "" && len(os.Args) > 1 && os.Args[1] == "node" {
		cmd.Main(lyingRegister(bug), lyingCounter(bug))
		return
	}
	cmd.Main(register.Behavior(), counter.Behavior())
}

var chancesToLie atomic.Int64

// rarely returns true once in 20 calls. It starts early, because a short run on a busy machine has few calls.
func rarely() bool { return chancesToLie.Add(1)%20 == 3 }

func lyingRegister(bug string) *actors.Behavior {
	var mu sync.Mutex
	old := map[actors.ActorID]*registerpb.ReadReply{}
	return actors.Define("register",
		actors.On(register.Write, func(tx *actors.Tx[*registerpb.Register], m *registerpb.WriteRequest) (*registerpb.WriteReply, error) {
			version := tx.State.GetVersion() + 1
			if bug != "lost" || !rarely() {
				tx.State.Value = m.GetValue()
				tx.State.Version = version
			}
			return &registerpb.WriteReply{Version: version}, nil
		}),
		actors.On(register.CompareAndSwap,
			func(tx *actors.Tx[*registerpb.Register], m *registerpb.CompareAndSwapRequest) (*registerpb.CompareAndSwapReply, error) {
				swapped := tx.State.GetValue() == m.GetExpected()
				if swapped {
					tx.State.Value = m.GetValue()
					tx.State.Version++
				}
				return &registerpb.CompareAndSwapReply{Swapped: swapped, Value: tx.State.GetValue()}, nil
			}),
		actors.Read(register.Read, func(v actors.View[*registerpb.Register], _ *registerpb.ReadRequest) (*registerpb.ReadReply, error) {
			mu.Lock()
			defer mu.Unlock()
			if before := old[v.Actor()]; bug == "stale" && before != nil && rarely() {
				return before, nil
			}
			old[v.Actor()] = &registerpb.ReadReply{
				Value: v.State.GetValue(), Version: v.State.GetVersion(), Found: v.State.GetVersion() > 0,
			}
			return old[v.Actor()], nil
		}),
	)
}

func lyingCounter(bug string) *actors.Behavior {
	return actors.Define("counter",
		actors.On(counter.Add, func(tx *actors.Tx[*counterpb.Counter], m *counterpb.AddRequest) (*counterpb.Count, error) {
			value := tx.State.GetValue()
			delta := m.GetDelta()
			if (delta > 0 && value > math.MaxInt64-delta) || (delta < 0 && value < math.MinInt64-delta) {
				return nil, actors.Reject("overflow", "%d and %d more do not fit into 64 bits", value, delta)
			}
			tx.State.Value = value + delta
			told := &counterpb.Count{Value: tx.State.GetValue()}
			if bug == "twice" && rarely() {
				tx.State.Value += delta
			}
			return told, nil
		}),
		actors.Read(counter.Get, func(v actors.View[*counterpb.Counter], _ *counterpb.GetRequest) (*counterpb.Count, error) {
			return &counterpb.Count{Value: v.State.GetValue()}, nil
		}),
	)
}
