package ringowner

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// sizes decides when groups split because they are too large, by their masters' reports.
//
// Placement treats all groups as equal, so all of them split into the same number of pieces. Keys
// are hashed, so they usually reach the limit together anyway.
type sizes struct {
	*env
	cluster *clusterState
	// largest is the largest group with several partitions, and bytes its size. bytes is 0 if it is
	// within the limit, or if the size of any group is unknown.
	largest, bytes uint64
	// starts are the partitions that would start new groups, and since is when a split became
	// necessary. Without starts, obstacle is why a group that is too large stays.
	starts   []uint64
	since    int64
	obstacle string
}

const (
	// groupsPerNode limits splits by size, because each group adds to the cost of a round.
	groupsPerNode = 32
	// skewMax stops splits once the mean group has only that fraction of the limit. The data is then
	// in a few partitions, and more groups would be mostly empty.
	skewMax = 4
)

// update reads the newest reports. nodes is the number of members that may have replicas.
func (s *sizes) update(nodes int) {
	before := *s
	*s = sizes{env: s.env, cluster: s.cluster, since: s.now}
	partitions, total := s.measure()
	if s.bytes == 0 {
		return
	}
	limit, groups := uint64(s.cfg.Limits.SplitBytes), uint64(len(partitions))
	pieces := 1 + int(min((s.bytes-1)/limit, skewMax*total/groups/limit, ring.GroupSizeMax))
	switch {
	case !feature.SplitsBySize.InUse(s.cluster.table):
		// Ring owners of earlier releases ignore sizes, and a rollback could not undo the split.
		s.obstacle = "it splits after the upgrade is finalized"
		return
	case pieces == 1:
		s.obstacle = "it does not split, because a few partitions have most of the data; spread it over more actors"
		return
	}
	for ; pieces > 1; pieces-- {
		if starts := cuts(partitions, pieces); len(partitions)+len(starts) <= groupsPerNode*nodes {
			s.starts = starts
			if len(before.starts) > 0 {
				s.since = before.since
			}
			return
		}
	}
	s.obstacle = fmt.Sprintf("a split would exceed %d groups for %s; add nodes, or raise --split-size",
		groupsPerNode*nodes, english.Count(nodes, "node"))
}

// cuts divides each group into pieces, as ring.Splits does, and returns the partitions that start new groups.
// counts lists the number of partitions of each group after the system partition.
func cuts(counts []int, pieces int) (starts []uint64) {
	partitions := 0
	for _, count := range counts {
		partitions += count
	}
	first := 1
	for _, count := range counts {
		n := min(pieces, count)
		if 2*pieces*len(counts) > partitions {
			n = count // groups of one and of two partitions would differ too much
		}
		for i := 1; i < n; i++ {
			starts = append(starts, uint64(first+i*count/n))
		}
		first += count
	}
	return starts
}

// measure finds the largest group. It returns each group's number of partitions, and the bytes of all groups.
func (s *sizes) measure() (partitions []int, total uint64) {
	table := s.cluster.table
	if !ring.SharesLogs(table) || table.GetRestoring() != 0 {
		return nil, 0
	}
	masters := s.cluster.masters()
	for _, a := range s.cluster.groups[1:] {
		m := masters[protocol.GroupOf(a)]
		count := len(ring.Group(table, a.GetPartition()))
		if m.ReplicaReport == nil || a.GetSplitting() || int(m.GetOthers())+1 != count {
			s.bytes = 0 // a report from before a split counts the partitions of other groups too
			return nil, 0
		}
		// A group of one partition can't be split.
		if count > 1 && m.GetBytes() > max(s.bytes, uint64(s.cfg.Limits.SplitBytes)) {
			s.largest = a.GetPartition()
			s.bytes = m.GetBytes()
		}
		partitions = append(partitions, count)
		total += m.GetBytes()
	}
	return partitions, total
}

// lasted reports whether a split has been necessary for some multiple of Limits.SplitAfter.
func (s *sizes) lasted(times int64) bool {
	return len(s.starts) > 0 && s.now-s.since >= times*int64(s.cfg.Limits.SplitAfter)
}

// delaysMoves reports whether balancing moves wait for a split. They don't wait long for a split that an
// incomplete replica prevents: a move may be the remedy, as for a full disk.
func (s *sizes) delaysMoves() bool {
	if !s.lasted(2) {
		return len(s.starts) > 0
	}
	return s.cluster.splitObstacle() == ""
}

// excess describes the group that is too large.
func (s *sizes) excess() string {
	return fmt.Sprintf("%s has %d MiB, more than --split-size (%d MiB)",
		ring.Describe(s.cluster.table, s.largest), (s.bytes-1)>>20+1, s.cfg.Limits.SplitBytes>>20)
}
