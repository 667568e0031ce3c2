package programs

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/savina/savinapb"
)

// RingSize is the number of stations in the ring.
const RingSize = 100

// ring passes one token from station to station, so every hop wakes another actor. Each adds its count of visits to the token.
var ring = Program{
	Name: "ring", Unit: "messages", Scale: 1, Reports: 1,
	Expected: func(size int64) int64 {
		laps := size / RingSize
		return RingSize*sumTo(laps) + (size%RingSize)*(laps+1)
	},
	start: func(tx turn, size int64) { stationPass.Send(tx, peer(tx, 0), &pb.Token{HopsLeft: size - 1}) },
	behaviors: func() []*actors.Behavior {
		return []*actors.Behavior{actors.Define("station", actors.On(stationPass, pass))}
	},
}

var stationPass = actors.NewInternalCommand[*pb.Token, *pb.Empty]("station", "Pass")

func pass(tx *actors.Tx[*pb.Count], token *pb.Token) (*pb.Empty, error) {
	tx.State.Value++
	sum := token.Sum + tx.State.Value
	if token.HopsLeft == 0 {
		report(tx, sum)
		return nil, nil
	}
	next := (numberOf(tx.Actor()) + 1) % RingSize
	stationPass.Send(tx, peer(tx, next), &pb.Token{HopsLeft: token.HopsLeft - 1, Sum: sum})
	return nil, nil
}
