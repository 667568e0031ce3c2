package cluster

import (
	"net/http"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

var panicky = workflow.New[*emptypb.Empty, *emptypb.Empty]("panicky")

// panickyBehavior is a workflow whose runs are parked at once.
func panickyBehavior() *actors.Behavior {
	return workflow.Define(panicky, func(*workflow.Run, *emptypb.Empty) (*emptypb.Empty, error) { panic("planted") })
}

func TestMetricCountsParkedRuns(t *testing.T) {
	inVirtualTime(t, testMetricCountsParkedRuns)
}

func testMetricCountsParkedRuns(t *testing.T) {
	cfg := testConfig(t)
	cfg.Behaviors = append(cfg.Behaviors, panickyBehavior())
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	for _, id := range []string{"a", "b", "c"} {
		if _, err := panicky.Start(t.Context(), n.Client(), id, &emptypb.Empty{}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := panicky.Cancel(t.Context(), n.Client(), "c", &runpb.CancelRequest{Force: true}); err != nil {
		t.Fatal(err)
	}
	const want = `gauge
ringmaster_workflow_runs{kind="panicky",status="compensating"} 0
ringmaster_workflow_runs{kind="panicky",status="parked"} 2
`
	waitFor(t, "/metrics to count two parked runs",
		func() bool { return strings.Contains(httpText(t, http.MethodGet, n, "/metrics"), want) })
}
