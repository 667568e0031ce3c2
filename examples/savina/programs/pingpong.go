package programs

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/savina/savinapb"
)

// pingPong has one message in flight between two actors, so it measures the latency of a send. The ponger replies with its
// count of pings, and the pinger adds up the replies.
var pingPong = Program{
	Name: "pingpong", Unit: "messages", Scale: 2, Reports: 1, Expected: sumTo,
	start: func(tx turn, size int64) { pingerStart.Send(tx, peer(tx, 0), &pb.Start{Size: size}) },
	behaviors: func() []*actors.Behavior {
		return []*actors.Behavior{
			actors.Define("pinger", actors.On(pingerStart, startPinging), actors.On(pingerPong, onPong)),
			actors.Define("ponger", actors.On(pongerPing, onPing)),
		}
	},
}

var (
	pingerStart = actors.NewInternalCommand[*pb.Start, *pb.Empty]("pinger", "Start")
	pingerPong  = actors.NewInternalCommand[*pb.Count, *pb.Empty]("pinger", "Pong")
	pongerPing  = actors.NewInternalCommand[*pb.Empty, *pb.Count]("ponger", "Ping")
)

func startPinging(tx *actors.Tx[*pb.Pinger], m *pb.Start) (*pb.Empty, error) {
	tx.State.PingsLeft = m.Size
	ping(tx)
	return nil, nil
}

func ping(tx *actors.Tx[*pb.Pinger]) {
	tx.State.PingsLeft--
	pongerPing.Send(tx, peer(tx, 1), &pb.Empty{}, actors.ReplyTo(pingerPong))
}

func onPing(tx *actors.Tx[*pb.Count], _ *pb.Empty) (*pb.Count, error) {
	tx.State.Value++
	return tx.State, nil
}

func onPong(tx *actors.Tx[*pb.Pinger], pings *pb.Count) (*pb.Empty, error) {
	tx.State.Sum += pings.Value
	if tx.State.PingsLeft > 0 {
		ping(tx)
	} else {
		report(tx, tx.State.Sum)
	}
	return nil, nil
}
