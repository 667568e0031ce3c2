package labs

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cluster/overview"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/labcluster"
	"github.com/ringmaster/ringmaster/messages"
)

// frameTime is the time between two frames.
const frameTime = 100 * time.Millisecond

// Frame is the state of the cluster at one moment, as the dashboard shows it.
type Frame struct {
	At       time.Duration
	Snapshot overview.Snapshot
}

// film records the cluster until the lab ends.
func (s *stage) film(c *sim.Client) {
	var served, failed int64
	for c.Running() && !s.over {
		p := s.snapshot()
		_, f := s.longest()
		perSecond := float64(time.Second / frameTime)
		p.Load = &overview.Load{
			Time: p.Time, CallsPerSec: float64(s.served()-served) * perSecond, FailedPerSec: float64(f-failed) * perSecond,
			Waiting: int64(s.blocked()), OK: uint64(s.served()), Failed: uint64(f),
		}
		served = s.served()
		failed = f
		s.recording.Frames = append(s.recording.Frames, Frame{At: s.w.Now(), Snapshot: p})
		c.Sleep(frameTime)
	}
}

// snapshot describes the cluster now.
func (s *stage) snapshot() overview.Snapshot {
	t := s.w.Table()
	status := &operator.ClusterStatus{
		Epoch: t.GetEpoch(), PartitionCount: int(t.GetPartitionCount()), ReplicationFactor: int(t.GetReplicationFactor()),
	}
	p := overview.Snapshot{
		Time: start.Add(s.w.Now()).Truncate(time.Millisecond),
		Cluster: &overview.Cluster{
			Node: "lab", NodeID: "lab", ClusterID: "lab", Epoch: t.GetEpoch(),
			PartitionCount: status.PartitionCount, ReplicationFactor: status.ReplicationFactor,
		},
		Rates: make([]float64, len(t.GetAssignments())),
	}
	if owner := s.w.MasterOf(0); owner >= 0 {
		p.RingOwner = name(owner)
	}
	for _, m := range t.GetMembers() {
		node := s.w.NodeIndex(m.GetNodeId())
		up := node >= 0 && s.w.Running(node)
		state := "failed"
		if up {
			state = "alive"
			status.NodesUp++
		}
		status.Nodes++
		member := overview.Member{Name: m.GetName(), NodeID: m.GetNodeId(), State: state, Answers: up}
		for _, a := range t.GetAssignments() {
			if a.GetPartition() > 0 && holds(a, m.GetNodeId()) {
				member.Copies++
				if s.w.MasterOf(a.GetPartition()) == node {
					member.Masters++
				}
			}
		}
		p.Members = append(p.Members, member)
	}
	for _, partition := range labcluster.Partitions(s.w, s.w.Running) {
		p.Partitions = append(p.Partitions, partitionSnapshot(partition, status))
	}
	status.Word = apitypes.Healthy
	switch {
	case status.WithMaster == 0:
		status.Word = apitypes.Unavailable
	case status.NodesUp < status.Nodes || status.WithMaster < status.PartitionCount || status.FullyReplicated < status.PartitionCount:
		status.Word = apitypes.Degraded
	}
	p.Health = &overview.Health{
		Verdict: apitypes.Verdict{Word: status.Word, Reasons: []string{}, Fixes: []string{}}, Headline: status.Headline(),
		NodesUp: status.NodesUp, Nodes: status.Nodes, WithMaster: status.WithMaster, FullyCopied: status.FullyReplicated,
		OpenStates: []apitypes.OpenState{},
	}
	return p
}

// start is the time at which the simulated clocks begin.
var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func holds(a *messages.Assignment, nodeID string) bool {
	return slices.ContainsFunc(a.GetReplicas(), func(r *messages.ReplicaAddress) bool { return r.GetNodeId() == nodeID })
}

// partitionSnapshot converts a partition for the dashboard, and counts it in the status.
func partitionSnapshot(from labcluster.Partition, status *operator.ClusterStatus) overview.Partition {
	p := overview.Partition{ID: from.ID, State: from.State, Master: from.Master, Target: from.Target}
	complete := true
	for _, r := range from.Replicas {
		replica := overview.Replica{Node: r.Node, Role: apitypes.RoleSlave, Up: r.Up}
		if r.Node == from.Master {
			replica.Role = apitypes.RoleMaster
		}
		complete = complete && r.Up
		p.Replicas = append(p.Replicas, replica)
	}
	if p.ID > 0 {
		if p.Master != "" {
			status.WithMaster++
		}
		if complete {
			status.FullyReplicated++
		}
	}
	return p
}
