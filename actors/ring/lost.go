package ring

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/messages"
)

// IsFormer reports whether a node was removed from the cluster. After a recovery it also
// remains a member, as long as the table lists replicas on it.
func IsFormer(table *messages.Table, nodeID string) bool {
	return slices.ContainsFunc(table.GetFormer(), func(f *messages.FormerMember) bool { return f.GetNodeId() == nodeID })
}

// Lost returns the partitions whose data is gone for good, sorted: a recovery has removed the
// nodes of all their replicas.
func Lost(table *messages.Table) []uint64 {
	if len(table.GetFormer()) == 0 {
		return nil
	}
	remains := func(r *messages.ReplicaAddress) bool { return !IsFormer(table, r.GetNodeId()) }
	var lost []uint64
	for _, group := range Groups(table) {
		if len(group.GetReplicas()) > 0 && !slices.ContainsFunc(group.GetReplicas(), remains) {
			for _, a := range Group(table, group.GetPartition()) {
				lost = append(lost, a.GetPartition())
			}
		}
	}
	return lost
}

// Ranges names sorted partitions: "partition 3" or "partitions 3-7, 12".
func Ranges(partitions []uint64) string {
	if len(partitions) == 1 {
		return fmt.Sprint("partition ", partitions[0])
	}
	var ranges []string
	for i := 0; i < len(partitions); i++ {
		text := fmt.Sprint(partitions[i])
		first := i
		for i+1 < len(partitions) && partitions[i+1] == partitions[i]+1 {
			i++
		}
		if i > first {
			text += fmt.Sprint("-", partitions[i])
		}
		ranges = append(ranges, text)
	}
	return "partitions " + strings.Join(ranges, ", ")
}
