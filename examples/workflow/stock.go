package workflow

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/workflow/workflowpb"
)

// The contract of the stock of one item: Restock and Level for clients, the others for orders.
var (
	Restock = actors.NewCommand[*pb.RestockRequest, *pb.StockLevel]("stock", "Restock")
	Reserve = actors.NewCommand[*pb.ReserveRequest, *pb.StockLevel]("stock", "Reserve")
	Release = actors.NewCommand[*pb.SettleRequest, *pb.StockLevel]("stock", "Release")
	Ship    = actors.NewCommand[*pb.SettleRequest, *pb.StockLevel]("stock", "Ship")
	Level   = actors.NewQuery[*pb.LevelRequest, *pb.StockLevel]("stock", "Level")
)

// aside contains the reservations by order. Their number is not limited.
var aside = actors.NewBucket[*pb.Reservation]("aside")

// stockMax limits a stock, so that no sum overflows.
const stockMax = 1_000_000_000_000

// Stock is the behavior of the stock of one item.
func Stock() *actors.Behavior {
	return actors.Define("stock",
		actors.On(Restock, restock), actors.On(Reserve, reserve), actors.On(Release, release), actors.On(Ship, ship),
		actors.Read(Level, func(v actors.View[*pb.Stock], _ *pb.LevelRequest) (*pb.StockLevel, error) { return level(v.State), nil }),
	)
}

func restock(tx *actors.Tx[*pb.Stock], m *pb.RestockRequest) (*pb.StockLevel, error) {
	s := tx.State
	if room := stockMax - s.GetAvailable() - s.GetReserved() - s.GetShipped(); m.GetQuantity() < 1 || m.GetQuantity() > room {
		return nil, actors.Reject("bad_quantity", "%d is not between 1 and %d", m.GetQuantity(), room)
	}
	s.Available += m.GetQuantity()
	return level(s), nil
}

func reserve(tx *actors.Tx[*pb.Stock], m *pb.ReserveRequest) (*pb.StockLevel, error) {
	s := tx.State
	order := tx.From()
	switch {
	case order.Kind != "order":
		return nil, actors.Reject("not_an_order", "only orders can reserve goods; place one")
	case m.GetQuantity() > s.GetAvailable():
		return nil, actors.Reject("out_of_stock", "%s has %d, less than %d", tx.Actor(), s.GetAvailable(), m.GetQuantity())
	}
	s.Available -= m.GetQuantity()
	s.Reserved += m.GetQuantity()
	aside.Put(tx, order.Key, &pb.Reservation{Quantity: m.GetQuantity()})
	reserved.Send(tx, order.Key, &pb.Step{})
	return level(s), nil
}

func release(tx *actors.Tx[*pb.Stock], _ *pb.SettleRequest) (*pb.StockLevel, error) {
	tx.State.Available += take(tx)
	return level(tx.State), nil
}

func ship(tx *actors.Tx[*pb.Stock], _ *pb.SettleRequest) (*pb.StockLevel, error) {
	tx.State.Shipped += take(tx)
	return level(tx.State), nil
}

// take removes the reservation of the order that sent the command, and returns its quantity or
// 0.
func take(tx *actors.Tx[*pb.Stock]) int64 {
	if tx.From().Kind != "order" {
		return 0
	}
	r, _ := aside.Get(tx, tx.From().Key)
	aside.Delete(tx, tx.From().Key)
	tx.State.Reserved -= r.GetQuantity()
	return r.GetQuantity()
}

func level(s *pb.Stock) *pb.StockLevel {
	return &pb.StockLevel{Available: s.GetAvailable(), Reserved: s.GetReserved(), Shipped: s.GetShipped()}
}
