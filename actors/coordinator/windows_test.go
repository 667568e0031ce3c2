package coordinator

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

func TestLargeCallsWaitForTheWindow(t *testing.T) {
	const count, size = 40, 1 << 20 // more than Limits.MaxHeldBytes
	w := newWorld(t, Limits{}, nil)
	w.send(&call.MasterChanged{Partition: testPartition, Node: "n2", Term: 1})
	payload := make([]byte, size)
	answers := map[messages.Code]int{}
	submit := func(timeoutMs uint32) {
		w.send(&call.Request{
			Call: &messages.Call{Kind: "counter", Key: "a", Method: "Add", Payload: payload, TimeoutMs: timeoutMs},
			Done: func(r *messages.Reply) { answers[r.GetCode()]++ },
		})
	}
	for range count {
		submit(60_000)
	}
	submit(100)
	for answered := range count {
		if inFlight := len(w.out) - answered; inFlight != min(windowBytes/size, count-answered) {
			t.Fatalf("%d calls are in flight after %d answers", inFlight, answered)
		}
		w.send(&messages.Reply{Id: w.out[answered].call.GetId(), Code: messages.Code_CODE_OK})
		w.tick(2) // the last calls wait for longer than Limits.HoldFor
	}
	if answers[messages.Code_CODE_OK] != count || answers[messages.Code_CODE_OVERLOADED] != 1 {
		t.Errorf("answers: %v; want %d successes, and a refusal of the call that timed out in the queue", answers, count)
	}
}
