package overview

import (
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/activity"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Snapshot is the state of a cluster, the data of the event "snapshot". In the event "delta"
// it has only what changed: see the documentation of the stream.
type Snapshot struct {
	// Seq numbers the messages of this node.
	Seq  uint64    `json:"seq"`
	Time time.Time `json:"time"`

	*Cluster
	Health *Health `json:"health,omitzero"`
	// In a delta, Members and Partitions have only the changed ones.
	Members        []Member    `json:"members,omitzero"`
	RemovedMembers []string    `json:"removed_members,omitzero"`
	Partitions     []Partition `json:"partitions,omitzero"`
	Load           *Load       `json:"load,omitzero"`
	// LoadHistory is only in a snapshot. It covers up to an hour, with one value per second for the last two minutes.
	LoadHistory []Load `json:"load_history,omitzero"`
	// Rates are the calls per second of the partitions, by their IDs.
	Rates     []float64                 `json:"rates,omitzero"`
	Methods   []Method                  `json:"methods,omitzero"`
	Lists     []apitypes.ListFigures    `json:"lists,omitzero"`
	Failing   []Failing                 `json:"failing,omitzero"`
	Contended []apitypes.ContendedActor `json:"contended,omitzero"`
	Failover  *Failover                 `json:"failover,omitzero"`
	History   *History                  `json:"history,omitzero"`
}

// Cluster holds the data that rarely changes.
type Cluster struct {
	// Node is the name of the node that serves the stream.
	Node      string `json:"node"`
	NodeID    string `json:"node_id"`
	ClusterID string `json:"cluster_id"`
	Version   string `json:"version"`
	// Secure means that the nodes' ports for clients have TLS.
	Secure bool `json:"secure"`
	// Chaos means that faults can be injected.
	Chaos             bool   `json:"chaos"`
	Epoch             uint64 `json:"epoch"`
	PartitionCount    int    `json:"partition_count"`
	ReplicationFactor int    `json:"replication_factor"`
	RingOwner         string `json:"ring_owner"`
}

// Health is the verdict on the cluster, as 'ringmaster status' shows it.
type Health struct {
	apitypes.Verdict

	// Headline sums up the members and partitions.
	Headline     string                 `json:"headline"`
	NodesUp      int                    `json:"nodes_up"`
	Nodes        int                    `json:"nodes"`
	WithMaster   int                    `json:"with_master"`
	FullyCopied  int                    `json:"fully_copied"`
	MovesRunning int                    `json:"moves_running"`
	OpenStates   []apitypes.OpenState   `json:"open_states"`
	Alerts       []apitypes.Alert       `json:"alerts,omitempty"`
	Findings     []operator.Finding     `json:"findings,omitempty"`
	Locked       *apitypes.LockedActors `json:"locked,omitempty"`
	// Backup is nil without a backup schedule, and if the ring owner did not answer.
	Backup *apitypes.BackupStatus `json:"backup,omitempty"`
}

// Member is a member of the cluster. Like the counts of Health, its Masters and Copies leave out the system partition.
type Member struct {
	Name   string `json:"name"`
	NodeID string `json:"node_id"`
	Zone   string `json:"zone"`
	// State is "alive", "unreachable", "failed", "left" or "unknown".
	State          string    `json:"state"`
	Since          time.Time `json:"since,omitzero"`
	Standing       string    `json:"standing"`
	StandingSince  time.Time `json:"standing_since,omitzero"`
	StandingReason string    `json:"standing_reason,omitempty"`
	APIAddress     string    `json:"api_address"`
	Version        string    `json:"version"`
	Release        string    `json:"release,omitempty"`
	Started        time.Time `json:"started,omitzero"`
	RTTMillis      float64   `json:"rtt_ms"`
	Masters        int       `json:"masters"`
	Copies         int       `json:"copies"`
	Arriving       int       `json:"arriving"`
	Leaving        int       `json:"leaving"`
	MemoryBytes    uint64    `json:"memory_bytes"`
	FsyncP99Millis float64   `json:"fsync_p99_ms"`
	// Answers means that the member answers the node that serves the dashboard.
	Answers bool `json:"answers"`
	// Sockets counts the node's open WebSockets, and Memberships the actors' members that are connected through them.
	Sockets     int `json:"sockets"`
	Memberships int `json:"memberships"`
}

// Partition is a partition with its replicas.
type Partition struct {
	ID     uint64 `json:"id"`
	Master string `json:"master"`
	Term   uint64 `json:"term"`
	// Group is the first of the partitions that share its log.
	Group uint64 `json:"group,omitempty"`
	// State is one of the states of [operator.Partition].
	State    string    `json:"state"`
	Replicas []Replica `json:"replicas"`
	// Bytes is the approximate size of a replica.
	Bytes uint64 `json:"bytes"`
	// Target are the nodes that the replicas move to; empty: they stay.
	Target     []string  `json:"target,omitempty"`
	MoveReason string    `json:"move_reason,omitempty"`
	MoveSince  time.Time `json:"move_since,omitzero"`
	Step       string    `json:"step,omitempty"`
}

// Replica is one replica of a partition.
type Replica struct {
	Node     string `json:"node"`
	Role     string `json:"role"`
	Up       bool   `json:"up"`
	Arriving bool   `json:"arriving,omitempty"`
	Leaving  bool   `json:"leaving,omitempty"`
}

// Load is the load of the cluster by clients' calls.
type Load struct {
	Time           time.Time `json:"time"`
	CallsPerSec    float64   `json:"calls_per_s"`
	FailedPerSec   float64   `json:"failed_per_s"`
	RejectedPerSec float64   `json:"rejected_per_s"`
	// RetryablePerSec counts the answers that ask the caller to try again. They are not in FailedPerSec.
	RetryablePerSec float64 `json:"retryable_per_s"`
	// FailedTurnsPerSec counts the failures of handlers, whatever caused their turns.
	FailedTurnsPerSec float64 `json:"failed_turns_per_s,omitempty"`
	// Waiting counts the calls in flight.
	Waiting   int64   `json:"waiting"`
	P50Millis float64 `json:"p50_ms"`
	P99Millis float64 `json:"p99_ms"`
	// OK and Failed count the calls since this node's dashboard got a viewer.
	OK     uint64 `json:"ok"`
	Failed uint64 `json:"failed"`
}

// Method counts the calls of a method at all nodes since they started.
type Method struct {
	Kind   string `json:"kind"`
	Method string `json:"method"`
	Query  bool   `json:"query"`
	// Source is empty for the calls of clients. With "cluster", only sends, timers and tasks have run the method,
	// and the figures describe its handler. With "task", the figures describe a task's attempts.
	Source string `json:"source,omitempty"`
	Calls  uint64 `json:"calls"`
	// Failed counts the calls of clients that neither succeeded, nor were rejected, nor can be retried. Errors has all
	// results but success.
	Failed       uint64            `json:"failed"`
	Errors       map[string]uint64 `json:"errors"`
	CallsPerSec  float64           `json:"calls_per_s"`
	FailedPerSec float64           `json:"failed_per_s"`
	MeanMillis   float64           `json:"mean_ms"`
	P50Millis    float64           `json:"p50_ms"`
	P99Millis    float64           `json:"p99_ms"`
	// FailedTurns counts the errors, panics and timeouts of the handler, whatever caused its turns.
	FailedTurns uint64 `json:"failed_turns,omitempty"`
	// HandlerMillis is the mean time of the handler alone.
	HandlerMillis float64 `json:"handler_ms"`
}

// Failing is an actor whose handlers failed recently, with the node of its master.
type Failing struct {
	apitypes.FailingActor

	Node string `json:"node"`
}

// Failover describes how the masterships of a lost node went to others.
type Failover struct {
	Node string `json:"node"`
	// Started is when this node lost its link to the lost one, or saw the first of its
	// partitions lose the master.
	Started time.Time `json:"started"`
	// Partitions had their masters on the node; Recovered have new ones.
	Partitions int `json:"partitions"`
	Recovered  int `json:"recovered"`
	// DurationMillis is the time until the last of them recovered: an upper limit, because
	// nodes look for new masters every 50 ms.
	DurationMillis int64 `json:"duration_ms"`
	Done           bool  `json:"done"`
}

func clusterOf(status *apitypes.Status, c *operator.ClusterStatus, cfg *Config) *Cluster {
	return &Cluster{
		Node: status.Name, NodeID: status.NodeID, ClusterID: status.ClusterID, Version: status.Version,
		Chaos: cfg.Chaos, Secure: cfg.Others.Secure,
		Epoch: c.Epoch, PartitionCount: c.PartitionCount, ReplicationFactor: c.ReplicationFactor, RingOwner: c.RingOwner,
	}
}

func healthOf(c *operator.ClusterStatus) *Health {
	h := &Health{
		Verdict: c.Verdict, Headline: c.Headline(), NodesUp: c.NodesUp, Nodes: c.Nodes, WithMaster: c.WithMaster,
		FullyCopied: c.FullyReplicated, MovesRunning: c.MovesUnderWay, OpenStates: c.OpenStates, Alerts: c.Alerts, Backup: c.Backup,
		Findings: c.Findings(), Locked: c.Locked,
	}
	h.Reasons = append([]string{}, h.Reasons...)
	h.Fixes = append([]string{}, h.Fixes...)
	return h
}

func partitionsOf(c *operator.ClusterStatus) (list []Partition, rates []float64) {
	list = make([]Partition, len(c.Partitions))
	rates = make([]float64, len(c.Partitions))
	for i := range c.Partitions {
		p := &c.Partitions[i]
		replicas := make([]Replica, len(p.Replicas))
		for j, r := range p.Replicas {
			replicas[j] = Replica{Node: r.Node, Role: roleOf(p, &r), Up: r.Up, Arriving: r.Arriving, Leaving: r.Leaving}
		}
		list[i] = Partition{
			ID: p.ID, Group: p.Group, Master: p.Master, Term: p.Term, State: p.State, Replicas: replicas, Bytes: rounded(p.Bytes),
			Target: p.Target, MoveReason: p.MoveReason, MoveSince: p.MoveSince, Step: p.Step,
		}
		rates[i] = activity.ThreeDigits(p.CallsPerSec)
	}
	return list, rates
}

// roleOf returns a replica's role, consistent with the partition's master: the nodes' reports
// are not from the same moment.
func roleOf(p *operator.Partition, r *operator.Replica) string {
	switch {
	case r.Node == p.Master:
		return apitypes.RoleMaster
	case r.Role == apitypes.RoleMaster, r.Role == "candidate":
		return apitypes.RoleSlave
	}
	return r.Role
}

// settled returns the health to show after a previous one. While masterships move, the ring
// owner lacks the reports of some masters, and the tolerance of a healthy cluster drops for a
// moment; since is when that began.
func settled(before, next *Health, since *time.Time, now time.Time) *Health {
	if before == nil || before.Word != apitypes.Healthy || next.Word != apitypes.Healthy || next.CanLose >= before.CanLose {
		*since = time.Time{}
		return next
	}
	if since.IsZero() {
		*since = now
	}
	if now.Sub(*since) >= settleTime {
		return next
	}
	held := *next
	held.Verdict = before.Verdict
	return &held
}

// settleTime is how long a lower tolerance of a healthy cluster has to last.
const settleTime = 3 * time.Second
