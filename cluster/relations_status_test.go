package cluster

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestFullTopicShowsInStatusAndMetrics(t *testing.T) {
	inVirtualTime(t, testFullTopicShowsInStatusAndMetrics)
}

func testFullTopicShowsInStatusAndMetrics(t *testing.T) {
	n := startNeighbors(t, func(*Config) {})
	await := func(word, reason string, full, lag int) {
		t.Helper()
		waitFor(t, fmt.Sprintf("%s with a lag of %d", word, lag), func() bool {
			var s apitypes.Status
			n.request(http.MethodGet, "/v1/status", "", http.StatusOK, &s)
			metrics := n.request(http.MethodGet, "/metrics", "", http.StatusOK, nil)
			return s.Cluster.Word == word && strings.Contains(fmt.Sprint(s.Cluster.Reasons), reason) &&
				strings.Contains(metrics, fmt.Sprintf("ringmaster_topics_full %d\n", full)) &&
				strings.Contains(metrics, fmt.Sprintf("ringmaster_topic_lag_messages %d\n", lag))
		})
	}
	const half = actors.TopicLagMax / 2
	n.do("deaf", "subscribe")
	n.do("crier", "publish "+strings.Repeat("a ", half))
	await(apitypes.Healthy, "", 0, half)
	n.do("crier", "publish "+strings.Repeat("a ", half))
	await(apitypes.Degraded, "1 full topic (street)", 1, 2*half)
	n.request(http.MethodDelete, "/v1/actors/person/deaf", "", http.StatusOK, nil)
	await(apitypes.Healthy, "", 0, 0)
}

func TestInspectNamesRelations(t *testing.T) {
	inVirtualTime(t, testInspectNamesRelations)
}

func testInspectNamesRelations(t *testing.T) {
	n := startNeighbors(t, func(*Config) {})
	n.do("parent", "subscribe")
	for i := range 101 {
		n.do("parent", fmt.Sprint("watch child", i))
	}
	n.awaitHeard("child0", "started")
	var parent, child apitypes.ActorView
	n.request(http.MethodGet, "/v1/actors/person/parent", "", http.StatusOK, &parent)
	n.request(http.MethodGet, "/v1/actors/person/child0", "", http.StatusOK, &child)
	if len(parent.Watches) != 100 {
		t.Fatalf("the parent lists %d watches, want the first 100", len(parent.Watches))
	}
	want := []apitypes.RelationView{
		{Name: "street", Method: "Hear"}, {Name: "person/child0", Method: "Noticed"}, {Name: "person/parent", Method: "Noticed"},
	}
	if got := slices.Concat(parent.Topics, parent.Watches[:1], child.Watchers); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
