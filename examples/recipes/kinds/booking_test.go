package kinds_test

import (
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/recipes/kinds"
	pb "github.com/ringmaster/ringmaster/examples/recipes/recipespb"
)

// wantHeld lets a booking hold as many seats of the show "jazz" as it should get.
func wantHeld(t *testing.T, w *actorstest.World, booking string, want ...uint32) {
	t.Helper()
	seats, err := kinds.Hold.Call(t.Context(), w, booking, &pb.HoldRequest{Show: "jazz", Seats: uint32(len(want))})
	if err != nil || !slices.Equal(seats.Numbers, want) {
		t.Fatalf("%s got the seats {%v}, %v; want %v", booking, seats, err, want)
	}
}

// wantBooking checks the stage of a booking, and the seats that the show has for it.
func wantBooking(t *testing.T, w *actorstest.World, booking string, stage pb.Stage, want ...uint32) {
	t.Helper()
	w.Settle()
	if b, err := kinds.Status.Call(t.Context(), w, booking, &pb.Empty{}); err != nil || b.Stage != stage {
		t.Errorf("%s is {%v}, %v; want %s", booking, b, err, stage)
	}
	seats, err := kinds.SeatsOf.Call(t.Context(), w, "jazz", &pb.SeatsRequest{Booking: booking})
	if err != nil || !slices.Equal(seats.Numbers, want) {
		t.Errorf("%s has the seats {%v}, %v; want %v", booking, seats, err, want)
	}
}

func TestBookingExpiresUnlessConfirmed(t *testing.T) {
	w := actorstest.New(t, kinds.Booking(), kinds.Show())
	wantHeld(t, w, "ann", 1, 2)
	wantHeld(t, w, "bob", 3)

	w.Advance(10*time.Minute - time.Second)
	wantBooking(t, w, "ann", pb.Stage_STAGE_HELD, 1, 2)
	call(t, w, kinds.Confirm, "bob", &pb.Empty{})

	w.Advance(time.Second)
	wantBooking(t, w, "ann", pb.Stage_STAGE_EXPIRED)
	wantBooking(t, w, "bob", pb.Stage_STAGE_CONFIRMED, 3)
	wantHeld(t, w, "cy", 1, 2, 4)
}

func TestCanceledBookingVacatesItsSeats(t *testing.T) {
	w := actorstest.New(t, kinds.Booking(), kinds.Show())
	wantHeld(t, w, "held", 1)
	wantHeld(t, w, "confirmed", 2)
	call(t, w, kinds.Confirm, "confirmed", &pb.Empty{})
	for _, booking := range []string{"held", "confirmed"} {
		call(t, w, kinds.Cancel, booking, &pb.Empty{})
		w.Advance(time.Hour)
		wantBooking(t, w, booking, pb.Stage_STAGE_CANCELED)
	}
}

func TestBookingRejectsCommandsInTheWrongStage(t *testing.T) {
	w := actorstest.New(t, kinds.Booking(), kinds.Show())
	wantHeld(t, w, "expired", 1)
	wantHeld(t, w, "canceled", 2)
	wantHeld(t, w, "confirmed", 3)
	call(t, w, kinds.Cancel, "canceled", &pb.Empty{})
	call(t, w, kinds.Confirm, "confirmed", &pb.Empty{})
	w.Advance(time.Hour)
	w.Settle()
	wantHeld(t, w, "held", 1)

	for _, booking := range []string{"held", "confirmed", "canceled", "expired"} {
		_, err := kinds.Hold.Call(t.Context(), w, booking, &pb.HoldRequest{Show: "jazz", Seats: 1})
		wantRejection(t, err, "wrong_stage")
	}
	for _, booking := range []string{"new", "confirmed", "canceled", "expired"} {
		_, err := kinds.Confirm.Call(t.Context(), w, booking, &pb.Empty{})
		wantRejection(t, err, "wrong_stage")
	}
	for _, booking := range []string{"new", "canceled", "expired"} {
		_, err := kinds.Cancel.Call(t.Context(), w, booking, &pb.Empty{})
		wantRejection(t, err, "wrong_stage")
	}
}

func TestRejectedHoldChangesNothing(t *testing.T) {
	w := actorstest.New(t, kinds.Booking(), kinds.Show())
	wantHeld(t, w, "bob", 1)
	for code, request := range map[string]*pb.HoldRequest{
		"sold_out": {Show: "jazz", Seats: 50}, "bad_seats": {Show: "jazz"}, "bad_show": {Seats: 1},
	} {
		_, err := kinds.Hold.Call(t.Context(), w, "ann", request)
		wantRejection(t, err, code)
	}
	wantBooking(t, w, "ann", pb.Stage_STAGE_UNSPECIFIED)
	wantHeld(t, w, "ann", 2)
}
