package cluster

import (
	"net/http"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/ringmaster/ringmaster/cluster/internal/metrics"
)

func TestMetricsAreShownAndWellNamed(t *testing.T) {
	inVirtualTime(t, testMetricsAreShownAndWellNamed)
}

func testMetricsAreShownAndWellNamed(t *testing.T) {
	n := startNode(t, testConfig(t))
	await(t, "the node to be ready", n.Ready())
	mustCall(t, n, "page", "Add", `{"delta":1}`)

	for _, want := range []string{
		`ringmaster_build_info{go="go1.`, `ringmaster_fsync_duration_seconds_count`, `ringmaster_fsync_batch_writes_bucket`,
		`ringmaster_members{state="alive"} 1`, `ringmaster_links{state="up"} 0`, `ringmaster_calls_total`,
		`ringmaster_ring_epoch `, `ringmaster_moves_under_way 0`, `ringmaster_member_standings{standing="drained"} 0`,
		`ringmaster_replicas{role="master"} `, `ringmaster_partitions_under_replicated `, `ringmaster_failure_tolerance_nodes 0`,
		`ringmaster_missing_replicas 0`, `ringmaster_ring_owner_events_total{event="activated"} 1`,
	} {
		waitFor(t, "/metrics to show "+want, func() bool { return strings.Contains(httpText(t, http.MethodGet, n, "/metrics"), want) })
	}
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(metrics.Collectors(n.measured())...)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	problems, err := promlint.NewWithMetricFamilies(families).Lint()
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		t.Errorf("%s: %s", p.Metric, p.Text)
	}
}
