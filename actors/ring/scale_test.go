package ring

import (
	"flag"
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

var scaleNodes = flag.String("scale.nodes", "10,100", "TestScale: the numbers of nodes to plan for, with 100 partitions each")

// TestScale plans rings of growing size, compares each plan with the fewest possible
// moves and the load limit, and prints its cost.
func TestScale(t *testing.T) {
	if testing.Short() {
		t.Skip("plans for up to 1,000 nodes and 100,000 partitions")
	}
	for size := range strings.SplitSeq(*scaleNodes, ",") {
		n, err := strconv.Atoi(size)
		if err != nil || n < 4 {
			t.Fatalf("-scale.nodes: %q is not a number of nodes", size)
		}
		t.Run(size, func(t *testing.T) { planAtScale(t, n) })
	}
}

func planAtScale(t *testing.T, n int) {
	zone := func(i int) string { return fmt.Sprintf("zone-%d", i%5) }
	all := members(n+1, zone, nil)
	for i, m := range all {
		dress(m, i)
	}
	partitions := uint32(100 * n)
	t.Logf("%d nodes in 5 zones, %d partitions with 3 replicas", n, partitions)

	var table *messages.Table
	took := timed(func() { table = NewTable("01j00000000000000000000000", all[:n], partitions, 3) })
	t.Logf("  fresh table: %s; %s", took.Round(time.Millisecond), loadsOf(t, all[:n], table.Assignments))
	// The fewest moves: the share of a new node, or the replicas of a lost one.
	share := int(partitions+1) * 3
	lost := len(PartitionsOn(table, all[0].NodeId))
	planChange(t, "a node joins", table, all, share/(n+1))
	planChange(t, "a node dies", table, all[1:n], lost)
	planChange(t, "a tenth of the nodes die", table, all[n/10:n], -1)
	measureTable(t, table)
	measureReports(t, table)
}

func timed(f func()) time.Duration {
	began := time.Now()
	f()
	return time.Since(began)
}

// dress fills in all fields that a real member reports.
func dress(m *messages.Member, i int) {
	m.NodeId = fmt.Sprintf("01j%023d", i)
	m.Name = fmt.Sprintf("node-%04d", i)
	host := fmt.Sprintf("10.%d.%d.%d", i>>16, i>>8&255, i&255)
	m.ApiAddress, m.PeerAddress, m.GossipAddress = host+":7420", host+":7421", host+":7422"
	m.Version = "v0.4.0"
	m.Boot = 3
	m.Weight = 1
	m.Level = 1
	m.StoreId = fmt.Sprintf("01k%023d", i)
}

// planChange plans for other members and verifies the plan. least is the fewest replicas
// that have to be created, or -1 if unknown.
func planChange(t *testing.T, what string, table *messages.Table, members []*messages.Member, least int) {
	t.Helper()
	var plan PlanResult
	took := timed(func() { plan = PlanOf(table, members) })
	if least < 0 {
		least = lostReplicas(table, members)
	}
	t.Logf("  %s: %s, %d new replicas of at least %d; %s", what, took.Round(time.Millisecond), plan.Added, least,
		loadsOf(t, members, plan.Assignments))
	if most := int(math.Ceil(1.1*float64(least))) + 1; plan.Added > most {
		t.Errorf("%s: %d new replicas, want at most %d", what, plan.Added, most)
	}
}

// lostReplicas counts the replicas on nodes that are not members.
func lostReplicas(table *messages.Table, members []*messages.Member) int {
	here := map[string]bool{}
	for _, m := range members {
		here[m.NodeId] = true
	}
	lost := 0
	for _, a := range table.Assignments {
		for _, r := range a.Replicas {
			if !here[r.NodeId] {
				lost++
			}
		}
	}
	return lost
}

// loadsOf verifies that the highest load is at most 1.1 times the mean, and that masters
// are balanced within one. It returns a summary.
func loadsOf(t *testing.T, members []*messages.Member, assignments []*messages.Assignment) string {
	t.Helper()
	replicas, masters := loads(PlanInput{Members: members}, assignments)
	most, total := 0, 0
	for _, count := range replicas {
		most = max(most, count)
		total += count
	}
	mean := float64(total) / float64(len(members))
	if float64(most) > 1.1*mean+1 {
		t.Errorf("the most loaded node holds %d replicas, the mean is %.1f", most, mean)
	}
	if got := spread(masters); got > 1 {
		t.Errorf("the numbers of masters differ by %d", got)
	}
	return fmt.Sprintf("largest load %.3f of the mean", float64(most)/mean)
}

// measureTable logs the size of the table and of one change.
func measureTable(t *testing.T, table *messages.Table) {
	t.Helper()
	var data []byte
	encode := timed(func() { data = encoded(t, table) })
	decode := timed(func() {
		if err := proto.Unmarshal(data, &messages.Table{}); err != nil {
			t.Error(err)
		}
	})
	changed := proto.CloneOf(table)
	a := changed.Assignments[len(changed.Assignments)/2]
	a.Target = append(a.Target, a.Replicas[0], a.Replicas[1], &messages.ReplicaAddress{ReplicaId: 1 << 20, NodeId: a.Replicas[2].NodeId})
	a.Reason, a.Since = "node-0001 joined", 1_790_000_000_000_000_000
	changed.Epoch++
	t.Logf("  table: %d bytes, %.1f per replica; encoded in %s, decoded in %s", len(data),
		float64(len(data))/float64(3*len(table.Assignments)), encode.Round(time.Millisecond), decode.Round(time.Millisecond))
	t.Logf("  one move changes %d bytes; %d bytes lie between the first and last difference",
		len(encoded(t, a)), differing(data, encoded(t, changed)))
}

// differing returns how many bytes of b lie between the longest common prefix and suffix
// with a: this is what an actor's log carries for a change.
func differing(a, b []byte) int {
	head, tail := 0, 0
	for head < min(len(a), len(b)) && a[head] == b[head] {
		head++
	}
	for tail < min(len(a), len(b))-head && a[len(a)-1-tail] == b[len(b)-1-tail] {
		tail++
	}
	return len(b) - head - tail
}

func encoded(t *testing.T, m proto.Message) []byte {
	t.Helper()
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// measureReports logs the size of the reports that the ring owner receives.
func measureReports(t *testing.T, table *messages.Table) {
	t.Helper()
	total, largest := 0, 0
	byNode := map[string]*messages.NodeReport{}
	for _, m := range table.Members {
		byNode[m.NodeId] = &messages.NodeReport{Member: m, Epoch: table.Epoch}
	}
	for _, a := range table.Assignments {
		for i, r := range a.Replicas {
			report := byNode[r.NodeId]
			report.Replicas = append(report.Replicas, usualReport(a, i))
		}
	}
	for _, m := range table.Members {
		size := proto.Size(byNode[m.NodeId])
		total += size
		largest = max(largest, size)
	}
	t.Logf("  reports per second: %d bytes from the largest node, %d in total", largest, total)
}

// usualReport is the report of a healthy replica at the given place in a partition's
// list.
func usualReport(a *messages.Assignment, place int) *messages.ReplicaReport {
	report := &messages.ReplicaReport{
		Partition: a.Partition, ReplicaId: a.Replicas[place].ReplicaId, Term: 12, Role: "slave",
		Commit: 5_000_000, Applied: 5_000_000, Master: a.Replicas[0].ReplicaId, Bytes: 2_000_000_000,
	}
	if place == 0 {
		ids := []uint64{a.Replicas[0].ReplicaId, a.Replicas[1].ReplicaId, a.Replicas[2].ReplicaId}
		report.Role, report.CaughtUp, report.Voters = "master", ids, ids
		report.LiveActors = 10_000
		report.Turns = 5_000_000
		report.Reads = 5_000_000
		report.TableEpoch = 100_000
	}
	return report
}
