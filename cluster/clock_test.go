package cluster

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/clock"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// TestWrongClockReachesNoLog sets the clock of one of three nodes ahead. Turns in all partitions
// still see the right time, including those that the node masters.
func TestWrongClockReachesNoLog(t *testing.T) {
	t.Parallel()
	read := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("clock", "Read")
	cfg := testConfig(t)
	cfg.AllowChaos = true
	cfg.Behaviors = []*actors.Behavior{actors.Define("clock",
		actors.On(read, func(tx *actors.Tx[*counterpb.Counter], _ *counterpb.AddRequest) (*counterpb.Count, error) {
			tx.State.Value++
			return &counterpb.Count{Value: tx.Now().UnixNano()}, nil
		}))}
	l := startLocal(t, 3, cfg)
	wrong := l.Node("n1")
	waitFor(t, "the clocks of the others to be known", func() bool {
		return len(clock.Ahead(wrong.gossip.Members())) == 3
	})
	if status, answer := chaosRequest(t, wrong, http.MethodPost, `{"clock_offset_ms":600000}`); status != http.StatusOK {
		t.Fatalf("%d %s", status, answer)
	}
	for k := range 40 { // enough for every partition
		reply, err := read.Call(t.Context(), l.Node("n2").Client(), fmt.Sprint(k), &counterpb.AddRequest{})
		if err != nil {
			t.Fatal(err)
		}
		if ahead := time.Until(time.Unix(0, reply.GetValue())); ahead > time.Minute {
			t.Errorf("actor %d sees a time that is %v ahead", k, ahead)
		}
	}
}
