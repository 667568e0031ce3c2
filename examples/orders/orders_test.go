package orders_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/orders"
	pb "github.com/ringmaster/ringmaster/examples/orders/orderspb"
)

func TestScreenOfUnshippedOrders(t *testing.T) {
	w := actorstest.New(t, orders.Behavior())
	ctx := t.Context()
	var want []int64
	for i := range int64(45) {
		key := fmt.Sprint("o", i)
		if _, err := orders.Place.Call(ctx, w, key, &pb.PlaceRequest{Customer: "c1", Cents: 100 + i}); err != nil {
			t.Fatal(err)
		}
		for _, status := range []pb.Status{pb.Status_STATUS_PAID, pb.Status_STATUS_SHIPPED}[:i%3] {
			if _, err := orders.Advance.Call(ctx, w, key, &pb.AdvanceRequest{Status: status}); err != nil {
				t.Fatal(err)
			}
		}
		w.Advance(time.Minute)
		if i%3 < 2 {
			want = slices.Insert(want, 0, 100+i)
		}
	}
	after := ""
	for screen := range slices.Chunk(want, 20) {
		page, err := orders.Newest(ctx, w, after, pb.Status_STATUS_OPEN, pb.Status_STATUS_PAID)
		if err != nil || !slices.EqualFunc(page.Actors, screen, func(a actors.Listed[*pb.Purchase], cents int64) bool {
			return a.State.GetCents() == cents
		}) {
			t.Fatalf("got %v, %v; want the amounts %v", page, err, screen)
		}
		after = page.Next
	}
	if n, err := actors.CountWhere(ctx, w, "purchase", "status != ?", pb.Status_STATUS_SHIPPED); n != 30 || after != "" {
		t.Errorf("got the count %d, %v, and the last cursor %q", n, err, after)
	}
}
