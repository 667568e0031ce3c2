package main

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/factory/factorypb"
)

const resetsMax = 3

// line supervises one machine.
type line struct{}

func (line) Start(tx *actors.Tx[*pb.Line], m *pb.Job) (*pb.Empty, error) {
	tx.State.Material = m.Material
	startMachine(tx)
	return nil, nil
}

func startMachine(tx *actors.Tx[*pb.Line]) {
	child := actors.ActorID{Kind: pb.MachineActorKind, Key: tx.Actor().Key}
	pb.MachineStartCommand.Send(tx, child.Key, &pb.Job{Material: tx.State.Material})
	tx.Watch(child, pb.LineMachineChangedCommand)
}

func (line) MachineChanged(tx *actors.Tx[*pb.Line], n *actors.Notice) (*pb.Empty, error) {
	switch {
	case n.Change == actors.Failing:
		tx.State.Cause = n.Cause
		pb.MachineStopCommand.Send(tx, tx.From().Key, &pb.Empty{}) // it calls tx.Delete
	case n.Change == actors.Gone && tx.State.Resets < resetsMax:
		tx.State.Resets++
		startMachine(tx)
	case n.Change == actors.Gone, n.Change == actors.Refused:
		tx.Delete() // escalate: the plant watches this line
	}
	return nil, nil
}

func (line) Status(v actors.View[*pb.Line], _ *pb.Empty) (*pb.Line, error) {
	return v.State, nil
}
