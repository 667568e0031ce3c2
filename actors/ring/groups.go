package ring

import (
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A group is a run of consecutive partitions that share a log and its replicas. Its number is the
// number of its first partition. The system partition is always alone.

// GroupSizeMax limits the partitions of a group. Its applied row has a counter for each
// stream of sends from one of them, and must fit into one message.
const GroupSizeMax = 256

// GroupOf returns the group of a partition.
func GroupOf(table *messages.Table, partition uint64) uint64 {
	for partition > 0 && AssignmentOf(table, partition).GetShared() {
		partition--
	}
	return partition
}

// Group returns the assignments from a partition to the end of its group.
func Group(table *messages.Table, first uint64) []*messages.Assignment {
	all := table.GetAssignments()
	if first >= uint64(len(all)) {
		return nil
	}
	end := first + 1
	for end < uint64(len(all)) && all[end].GetShared() {
		end++
	}
	return all[first:end]
}

// Groups returns the first assignment of each group, starting with the system partition.
func Groups(table *messages.Table) []*messages.Assignment {
	var firsts []*messages.Assignment
	for _, a := range table.GetAssignments() {
		if !a.GetShared() {
			firsts = append(firsts, a)
		}
	}
	return firsts
}

// SharesLogs reports whether any group has several partitions.
func SharesLogs(table *messages.Table) bool {
	return slices.ContainsFunc(table.GetAssignments(), (*messages.Assignment).GetShared)
}

// Spread returns a copy of a group's assignment for each of its partitions.
func Spread(table *messages.Table, a *messages.Assignment) []*messages.Assignment {
	all := make([]*messages.Assignment, len(Group(table, a.GetPartition())))
	for i := range all {
		all[i] = proto.CloneOf(a)
		all[i].Partition = a.GetPartition() + uint64(i)
		all[i].Shared = i > 0
	}
	return all
}

// Describe names the partitions of a group: "partition 3" or "the group of partitions 3-7".
func Describe(table *messages.Table, group uint64) string {
	if n := uint64(len(Group(table, group))); n > 1 {
		return fmt.Sprintf("the group of partitions %d-%d", group, group+n-1)
	}
	return fmt.Sprintf("partition %d", group)
}

// NewSharedTable is NewTable with the fewest groups that balance the members.
func NewSharedTable(clusterID string, members []*messages.Member, partitions, replication uint32) *messages.Table {
	table := NewTable(clusterID, members, 0, replication)
	table.PartitionCount, table.NextReplicaId, table.Assignments = partitions, 1, nil
	for p := range uint64(partitions) + 1 {
		table.Assignments = append(table.Assignments, &messages.Assignment{Partition: p, Shared: p > 1})
	}
	for _, p := range Splits(table, members) {
		table.Assignments[p].Shared = false
	}
	plan := PlanOf(table, members)
	table.Assignments, table.NextReplicaId = plan.Assignments, plan.NextReplicaID
	return table
}

// Splits returns the partitions that must start new groups, so that each member can master its
// share and use its loops. In a small cluster, all groups split into the same number of pieces and
// stay about equal in size.
func Splits(table *messages.Table, members []*messages.Member) []uint64 {
	if !SharesLogs(table) {
		return nil
	}
	groups := Groups(table)[1:]
	partitions := int(table.GetPartitionCount())
	least := divideUp(partitions, GroupSizeMax)
	forLoops := groupsForLoops(table, members)
	differs := func(m *messages.Member) bool { return weightOf(m) != weightOf(members[0]) }
	if len(members) >= protocol.ManyMembers && !slices.ContainsFunc(members, differs) {
		return splitsForMany(table, len(members), max(least, forLoops))
	}
	pieces := 1
	for n := len(groups); n < partitions && (n < least || n+len(groups) <= forLoops || !balances(n, members)); n += len(groups) {
		pieces++
	}
	var starts []uint64
	for _, g := range groups {
		size := len(Group(table, g.GetPartition()))
		n := min(pieces, size)
		if 2*pieces*len(groups) > partitions {
			n = size // groups of one and of two partitions would differ too much
		}
		starts = appendStarts(starts, g.GetPartition(), size, n)
	}
	return starts
}

// splitsForMany is Splits for many members of one weight. It divides the groups with the largest pieces further, until there are
// enough for all members, and no member has to master over a third more than its share. Each group costs its nodes heartbeats
// and smaller batches, and in a large cluster no two of a node's groups share their frames. So fewer groups are worth a coarser balance.
func splitsForMany(table *messages.Table, members, least int) []uint64 {
	groups := Groups(table)[1:]
	partitions := int(table.GetPartitionCount())
	sizes := make([]int, len(groups))
	pieces := slices.Repeat([]int{1}, len(groups))
	for i, g := range groups {
		sizes[i] = len(Group(table, g.GetPartition()))
	}
	for n := len(groups); n < partitions; n++ {
		widest := 0
		for i := range groups {
			if sizes[i]*pieces[widest] > sizes[widest]*pieces[i] {
				widest = i
			}
		}
		most := divideUp(n, members) * divideUp(sizes[widest], pieces[widest])
		if n >= max(members, least) && 3*most*members <= 4*partitions {
			break
		}
		pieces[widest]++
	}
	var starts []uint64
	for i, g := range groups {
		starts = appendStarts(starts, g.GetPartition(), sizes[i], pieces[i])
	}
	return starts
}

// appendStarts divides a group into pieces of about equal size. It appends the first partition of each piece but the first.
func appendStarts(starts []uint64, group uint64, size, pieces int) []uint64 {
	for piece := 1; piece < pieces; piece++ {
		starts = append(starts, group+uint64(piece*size/pieces))
	}
	return starts
}

func divideUp(a, b int) int { return (a + b - 1) / b }

// groupsForLoops is the number of groups that gives each loop of the members about one replica.
func groupsForLoops(table *messages.Table, members []*messages.Member) int {
	loops := 0
	for _, m := range members {
		loops += int(m.GetLoops())
	}
	return loops / max(min(int(table.GetReplicationFactor()), len(members)), 1)
}

// balances reports whether this number of groups gives each member its share, to within a quarter
// of the mean. A tighter bound would need more groups, and so smaller batches. The 1e-9 absorbs
// rounding errors.
func balances(groups int, members []*messages.Member) bool {
	total := 0.0
	for _, m := range members {
		total += float64(weightOf(m))
	}
	return !slices.ContainsFunc(members, func(m *messages.Member) bool {
		share := float64(groups) * float64(weightOf(m)) / total
		return max(math.Ceil(share)-share, share-math.Floor(share)) > float64(groups)/float64(len(members))/4+1e-9
	})
}
