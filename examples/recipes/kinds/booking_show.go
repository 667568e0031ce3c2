package kinds

import (
	"maps"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/recipes/recipespb"
)

// The contract of a show. Its key is any name. Only bookings reserve and vacate its seats.
var (
	// SeatsOf returns the seats of a booking, or the free seats if the request names no booking.
	SeatsOf = actors.NewQuery[*pb.SeatsRequest, *pb.Seats]("show", "SeatsOf")

	reserve = actors.NewInternalCommand[*pb.HoldRequest, *pb.Seats]("show", "Reserve")
	vacate  = actors.NewInternalCommand[*pb.Empty, *pb.Empty]("show", "Vacate")
)

// seatsPerShow is the size of the hall, whose seats are numbered from 1.
const seatsPerShow = 50

// Show is the behavior of shows. A show gives each booking the free seats with the lowest numbers.
func Show() *actors.Behavior {
	return actors.Define("show", actors.On(reserve, onReserve), actors.On(vacate, onVacate), actors.Read(SeatsOf, seatsOf))
}

func onReserve(tx *actors.Tx[*pb.Show], m *pb.HoldRequest) (*pb.Seats, error) {
	free := seatNumbers(tx.State, "")
	switch {
	case m.Seats < 1 || m.Seats > seatsPerShow:
		return nil, actors.Reject("bad_seats", "a booking has 1 to %d seats, not %d", seatsPerShow, m.Seats)
	case int(m.Seats) > len(free):
		return nil, actors.Reject("sold_out", "%s has %d free seats", tx.Actor(), len(free))
	}
	if tx.State.Bookings == nil {
		tx.State.Bookings = map[uint32]string{}
	}
	for _, number := range free[:m.Seats] {
		tx.State.Bookings[number] = tx.From().Key
	}
	return &pb.Seats{Numbers: free[:m.Seats]}, nil
}

func onVacate(tx *actors.Tx[*pb.Show], _ *pb.Empty) (*pb.Empty, error) {
	maps.DeleteFunc(tx.State.Bookings, func(_ uint32, booking string) bool { return booking == tx.From().Key })
	return nil, nil
}

func seatsOf(v actors.View[*pb.Show], m *pb.SeatsRequest) (*pb.Seats, error) {
	return &pb.Seats{Numbers: seatNumbers(v.State, m.Booking)}, nil
}

// seatNumbers returns the seats of a booking in ascending order. The empty key has the free seats.
func seatNumbers(show *pb.Show, booking string) (numbers []uint32) {
	for number := uint32(1); number <= seatsPerShow; number++ {
		if show.Bookings[number] == booking {
			numbers = append(numbers, number)
		}
	}
	return numbers
}
