// Package users implements users that can be found by indexed fields, and whose email
// addresses are unique in the cluster.
package users

import (
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/users/userspb"
)

// The contract of users.
var (
	// SetEmail claims an address. The user has it once the claim is granted.
	SetEmail = actors.NewCommand[*pb.SetEmailRequest, *pb.User]("user", "SetEmail")
	Update   = actors.NewCommand[*pb.UpdateRequest, *pb.User]("user", "Update")
	Visit    = actors.NewCommand[*pb.Empty, *pb.User]("user", "Visit")
	Get      = actors.NewQuery[*pb.Empty, *pb.User]("user", "Get")

	granted = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("user", "Granted")
	refused = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("user", "Refused")
)

// User is the behavior of users. It needs [Email].
func User() *actors.Behavior {
	return actors.Define("user",
		actors.Index("email"),
		actors.Index("country", "age"),
		actors.On(SetEmail, setEmail), actors.On(Update, update), actors.On(Visit, visit), actors.Read(Get, get),
		actors.On(granted, onGranted), actors.On(refused, onRefused),
	)
}

func setEmail(tx *actors.Tx[*pb.User], m *pb.SetEmailRequest) (*pb.User, error) {
	email := strings.ToLower(strings.TrimSpace(m.GetEmail()))
	switch {
	case tx.State.GetPendingEmail() != "":
		return nil, actors.Reject("pending", "the claim of %s is pending; retry in a moment", tx.State.GetPendingEmail())
	case email == tx.State.GetEmail():
	case email == "":
		replaceEmail(tx, nil)
	case actors.ValidateKey(email) != nil:
		return nil, actors.Reject("bad_email", "%.80q is not an address", email)
	default:
		tx.State.PendingEmail = email
		claim.Send(tx, email, &pb.Empty{}, actors.ReplyTo(granted), actors.IfRejected(refused, &pb.Empty{}))
	}
	return tx.State, nil
}

func onGranted(tx *actors.Tx[*pb.User], _ *pb.Empty) (*pb.Empty, error) {
	replaceEmail(tx, new(tx.From().Key))
	tx.State.PendingEmail = ""
	return nil, nil
}

func onRefused(tx *actors.Tx[*pb.User], _ *pb.Empty) (*pb.Empty, error) {
	tx.State.PendingEmail = ""
	return nil, nil
}

// replaceEmail releases the old address in the turn that stops using it.
func replaceEmail(tx *actors.Tx[*pb.User], email *string) {
	if old := tx.State.GetEmail(); old != "" {
		release.Send(tx, old, &pb.Empty{})
	}
	tx.State.Email = email
	tx.State.EmailChanges++
}

func update(tx *actors.Tx[*pb.User], m *pb.UpdateRequest) (*pb.User, error) {
	tx.State.Country = m.GetCountry()
	tx.State.Age = m.GetAge()
	return tx.State, nil
}

func visit(tx *actors.Tx[*pb.User], _ *pb.Empty) (*pb.User, error) {
	tx.State.Visits++
	return tx.State, nil
}

func get(v actors.View[*pb.User], _ *pb.Empty) (*pb.User, error) { return v.State, nil }
