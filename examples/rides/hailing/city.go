package hailing

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/rides/ridespb"
)

// Online lists the drivers who work in a city.
var Online = actors.NewQuery[*pb.Empty, *pb.City]("city", "Online")

var (
	join       = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("city", "Join")
	quit       = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("city", "Quit")
	candidates = actors.NewInternalCommand[*pb.Empty, *pb.City]("city", "Candidates")
)

// candidatesMax is the number of drivers who are asked to take a ride.
const candidatesMax = 3

// cityBehavior offers rides to its drivers in turn. Only a driver knows whether they are free.
func cityBehavior() *actors.Behavior {
	return actors.Define("city",
		actors.On(join, func(tx *actors.Tx[*pb.City], _ *pb.Empty) (*pb.Empty, error) {
			tx.State.Drivers = append(tx.State.Drivers, tx.From().Key)
			return nil, nil
		}),
		actors.On(quit, func(tx *actors.Tx[*pb.City], _ *pb.Empty) (*pb.Empty, error) {
			tx.State.Drivers = slices.DeleteFunc(tx.State.Drivers, func(driver string) bool { return driver == tx.From().Key })
			return nil, nil
		}),
		actors.On(candidates, func(tx *actors.Tx[*pb.City], _ *pb.Empty) (*pb.City, error) {
			all := tx.State.Drivers
			first := all[:min(len(all), candidatesMax)]
			tx.State.Drivers = slices.Concat(all[len(first):], first)
			return &pb.City{Drivers: first}, nil
		}),
		actors.Read(Online, func(v actors.View[*pb.City], _ *pb.Empty) (*pb.City, error) { return v.State, nil }),
	)
}
