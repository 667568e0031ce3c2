package workflow_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	saga "github.com/ringmaster/ringmaster/examples/workflow"
	pb "github.com/ringmaster/ringmaster/examples/workflow/workflowpb"
)

// buy places an order and waits for its end.
func buy(ctx context.Context, c actors.Client, order string, req *pb.PlaceRequest) (*pb.OrderStatus, error) {
	if _, err := saga.Place.Call(ctx, c, order, req); err != nil {
		return nil, err
	}
	return saga.Status.WaitUntil(ctx, c, order, &pb.StatusRequest{}, func(s *pb.OrderStatus) bool {
		return s.GetStage() == pb.Stage_STAGE_SHIPPED || s.GetStage() == pb.Stage_STAGE_CANCELED
	})
}

// showStock prints the stock of tea whenever it changes.
func showStock(ctx context.Context, c actors.Client, out io.Writer) error {
	for level, err := range saga.Level.Live(ctx, c, "tea", &pb.LevelRequest{}) {
		if err != nil {
			return err
		}
		fmt.Fprintln(out, level.GetAvailable(), "available")
	}
	return nil
}

func TestCallersWaitForTheEnd(t *testing.T) {
	s := start(t, 10)
	for cents, want := range map[int64]pb.Stage{900: shipped, 99900: canceled} {
		got, err := buy(t.Context(), s.world, fmt.Sprint(cents), &pb.PlaceRequest{Item: "tea", Quantity: 3, Cents: cents})
		if err != nil || got.GetStage() != want {
			t.Errorf("an order of %d cents: got %v, %v; want %v", cents, got, err, want)
		}
	}
}

func TestStockIsFollowed(t *testing.T) {
	s := start(t, 10)
	s.places("1", 3, 99900)
	var out strings.Builder
	err := showStock(t.Context(), s.world, &out)
	if want := "10 available\n7 available\n10 available\n"; out.String() != want || actors.CodeOf(err) != actors.CodeUnavailable {
		t.Errorf("got %q, %v; want %q, and the end of all work", out.String(), err, want)
	}
}
