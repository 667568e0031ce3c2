package kinds_test

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/recipes/kinds"
	pb "github.com/ringmaster/ringmaster/examples/recipes/recipespb"
)

// wantTaken takes items from the queue "mail". An empty text means no item.
func wantTaken(t *testing.T, w *actorstest.World, texts ...string) {
	t.Helper()
	for _, want := range texts {
		reply, err := kinds.Take.Call(t.Context(), w, "mail", &pb.Empty{})
		if got := reply.GetItem().GetText(); err != nil || got != want {
			t.Fatalf("took %q, %v; want %q", got, err, want)
		}
	}
}

func TestQueueOrdersByPriorityAndArrival(t *testing.T) {
	w := actorstest.New(t, kinds.Queue())
	wantTaken(t, w, "")
	call(t, w, kinds.Push, "mail", &pb.Item{Text: "newsletter", Priority: 300})
	call(t, w, kinds.Push, "mail", &pb.Item{Text: "receipt", Priority: 2})
	call(t, w, kinds.Push, "mail", &pb.Item{Text: "invoice", Priority: 2})
	wantTaken(t, w, "receipt")
	call(t, w, kinds.Push, "mail", &pb.Item{Text: "password"})
	wantTaken(t, w, "password", "invoice", "newsletter", "")
}

func TestQueueRejectsBadItemsAndOverflow(t *testing.T) {
	w := actorstest.New(t, kinds.Queue())
	_, err := kinds.Push.Call(t.Context(), w, "mail", &pb.Item{})
	wantRejection(t, err, "bad_item")
	item := &pb.Item{Text: "hello"}
	for range 10_000 {
		call(t, w, kinds.Push, "mail", item)
	}
	_, err = kinds.Push.Call(t.Context(), w, "mail", item)
	wantRejection(t, err, "full")
	wantTaken(t, w, "hello")
	call(t, w, kinds.Push, "mail", item)
}
