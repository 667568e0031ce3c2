package bad

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/ringvet/analyzer/testdata/helpers"
	pb "github.com/ringmaster/ringmaster/examples/room/roompb"
)

func reads(tx tx, m *pb.PostRequest) (*pb.PostReply, error) {
	Say.Forward(tx, "a", m)               // want `a Command.Forward whose results are not returned in a turn: the receiver runs later, .*actors.Atomic \(.*#forward\)`
	defer Say.Forward(tx, "b", m)         // want `a Command.Forward whose results are not returned`
	reply, err := Say.Forward(tx, "c", m) // want `a Command.Forward whose results are not returned`
	_, err = Say.Forward(tx, "d", m)      // want `a Command.Forward whose results are not returned`
	func() { Say.Forward(tx, "e", m) }()  // want `a Command.Forward whose results are not returned`
	if err != nil {
		return reply, err
	}
	return numbered(Say.Forward(tx, "f", m)) // want `a Command.Forward whose results are not returned`
}

func numbered(reply *pb.PostReply, err error) (*pb.PostReply, error) { return reply, err }

func relay(tx actors.Turn, hops int) (*pb.PostReply, error) {
	if hops > 0 {
		return relay(tx, hops-1)
	}
	return helpers.Relay(tx, "a")
}

func drops(tx tx, m *pb.PostRequest) (*pb.PostReply, error) {
	relay(tx, 1)                     // want `dropping the reply that relay gets from Command.Forward in a turn: .*#forward`
	_, err := helpers.Relay(tx, "a") // want `dropping the reply that helpers.Relay gets from Command.Forward`
	var _, _ = relay(tx, 2)          // want `dropping the reply that relay gets`
	pass := func() (*pb.PostReply, error) { return Say.Forward(tx, "a", m) }
	pass() // want `dropping the reply that pass gets`
	return &pb.PostReply{}, err
}

func forwardsToAny(tx tx, m *pb.PostRequest) (*pb.PostReply, error) {
	for who := range votes() { // want `a loop over a map that calls Command.Forward in a turn`
		return Say.Forward(tx, who, m)
	}
	for range votes() { // want `a loop over a map that calls relay, and so Command.Forward in a turn`
		return relay(tx, 0)
	}
	return nil, nil
}

func waitsForReply(tx tx, client actors.Client, m *pb.PostRequest) (*pb.PostReply, error) {
	return Say.Call(nil, client, "a", m) // want `actors.Command.Call in a turn: .*return Command.Forward \(.*#calls\)`
}
