package ringowner

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

const mebibyte = 1 << 20

// sizedCluster is a planner whose three members report the sizes of their groups.
type sizedCluster struct {
	*planner
	// partitionBytes returns the size of a partition.
	partitionBytes func(partition uint64) uint64
	// lagging makes one replica of each group incomplete.
	lagging bool
	// silent has the letters of the members that do not report.
	silent string
}

func newSizedCluster(partitions uint32, partitionBytes func(uint64) uint64) *sizedCluster {
	e := &env{cfg: Config{Self: "a", Limits: Limits{}.withDefaults()}, now: int64(time.Hour)}
	c := &sizedCluster{planner: newParts(e, nil).planner, partitionBytes: partitionBytes}
	table := ring.NewSharedTable("cluster", nodes("a", "b", "c"), partitions, 3)
	table.Level = ring.Level3
	c.cluster.setTable(table)
	return c
}

func each(bytes uint64) func(uint64) uint64 { return func(uint64) uint64 { return bytes } }

func (c *sizedCluster) isSilent(id string) bool { return strings.Contains(c.silent, id) }

func (c *sizedCluster) report() {
	table := c.cluster.table
	for _, m := range table.GetMembers() {
		if c.isSilent(m.GetNodeId()) {
			continue
		}
		report := &messages.NodeReport{Member: m, Epoch: table.GetEpoch()}
		for _, a := range c.cluster.groups {
			up := slices.DeleteFunc(slices.Clone(a.GetReplicas()), func(r *messages.ReplicaAddress) bool {
				return c.isSilent(r.GetNodeId())
			})
			first := up[0]
			group := ring.Group(table, a.GetPartition())
			if first.GetNodeId() != m.GetNodeId() {
				continue
			}
			r := &messages.ReplicaReport{
				Partition: a.GetPartition(), Others: uint32(len(group) - 1), ReplicaId: first.GetReplicaId(), Master: first.GetReplicaId(),
			}
			for _, replica := range a.GetReplicas() {
				r.Voters = append(r.Voters, replica.GetReplicaId())
			}
			for _, replica := range up {
				r.Current = append(r.Current, replica.GetReplicaId())
			}
			if c.lagging {
				r.Current = r.GetVoters()[:2]
			}
			for _, part := range group {
				r.Bytes += c.partitionBytes(part.GetPartition())
			}
			report.Replicas = append(report.Replicas, r)
		}
		c.cluster.addReport(report)
	}
}

// seconds advances the time, carries out the splits that start, and returns their number.
func (c *sizedCluster) seconds(n int) (splits int) {
	mv := &mover{env: c.env, cluster: c.cluster, planner: c.planner}
	for range n {
		c.now += int64(time.Second)
		c.cluster.onTick()
		c.report()
		c.update()
		if mv.startSplits() == nil {
			continue
		}
		starts, _ := c.dueSplits()
		for _, p := range starts {
			c.cluster.table.Assignments[p].Shared = false
		}
		c.cluster.setTable(c.cluster.table)
		c.update() // with the reports from before the split
		splits++
	}
	return splits
}

func TestSplitsBySize(t *testing.T) {
	onlyOne := func(bytes uint64) func(uint64) uint64 {
		return func(p uint64) uint64 {
			if p == 7 {
				return bytes
			}
			return 0
		}
	}
	tests := []struct {
		name           string
		partitions     uint32
		bytes          func(uint64) uint64
		groups, splits int
		advice         string
	}{
		{"small", 256, each(11 * mebibyte), 3, 0, ""},
		{"just above the limit", 256, each(12 * mebibyte), 6, 1, ""},
		{"ten GiB at once", 256, each(40 * mebibyte), 12, 1, ""},
		{"too much for three nodes", 256, each(1024 * mebibyte), 96, 1, "a split would exceed 96 groups for 3 nodes"},
		{"one large partition", 256, onlyOne(2048 * mebibyte), 12, 2, "has 2048 MiB, more than --split-size (1024 MiB): it does not split"},
		{"down to single partitions", 8, each(2048 * mebibyte), 8, 1, ""},
		{"single partitions", 3, each(2048 * mebibyte), 3, 0, ""},
	}
	for _, test := range tests {
		c := newSizedCluster(test.partitions, test.bytes)
		splits := c.seconds(150)
		if groups := len(c.cluster.groups) - 1; groups != test.groups || splits != test.splits {
			t.Errorf("%s: %d groups after %d splits, want %d after %d", test.name, groups, splits, test.groups, test.splits)
		}
		if advice := strings.Join(c.advice(), "\n"); !strings.Contains(advice, test.advice) || (test.advice == "" && advice != "") {
			t.Errorf("%s: the advice is %q, want %q", test.name, advice, test.advice)
		}
		if waits := c.movesBlocked(); waits != "" {
			t.Errorf("%s: moves wait: %s", test.name, waits)
		}
	}
}

func TestBriefExcessSplitsNothing(t *testing.T) {
	c := newSizedCluster(256, nil)
	for range 4 {
		c.partitionBytes = each(13 * mebibyte)
		splits := c.seconds(25)
		if waits := c.movesBlocked(); !strings.Contains(waits, "split first: the group of partitions 171-256 has 1118 MiB") {
			t.Errorf("moves wait for %q, want the split", waits)
		}
		c.partitionBytes = each(11 * mebibyte)
		splits += c.seconds(1)
		if splits > 0 || c.movesBlocked() != "" {
			t.Fatalf("%d splits, and moves wait for %q", splits, c.movesBlocked())
		}
	}
}

func TestSplitsBySizeWait(t *testing.T) {
	tests := []struct {
		name   string
		set    func(c *sizedCluster, on bool)
		advice string
	}{
		{"upgrade", func(c *sizedCluster, on bool) {
			c.cluster.table.Level = map[bool]uint32{true: ring.Level2, false: ring.Level3}[on]
		}, "after the upgrade is finalized"},
		{"restore", func(c *sizedCluster, on bool) { c.cluster.table.Restoring = map[bool]int64{true: 1}[on] }, ""},
		{"lagging replica", func(c *sizedCluster, on bool) { c.lagging = on }, "once all replicas on running nodes are complete"},
	}
	for _, test := range tests {
		c := newSizedCluster(256, each(20*mebibyte))
		test.set(c, true)
		if splits := c.seconds(70); splits > 0 || c.awaitedSplit() != "" {
			t.Errorf("%s: %d splits, and moves wait for %q", test.name, splits, c.awaitedSplit())
		}
		if advice := strings.Join(c.advice(), "\n"); !strings.Contains(advice, test.advice) {
			t.Errorf("%s: the advice is %q, want %q", test.name, advice, test.advice)
		}
		test.set(c, false)
		if c.seconds(70) != 1 {
			t.Errorf("%s: the groups did not split once afterwards", test.name)
		}
	}
}
