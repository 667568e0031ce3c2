package cluster

import (
	"net/http"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/cluster/api"
)

func TestStoppedCoordinatorLowersTheVerdict(t *testing.T) {
	inVirtualTime(t, testStoppedCoordinatorLowersTheVerdict)
}

func testStoppedCoordinatorLowersTheVerdict(t *testing.T) {
	n := startNode(t, testConfig(t))
	await(t, "the node to be ready", n.Ready())
	for _, step := range []struct {
		event supervisor.Event
		word  string
	}{
		{supervisor.Event{Kind: supervisor.ChildFailed, Who: coordinator.Name(1)}, api.Healthy},
		{supervisor.Event{Kind: supervisor.GaveUp, Who: replica.Name(1)}, api.Healthy}, // it was replaced
		{supervisor.Event{Kind: supervisor.GaveUp, Who: coordinator.Name(1)}, api.Degraded},
	} {
		n.stats.Supervised(step.event)
		s, err := n.status.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		named := strings.Contains(strings.Join(s.Cluster.Reasons, ""), step.event.Who)
		if s.Cluster.Word != step.word || named != (step.word == api.Degraded) {
			t.Errorf("after %s %s: %+v, want %s", step.event.Who, step.event.Kind, s.Cluster, step.word)
		}
	}
	if want := "\nringmaster_supervisor_stopped 1\n"; !strings.Contains(httpText(t, http.MethodGet, n, "/metrics"), want) {
		t.Errorf("/metrics lacks %q", want)
	}
}
