package hailing

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/rides/ridespb"
)

// The contract of a driver.
var (
	// Work moves the driver to a city, or offline. A trip under way continues.
	Work         = actors.NewCommand[*pb.Shift, *pb.Driver]("driver", "Work")
	DriverStatus = actors.NewQuery[*pb.Empty, *pb.Driver]("driver", "Status")
)

var (
	book        = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("driver", "Book")
	finish      = actors.NewInternalCommand[*pb.Money, *pb.Empty]("driver", "Finish")
	payday      = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("driver", "Payday")
	transferred = actors.NewInternalCommand[*pb.Money, *pb.Empty]("driver", "Transferred")
	bounced     = actors.NewInternalCommand[*pb.Money, *pb.Empty]("driver", "Bounced")

	transfer = actors.NewTask[*pb.Money, *pb.Money]("driver", "Transfer")

	// earnings has the driver's share of each trip.
	earnings = actors.NewBucket[*pb.Money]("earnings")
)

// payoutDelay is how long earnings add up before they are transferred.
const payoutDelay = 10 * time.Minute

func driverBehavior(p Provider) *actors.Behavior {
	return actors.Define("driver",
		actors.Index("city"),
		actors.On(Work, onWork), actors.On(book, onBook), actors.On(finish, onFinish),
		actors.On(payday, onPayday), actors.On(transferred, onTransferred), actors.On(bounced, onBounced),
		actors.Read(DriverStatus, func(v actors.View[*pb.Driver], _ *pb.Empty) (*pb.Driver, error) { return v.State, nil }),
		p.do(transfer, OpTransfer),
	)
}

func onWork(tx *actors.Tx[*pb.Driver], m *pb.Shift) (*pb.Driver, error) {
	if m.City != "" && actors.ValidateKey(m.City) != nil {
		return nil, actors.Reject("bad_city", "%.40q is not a city", m.City)
	}
	if tx.State.City != "" {
		quit.Send(tx, tx.State.City, empty)
	}
	tx.State.City = m.City
	if m.City != "" {
		join.Send(tx, m.City, empty)
	}
	return tx.State, nil
}

func onBook(tx *actors.Tx[*pb.Driver], _ *pb.Empty) (*pb.Empty, error) {
	if tx.State.City == "" || tx.State.Trip != "" {
		return nil, actors.Reject("unavailable", "%s is offline or on a trip", tx.Actor())
	}
	tx.State.Trip = tx.From().Key
	return nil, nil
}

func onFinish(tx *actors.Tx[*pb.Driver], share *pb.Money) (*pb.Empty, error) {
	tx.State.Trip = ""
	if share.Cents > 0 {
		earnings.Put(tx, tx.From().Key, share)
		owe(tx, share.Cents)
	}
	return nil, nil
}

func owe(tx *actors.Tx[*pb.Driver], cents int64) {
	if tx.State.Owed == 0 {
		payday.Schedule(tx, empty, actors.In(payoutDelay), actors.Named("payday"))
	}
	tx.State.Owed += cents
}

func onPayday(tx *actors.Tx[*pb.Driver], _ *pb.Empty) (*pb.Empty, error) {
	payout := &pb.Money{Account: tx.Actor().Key, Cents: tx.State.Owed}
	tx.State.Owed = 0
	transfer.Go(tx, payout, transferred, actors.IfFailed(bounced, payout))
	return nil, nil
}

func onTransferred(tx *actors.Tx[*pb.Driver], payout *pb.Money) (*pb.Empty, error) {
	tx.State.Paid += payout.Cents
	return nil, nil
}

func onBounced(tx *actors.Tx[*pb.Driver], payout *pb.Money) (*pb.Empty, error) {
	owe(tx, payout.Cents)
	return nil, nil
}
