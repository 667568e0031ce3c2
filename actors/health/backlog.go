package health

import (
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// backlogOf adds up the backlogs that the masters report, counting each group once; nil if none
// reports anything.
func backlogOf(table *messages.Table, masters map[uint64]Master) *messages.Backlog {
	var sum *messages.Backlog
	for _, a := range table.GetAssignments() {
		report := masters[a.GetPartition()].Report
		b := report.GetBacklog()
		if b == nil || report.GetPartition() != a.GetPartition() {
			continue
		}
		if sum == nil {
			sum = &messages.Backlog{}
		}
		sum.FailingTimers += b.GetFailingTimers()
		sum.FailingSends += b.GetFailingSends()
		sum.FailingTasks += b.GetFailingTasks()
		sum.OverdueTimers += b.GetOverdueTimers()
		sum.StalledSends += b.GetStalledSends()
		sum.LockedActors += b.GetLockedActors()
		sum.FailingKinds = union(sum.GetFailingKinds(), b.GetFailingKinds())
		sum.OverdueKinds = union(sum.GetOverdueKinds(), b.GetOverdueKinds())
		sum.StalledKinds = union(sum.GetStalledKinds(), b.GetStalledKinds())
		sum.RefusedKinds = union(sum.GetRefusedKinds(), b.GetRefusedKinds())
		sum.TimeAhead = max(sum.GetTimeAhead(), b.GetTimeAhead())
		sum.TopicLag = max(sum.GetTopicLag(), b.GetTopicLag())
		sum.ReconcilingGroups += b.GetReconcilingGroups()
		sum.FullTopics += b.GetFullTopics()
		names := union(sum.GetFullTopicNames(), b.GetFullTopicNames())
		sum.FullTopicNames = names[:min(len(names), protocol.FullTopicsNamed)]
		for _, n := range b.GetNewer() {
			addNewer(sum, n)
		}
	}
	return sum
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

func addNewer(sum *messages.Backlog, n *messages.NewerActors) {
	i, found := slices.BinarySearchFunc(sum.GetNewer(), n.GetKind(), func(o *messages.NewerActors, kind string) int {
		return cmp.Compare(o.GetKind(), kind)
	})
	if !found {
		sum.Newer = slices.Insert(sum.GetNewer(), i, &messages.NewerActors{Kind: n.GetKind(), Running: n.GetRunning()})
	}
	o := sum.GetNewer()[i]
	o.Count = o.GetCount() + n.GetCount()
	o.Written = max(o.GetWritten(), n.GetWritten())
	o.Running = min(o.GetRunning(), n.GetRunning())
}

// Blocked returns why a master does not serve calls; empty if the master serves calls. Older programs
// report only one reason, in another field.
func Blocked(master *messages.ReplicaReport) string {
	return cmp.Or(master.GetBlocked(), master.GetOutdated())
}
