package checkout

import (
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/checkout/checkoutpb"
)

// The contract of the inventory of one item, for clients.
var (
	Restock = actors.NewCommand[*pb.Goods, *pb.Stock]("inventory", "Restock")
	Level   = actors.NewQuery[*emptypb.Empty, *pb.Stock]("inventory", "Level")
)

// The commands that workflows call. Each call takes effect exactly once, and a compensation runs
// only if its call succeeded, so the inventory needs no record of orders.
var (
	Reserve = actors.NewInternalCommand[*pb.Goods, *pb.Stock]("inventory", "Reserve")
	Release = actors.NewInternalCommand[*pb.Goods, *pb.Stock]("inventory", "Release")
	Ship    = actors.NewInternalCommand[*pb.Goods, *pb.Stock]("inventory", "Ship")
)

// stockMax limits an inventory, so that no sum overflows.
const stockMax = 1_000_000_000_000

// Inventory is the behavior of the inventory of one item.
func Inventory() *actors.Behavior {
	return actors.Define("inventory",
		actors.On(Restock, restock), actors.On(Reserve, reserve), actors.On(Release, release), actors.On(Ship, ship),
		actors.Read(Level, func(v actors.View[*pb.Stock], _ *emptypb.Empty) (*pb.Stock, error) { return v.State, nil }),
	)
}

func restock(tx *actors.Tx[*pb.Stock], m *pb.Goods) (*pb.Stock, error) {
	s := tx.State
	if room := stockMax - s.Available - s.Reserved - s.Shipped; m.Quantity < 1 || m.Quantity > room {
		return nil, actors.Reject("bad_quantity", "%d is not between 1 and %d", m.Quantity, room)
	}
	s.Available += m.Quantity
	return s, nil
}

func reserve(tx *actors.Tx[*pb.Stock], m *pb.Goods) (*pb.Stock, error) {
	if m.Quantity > tx.State.Available {
		return nil, actors.Reject("out_of_stock", "%s has %d, less than %d", tx.Actor(), tx.State.Available, m.Quantity)
	}
	tx.State.Available -= m.Quantity
	tx.State.Reserved += m.Quantity
	return tx.State, nil
}

func release(tx *actors.Tx[*pb.Stock], m *pb.Goods) (*pb.Stock, error) {
	tx.State.Reserved -= m.Quantity
	tx.State.Available += m.Quantity
	return tx.State, nil
}

func ship(tx *actors.Tx[*pb.Stock], m *pb.Goods) (*pb.Stock, error) {
	tx.State.Reserved -= m.Quantity
	tx.State.Shipped += m.Quantity
	return tx.State, nil
}
