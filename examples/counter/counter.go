// Package counter implements counters, the smallest useful behavior.
package counter

import (
	"math"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// The contract: Add changes a counter, Get reads it.
var (
	Add = actors.NewCommand[*pb.AddRequest, *pb.Count]("counter", "Add")
	Get = actors.NewQuery[*pb.GetRequest, *pb.Count]("counter", "Get")
)

// Behavior is the behavior of counters.
func Behavior() *actors.Behavior {
	return actors.Define("counter", actors.On(Add, add), actors.Read(Get, get))
}

func add(tx *actors.Tx[*pb.Counter], m *pb.AddRequest) (*pb.Count, error) {
	value := tx.State.GetValue()
	delta := m.GetDelta()
	if (delta > 0 && value > math.MaxInt64-delta) || (delta < 0 && value < math.MinInt64-delta) {
		return nil, actors.Reject("overflow", "%d and %d more do not fit into 64 bits", value, delta)
	}
	tx.State.Value = value + delta
	return &pb.Count{Value: tx.State.Value}, nil
}

func get(v actors.View[*pb.Counter], _ *pb.GetRequest) (*pb.Count, error) {
	return &pb.Count{Value: v.State.GetValue()}, nil
}
