// Package hailing has the behaviors of a ride-hailing service, and the scenario that tests them.
//
// A run of the workflow [Ride] reserves the fare, books a driver and opens a trip. When the trip
// ends, it charges the rider and credits the driver, or undoes its steps.
package hailing

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/rides/ridespb"
)

// Behaviors returns all kinds, with their tasks bound to a payment provider.
func Behaviors(p Provider) []*actors.Behavior {
	return []*actors.Behavior{rideBehavior(p), riderBehavior(), cityBehavior(), driverBehavior(p), tripBehavior(), paymentBehavior(p)}
}

var empty = &pb.Empty{}
