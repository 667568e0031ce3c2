// Package venue is a program with switches for mistakes: a shop whose purchases hold stock and are
// paid or time out, a game with turns, and courses with waiting lists.
package venue

import (
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/mistakes/testdata/plant"
	pb "github.com/ringmaster/ringmaster/internal/dev/mistakes/testdata/venuepb"
)

var (
	hold    = actors.NewCommand[*pb.Line, *pb.Price]("ware", "Hold")
	settle  = actors.NewCommand[*pb.Settlement, *pb.None]("ware", "Settle")
	held    = actors.NewCommand[*pb.Price, *pb.None]("purchase", "Held")
	soldOut = actors.NewCommand[*pb.None, *pb.None]("purchase", "SoldOut")
	timeout = actors.NewCommand[*pb.None, *pb.None]("purchase", "Timeout")
)

// public adds a command for clients.
func public[S, Req, Rep proto.Message](kind, name string, handle func(*actors.Tx[S], Req) (Rep, error)) actors.Option {
	return plant.On(actors.NewCommand[Req, Rep](kind, name), handle)
}

// get adds a query for the state.
func get[S proto.Message](kind string) actors.Option {
	return plant.Read(actors.NewQuery[*pb.None, S](kind, "Get"), func(v actors.View[S], _ *pb.None) (S, error) { return v.State, nil })
}

// Shop returns the behaviors of wares and purchases.
func Shop() []*actors.Behavior {
	return []*actors.Behavior{
		actors.Define("ware", public("ware", "Supply", supply), get[*pb.Ware]("ware"),
			plant.On(hold, onHold), plant.On(settle, onSettle), actors.Internal(hold, settle)),
		actors.Define("purchase", public("purchase", "Place", place), public("purchase", "Pay", pay), get[*pb.Purchase]("purchase"),
			plant.On(held, onHeld), plant.On(soldOut, onSoldOut), plant.On(timeout, onTimeout), actors.Internal(held, soldOut, timeout)),
	}
}

func supply(tx *actors.Tx[*pb.Ware], m *pb.Supply) (*pb.None, error) {
	if m.Quantity < 1 || (m.Quantity > 1e6 && !plant.Is("overflow: ware.Supply")) {
		return nil, actors.Reject("invalid", "bad quantity")
	}
	if m.Price < 50 || (m.Price > 1e6 && !plant.Is("overflow: ware.Hold")) {
		return nil, actors.Reject("invalid", "bad price")
	}
	tx.State.Supplied += m.Quantity
	tx.State.Free += m.Quantity
	tx.State.Price = m.Price
	return nil, nil
}

func onHold(tx *actors.Tx[*pb.Ware], m *pb.Line) (*pb.Price, error) {
	w := tx.State
	if m.Quantity > w.Free {
		return nil, actors.Reject("sold_out", "not enough left")
	}
	if w.Held == nil {
		w.Held = map[string]int64{}
	}
	if plant.Is("unexpected duplicate: ware.Hold") { // a cart may have a ware twice
		delete(w.Held, tx.From().Key)
	}
	w.Free -= m.Quantity
	w.Held[tx.From().Key] += m.Quantity
	return &pb.Price{Cents: w.Price * m.Quantity}, nil
}

func onSettle(tx *actors.Tx[*pb.Ware], m *pb.Settlement) (*pb.None, error) {
	if w := tx.State; m.Sold {
		w.Sold += w.Held[tx.From().Key]
	} else {
		w.Free += w.Held[tx.From().Key]
	}
	delete(tx.State.Held, tx.From().Key)
	return nil, nil
}

func place(tx *actors.Tx[*pb.Purchase], m *pb.Cart) (*pb.None, error) {
	switch {
	case tx.State.Status != "" && !plant.Is("unexpected duplicate: purchase.Place"):
		return nil, actors.Reject("placed", "already placed")
	case !strings.Contains(m.Email, "@"):
		return nil, actors.Reject("invalid", "bad email address")
	case m.Shipping == pb.Shipping_SHIPPING_UNSPECIFIED:
		return nil, actors.Reject("invalid", "choose a way of shipping")
	case len(m.Lines) == 0:
		return nil, actors.Reject("invalid", "the cart is empty")
	}
	for _, l := range m.Lines {
		if l.Quantity < 1 || l.Quantity > 99 || actors.ValidateKey(l.Ware) != nil {
			return nil, actors.Reject("invalid", "bad line")
		}
		hold.Send(tx, l.Ware, l,
			plant.Option("unhandled rejection: purchase.Place", actors.IfRejected(soldOut, &pb.None{}), actors.ReplyTo(held))...)
	}
	tx.State = &pb.Purchase{Status: "holding", Cart: m, Waiting: int32(len(m.Lines)), Total: 495}
	return nil, nil
}

func onHeld(tx *actors.Tx[*pb.Purchase], m *pb.Price) (*pb.None, error) {
	p := tx.State
	p.Total += m.Cents
	p.Waiting--
	if p.Waiting == 0 && (p.Status == "holding" || plant.Is("assumed order: purchase.Held")) {
		p.Status = "payable"
		timeout.Schedule(tx, &pb.None{}, actors.In(15*time.Minute), actors.Named("payment"))
	}
	return nil, nil
}

func onSoldOut(tx *actors.Tx[*pb.Purchase], _ *pb.None) (*pb.None, error) {
	tx.State.Waiting--
	tx.State.Status = "sold out"
	if !plant.Is("missing compensation: purchase.SoldOut") {
		settleAll(tx, false)
	}
	return nil, nil
}

func pay(tx *actors.Tx[*pb.Purchase], m *pb.Price) (*pb.None, error) {
	switch p := tx.State; {
	case p.Status == "paid" && plant.Is("unexpected duplicate: purchase.Pay"):
	case p.Status == "expired" && plant.Is("assumed order: purchase.Pay"):
	case p.Status != "payable":
		return nil, actors.Reject("not_payable", "nothing to pay")
	}
	if m.Cents != tx.State.Total {
		return nil, actors.Reject("wrong_amount", "pay the exact total")
	}
	tx.State.Status = "paid"
	tx.State.Payments++
	if !plant.Is("timer not canceled: purchase.Pay") {
		tx.Cancel("payment")
	}
	settleAll(tx, true)
	return nil, nil
}

func onTimeout(tx *actors.Tx[*pb.Purchase], _ *pb.None) (*pb.None, error) {
	tx.State.Status = "expired"
	if !plant.Is("missing compensation: purchase.Timeout") {
		settleAll(tx, false)
	}
	return nil, nil
}

func settleAll(tx *actors.Tx[*pb.Purchase], sold bool) {
	for _, l := range tx.State.Cart.Lines {
		settle.Send(tx, l.Ware, &pb.Settlement{Sold: sold})
	}
}
