package kinds

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/recipes/recipespb"
)

// The contract of a booking. The caller chooses a new key for each booking.
var (
	// Hold reserves seats for ten minutes, and replies with their numbers.
	Hold    = actors.NewCommand[*pb.HoldRequest, *pb.Seats]("booking", "Hold")
	Confirm = actors.NewCommand[*pb.Empty, *pb.Booking]("booking", "Confirm")
	Cancel  = actors.NewCommand[*pb.Empty, *pb.Booking]("booking", "Cancel")
	Status  = actors.NewQuery[*pb.Empty, *pb.Booking]("booking", "Status")

	expire = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("booking", "Expire")
)

// holdFor is how long a customer has to confirm.
const holdFor = 10 * time.Minute

// allowedIn has the stages in which each command may run.
var allowedIn = map[string][]pb.Stage{
	"Hold":    {pb.Stage_STAGE_UNSPECIFIED},
	"Confirm": {pb.Stage_STAGE_HELD},
	"Expire":  {pb.Stage_STAGE_HELD},
	"Cancel":  {pb.Stage_STAGE_HELD, pb.Stage_STAGE_CONFIRMED},
}

// Booking is the behavior of bookings, a state machine with a timeout. It needs [Show].
func Booking() *actors.Behavior {
	return actors.Define("booking", actors.Around(checkStage),
		actors.On(Hold, hold), actors.On(Confirm, confirm), actors.On(Cancel, cancel), actors.On(expire, onExpire),
		actors.Read(Status, status),
	)
}

func checkStage(c *actors.Call[*pb.Booking], next actors.Next) (proto.Message, error) {
	if !c.Query && !slices.Contains(allowedIn[c.Method], c.State.Stage) {
		return nil, actors.Reject("wrong_stage", "%s is in %s, which does not allow %s", c.Actor(), c.State.Stage, c.Method)
	}
	return next()
}

func hold(tx *actors.Tx[*pb.Booking], m *pb.HoldRequest) (*pb.Seats, error) {
	if actors.ValidateKey(m.Show) != nil {
		return nil, actors.Reject("bad_show", "the show's name is not a valid key")
	}
	tx.State.Stage, tx.State.Show = pb.Stage_STAGE_HELD, m.Show
	expire.Schedule(tx, &pb.Empty{}, actors.In(holdFor), actors.Named("timeout"))
	return reserve.Forward(tx, m.Show, m)
}

func confirm(tx *actors.Tx[*pb.Booking], _ *pb.Empty) (*pb.Booking, error) {
	tx.State.Stage = pb.Stage_STAGE_CONFIRMED
	tx.Cancel("timeout")
	return tx.State, nil
}

func onExpire(tx *actors.Tx[*pb.Booking], _ *pb.Empty) (*pb.Empty, error) {
	tx.State.Stage = pb.Stage_STAGE_EXPIRED
	vacate.Send(tx, tx.State.Show, &pb.Empty{})
	return nil, nil
}

func cancel(tx *actors.Tx[*pb.Booking], _ *pb.Empty) (*pb.Booking, error) {
	tx.State.Stage = pb.Stage_STAGE_CANCELED
	tx.Cancel("timeout")
	vacate.Send(tx, tx.State.Show, &pb.Empty{})
	return tx.State, nil
}

func status(v actors.View[*pb.Booking], _ *pb.Empty) (*pb.Booking, error) { return v.State, nil }
