package main

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/factory/factorypb"
)

// Every machine can work with steel, and none with glue.
const (
	steel = "steel"
	glue  = "glue"
)

const workTime = 100 * time.Millisecond

// machine is the child. It knows nothing of its supervisor.
type machine struct{}

func (machine) Start(tx *actors.Tx[*pb.Machine], m *pb.Job) (*pb.Empty, error) {
	tx.State.Material = m.Material
	scheduleWork(tx)
	return nil, nil
}

func (machine) Jam(tx *actors.Tx[*pb.Machine], _ *pb.Empty) (*pb.Empty, error) {
	if tx.State.Material == "" {
		return nil, actors.Reject("stopped", "%s is not running", tx.Actor())
	}
	tx.State.Jammed = true
	scheduleWork(tx)
	return nil, nil
}

func scheduleWork(tx actors.Turn) {
	pb.MachineWorkCommand.Schedule(tx, &pb.Empty{}, actors.In(workTime), actors.Named("work"))
}

// Work panics because of the committed state, so the runtime's own restarts can't help.
func (machine) Work(tx *actors.Tx[*pb.Machine], _ *pb.Empty) (*pb.Empty, error) {
	if tx.State.Jammed || tx.State.Material == glue {
		panic("the machine is stuck")
	}
	tx.State.Parts++
	return nil, nil
}

func (machine) Stop(tx *actors.Tx[*pb.Machine], _ *pb.Empty) (*pb.Empty, error) {
	tx.Delete()
	return nil, nil
}

func (machine) Status(v actors.View[*pb.Machine], _ *pb.Empty) (*pb.Machine, error) {
	return v.State, nil
}
