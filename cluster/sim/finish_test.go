package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
)

// An actor refuses commands while it has too many undelivered sends. That is a stall only if none arrives.
func TestBacklogOfSendsIsNoStall(t *testing.T) {
	type nothing = *emptypb.Empty
	publish := actors.NewCommand[nothing, nothing]("feed", "Publish")
	receive := actors.NewCommand[nothing, nothing]("feed", "Receive")
	feed := actors.Define("feed",
		actors.On(publish, func(tx *actors.Tx[number], _ nothing) (nothing, error) {
			tx.State.Value++
			if tx.State.GetValue() == 1 {
				for i := range 250 {
					receive.Send(tx, fmt.Sprint("reader-", i), nil)
				}
			}
			return nil, nil
		}),
		actors.On(receive, func(*actors.Tx[number], nothing) (nothing, error) { return nil, nil }))
	for _, stuck := range []bool{false, true} {
		r := Run(Config{
			Behaviors: []*actors.Behavior{feed}, Nodes: 1, Partitions: 1, Clients: 1, Duration: time.Second, Tick: 100 * time.Millisecond,
			Limits: replica.Limits{SendsWaiting: 4, QueuedRequests: 1},
			Workload: func(c *Client) {
				for c.Running() {
					_, _ = publish.Call(c.Context(), c, "news", nil) // the checks judge its outcome
					c.Sleep(time.Second)
				}
			},
		}, func(w *World) {
			if stuck {
				w.scheduler.After(5*time.Second, func() { w.fleet.Hosts[0].Failing = &machine.Failing{Point: "replica.holdSend", Rate: 1} })
			}
			w.RunWorkload()
		})
		if stalled := strings.Contains(r.String(), "progress after healing"); stalled != stuck || (!stuck && !r.OK()) {
			t.Errorf("stuck: %t; got %v", stuck, r)
		}
	}
}
