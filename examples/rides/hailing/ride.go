package hailing

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	pb "github.com/ringmaster/ringmaster/examples/rides/ridespb"
)

// Ride takes a booking from the request to the payment.
var Ride = workflow.New[*pb.Booking, *pb.Trip]("ride")

var (
	tripEnded = workflow.NewSignal[*pb.Empty]("ride", "TripEnded")

	hold    = actors.NewTask[*pb.Money, *pb.Money]("ride", "Hold")
	capture = actors.NewTask[*pb.Money, *pb.Money]("ride", "Capture")
	void    = actors.NewTask[*pb.Money, *pb.Money]("ride", "Void")
)

const metersMax = 500_000

// Fare returns the price of a trip in cents.
func Fare(meters int64) int64 { return 250 + meters/8 }

// Share returns the driver's part of a fare.
func Share(fare int64) int64 { return fare * 4 / 5 }

func rideBehavior(p Provider) *actors.Behavior {
	return workflow.Define(Ride, ride, workflow.Accept(tripEnded), p.do(hold, OpHold), p.do(capture, OpCapture), p.do(void, OpVoid))
}

func ride(r *workflow.Run, b *pb.Booking) (*pb.Trip, error) {
	if actors.ValidateKey(b.Rider) != nil || actors.ValidateKey(b.City) != nil || b.Meters < 1 || b.Meters > metersMax {
		return nil, actors.Reject("bad_booking", "a booking needs a rider, a city and 1 to %d meters", metersMax)
	}
	fare := &pb.Money{Account: r.ID(), Cents: Fare(b.Meters)}
	if _, err := workflow.Call(r, "board", board, b.Rider, empty, workflow.UndoCall(leave, b.Rider, empty)).Get(); err != nil {
		return nil, err
	}
	if _, err := workflow.Task(r, "hold", hold, fare, workflow.UndoTask(void, fare)).Get(); err != nil {
		return nil, err
	}
	driver, err := findDriver(r, b.City)
	if err != nil {
		return nil, err
	}
	trip, err := travel(r, &pb.Trip{Rider: b.Rider, Driver: driver, Meters: b.Meters, Fare: fare.Cents})
	if err != nil {
		return nil, err
	}
	if _, err := workflow.Task(r, "capture", capture, fare).Get(); err != nil {
		return nil, err
	}
	r.Commit("paid")
	return trip, workflow.All(r,
		workflow.Call(r, "record", record, r.ID(), fare),
		workflow.Call(r, "credit", finish, driver, &pb.Money{Account: r.ID(), Cents: Share(fare.Cents)}),
		workflow.Call(r, "leave", leave, b.Rider, empty))
}

// findDriver books the first candidate who is free.
func findDriver(r *workflow.Run, city string) (string, error) {
	offer, err := workflow.Call(r, "candidates", candidates, city, empty).Get()
	if err != nil {
		return "", err
	}
	for i, driver := range offer.Drivers {
		_, err := workflow.Call(r, fmt.Sprint("book ", i), book, driver, empty, workflow.UndoCall(finish, driver, &pb.Money{})).Get()
		if actors.RejectionOf(err).GetCode() != "unavailable" {
			return driver, err
		}
	}
	return "", actors.Reject("no_driver", "no driver in %s is free", city)
}

// travel opens the trip and waits until it is completed. Clients can send signals too, so it asks the trip.
func travel(r *workflow.Run, trip *pb.Trip) (*pb.Trip, error) {
	if _, err := workflow.Call(r, "open", open, r.ID(), trip, workflow.UndoCall(abort, r.ID(), empty)).Get(); err != nil {
		return nil, err
	}
	tripEnded.Receive(r, "trip", 0) // the trip has the deadlines; a second one would race with them
	trip, err := workflow.Query(r, "outcome", Track, r.ID(), empty).Get()
	if err == nil && trip.Stage != pb.Stage_STAGE_COMPLETED {
		return nil, actors.Reject("not_completed", "trip %s was not completed", r.ID())
	}
	return trip, err
}
