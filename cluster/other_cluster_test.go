package cluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Only one of the two clusters knows the other's address, but both report the meeting.
func TestTwoClustersReportEachOther(t *testing.T) {
	inVirtualTime(t, testTwoClustersReportEachOther)
}

func testTwoClustersReportEachOther(t *testing.T) {
	first := startLocal(t, 1, testConfig(t)).Node("n1")
	second := startLocal(t, 1, testConfig(t)).Node("n1")
	if err := first.gossip.Join(second.GossipAddr()); err != nil {
		t.Fatal(err)
	}
	for n, other := range map[*Node]*Node{first: second, second: first} {
		waitFor(t, "the alert", func() bool { return reportsAlert(t, n, "other_cluster") })
		s, err := n.status.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if s.Cluster.Word != apitypes.Degraded || !strings.Contains(fmt.Sprint(s.Cluster.Reasons), other.store.ClusterID()) {
			t.Errorf("the verdict is %+v; want DEGRADED, because of cluster %s", s.Cluster, other.store.ClusterID())
		}
		if advice := fmt.Sprint(s.Cluster.Fixes, s.JoinProblems); strings.Contains(advice, "empty") || !strings.Contains(advice, "keep") {
			t.Errorf("the advice does not keep the data: %s", advice)
		}
	}
	if err := first.Kill(); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the alert to end", func() bool { return !reportsAlert(t, second, "other_cluster") })
}
