package programs

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/savina/savinapb"
)

// Branches is the most children of an actor in Skynet.
const Branches = 10

// skynet adds up the numbers below size with a tree of actors, which has a leaf for each number. It measures the cost of
// creating and deleting actors. The root has the number 0, and actor n has the children from 10n+1 to 10n+10.
var skynet = Program{
	Name: "skynet", Unit: "leaves", Scale: 1, Reports: 1,
	Expected: func(size int64) int64 { return sumTo(size - 1) },
	start:    func(tx turn, size int64) { skynetSplit.Send(tx, peer(tx, 0), &pb.Range{Size: size}) },
	behaviors: func() []*actors.Behavior {
		return []*actors.Behavior{actors.Define("skynet", actors.On(skynetSplit, split), actors.On(skynetAdd, add))}
	},
}

var (
	skynetSplit = actors.NewInternalCommand[*pb.Range, *pb.Empty]("skynet", "Split")
	skynetAdd   = actors.NewInternalCommand[*pb.Sum, *pb.Empty]("skynet", "Add")
)

// Parts divides a range among the children of its actor.
func Parts(r *pb.Range) (parts []*pb.Range) {
	each := (r.Size + Branches - 1) / Branches
	for done := int64(0); done < r.Size; done += each {
		parts = append(parts, &pb.Range{First: r.First + done, Size: min(each, r.Size-done)})
	}
	return parts
}

// split needs no step that creates a child: the first message does that.
func split(tx *actors.Tx[*pb.Branch], r *pb.Range) (*pb.Empty, error) {
	if r.Size == 1 {
		finish(tx, r.First)
		return nil, nil
	}
	for _, part := range Parts(r) {
		tx.State.SumsMissing++
		skynetSplit.Send(tx, peer(tx, Branches*numberOf(tx.Actor())+tx.State.SumsMissing), part)
	}
	return nil, nil
}

func add(tx *actors.Tx[*pb.Branch], m *pb.Sum) (*pb.Empty, error) {
	tx.State.Sum += m.Value
	tx.State.SumsMissing--
	if tx.State.SumsMissing == 0 {
		finish(tx, tx.State.Sum)
	}
	return nil, nil
}

// finish passes a sum up the tree, and deletes the actor.
func finish(tx *actors.Tx[*pb.Branch], sum int64) {
	if n := numberOf(tx.Actor()); n > 0 {
		skynetAdd.Send(tx, peer(tx, (n-1)/Branches), &pb.Sum{Value: sum})
	} else {
		report(tx, sum)
	}
	tx.Delete()
}
