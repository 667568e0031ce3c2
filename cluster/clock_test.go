package cluster

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/internal/members"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// TestWrongClockReachesNoLog sets the clock of one of three nodes ahead. Turns in all partitions
// still see the right time, including those that the node masters.
func TestWrongClockReachesNoLog(t *testing.T) {
	inVirtualTime(t, testWrongClockReachesNoLog)
}

func testWrongClockReachesNoLog(t *testing.T) {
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
		return len(members.ClockAhead(wrong.gossip.Members())) == 3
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

func TestRestoreResetsTheTime(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testRestoreResetsTheTime)
}

func testRestoreResetsTheTime(t *testing.T) {
	start := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("clock", "Start")
	tick := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("clock", "Tick")
	last := actors.NewQuery[*counterpb.GetRequest, *counterpb.Count]("clock", "Last")
	cfg := testConfig(t)
	cfg.AllowChaos = true
	cfg.Behaviors = []*actors.Behavior{actors.Define("clock",
		actors.On(start, func(tx *actors.Tx[*counterpb.Counter], m *counterpb.AddRequest) (*counterpb.Count, error) {
			tick.Send(tx, tx.Actor().Key, m, actors.Every(100*time.Millisecond))
			tx.State.Value = tx.Now().UnixNano()
			return &counterpb.Count{}, nil
		}),
		actors.On(tick, func(tx *actors.Tx[*counterpb.Counter], _ *counterpb.AddRequest) (*counterpb.Count, error) {
			tx.State.Value = tx.Now().UnixNano()
			return &counterpb.Count{}, nil
		}),
		actors.Read(last, func(v actors.View[*counterpb.Counter], _ *counterpb.GetRequest) (*counterpb.Count, error) {
			return &counterpb.Count{Value: v.State.GetValue()}, nil
		}))}
	from := startLocal(t, 1, cfg)
	setClock := func(body string) {
		if status, answer := chaosRequest(t, from.Nodes()[0], http.MethodPost, body); status != http.StatusOK {
			t.Fatalf("%d %s", status, answer)
		}
	}
	setClock(`{"clock_offset_ms":172800000}`)
	if _, err := start.Call(t.Context(), from.Nodes()[0].Client(), "a", &counterpb.AddRequest{}); err != nil {
		t.Fatal(err)
	}
	setClock(`{}`)
	waitFor(t, "the verdict to report the time", func() bool {
		s, err := from.Nodes()[0].status.Status(t.Context())
		return err == nil && s.Cluster.Word == api.Degraded &&
			strings.Contains(strings.Join(s.Cluster.Reasons, ""), "ahead of the nodes' clocks")
	})
	path := backupOf(t, from)
	for _, partitions := range []int{cfg.Partitions, cfg.Partitions + 1} {
		next := testConfig(t)
		next.Behaviors, next.Partitions = cfg.Behaviors, partitions
		to := startLocal(t, 1, next)
		r, err := operatorOf(t, to).Restore(t.Context(), RestoreConfig{Path: path, ResetTime: true})
		if err != nil || r.TimeAhead < 47*time.Hour || r.TimersRestarted != 1 {
			t.Fatalf("%+v, %v", r, err)
		}
		waitFor(t, "the timer to fire at the right time", func() bool {
			at, err := last.Call(t.Context(), to.Nodes()[0].Client(), "a", nil)
			return err == nil && time.Until(time.Unix(0, at.GetValue())).Abs() < time.Hour
		})
	}
}
