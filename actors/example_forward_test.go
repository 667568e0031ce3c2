package actors_test

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	pb "github.com/ringmaster/ringmaster/examples/recipes/recipespb"
)

var (
	Book    = actors.NewCommand[*pb.HoldRequest, *wrapperspb.UInt32Value]("customer", "Book")
	Reserve = actors.NewInternalCommand[*pb.HoldRequest, *wrapperspb.UInt32Value]("show", "Reserve")
)

// A customer books seats. Only the show knows the number of the first one, and the customer's caller gets that number.
func ExampleCommand_Forward() {
	type Number = wrapperspb.UInt32Value
	show := actors.Define("show",
		actors.On(Reserve, func(tx *actors.Tx[*Number], m *pb.HoldRequest) (*Number, error) {
			if m.Seats > 5-tx.State.Value {
				return nil, actors.Reject("sold_out", "%s has too few seats left", tx.Actor())
			}
			first := tx.State.Value + 1
			tx.State.Value += m.Seats
			return wrapperspb.UInt32(first), nil
		}),
	)
	customer := actors.Define("customer",
		actors.On(Book, func(tx *actors.Tx[*Number], m *pb.HoldRequest) (*Number, error) {
			tx.State.Value++ // counts the bookings, unless the show rejects
			return Reserve.Forward(tx, m.Show, m)
		}),
	)

	w := actorstest.New(exampleT{}, show, customer)
	for range 3 {
		first, err := Book.Call(context.Background(), w, "ann", &pb.HoldRequest{Show: "hamlet", Seats: 2})
		if err != nil {
			fmt.Println("rejected:", actors.RejectionOf(err).GetCode())
			continue
		}
		fmt.Println("two seats from number", first.Value)
	}
	fmt.Println("bookings:", actorstest.State[*Number](w, actors.ActorID{Kind: "customer", Key: "ann"}).Value)
	// Output:
	// two seats from number 1
	// two seats from number 3
	// rejected: sold_out
	// bookings: 2
}
