package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/ringaudit"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// snapshotWorld configures a run in which a slave that was briefly away needs a snapshot of
// many pieces.
func snapshotWorld(seed uint64) Config {
	return testFlags.Apply(Config{
		Seed: seed, Behaviors: both(), Partitions: 3,
		Limits: replica.Limits{
			LogBytes: 1000, LogBytesMax: 1000, FlushTicks: 4,
			SnapshotChunkBytes: 300, SnapshotWindow: 2, SnapshotRate: 80_000, SnapshotRepeatTicks: 4, SnapshotStallTicks: 40,
		},
	})
}

// Senders and receivers of snapshots crash inside their own code, under load and on a bad
// network. At the end all replicas are equal, no rows of an unfinished snapshot are left,
// and no acknowledged operation is lost.
func TestSnapshotsThroughCrashes(t *testing.T) {
	testkit.Slow(t)
	crashes, installed, points := 0, 0, map[string]int{}
	list := seeds(t, 4)
	for _, seed := range list {
		var world *World
		r := Test(t, snapshotWorld(seed), func(w *World) {
			world = w
			w.AtEnd(func(*Client) { w.Sleep(10 * time.Second) }) // longer than a stream that stalls
			for range 6 {
				w.Go(RandomCalls)
			}
			w.Sleep(5 * time.Second)
			w.fleet.Network.Conditions.Loss, w.fleet.Network.Conditions.Duplicate, w.fleet.Network.Conditions.Replay = 0.01, 0.02, 0.01
			for range 10 {
				crashAmidSnapshots(w, w.Client())
			}
		})
		for point, n := range r.Points {
			points[point] += n
		}
		crashes += r.Faults["crash-point"]
		installed += r.Probes["replica: "+replica.EventSnapshot]
		for _, h := range world.fleet.Hosts {
			if n := strayRows(t, h.Disk.Engine()); n > 0 {
				t.Errorf("seed %d: %d rows of unfinished snapshots are left on node %d", seed, n, h.Index)
			}
		}
	}
	t.Logf("%d nodes ended amid snapshots, %d snapshots were installed", crashes, installed)
	if crashes < 3*len(list) || installed < 7*len(list) {
		t.Error("too few of them; the test proves nothing")
	}
	for _, point := range []string{"replica.snapshotPiece", "replica.snapshotStaged", "replica.snapshotInstall"} {
		if points[point] == 0 {
			t.Errorf("%s was never passed", point)
		}
	}
}

// crashAmidSnapshots restarts a node so late that it needs snapshots, and prepares a crash
// of it or of a sender.
func crashAmidSnapshots(w *World, c *Client) {
	r := c.Rand()
	slave := r.IntN(w.Nodes())
	w.Crash(slave)
	w.Sleep(3 * time.Second)
	w.Start(slave)
	victim, point := slave, "replica.snapshotStaged"
	switch r.IntN(4) {
	case 0:
		point = "replica.snapshotInstall"
	case 1:
		victim = (slave + 1 + r.IntN(w.Nodes()-1)) % w.Nodes()
		point = "replica.snapshotPiece"
	}
	h := w.fleet.Hosts[victim]
	h.PointFault = &machine.PointFault{Point: point, Countdown: 1 + r.IntN(12)}
	if point == "replica.snapshotInstall" {
		h.PointFault.Countdown = 1 + r.IntN(3)
	}
	w.Sleep(time.Duration(r.Int64N(int64(3*time.Second))) + 500*time.Millisecond)
	h.PointFault = nil
	for i := range w.Nodes() {
		if !w.Running(i) {
			w.Start(i)
		}
	}
	w.Sleep(time.Second)
}

// strayRows counts the rows on a disk that no replica will ever read.
func strayRows(t *testing.T, e machine.DiskEngine) int {
	t.Helper()
	stray, err := ringaudit.ForeignRows(e)
	if err != nil {
		t.Fatal(err)
	}
	return stray
}

// With this defect a snapshot has no stored replies, so its receiver would run a retry
// again.
func TestSnapshotWithoutSessionsIsCaught(t *testing.T) {
	testkit.Slow(t)
	cfg, script := stageSessions(1)
	if r := Test(t, cfg, script); r.Probes["replica: "+replica.EventSnapshot] == 0 {
		t.Fatal("no snapshot was installed; the test proves nothing")
	}
	cfg.Plant = append(cfg.Plant, "snapshot-without-sessions")
	r := Run(cfg, script)
	if r.OK() {
		t.Fatal("the checks found nothing")
	}
	t.Logf("%d violations, the first: %s", len(r.Violations), r.Violations[0])
	if !slices.ContainsFunc(r.Violations, func(v string) bool {
		return strings.Contains(v, "linearizable") || strings.Contains(v, "replicas are equal at the end")
	}) {
		t.Error("none of the checks for this defect detected it")
	}
}
