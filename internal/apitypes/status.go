package apitypes

import (
	"fmt"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
)

// Status is one node's view of itself and its cluster, the response of GET /v1/status.
// Nodes appear by name, or by ID where the name is unknown.
type Status struct {
	Name      string `json:"name"`
	NodeID    string `json:"node_id"`
	ClusterID string `json:"cluster_id"`
	Version   string `json:"version"`
	// Release is the application's release; empty for an older program.
	Release string `json:"release,omitempty"`
	// Epoch is the version of the ring's table; 0 before the node has it.
	Epoch uint64 `json:"epoch"`
	// PartitionCount and ReplicationFactor are 0 before the node has the table.
	PartitionCount    int `json:"partition_count"`
	ReplicationFactor int `json:"replication_factor"`
	// Ready means that the node can serve; Reasons say why not. The API sets both.
	Ready   bool     `json:"ready"`
	Reasons []string `json:"reasons"`
	// Serving means that a load balancer should send calls to the node. Unlike Ready, it stays set while
	// some partitions have no master.
	Serving bool `json:"serving"`
	// Draining means that the node transfers its masterships to other nodes.
	Draining bool      `json:"draining"`
	Started  time.Time `json:"started"`
	// Failure is the error that stopped the engine; empty while it runs.
	Failure string `json:"failure,omitempty"`
	// Waiting is what a node without a cluster waits for.
	Waiting string `json:"waiting,omitempty"`
	// JoinProblems say why gossip cannot reach the --join nodes.
	JoinProblems []string `json:"join_problems,omitempty"`
	// Certificates lists the certificates of the node and of its CA; empty without TLS.
	Certificates []CertificateStatus `json:"certificates,omitempty"`
	// MissingReplicas is how many of its replicas this node does not have yet. Lacks
	// describes them while they keep the node from being ready; empty: a rolling restart
	// may go on to the next node.
	MissingReplicas int    `json:"missing_replicas"`
	Lacks           string `json:"lacks,omitempty"`
	// Health is the health of the whole cluster; nil while this node does not know it.
	Health *HealthStatus `json:"health,omitempty"`
	// Cluster is the verdict on the cluster, as this node sees it.
	Cluster *Verdict `json:"cluster,omitempty"`
	// Alerts are the conditions that need an operator, as far as this node knows.
	Alerts []Alert `json:"alerts,omitempty"`
	// Damage is nil if this node knows of no damage on its disk.
	Damage *Damage `json:"damage,omitempty"`
	// RetiredStores are the directories of data that this node has set aside. Erasures don't reach them.
	RetiredStores []string `json:"retired_stores,omitempty"`
	// Backup is set on the ring owner of a cluster with a backup schedule.
	Backup *BackupStatus `json:"backup,omitempty"`

	// Access is "roles", or "open" if every client may do everything. AccessProblem is what an
	// operator should do about it; empty: nothing.
	Access        string `json:"access"`
	AccessProblem string `json:"access_problem,omitempty"`

	// Kinds are the actor kinds of this node's program, sorted.
	Kinds []string `json:"kinds"`

	// Level is the feature level that the cluster uses.
	Level uint32 `json:"level"`
	// Rebalance and ReplaceAfterMillis are this node's settings, which apply while it is
	// the ring owner: whether moves start automatically ("auto") or wait for an operator
	// ("manual"), and how long a member may be down before its replicas are rebuilt
	// elsewhere.
	Rebalance          string `json:"rebalance"`
	ReplaceAfterMillis int64  `json:"replace_after_ms"`
	// Coordinators is the number of coordinators here: one for each partition in use.
	Coordinators int `json:"coordinators"`
	// Supervised are the engine actors that have failed since the node started.
	Supervised []SupervisedStatus `json:"supervised"`
	// Handlers are the methods that have run on this node, the slowest first.
	Handlers []HandlerStatus `json:"handlers,omitempty"`
	Workers  WorkersStatus   `json:"workers"`
	// Memory is zero if the node runs an older release.
	Memory MemoryStatus `json:"memory"`
	// Tasks counts the tasks of this node.
	Tasks TaskStates `json:"tasks"`
	// Locked are the actors of this node's masters that wait for transactions; nil: there are none.
	Locked *LockedActors `json:"locked,omitempty"`
	// Contended are the actors of this node's masters whose locks have recently caused the most waiting.
	Contended []ContendedActor `json:"contended,omitempty"`
	// Transactions is nil if the node has no running replica, or runs an older release.
	Transactions *TransactionCounts `json:"transactions,omitempty"`
	// Joining are the nodes that wait to be registered or for their first replicas.
	Joining []JoiningNode `json:"joining,omitempty"`
	// Former are the nodes that were removed from the cluster.
	Former []FormerStatus `json:"former"`
	// Approved is the plan that an operator applied, until its moves are done.
	Approved *ApprovedStatus `json:"approved,omitempty"`
	// OpenStates are temporary states of the cluster that an operator has to end, as far as
	// this node knows, each with the command for it.
	OpenStates []OpenState `json:"open_states"`

	// LeftoverKinds are the kinds that this node stores actors of and no node serves, sorted.
	LeftoverKinds []string `json:"leftover_kinds,omitempty"`
	// LostPartitions have no replica left after a recovery.
	LostPartitions []uint64 `json:"lost_partitions,omitempty"`

	Members    []MemberStatus    `json:"members"`
	Partitions []PartitionStatus `json:"partitions"`
}

// Unready returns the reasons why the node cannot serve; none if it can.
func (s *Status) Unready() []string {
	var reasons []string
	add := func(format string, args ...any) { reasons = append(reasons, fmt.Sprintf(format, args...)) }
	switch {
	case s.Failure != "":
		add("the engine stopped: %s", s.Failure)
	case s.ClusterID == "":
		why := "check --expect and --join"
		if s.Waiting != "" {
			why = "waiting for " + s.Waiting
		}
		add("not in a cluster yet: %s", why)
	case s.Epoch == 0:
		add("waiting for the ring table: a majority of the system partition's replicas must be up")
	}
	if s.ClusterID == "" || s.Epoch == 0 {
		reasons = append(reasons, s.JoinProblems...)
	}
	if s.ClusterID != "" && s.Waiting != "" {
		add("waiting for %s", s.Waiting)
	}
	if s.Lacks != "" && s.ClusterID != "" && s.Epoch > 0 && s.Waiting == "" {
		add("%s", s.Lacks)
	}
	if s.Draining {
		add("draining: the node is stopping or drained; to end a drain, run 'ringmaster node undrain %s'", ring.Quoted(s.Name))
	}
	var masterless, stopped []string
	for _, p := range s.Partitions {
		switch {
		case p.Role == RoleStopped:
			stopped = append(stopped, fmt.Sprint(p.ID))
		case p.Role != RoleNone && p.Master == "":
			masterless = append(masterless, fmt.Sprint(p.ID))
		}
	}
	if len(masterless) > 0 {
		add("no master known for %d of its partitions: %s", len(masterless), abbreviated(masterless))
	}
	if len(stopped) > 0 {
		add("%d of its replicas failed and are stopped: partitions %s", len(stopped), abbreviated(stopped))
	}
	return reasons
}

func abbreviated(names []string) string {
	const most = 8
	if more := len(names) - most; more > 0 {
		return strings.Join(names[:most], ", ") + fmt.Sprintf(" and %d more", more)
	}
	return strings.Join(names, ", ")
}

// CertificateStatus describes a certificate in use.
type CertificateStatus struct {
	// Certificate is "node" for the node's own, "ca" for the CA that issued it, or "public" for the one for browsers.
	Certificate string    `json:"certificate"`
	Subject     string    `json:"subject"`
	Issuer      string    `json:"issuer"`
	Expires     time.Time `json:"expires"`
	// Warning is set in the last quarter of its lifetime, at most 30 days before it expires.
	Warning string `json:"warning,omitempty"`
}

// Alert is a condition that needs an operator. Nodes report alerts in their status;
// 'ringmaster status', 'ringmaster doctor' and the dashboard show the alerts of all nodes.
type Alert struct {
	// Name identifies the condition for programs, such as "timers_overdue".
	Name string `json:"name"`
	// Message says what is wrong, and where. Alerts of several nodes with the same message
	// are shown once.
	Message string `json:"message"`
	// Fix says what to do.
	Fix string `json:"fix,omitempty"`
	// FailsCalls means that calls fail while the condition lasts, so the cluster is not
	// HEALTHY.
	FailsCalls bool `json:"fails_calls,omitempty"`
	// Degrades means that the cluster is not HEALTHY, although calls succeed.
	Degrades bool `json:"degrades,omitempty"`
}

// HandlerStatus is the measured time of a method's handler.
type HandlerStatus struct {
	Kind   string `json:"kind"`
	Method string `json:"method"`
	Turns  int64  `json:"turns"`
	// MeanMillis is the mean time since the node started.
	MeanMillis float64 `json:"mean_ms"`
}

// WorkersStatus describes the goroutines that run slow handlers.
type WorkersStatus struct {
	// Busy counts the handlers that run, Waiting the actors that wait for a worker.
	Busy    int `json:"busy"`
	Waiting int `json:"waiting"`
	// WaitMillis is how long recent turns waited for a worker, on average; 0 while no actor
	// waits. For a cluster, it is the wait of the slowest node.
	WaitMillis float64 `json:"wait_ms"`
}

// SupervisedStatus is an engine actor that failed.
type SupervisedStatus struct {
	// Name is "replica/7", "coordinator/7", "ringowner", ...
	Name string `json:"name"`
	// Restarts counts its restarts since the node started.
	Restarts int `json:"restarts"`
	// State is its state after the last failure: "failed" (a restart follows), "restarted",
	// "gave up" or "quarantined".
	State string `json:"state"`
	// Reason and At are the error and the time of the last failure.
	Reason string    `json:"reason"`
	At     time.Time `json:"at,omitzero"`
}

// PartitionStatus is the state of a partition as this node sees it. Partition 0 holds the
// ring's table.
type PartitionStatus struct {
	ID uint64 `json:"id"`
	// Group is the first of the partitions that share its log.
	Group uint64 `json:"group,omitempty"`
	Term  uint64 `json:"term"`
	// Role is the role of this node's replica: "master", "slave", "learner" or "stopped";
	// "none" if the table places no replica here.
	Role string `json:"role"`
	// Master and MasterID are the name and ID of the node believed to be the master; empty
	// while there is none.
	Master   string `json:"master"`
	MasterID string `json:"master_id"`
	// Commit and Applied are log indexes of this node's replica.
	Commit  uint64 `json:"commit"`
	Applied uint64 `json:"applied"`
	// Replicas are the nodes with a replica according to the table, the preferred master
	// first.
	Replicas []string `json:"replicas"`
	// Failure is why this node's replica is stopped.
	Failure string `json:"failure,omitempty"`
	// Recovered means that 'recover apply' made this replica the only one, and was
	// interrupted before it updated the ring's table.
	Recovered bool `json:"recovered,omitempty"`
	// On the master only: actors in memory, undelivered sends, open tasks, and actors whose
	// handlers failed recently.
	LiveActors   uint64         `json:"live_actors,omitempty"`
	SendsWaiting uint64         `json:"sends_waiting,omitempty"`
	WorksOpen    uint64         `json:"works_open,omitempty"`
	Troubled     []FailingActor `json:"troubled,omitempty"`
	// Outdated is set if this replica was elected but cannot serve, because its program is
	// older than the program that wrote the partition's state.
	Outdated string `json:"outdated,omitempty"`
	// Blocked is why this replica does not serve calls although it is the master.
	Blocked string `json:"blocked,omitempty"`

	// Target are the nodes that the replicas are moving to; empty: no move. MoveReason and
	// MoveSince are the reason and the start of the move.
	Target     []string  `json:"target,omitempty"`
	MoveReason string    `json:"move_reason,omitempty"`
	MoveSince  time.Time `json:"move_since,omitzero"`
	// Bytes is the approximate size of the partition in this node's store.
	Bytes uint64 `json:"bytes,omitempty"`
	// On the master only: the raft configuration by node names, and the progress of new
	// replicas. Outgoing are the old voters during a joint configuration.
	Voters   []string     `json:"voters,omitempty"`
	Outgoing []string     `json:"outgoing,omitempty"`
	Learners []string     `json:"learners,omitempty"`
	Copying  []CopyStatus `json:"copying,omitempty"`
	// On the master only: turns and queries since it became master, and their approximate
	// recent rate.
	Turns       uint64  `json:"turns,omitempty"`
	Reads       uint64  `json:"reads,omitempty"`
	CallsPerSec float64 `json:"calls_per_s,omitempty"`
}

// Values of PartitionStatus.Role.
const (
	RoleMaster  = "master"
	RoleSlave   = "slave"
	RoleLearner = "learner"
	RoleStopped = "stopped"
	RoleNone    = "none"
)

// CopyStatus is the progress of a new replica.
type CopyStatus struct {
	Node string `json:"node"`
	// Match is the newest log entry that it has, Last the master's newest.
	Match uint64 `json:"match"`
	Last  uint64 `json:"last"`
	// SnapshotSent and SnapshotTotal are the sent bytes and the estimated size of the
	// snapshot in transfer; both 0: none.
	SnapshotSent  uint64 `json:"snapshot_sent,omitempty"`
	SnapshotTotal uint64 `json:"snapshot_total,omitempty"`
	// Step is human-readable: "waits for a place to send a snapshot", "catching up", ...
	Step string `json:"step"`
}

// FailingActor is an actor whose handlers panicked or timed out within the last ten
// minutes.
type FailingActor struct {
	Actor     string `json:"actor"`
	Panics    uint32 `json:"panics,omitempty"`
	Overstays uint32 `json:"overstays,omitempty"`
	// Quarantined is how many requests are no longer run because they failed repeatedly.
	Quarantined uint32 `json:"quarantined,omitempty"`
	// Reason is the last failure, AgoMillis the time since then. RestsMillis is how much
	// longer the actor backs off and accepts no requests.
	Reason      string `json:"reason"`
	AgoMillis   uint64 `json:"ago_ms"`
	RestsMillis uint64 `json:"rests_ms,omitempty"`
	// Stack is the stack trace of the last panic, if the node still has it.
	Stack string `json:"stack,omitempty"`
}

// MemoryStatus is a node's memory budget and its use.
type MemoryStatus struct {
	BudgetBytes int64 `json:"budget_bytes"`
	// Source is where the budget comes from: "configured", "cgroup", "machine" or "assumed".
	Source string `json:"source"`
	// ResidentBytes is the resident memory of the whole process; 0 if the system does not report it.
	ResidentBytes int64 `json:"resident_bytes"`
	// Enforced means that the budget covers the whole process. Otherwise it only sizes the node's parts.
	Enforced bool `json:"enforced"`
	// Share is the part of their planned memory that active actors, unwritten rows and calls may take. It
	// is below 1 while the heap is too full.
	Share float64 `json:"share"`
}
