package kinds

import (
	"regexp"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/recipes/recipespb"
)

// The contract of a member. Its key is an ID that never changes.
var (
	// SetName gives the member a name and releases its old one. It rejects another member's name with the code "taken".
	SetName = actors.NewCommand[*pb.SetNameRequest, *pb.Member]("member", "SetName")
	// Quit deletes the member and releases its name.
	Quit    = actors.NewCommand[*pb.Empty, *pb.Empty]("member", "Quit")
	Profile = actors.NewQuery[*pb.Empty, *pb.Member]("member", "Profile")
)

// The contract of a name. Its key is the name in lower case. Only members claim and release it.
var (
	Owner = actors.NewQuery[*pb.Empty, *pb.Username]("username", "Owner")

	claim   = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("username", "Claim")
	release = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("username", "Release")
)

// validName allows only ASCII, because letters of other scripts can make two names look the same.
var validName = regexp.MustCompile(`^[a-z0-9_-]{1,32}$`)

// Member is the behavior of members. It needs [Username].
func Member() *actors.Behavior {
	return actors.Define("member", actors.On(SetName, setName), actors.On(Quit, quit), actors.Read(Profile, profile))
}

func setName(tx *actors.Tx[*pb.Member], m *pb.SetNameRequest) (*pb.Member, error) {
	name := strings.ToLower(m.Name)
	switch {
	case !validName.MatchString(name):
		return nil, actors.Reject("bad_name", "a name has 1 to 32 letters, digits, hyphens or underscores")
	case name == tx.State.Name:
		return tx.State, nil
	}
	claim.Send(tx, name, &pb.Empty{}, actors.Atomic())
	releaseName(tx)
	tx.State.Name = name
	return tx.State, nil
}

func quit(tx *actors.Tx[*pb.Member], _ *pb.Empty) (*pb.Empty, error) {
	releaseName(tx)
	tx.Delete()
	return nil, nil
}

func releaseName(tx *actors.Tx[*pb.Member]) {
	if tx.State.Name != "" {
		release.Send(tx, tx.State.Name, &pb.Empty{}, actors.Atomic())
	}
}

func profile(v actors.View[*pb.Member], _ *pb.Empty) (*pb.Member, error) { return v.State, nil }

// Username is the behavior of names. All claims of one name reach the same actor, which handles one at a time.
func Username() *actors.Behavior {
	return actors.Define("username", actors.On(claim, onClaim), actors.On(release, onRelease), actors.Read(Owner, owner))
}

func onClaim(tx *actors.Tx[*pb.Username], _ *pb.Empty) (*pb.Empty, error) {
	if tx.State.Owner != "" && tx.State.Owner != tx.From().Key {
		return nil, actors.Reject("taken", "the name %s is taken", tx.Actor().Key)
	}
	tx.State.Owner = tx.From().Key
	return nil, nil
}

func onRelease(tx *actors.Tx[*pb.Username], _ *pb.Empty) (*pb.Empty, error) {
	if tx.State.Owner == tx.From().Key {
		tx.Delete()
	}
	return nil, nil
}

func owner(v actors.View[*pb.Username], _ *pb.Empty) (*pb.Username, error) { return v.State, nil }
