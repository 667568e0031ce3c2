package users

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/users/userspb"
)

// The contract of addresses. Only users claim and release them.
var (
	Owner = actors.NewQuery[*pb.Empty, *pb.Claim]("email", "Owner")

	claim   = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("email", "Claim")
	release = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("email", "Release")
)

// Email is the behavior of claim actors. The key is an address, so all claims of one address
// reach the same actor, which grants one at a time.
func Email() *actors.Behavior {
	return actors.Define("email",
		actors.Read(Owner, owner), actors.On(claim, onClaim), actors.On(release, onRelease))
}

func onClaim(tx *actors.Tx[*pb.Claim], _ *pb.Empty) (*pb.Empty, error) {
	if holder := tx.State.GetOwner(); holder != "" && holder != tx.From().Key {
		return nil, actors.Reject("taken", "another user has %s", tx.Actor().Key)
	}
	tx.State.Owner = tx.From().Key
	return nil, nil
}

func onRelease(tx *actors.Tx[*pb.Claim], _ *pb.Empty) (*pb.Empty, error) {
	if tx.State.GetOwner() == tx.From().Key {
		tx.Delete()
	}
	return nil, nil
}

func owner(v actors.View[*pb.Claim], _ *pb.Empty) (*pb.Claim, error) { return v.State, nil }
