package protocol

import (
	"cmp"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// ErasuresPath takes an ErasureRequest by POST, and returns the ErasureStatus by GET. The parameter partition
// limits the status to one partition.
const ErasuresPath = "/v1/erasures"

// EraseMethod is the method of a call that deletes its actor and erases it too.
const EraseMethod = "erase"

// ErasedReason replaces the message of a rejection. Its code stays, because programs need it.
const ErasedReason = "the reason was erased with an actor"

// ErasureRequest names the actor to erase. It is the body, so that logs of URLs do not get the key.
type ErasureRequest struct {
	Kind string `json:"kind"`
	Key  string `json:"key"`
}

// ErasureReceipt is the response to an ErasureRequest whose erasure is committed.
type ErasureReceipt struct {
	Partition uint64 `json:"partition"`
	// Existed is false if the actor had no state: it never had one, it was deleted earlier, or the key is wrong.
	Existed bool `json:"existed"`
	// AllPartitions is set for a run that may have had a map. The erasure's sends then start one in every partition.
	AllPartitions bool `json:"all_partitions,omitempty"`
	// RejectionsStay is set if the cluster may have transactions, but its level can't erase the rejections in them.
	RejectionsStay bool `json:"rejections_stay,omitempty"`
	// Origins are the parent or source of a run, and Related its first children and forks, as KIND/ID. They may have
	// its data, and are not erased. MoreRelated is set if the run may have had further children or forks.
	Origins     []string `json:"origins,omitempty"`
	Related     []string `json:"related,omitempty"`
	MoreRelated bool     `json:"more_related,omitempty"`
}

// ErasureStatus reports which of the erasures that were committed before the request are not complete,
// according to the answers of partitions and the reports of nodes.
type ErasureStatus struct {
	// Complete is set if all partitions answered, and none is pending.
	Complete bool `json:"complete"`
	// Newest is the time of the newest erasure; absent: there has been none.
	Newest  time.Time          `json:"newest,omitzero"`
	Pending []ErasurePartition `json:"pending"`
	// Unanswered are the partitions that did not answer, and Problem is the error of the first.
	Unanswered []uint64 `json:"unanswered,omitempty"`
	Problem    string   `json:"problem,omitempty"`
}

// ErasurePartition is a partition with erasures that are not complete.
type ErasurePartition struct {
	Partition uint64    `json:"partition"`
	Newest    time.Time `json:"newest"`
	// SendsSince is the time of the oldest erasure whose actor has undelivered sends; absent: no actor has any.
	SendsSince time.Time `json:"sends_since,omitzero"`
	// TopicSends is set if those include sends of topics, which may have the data of an actor in another partition.
	TopicSends bool `json:"topic_sends,omitempty"`
	// Nodes are the members that have not reported the purge of the newest erasure.
	Nodes []ErasureNode `json:"nodes"`
}

// ErasureNode is a member that may have erased data of a partition in its files.
type ErasureNode struct {
	Name string `json:"name"`
	// Down is set if the node that answers has no link to this member.
	Down bool `json:"down,omitempty"`
	// Purged is the time of the newest erasure that the member has purged; absent: none is known.
	Purged time.Time `json:"purged,omitzero"`
}

// ErasureMember is a member with its newest report, which may be nil.
type ErasureMember struct {
	Name   string
	Down   bool
	Purges *messages.Purges
}

// Add adds the answer of a partition.
func (s *ErasureStatus) Add(partition uint64, e *messages.Erasures, members []ErasureMember) {
	p := ErasurePartition{Partition: partition, Newest: TimeOf(e.GetNewest()), Nodes: []ErasureNode{}}
	if p.Newest.After(s.Newest) {
		s.Newest = p.Newest
	}
	for _, send := range e.GetSends() {
		p.TopicSends = p.TopicSends || send.GetOfTopics()
		if since := TimeOf(send.GetSince()); p.SendsSince.IsZero() || since.Before(p.SendsSince) {
			p.SendsSince = since
		}
	}
	for _, m := range members {
		all := m.Purges.GetPartitions()
		purged := int64(0)
		if i, found := slices.BinarySearchFunc(all, partition, func(p *messages.PartitionPurge, n uint64) int {
			return cmp.Compare(p.GetPartition(), n)
		}); found {
			purged = all[i].GetPurged()
		}
		if purged < e.GetNewest() {
			p.Nodes = append(p.Nodes, ErasureNode{Name: m.Name, Down: m.Down, Purged: TimeOf(purged)})
		}
	}
	if len(p.Nodes) > 0 || !p.SendsSince.IsZero() {
		s.Pending = append(s.Pending, p)
	}
}

// TimeOf converts a time of a message; 0 means none.
func TimeOf(nanoseconds int64) time.Time {
	if nanoseconds == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanoseconds).UTC()
}

// ErasureWait follows the erasures of a first status, so that later erasures cannot prolong the wait forever. The
// zero value is ready.
type ErasureWait struct {
	// goals maps a partition to the erasure that each node must purge. The time is zero while sends remain,
	// whose delivery needs another purge. Nil: no status has had all answers.
	goals map[uint64]time.Time
}

// Left returns the part of a newer status that the wait is for.
func (w *ErasureWait) Left(s ErasureStatus) ErasureStatus {
	if w.goals == nil {
		if len(s.Unanswered) > 0 {
			return s
		}
		w.goals = map[uint64]time.Time{}
		for _, p := range s.Pending {
			w.goals[p.Partition] = time.Time{}
		}
	}
	pending := []ErasurePartition{}
	for _, p := range s.Pending {
		goal, awaited := w.goals[p.Partition]
		if awaited && goal.IsZero() && p.SendsSince.IsZero() {
			goal, w.goals[p.Partition] = p.Newest, p.Newest
		}
		if !goal.IsZero() {
			p.SendsSince = time.Time{}
			p.Nodes = slices.DeleteFunc(slices.Clone(p.Nodes), func(n ErasureNode) bool { return !n.Purged.Before(goal) })
		}
		if awaited && (len(p.Nodes) > 0 || !p.SendsSince.IsZero()) {
			pending = append(pending, p)
		}
	}
	s.Pending, s.Complete = pending, len(pending)+len(s.Unanswered) == 0
	return s
}
