package hailing

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/rides/ridespb"
)

// RiderStatus returns a rider's current ride.
var RiderStatus = actors.NewQuery[*pb.Empty, *pb.Rider]("rider", "Status")

var (
	board = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("rider", "Board")
	leave = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("rider", "Leave")
)

// riderBehavior lets a rider take one ride at a time.
func riderBehavior() *actors.Behavior {
	return actors.Define("rider",
		actors.On(board, func(tx *actors.Tx[*pb.Rider], _ *pb.Empty) (*pb.Empty, error) {
			if tx.State.Ride != "" {
				return nil, actors.Reject("on_a_ride", "%s is on ride %s", tx.Actor(), tx.State.Ride)
			}
			tx.State.Ride = tx.From().Key
			return nil, nil
		}),
		actors.On(leave, func(tx *actors.Tx[*pb.Rider], _ *pb.Empty) (*pb.Empty, error) {
			if tx.State.Ride == tx.From().Key {
				tx.State.Ride = ""
			}
			return nil, nil
		}),
		actors.Read(RiderStatus, func(v actors.View[*pb.Rider], _ *pb.Empty) (*pb.Rider, error) { return v.State, nil }),
	)
}
