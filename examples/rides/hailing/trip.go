package hailing

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/rides/ridespb"
)

// The contract of a trip. The driver's app calls Pickup and Dropoff. The rider's app follows Track.
var (
	Pickup  = actors.NewCommand[*pb.Empty, *pb.Trip]("trip", "Pickup")
	Dropoff = actors.NewCommand[*pb.Empty, *pb.Trip]("trip", "Dropoff")
	Cancel  = actors.NewCommand[*pb.Empty, *pb.Trip]("trip", "Cancel")
	Track   = actors.NewQuery[*pb.Empty, *pb.Trip]("trip", "Track")
)

var (
	open    = actors.NewInternalCommand[*pb.Trip, *pb.Empty]("trip", "Open")
	abort   = actors.NewInternalCommand[*pb.Empty, *pb.Trip]("trip", "Abort")
	noShow  = actors.NewInternalCommand[*pb.Empty, *pb.Trip]("trip", "NoShow")
	overdue = actors.NewInternalCommand[*pb.Empty, *pb.Trip]("trip", "Overdue")
)

const (
	// pickupTime is how long a trip waits for its rider.
	pickupTime = 5 * time.Minute
	// ridingTime is when a trip completes if the driver forgets to end it.
	ridingTime = 20 * time.Minute
)

func tripBehavior() *actors.Behavior {
	return actors.Define("trip",
		actors.On(open, onOpen), actors.On(Pickup, onPickup), actors.On(Dropoff, onDropoff), actors.On(Cancel, onCancel),
		actors.On(noShow, onCancel), actors.On(overdue, onDropoff), actors.On(abort, onAbort),
		actors.Read(Track, func(v actors.View[*pb.Trip], _ *pb.Empty) (*pb.Trip, error) { return v.State, nil }),
	)
}

func onOpen(tx *actors.Tx[*pb.Trip], m *pb.Trip) (*pb.Empty, error) {
	t := tx.State
	if t.Stage != pb.Stage_STAGE_UNSPECIFIED {
		return nil, actors.Reject("taken", "%s exists", tx.Actor())
	}
	t.Rider = m.Rider
	t.Driver = m.Driver
	t.Meters = m.Meters
	t.Fare = m.Fare
	t.Stage = pb.Stage_STAGE_MATCHED
	noShow.Schedule(tx, empty, actors.In(pickupTime), actors.Named("deadline"))
	return nil, nil
}

func onPickup(tx *actors.Tx[*pb.Trip], _ *pb.Empty) (*pb.Trip, error) {
	if tx.State.Stage != pb.Stage_STAGE_MATCHED {
		return nil, wrongStage(tx)
	}
	tx.State.Stage = pb.Stage_STAGE_RIDING
	overdue.Schedule(tx, empty, actors.In(ridingTime), actors.Named("deadline"))
	return tx.State, nil
}

func onDropoff(tx *actors.Tx[*pb.Trip], _ *pb.Empty) (*pb.Trip, error) {
	if tx.State.Stage != pb.Stage_STAGE_RIDING {
		return nil, wrongStage(tx)
	}
	notifyRide(tx)
	return end(tx, pb.Stage_STAGE_COMPLETED), nil
}

func onCancel(tx *actors.Tx[*pb.Trip], _ *pb.Empty) (*pb.Trip, error) {
	if tx.State.Stage != pb.Stage_STAGE_MATCHED {
		return nil, wrongStage(tx)
	}
	notifyRide(tx)
	return end(tx, pb.Stage_STAGE_CANCELED), nil
}

// notifyRide wakes the workflow. A run that was canceled in the meantime rejects the signal.
func notifyRide(tx *actors.Tx[*pb.Trip]) {
	tripEnded.Send(tx, tx.Actor().Key, empty, actors.IfRejected(abort, empty))
}

// onAbort ends the trip of a ride that has failed.
func onAbort(tx *actors.Tx[*pb.Trip], _ *pb.Empty) (*pb.Trip, error) {
	if Ended(tx.State) {
		return tx.State, nil
	}
	return end(tx, pb.Stage_STAGE_CANCELED), nil
}

func end(tx *actors.Tx[*pb.Trip], stage pb.Stage) *pb.Trip {
	tx.State.Stage = stage
	tx.Cancel("deadline")
	tx.Emit(tx.State)
	return tx.State
}

// Ended reports whether a trip has reached its final stage.
func Ended(t *pb.Trip) bool { return t.GetStage() >= pb.Stage_STAGE_COMPLETED }

func wrongStage(tx *actors.Tx[*pb.Trip]) error {
	return actors.Reject("wrong_stage", "%s is in %v", tx.Actor(), tx.State.Stage)
}
