package cluster

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// sizedDisk is a file system in memory that reports a chosen free space.
type sizedDisk struct {
	storage.FS
	freeMiB atomic.Uint64
}

// Free space of a sizedDisk, in MiB.
const ampleSpace, lowSpace, noSpace = 2000, 400, 10

func (d *sizedDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: d.freeMiB.Load() << 20, TotalBytes: 10 << 30}, nil
}

func statusOfNode(t *testing.T, n *Node) *api.Status {
	t.Helper()
	s, err := n.status.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// hasDiskAlert reports whether one of the nodes has an alert.
func hasDiskAlert(t *testing.T, name string, nodes ...*Node) bool {
	t.Helper()
	return slices.ContainsFunc(nodes, func(n *Node) bool {
		return slices.ContainsFunc(statusOfNode(t, n).Alerts, func(a api.Alert) bool {
			return a.Name == name && a.FailsCalls == (name == "writes_rejected")
		})
	})
}

func TestDisksFillUpAndSpaceReturns(t *testing.T) {
	inVirtualTime(t, testDisksFillUpAndSpaceReturns)
}

func testDisksFillUpAndSpaceReturns(t *testing.T) {
	var nodes []*Node
	var disks [3]sizedDisk
	for i := range disks {
		cfg := testConfig(t)
		cfg.Name = localName(i)
		cfg.Expect = len(disks)
		if i > 0 {
			cfg.Join = []string{nodes[0].GossipAddr()}
		}
		disks[i].FS = storage.Memory()
		disks[i].freeMiB.Store(ampleSpace)
		n, err := start(t.Context(), cfg, &disks[i])
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = n.Kill() })
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		await(t, "a node to be ready", n.Ready())
	}
	n1 := nodes[0]
	countUp(t, n1, "kept")
	countUp(t, n1, "deleted")

	disks[0].freeMiB.Store(lowSpace)
	waitFor(t, "the warning", func() bool { return hasDiskAlert(t, "disk_low", n1) })

	disks[0].freeMiB.Store(noSpace)
	waitFor(t, "the full node to lose its masterships", func() bool {
		return hasDiskAlert(t, "disk_full", n1) && !slices.Contains(n1.engine.Route().GetMasters(), n1.ID())
	})
	countUp(t, n1, "kept")

	disks[1].freeMiB.Store(noSpace)
	waitFor(t, "all masters to reject writes", func() bool {
		return !slices.ContainsFunc(nodes, func(n *Node) bool {
			return slices.Contains(n.engine.Route().GetMasters(), n.ID()) && !hasDiskAlert(t, "writes_rejected", n)
		}) && hasDiskAlert(t, "writes_rejected", nodes...)
	})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := actors.Delete(ctx, n1.Client(), "counter", "deleted"); err != nil {
		t.Errorf("a deletion on full disks: %v", err)
	}
	status, reply := httpCall(t, n1, "kept", "Add", `{"delta":1}`, "")
	if status != http.StatusTooManyRequests || reply["explain"] != api.ErrorIDDiskNearlyFull {
		t.Errorf("a command on full disks: %d %v", status, reply)
	}
	if got, err := counter.Get.Call(ctx, n1.Client(), "kept", &counterpb.GetRequest{}); err != nil || got.GetValue() != 2 {
		t.Errorf("a query on full disks: %v, %v; want 2", got, err)
	}
	refusal := actors.ToReply(&actors.Error{Code: actors.CodeOverloaded, Err: actors.ErrDiskFull})
	if !errors.Is(actors.FromReply(refusal), actors.ErrDiskFull) {
		t.Error("the cause does not reach remote callers")
	}

	disks[0].freeMiB.Store(ampleSpace)
	disks[1].freeMiB.Store(ampleSpace)
	if got := countUp(t, n1, "kept"); got != 3 {
		t.Errorf("the counter is at %d, want 3", got)
	}
	waitFor(t, "the alerts to end", func() bool {
		return !hasDiskAlert(t, "disk_full", nodes...) && !hasDiskAlert(t, "writes_rejected", nodes...)
	})
}
