package scalebench

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// BenchmarkShrunken compares the nodes' CPU time per write with that of a new cluster, after three
// nodes have grown to seven and shrunk again.
func BenchmarkShrunken(b *testing.B) {
	shrunken := start(b, cluster.DefaultPartitions, "--join-stable=2s")
	var added []string
	for range 4 {
		name, err := shrunken.Grow(b.Context())
		shrunken.check(err)
		shrunken.until("the moves to end", 2*time.Minute, shrunken.balanced)
		added = append(added, name)
	}
	for _, name := range slices.Backward(added) {
		shrunken.check(shrunken.Shrink(b.Context(), name))
	}
	shrunken.until("the moves to end", 2*time.Minute, shrunken.balanced)
	fresh := start(b, cluster.DefaultPartitions)
	compare(b, "us/write", fresh.cpuPerWrite, shrunken.cpuPerWrite)
	b.ReportMetric(float64(shrunken.groups()), "groups")
}

// groups counts the groups on the first node, without the system partition.
func (n *nodes) groups() int {
	var status apitypes.Status
	n.request(http.MethodGet, "http://"+n.Addresses()[0]+"/v1/status", "", &status)
	groups := map[uint64]bool{}
	for _, p := range status.Partitions {
		groups[p.Group] = true
	}
	delete(groups, 0)
	return len(groups)
}
