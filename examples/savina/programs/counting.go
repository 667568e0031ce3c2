package programs

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/savina/savinapb"
)

// counting sends from one actor to another without waiting, so it measures the throughput of one stream. The last message
// asks for the count, which is complete because sends keep their order.
var counting = Program{
	Name: "counting", Unit: "messages", Scale: 1, Reports: 1,
	Expected: func(size int64) int64 { return size },
	start:    func(tx turn, size int64) { senderSend.Send(tx, peer(tx, 0), &pb.Count{Value: size}) },
	behaviors: func() []*actors.Behavior {
		return []*actors.Behavior{
			actors.Define("sender", actors.On(senderSend, sendIncrements), actors.On(senderCounted, onCounted)),
			actors.Define("receiver", actors.On(receiverIncrement, increment), actors.Read(receiverCount, count)),
		}
	},
}

var (
	senderSend        = actors.NewInternalCommand[*pb.Count, *pb.Empty]("sender", "Send")
	senderCounted     = actors.NewInternalCommand[*pb.Count, *pb.Empty]("sender", "Counted")
	receiverIncrement = actors.NewInternalCommand[*pb.Increment, *pb.Empty]("receiver", "Increment")
	receiverCount     = actors.NewQuery[*pb.Empty, *pb.Count]("receiver", "Count")
)

// sendIncrements sends as many increments as one turn may, and leaves the rest to its next turn.
func sendIncrements(tx *actors.Tx[*pb.Empty], left *pb.Count) (*pb.Empty, error) {
	receiver := peer(tx, 1)
	batch := min(left.Value, actors.SendsMax-1)
	for range batch {
		receiverIncrement.Send(tx, receiver, &pb.Increment{})
	}
	if batch < left.Value {
		senderSend.Send(tx, tx.Actor().Key, &pb.Count{Value: left.Value - batch})
	} else {
		receiverCount.Send(tx, receiver, &pb.Empty{}, actors.ReplyTo(senderCounted))
	}
	return nil, nil
}

func increment(tx *actors.Tx[*pb.Count], _ *pb.Increment) (*pb.Empty, error) {
	tx.State.Value++
	return nil, nil
}

func count(v actors.View[*pb.Count], _ *pb.Empty) (*pb.Count, error) { return v.State, nil }

func onCounted(tx *actors.Tx[*pb.Empty], total *pb.Count) (*pb.Empty, error) {
	report(tx, total.Value)
	return nil, nil
}
