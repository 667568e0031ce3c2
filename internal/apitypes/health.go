package apitypes

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Verdict is the health of a cluster in short, the same for every reader; package operator
// computes it.
type Verdict struct {
	// Word is one of the constants below.
	Word string `json:"verdict"`
	// CanLose is how many nodes, whichever they are, may fail now without a partition
	// losing its majority; -1: a partition has no majority already. FailureTolerance is the same in words.
	CanLose          int    `json:"can_lose"`
	FailureTolerance string `json:"failure_tolerance"`
	// Reasons are what is wrong, Fixes what an operator can do about it.
	Reasons []string `json:"reasons"`
	Fixes   []string `json:"fixes"`
}

// Words of a Verdict.
const (
	// Healthy: every partition serves all its actors, and has all its replicas.
	Healthy = "HEALTHY"
	// Degraded: the cluster serves, but lacks nodes, links or replicas, or an alert lowers the verdict.
	Degraded = "DEGRADED"
	// Unavailable: no partition has a master that serves.
	Unavailable = "UNAVAILABLE"
	// Forming: the cluster has no table yet.
	Forming = "FORMING"
)

// HealthStatus is the health of all partitions, including partition 0. The ring owner
// derives it from the masters' reports, so it is the same on every node.
type HealthStatus struct {
	// Epoch is the version of the ring's table that it describes.
	Epoch uint64 `json:"epoch"`
	// CanLose is how many nodes, whichever they are, can be lost with their disks before a
	// partition loses data or its majority; -1: a partition has no majority.
	CanLose int `json:"can_lose"`
	// Partitions lists the partitions without a serving master or with too few replicas.
	Partitions []PartitionHealth `json:"partitions"`
	Members    []MemberHealth    `json:"members"`
	// Removable are the IDs of removed nodes whose data can be deleted.
	Removable []string `json:"removable"`
	// Backlog is nil if no work or actor needs an operator.
	Backlog *Backlog `json:"backlog,omitempty"`
	// Zones are the zones of the members, if there are several.
	Zones []ZoneHealth `json:"zones,omitempty"`
}

// ZoneHealth describes a zone.
type ZoneHealth struct {
	// Name is empty for the nodes without a zone.
	Name string `json:"name"`
	// CanFail means that every partition keeps a majority if all nodes of this zone fail now.
	CanFail bool `json:"can_fail"`
	// MasterRank is its position in --master-zones, from 1; 0: the list lacks it.
	MasterRank int `json:"master_rank,omitempty"`
}

// PartitionHealth is a partition without a serving master or with too few replicas.
type PartitionHealth struct {
	ID     uint64 `json:"id"`
	Master string `json:"master"`
	// Current is how many of the Wanted replicas vote, answer the master and have caught up.
	Current int `json:"current"`
	Wanted  int `json:"wanted"`
	// Lacking are the nodes of the other replicas.
	Lacking []string `json:"lacking,omitempty"`
	CanLose int      `json:"can_lose"`
	// Blocked is why its master does not serve calls; empty: it does.
	Blocked string `json:"blocked,omitempty"`
}

// MemberHealth is the health of a member.
type MemberHealth struct {
	Name   string `json:"name"`
	NodeID string `json:"node_id"`
	// Silent means that it does not report to the ring owner.
	Silent bool `json:"silent,omitempty"`
	// Missing is how many of its replicas are missing or behind, Coming how many it will get
	// because partitions have too few.
	Missing int `json:"missing,omitempty"`
	Coming  int `json:"coming,omitempty"`
	// Unreachable are the members that it has no working link to.
	Unreachable []string `json:"unreachable,omitempty"`
	// Replaced means that its disk is lost, and a new node has its name.
	Replaced bool `json:"replaced,omitempty"`
	// RebuildInMillis is the time until its replicas are rebuilt, if its zone is or was out; otherwise 0.
	RebuildInMillis int64 `json:"rebuild_in_ms,omitempty"`
	// Damage is nil if it knows of no damage on its disk.
	Damage *Damage `json:"damage,omitempty"`
}

// HealthOf converts the health report of the ring owner and resolves node names; nil
// without a report.
func HealthOf(v *messages.ClusterHealth, table *messages.Table) *HealthStatus {
	if v == nil {
		return nil
	}
	names := func(ids []string) (out []string) {
		for _, id := range ids {
			out = append(out, ring.NameOf(table, id))
		}
		slices.Sort(out)
		return out
	}
	h := &HealthStatus{
		Epoch: v.GetEpoch(), CanLose: int(v.GetCanLose()), Partitions: []PartitionHealth{},
		Members: []MemberHealth{}, Removable: append([]string{}, v.GetRemovable()...),
	}
	h.Backlog = backlogOf(v.GetBacklog())
	for _, p := range v.GetPartitions() {
		h.Partitions = append(h.Partitions, PartitionHealth{
			ID: p.GetPartition(), Master: ring.NameOf(table, p.GetMaster()), Current: int(p.GetCurrent()), Wanted: int(p.GetWanted()),
			Lacking: names(p.GetLacking()), CanLose: int(p.GetCanLose()), Blocked: p.GetBlocked(),
		})
	}
	for _, m := range v.GetMembers() {
		h.Members = append(h.Members, MemberHealth{
			Name: ring.NameOf(table, m.GetNodeId()), NodeID: m.GetNodeId(), Silent: m.GetSilent(), Missing: int(m.GetMissing()),
			Coming: int(m.GetComing()), Unreachable: names(m.GetUnreachable()), Replaced: m.GetReplaced(), Damage: DamageOf(m.GetDamage()),
			RebuildInMillis: int64(m.GetRebuildInMs()),
		})
	}
	preferred := protocol.MasterZonesOf(table.GetMembers())
	for _, z := range v.GetZones() {
		rank := slices.Index(preferred, z.GetName()) + 1
		h.Zones = append(h.Zones, ZoneHealth{Name: z.GetName(), CanFail: z.GetCanFail(), MasterRank: rank})
	}
	return h
}

// The names of the alerts about writes that the cluster's history may lack.
const (
	// AlertTwoHistories: a member waits for an operator to choose a history.
	AlertTwoHistories = "two_histories"
	// AlertWritesSetAside: a data directory has a retired store with such writes.
	AlertWritesSetAside = "writes_set_aside"
)

// AlertAwaitingRestore is the name of the alert of a node that was started with --await-restore, until a restore begins.
const AlertAwaitingRestore = "awaiting_restore"

// Backlog counts the work and the actors that need an operator.
type Backlog struct {
	// Failing work has failed eight times, or waits for another program. FailingKinds are the
	// kinds of its actors.
	FailingTimers uint64   `json:"failing_timers"`
	FailingSends  uint64   `json:"failing_sends"`
	FailingTasks  uint64   `json:"failing_tasks"`
	FailingKinds  []string `json:"failing_kinds,omitempty"`
	// OverdueTimers and StalledSends have waited for more than 30 s, for any reason.
	OverdueTimers uint64        `json:"overdue_timers"`
	StalledSends  uint64        `json:"stalled_sends"`
	OverdueKinds  []string      `json:"overdue_kinds,omitempty"`
	StalledKinds  []string      `json:"stalled_kinds,omitempty"`
	Newer         []NewerActors `json:"newer_actors,omitempty"`
	// RefusedKinds are the kinds whose calls masters refuse, because only other nodes serve them.
	RefusedKinds []string `json:"refused_kinds,omitempty"`
	// TimeAheadMillis is how far the time that actors see is ahead of the nodes' clocks, in the group
	// with the largest lead; 0: by less than 5 s.
	TimeAheadMillis int64 `json:"time_ahead_ms,omitempty"`
	// LockedActors have waited for a transaction for some seconds.
	LockedActors uint64 `json:"locked_actors,omitempty"`
	// FullTopics counts the topics that refuse publishers, and FullTopicNames has the first few.
	FullTopics     uint64   `json:"full_topics,omitempty"`
	FullTopicNames []string `json:"full_topic_names,omitempty"`
	// TopicLag is the most messages that a topic keeps for its subscribers.
	TopicLag uint64 `json:"topic_lag,omitempty"`
	// ReconcilingGroups still make both ends of their actors' relations agree, after a recovery or a restore.
	ReconcilingGroups uint64 `json:"reconciling_groups,omitempty"`
}

// NewerActors are actors that their masters refuse, because a newer behavior version wrote them.
type NewerActors struct {
	Kind           string `json:"kind"`
	WrittenVersion uint64 `json:"written_version"`
	RunningVersion uint64 `json:"running_version"`
	Count          uint64 `json:"count"`
}

func backlogOf(b *messages.Backlog) *Backlog {
	if b == nil {
		return nil
	}
	view := &Backlog{
		FailingTimers: b.GetFailingTimers(), FailingSends: b.GetFailingSends(),
		FailingTasks: b.GetFailingTasks(), FailingKinds: b.GetFailingKinds(),
		OverdueTimers: b.GetOverdueTimers(), StalledSends: b.GetStalledSends(),
		OverdueKinds: b.GetOverdueKinds(), StalledKinds: b.GetStalledKinds(),
		RefusedKinds: b.GetRefusedKinds(), TimeAheadMillis: b.GetTimeAhead() / 1e6, LockedActors: b.GetLockedActors(),
		FullTopics: b.GetFullTopics(), FullTopicNames: b.GetFullTopicNames(), TopicLag: b.GetTopicLag(),
		ReconcilingGroups: b.GetReconcilingGroups(),
	}
	for _, n := range b.GetNewer() {
		view.Newer = append(view.Newer,
			NewerActors{Kind: n.GetKind(), WrittenVersion: n.GetWritten(), RunningVersion: n.GetRunning(), Count: n.GetCount()})
	}
	return view
}

// BackupStatus sums up a cluster's scheduled backups.
type BackupStatus struct {
	// LastGood is the time of the newest complete backup that is available; zero: there is none.
	LastGood time.Time `json:"last_good,omitzero"`
	// AgeMillis is its age. Without one, it is the time since the location was set.
	AgeMillis int64 `json:"age_ms"`
	// NextRun is zero while a backup is running.
	NextRun time.Time `json:"next_run,omitzero"`
	Running bool      `json:"running,omitempty"`
	// FailuresInARow counts the failures since the last success. LastFailure has the node and the
	// cause of the newest of them.
	FailuresInARow int    `json:"failures_in_a_row,omitempty"`
	LastFailure    string `json:"last_failure,omitempty"`
	// Archive is nil unless the schedule archives the log.
	Archive *ArchiveStatus `json:"archive,omitempty"`
}

// ArchiveStatus sums up the archive of a cluster's log.
type ArchiveStatus struct {
	// RecoveryPoint is the newest time to which the cluster can be restored; zero: there is none.
	RecoveryPoint time.Time `json:"recovery_point,omitzero"`
	// LagMillis is its age. Without one, it is the time since the location was set.
	LagMillis int64 `json:"lag_ms"`
	// Gap means that entries were lost, and no base backup follows them yet.
	Gap bool `json:"gap,omitempty"`
	// Problem has the node and the cause of an upload that failed.
	Problem string `json:"problem,omitempty"`
}
