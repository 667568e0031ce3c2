package cluster

import (
	"cmp"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// The master does not evaluate a wait after each step. It must still do so whenever the reply changes.
func TestWaitSeesEachWayInWhichARunStops(t *testing.T) {
	inVirtualTime(t, testWaitSeesEachWayInWhichARunStops)
}

func testWaitSeesEachWayInWhichARunStops(t *testing.T) {
	order := workflow.NewSignal[choreText]("chore", "Order")
	status := actors.NewQuery[*runpb.StatusRequest, *runpb.Info]("chore", "Status")
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{workflow.Define(chore, func(r *workflow.Run, in choreText) (choreText, error) {
		order.Receive(r, "first", 0)
		if m, _ := order.Receive(r, "second", 0); m.GetValue() == workflow.StatusParked {
			panic("as ordered")
		}
		return in, nil
	}, workflow.Accept(order))}
	e := &chores{t: t, Local: startLocal(t, 1, cfg)}
	ctx := within(t, patience)
	client := e.client()
	signal := func(id string) { e.must(order.Call(ctx, client, id, wrapperspb.String(id))) }
	for want, stop := range map[string]func(id string){
		workflow.StatusCompleted: signal,
		workflow.StatusParked:    signal,
		workflow.StatusCanceled:  func(id string) { e.must(chore.Cancel(ctx, client, id, nil)) },
		workflow.CodeNoRun:       func(id string) { e.must(nil, actors.Delete(ctx, client, "chore", id)) },
	} {
		e.start(want)
		for info, err := range status.Live(ctx, client, want, &runpb.StatusRequest{EndedOnly: true}) {
			got := cmp.Or(info.GetStatus(), actors.RejectionOf(err).GetCode())
			if got == "" && err == nil {
				signal(want)
				stop(want)
				continue
			}
			if got != want {
				t.Errorf("the wait ended with %v, %v; want %s", info, err, want)
			}
			break
		}
	}
}
