package programs

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/savina/savinapb"
)

// Seats is the number of philosophers, and of forks. The arbitrator has the number after theirs.
const Seats = 20

// philosophers share forks with their neighbors. An arbitrator hands out both forks at once, so they can't deadlock. A philosopher
// counts a use on each fork, and adds up the counts. If neighbors ate at the same time, a use would be lost.
//
// In Savina, a philosopher who is denied asks again at once. Here the arbitrator remembers the request, since every message
// costs a write.
var philosophers = Program{
	Name: "philosophers", Unit: "meals", Scale: Seats, Reports: Seats,
	Expected: func(size int64) int64 { return Seats * sumTo(2*size) },
	start: func(tx turn, size int64) {
		for seat := range int32(Seats) {
			philosopherSit.Send(tx, peer(tx, seat), &pb.Start{Size: size})
		}
	},
	behaviors: func() []*actors.Behavior {
		return []*actors.Behavior{
			actors.Define("philosopher", actors.On(philosopherSit, sit), actors.On(philosopherEat, eat)),
			actors.Define("arbitrator", actors.On(arbitratorHungry, onHungry), actors.On(arbitratorDone, onDone)),
		}
	},
}

var (
	philosopherSit   = actors.NewInternalCommand[*pb.Start, *pb.Empty]("philosopher", "Sit")
	philosopherEat   = actors.NewInternalCommand[*pb.Forks, *pb.Empty]("philosopher", "Eat")
	arbitratorHungry = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("arbitrator", "Hungry")
	arbitratorDone   = actors.NewInternalCommand[*pb.Forks, *pb.Empty]("arbitrator", "Done")
)

func sit(tx *actors.Tx[*pb.Philosopher], m *pb.Start) (*pb.Empty, error) {
	tx.State.MealsLeft = m.Size
	arbitratorHungry.Send(tx, peer(tx, Seats), &pb.Empty{})
	return nil, nil
}

func eat(tx *actors.Tx[*pb.Philosopher], forks *pb.Forks) (*pb.Empty, error) {
	used := &pb.Forks{Left: forks.Left + 1, Right: forks.Right + 1}
	tx.State.Sum += used.Left + used.Right
	tx.State.MealsLeft--
	arbitratorDone.Send(tx, peer(tx, Seats), used)
	if tx.State.MealsLeft > 0 {
		arbitratorHungry.Send(tx, peer(tx, Seats), &pb.Empty{})
	} else {
		report(tx, tx.State.Sum)
	}
	return nil, nil
}

func onHungry(tx *actors.Tx[*pb.Table], _ *pb.Empty) (*pb.Empty, error) {
	for len(tx.State.Forks) < Seats {
		tx.State.Forks = append(tx.State.Forks, &pb.Fork{})
	}
	tx.State.Hungry = append(tx.State.Hungry, numberOf(tx.From()))
	serve(tx)
	return nil, nil
}

func onDone(tx *actors.Tx[*pb.Table], used *pb.Forks) (*pb.Empty, error) {
	left, right := forksAt(tx.State, numberOf(tx.From()))
	left.Taken, left.Uses = false, used.Left
	right.Taken, right.Uses = false, used.Right
	serve(tx)
	return nil, nil
}

// serve lets each hungry philosopher eat whose forks are free.
func serve(tx *actors.Tx[*pb.Table]) {
	var waiting []int32
	for _, seat := range tx.State.Hungry {
		left, right := forksAt(tx.State, seat)
		if left.Taken || right.Taken {
			waiting = append(waiting, seat)
			continue
		}
		left.Taken, right.Taken = true, true
		philosopherEat.Send(tx, peer(tx, seat), &pb.Forks{Left: left.Uses, Right: right.Uses})
	}
	tx.State.Hungry = waiting
}

func forksAt(table *pb.Table, seat int32) (left, right *pb.Fork) {
	return table.Forks[seat], table.Forks[(seat+1)%Seats]
}
