package operator

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

// ClusterStatus is a cluster as its nodes see it together.
type ClusterStatus struct {
	apitypes.Verdict

	Epoch uint64 `json:"epoch"`
	// NodesUp counts the members that answered or that another node has a link to.
	NodesUp int `json:"nodes_up"`
	Nodes   int `json:"nodes"`
	// PartitionCount does not include the system partition, nor do the two figures
	// after ReplicationFactor.
	PartitionCount    int `json:"partition_count"`
	ReplicationFactor int `json:"replication_factor"`
	WithMaster        int `json:"with_master"`
	FullyReplicated   int `json:"fully_copied"`
	// LiveActors, SendsWaiting and WorksOpen are sums over all masters: actors in
	// memory, sends not delivered yet, and tasks not done.
	LiveActors   uint64 `json:"live_actors"`
	SendsWaiting uint64 `json:"sends_waiting"`
	WorksOpen    uint64 `json:"works_open"`
	// Handlers are the methods with the slowest handlers, of all nodes; Workers is the sum
	// of the nodes' workers.
	Handlers []apitypes.HandlerStatus `json:"handlers,omitempty"`
	Workers  apitypes.WorkersStatus   `json:"workers"`
	// Tasks is the sum of the nodes' tasks.
	Tasks apitypes.TaskStates `json:"tasks"`
	// Locked are the actors that wait for transactions, the oldest first; nil: there are none.
	Locked *apitypes.LockedActors `json:"locked,omitempty"`
	// Contended are the actors whose locks have recently caused the most waiting, in that order.
	Contended []apitypes.ContendedActor `json:"contended,omitempty"`
	// Troubled are the actors whose handlers panicked or timed out recently.
	Troubled   []apitypes.FailingActor `json:"troubled,omitempty"`
	Members    []apitypes.MemberStatus `json:"members"`
	Partitions []Partition             `json:"partitions"`

	// Zones are the zones of the members, if there are several and the ring owner has checked the partitions.
	Zones []apitypes.ZoneHealth `json:"zones,omitempty"`
	// RingOwner is the name of the master of partition 0. Rebalance and
	// ReplaceAfterMillis are settings of that node, or of the node that was asked.
	RingOwner          string `json:"ring_owner"`
	Rebalance          string `json:"rebalance"`
	ReplaceAfterMillis int64  `json:"replace_after_ms"`
	// Level is the feature level that every member has.
	Level uint32 `json:"level"`
	// Upgrade is the progress of an upgrade; empty: none is in progress.
	Upgrade string `json:"upgrade,omitempty"`
	// Missing groups the partitions that lack replicas by the nodes that lack them.
	Missing []Missing `json:"missing"`
	// MovesUnderWay and MovesToCome count partitions; Waits is why no moves start.
	MovesUnderWay int `json:"moves_under_way"`
	MovesToCome   int `json:"moves_to_come"`
	// MovesProposed counts the moves of a plan that waits to be applied.
	MovesProposed int    `json:"moves_proposed"`
	Waits         string `json:"waits,omitempty"`
	// Joining are the nodes that wait to be registered or for their first replicas.
	Joining []apitypes.JoiningNode `json:"joining,omitempty"`
	// Problems are requests of operators that the members make impossible.
	Problems []string `json:"problems"`
	// Alerts are the conditions that need an operator, from all nodes.
	Alerts []apitypes.Alert `json:"alerts,omitempty"`
	// Backup is nil without a backup schedule, and if the ring owner did not answer.
	Backup *apitypes.BackupStatus `json:"backup,omitempty"`
	// Hot are the partitions that get far more calls than the others.
	Hot    []HotPartition          `json:"hot"`
	Former []apitypes.FormerStatus `json:"former"`
	// Unserved names the nodes that lack kinds of actors that other nodes serve.
	Unserved []string `json:"unserved_kinds,omitempty"`
	// CertificateWarnings name the certificates that expire soon.
	CertificateWarnings []string `json:"certificate_warnings,omitempty"`
	// AccessProblems say what to do about the access to nodes, such as a cluster without roles.
	AccessProblems []string `json:"access_problems,omitempty"`
	// StillRun are former members that run and may be stopped.
	StillRun []string                 `json:"still_run"`
	Approved *apitypes.ApprovedStatus `json:"approved,omitempty"`
	// OpenStates are the states in which commands left the cluster, each with the
	// commands that end it.
	OpenStates []apitypes.OpenState `json:"open_states"`

	health *apitypes.HealthStatus
	// successors maps the IDs of members to those of the new nodes that run under their names.
	successors map[string]string
	// unverified: more nodes might be lost than CanLose, but the ring owner has not
	// confirmed it.
	unverified bool
}

// Headline sums up the members and partitions: "3 of 3 nodes, all 64 partitions have a master
// and 3 replicas".
func (c *ClusterStatus) Headline() string {
	masters := fmt.Sprintf("%d of %s have a master", c.WithMaster, english.Count(c.PartitionCount, "partition"))
	if c.WithMaster == c.PartitionCount && c.PartitionCount > 1 {
		masters = fmt.Sprintf("all %d partitions have a master", c.PartitionCount)
	}
	replicas := english.Count(min(c.ReplicationFactor, c.Nodes), "replica")
	if c.FullyReplicated == c.PartitionCount && c.WithMaster == c.PartitionCount {
		masters += " and " + replicas
	} else {
		masters += fmt.Sprintf(", %d have %s", c.FullyReplicated, replicas)
	}
	return fmt.Sprintf("%d of %s, %s", c.NodesUp, english.Count(c.Nodes, "node"), masters)
}

// Judge returns the verdict on the cluster that one node can give from its own status.
func Judge(s *apitypes.Status) *apitypes.Verdict {
	return &Merge(s, map[string]*apitypes.Status{s.NodeID: s}).Verdict
}

// Merge combines what the nodes of a cluster report; views has them by node ID, and first
// is the node that was asked first. Nodes may be missing: what the others and the ring
// owner report about them counts then.
func Merge(first *apitypes.Status, views map[string]*apitypes.Status) *ClusterStatus {
	newest := first
	for _, v := range views {
		if v.Epoch > newest.Epoch {
			newest = v
		}
	}
	c := &ClusterStatus{
		Epoch: newest.Epoch, PartitionCount: newest.PartitionCount, ReplicationFactor: newest.ReplicationFactor,
		Verdict: apitypes.Verdict{Reasons: []string{}, Fixes: []string{}},
		Level:   newest.Level, Rebalance: newest.Rebalance, ReplaceAfterMillis: newest.ReplaceAfterMillis,
		Missing: []Missing{}, Problems: []string{}, Hot: []HotPartition{},
		StillRun: []string{}, Former: newest.Former, Approved: newest.Approved,
		OpenStates: openStates(newest, views), Joining: newest.Joining,
	}
	c.health = newestHealth(views)
	up := c.mergeMembers(first, newest, views)
	byName := map[string]*apitypes.Status{}
	for _, v := range views {
		byName[v.Name] = v
	}
	for i := range newest.Partitions {
		c.Partitions = append(c.Partitions, mergePartition(&newest.Partitions[i], byName, up))
	}
	c.applyHealth()
	c.Unserved = unserved(views)
	if len(c.Partitions) > 0 {
		c.RingOwner = c.Partitions[0].Master
	}
	if v := byName[c.RingOwner]; v != nil {
		c.Rebalance, c.ReplaceAfterMillis, c.Backup = v.Rebalance, v.ReplaceAfterMillis, v.Backup
		c.Joining = v.Joining
	}
	c.Locked = mergeLocked(views)
	c.Contended = apitypes.MostContended(views)
	c.countLocked()
	c.Alerts = c.alerts(views, newest.LostPartitions)
	c.setVerdict(first)
	c.countDamage(views)
	c.applyAlerts()
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		c.addMasters(byName[name])
	}
	return c
}

// mergeMembers lists the members, and returns which of them are up, by name.
func (c *ClusterStatus) mergeMembers(first, newest *apitypes.Status, views map[string]*apitypes.Status) map[string]bool {
	up := map[string]bool{}
	c.successors = successors(first.Members, views)
	waiting := c.waitingForName()
	for _, m := range first.Members {
		if v := views[m.NodeID]; v != nil {
			m.Release = v.Release
		}
		gone := slices.ContainsFunc(newest.Former, func(f apitypes.FormerStatus) bool { return f.NodeID == m.NodeID })
		if gone && m.State == "alive" {
			c.StillRun = append(c.StillRun, m.Name)
		}
		// A node that stops leaves the gossip, but the cluster still counts on its replicas.
		if (m.State == "left" && m.Copies == 0) || gone || waiting[m.NodeID] {
			continue
		}
		c.Nodes++
		m.State, up[m.Name] = c.memberState(&m, views)
		if up[m.Name] {
			c.NodesUp++
		}
		c.Members = append(c.Members, m)
	}
	slices.SortStableFunc(c.Members, func(a, b apitypes.MemberStatus) int { return cmp.Compare(a.Name, b.Name) })
	return up
}

// addMasters adds what a node reports about the partitions that it masters.
func (c *ClusterStatus) addMasters(v *apitypes.Status) {
	c.addHandlers(v)
	c.Tasks.Add(v.Tasks)
	for _, s := range v.Certificates {
		if s.Warning != "" && !slices.Contains(c.CertificateWarnings, s.Warning) { // nodes share a CA
			c.CertificateWarnings = append(c.CertificateWarnings, s.Warning)
		}
	}
	if p := v.AccessProblem; p != "" && !slices.Contains(c.AccessProblems, p) { // the nodes agree, if they are open
		c.AccessProblems = append(c.AccessProblems, p)
	}
	for i := range v.Partitions {
		p := &v.Partitions[i]
		c.LiveActors += p.LiveActors
		c.SendsWaiting += p.SendsWaiting
		c.WorksOpen += p.WorksOpen
		c.Troubled = append(c.Troubled, p.Troubled...)
	}
}

// addHandlers adds the handler times of a node.
func (c *ClusterStatus) addHandlers(v *apitypes.Status) {
	c.Workers.Busy += v.Workers.Busy
	c.Workers.Waiting += v.Workers.Waiting
	c.Workers.WaitMillis = max(c.Workers.WaitMillis, v.Workers.WaitMillis)
	for _, h := range v.Handlers {
		i := slices.IndexFunc(c.Handlers, func(o apitypes.HandlerStatus) bool { return o.Kind == h.Kind && o.Method == h.Method })
		if i < 0 {
			c.Handlers = append(c.Handlers, h)
			continue
		}
		o := &c.Handlers[i]
		o.MeanMillis = (o.MeanMillis*float64(o.Turns) + h.MeanMillis*float64(h.Turns)) / float64(o.Turns+h.Turns)
		o.Turns += h.Turns
	}
	slices.SortStableFunc(c.Handlers, func(a, b apitypes.HandlerStatus) int { return cmp.Compare(b.MeanMillis, a.MeanMillis) })
}

// openStates are the states in which commands left the cluster. The newest table has all
// but recoveries, which each node knows of its own partitions.
func openStates(newest *apitypes.Status, views map[string]*apitypes.Status) []apitypes.OpenState {
	states := slices.DeleteFunc(slices.Clone(newest.OpenStates), func(s apitypes.OpenState) bool { return s.Kind == apitypes.OpenRecovery })
	var recovered []apitypes.PartitionStatus
	for _, id := range slices.Sorted(maps.Keys(views)) {
		for i := range views[id].Partitions {
			if views[id].Partitions[i].Recovered {
				recovered = append(recovered, views[id].Partitions[i])
			}
		}
	}
	return append(states, apitypes.OpenStates(nil, recovered)...)
}

// HotPartition is a partition that gets far more calls than the others.
type HotPartition struct {
	ID          uint64  `json:"id"`
	Master      string  `json:"master"`
	CallsPerSec float64 `json:"calls_per_s"`
	// Times is CallsPerSec divided by the mean of all partitions.
	Times float64 `json:"times"`
}

// A partition is hot if it gets hotTimes the mean and at least hotMin calls per second: a lower
// load causes no problems.
const (
	hotTimes = 4
	hotMin   = 200
	hotShown = 3
)

func (c *ClusterStatus) findHot() []HotPartition {
	sum := 0.0
	for i := range c.Partitions {
		sum += c.Partitions[i].CallsPerSec
	}
	mean := sum / float64(max(c.PartitionCount, 1))
	hot := []HotPartition{}
	for i := range c.Partitions {
		p := &c.Partitions[i]
		if p.CallsPerSec >= hotMin && p.CallsPerSec >= hotTimes*mean {
			hot = append(hot, HotPartition{ID: p.ID, Master: p.Master, CallsPerSec: p.CallsPerSec, Times: p.CallsPerSec / mean})
		}
	}
	slices.SortStableFunc(hot, func(a, b HotPartition) int {
		return cmp.Or(cmp.Compare(b.CallsPerSec, a.CallsPerSec), cmp.Compare(a.ID, b.ID))
	})
	return hot[:min(len(hot), hotShown)]
}
