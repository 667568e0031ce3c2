package hailing

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/rides/ridespb"
)

// The contract of a payment.
var (
	// Refund returns a part of the fare. It ignores the request's account.
	Refund  = actors.NewCommand[*pb.Money, *pb.Payment]("payment", "Refund")
	Balance = actors.NewQuery[*pb.Empty, *pb.Payment]("payment", "Balance")
)

var (
	record   = actors.NewInternalCommand[*pb.Money, *pb.Empty]("payment", "Record")
	refunded = actors.NewInternalCommand[*pb.Money, *pb.Empty]("payment", "Refunded")
	declined = actors.NewInternalCommand[*pb.Money, *pb.Empty]("payment", "Declined")

	payBack = actors.NewTask[*pb.Money, *pb.Money]("payment", "PayBack")
)

func paymentBehavior(p Provider) *actors.Behavior {
	return actors.Define("payment",
		actors.On(record, func(tx *actors.Tx[*pb.Payment], m *pb.Money) (*pb.Empty, error) {
			tx.State.Charged = m.Cents
			return nil, nil
		}),
		actors.On(Refund, onRefund),
		actors.On(refunded, func(tx *actors.Tx[*pb.Payment], m *pb.Money) (*pb.Empty, error) {
			tx.State.Refunding -= m.Cents
			tx.State.Refunded += m.Cents
			return nil, nil
		}),
		actors.On(declined, func(tx *actors.Tx[*pb.Payment], m *pb.Money) (*pb.Empty, error) {
			tx.State.Refunding -= m.Cents
			return nil, nil
		}),
		actors.Read(Balance, func(v actors.View[*pb.Payment], _ *pb.Empty) (*pb.Payment, error) { return v.State, nil }),
		p.do(payBack, OpRefund),
	)
}

func onRefund(tx *actors.Tx[*pb.Payment], m *pb.Money) (*pb.Payment, error) {
	p := tx.State
	if left := p.Charged - p.Refunded - p.Refunding; m.Cents < 1 || m.Cents > left {
		return nil, actors.Reject("bad_amount", "%d cents are left to refund", left)
	}
	p.Refunding += m.Cents
	refund := &pb.Money{Account: tx.Actor().Key, Cents: m.Cents}
	payBack.Go(tx, refund, refunded, actors.IfFailed(declined, refund))
	return p, nil
}
