package metrics

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/cluster/internal/status"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// ringCollector exports the state of the ring: figures of the table, which are the same on
// every node, and figures of this node's replicas, which are to be added up.
type ringCollector struct{ cfg *Config }

// metricsTimeout limits the wait for the engine's status. Without it, the metrics that need
// it are left out.
const metricsTimeout = time.Second

var (
	epochDesc        = desc("ring_epoch", "Version of the ring's table that the node knows.")
	levelDesc        = desc("ring_level", "Feature level that every member supports.")
	movesDesc        = desc("moves_under_way", "Partitions with replicas that move; the same on every node.")
	memberStatesDesc = desc("member_standings",
		"Members by state (drained, leaving, dead, quarantined); the same on every node.", "standing")
	replicasDesc = desc("replicas", "Replicas on this node.", "role")
	lackingDesc  = desc("partitions_under_replicated",
		"Partitions mastered by this node that have fewer reachable replicas than they should; add up all nodes.")
	toleranceDesc = desc("failure_tolerance_nodes", "How many arbitrary nodes can be lost now, with their disks, "+
		"without loss of data or service; -1: a partition has no majority. Absent until the ring owner has checked the partitions.")
	missingDesc   = desc("missing_replicas", "Replicas that this node should have and that do not exist or have not caught up.")
	restartsDesc  = desc("supervisor_restarts_total", "Actors of the engine that were restarted after a failure.", "actor")
	stoppedDesc   = desc("supervisor_stopped", "Actors of the engine that calls need and that stay stopped until the node restarts.")
	decisionsDesc = desc("ring_owner_events_total", "Actions of the ring owner while it was on this node; add up all nodes.", "event")

	partitionsDesc    = desc("partitions", "Partitions of the cluster, including the system partition; the same on every node.")
	lostDesc          = desc("partitions_lost", "Partitions without any replica after a recovery; the same on every node.")
	leftoverDesc      = desc("kinds_not_served", "Kinds that this node stores actors of, and that no running node serves.")
	masterlessDesc    = desc("partitions_without_master", "Partitions whose master this node does not know: calls to their actors wait.")
	masterChangesDesc = desc("master_changes_total",
		"How often a partition lost its master, to another node or to none, as this node saw it; about the same on every node.")
	activationsDesc   = desc("actors_active", "Actors in memory, on the masters of this node.")
	failingActorsDesc = desc("actors_failing", "Actors on this node whose handlers panicked or timed out within the last ten minutes.")
	lockedActorsDesc  = desc("actors_locked", "Actors on this node that have waited for a transaction for more than 3 s; add up all nodes.")
	sendsDesc         = desc("sends_undelivered", "Sends of this node's actors that have not reached their receivers.")
	tasksDesc         = desc("tasks_unfinished", "Tasks of this node's actors that run or wait.")
	pausedDesc        = desc("work_paused", "1 while a class of work (timers, tasks, "+
		"subscriptions) is paused until 'ringmaster resume'; the same on every node.", "work")
)

// Describe implements prometheus.Collector.
func (c *ringCollector) Describe(ch chan<- *prometheus.Desc) {
	describeBacklog(ch)
	ch <- otherHistoriesDesc
	describeTransactions(ch)
	for _, d := range []*prometheus.Desc{
		epochDesc, levelDesc, movesDesc, memberStatesDesc, replicasDesc,
		lackingDesc, toleranceDesc, missingDesc, restartsDesc, decisionsDesc,
		stoppedDesc, lostDesc, leftoverDesc, pausedDesc, lockedActorsDesc,
		partitionsDesc, masterlessDesc, masterChangesDesc, activationsDesc, failingActorsDesc, sendsDesc, tasksDesc,
	} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c *ringCollector) Collect(ch chan<- prometheus.Metric) {
	table := c.cfg.Engine.Table()
	ch <- gaugeOf(epochDesc, float64(table.GetEpoch()))
	ch <- gaugeOf(levelDesc, float64(table.GetLevel()))
	for _, class := range protocol.PauseClasses() {
		ch <- gaugeOf(pausedDesc, oneIf(protocol.IsPaused(table, class)), class)
	}
	moves := 0
	for _, a := range table.GetAssignments() {
		if len(a.GetTarget()) > 0 {
			moves++
		}
	}
	ch <- gaugeOf(movesDesc, float64(moves))
	count := map[string]int{
		apitypes.StandingDrained: 0, apitypes.StandingLeaving: 0, apitypes.StandingDead: 0, apitypes.StandingQuarantined: 0,
	}
	for _, s := range table.GetStandings() {
		if name := apitypes.StandingName(s.GetState()); name != "" {
			count[name]++
		}
	}
	for state, n := range count {
		ch <- gaugeOf(memberStatesDesc, float64(n), state)
	}
	c.collectReplicas(ch)
	ch <- gaugeOf(partitionsDesc, float64(len(table.GetAssignments())))
	masterless := 0
	for _, master := range c.cfg.Engine.Route().GetMasters() {
		if master == "" {
			masterless++
		}
	}
	ch <- gaugeOf(masterlessDesc, float64(masterless))
	ch <- counterOf(masterChangesDesc, c.cfg.Masterships.Lost())
	restarts := map[string]uint64{"replica": 0, "coordinator": 0, "ringowner": 0}
	for _, s := range c.cfg.Stats.Failures() {
		actor, _, _ := strings.Cut(s.Name, "/")
		restarts[actor] += uint64(s.Restarts)
	}
	for actor, n := range restarts {
		ch <- counterOf(restartsDesc, n, actor)
	}
	ch <- gaugeOf(stoppedDesc, float64(len(status.StoppedActors(c.cfg.Stats.Failures()))))
	for event, n := range c.cfg.Stats.OwnerActions() {
		ch <- counterOf(decisionsDesc, n, string(event))
	}
}

// collectReplicas exports the figures of this node's replicas.
func (c *ringCollector) collectReplicas(ch chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), metricsTimeout)
	defer cancel()
	s, err := c.cfg.Status.Status(ctx)
	if err != nil {
		return
	}
	up := map[string]bool{}
	for i := range s.Members {
		up[s.Members[i].Name] = s.Members[i].Linked
	}
	short := map[uint64]bool{}
	if h := s.Health; h != nil {
		ch <- gaugeOf(toleranceDesc, float64(s.Cluster.CanLose))
		for _, p := range h.Partitions {
			short[p.ID] = p.Current < p.Wanted
		}
	}
	ch <- gaugeOf(lostDesc, float64(len(s.LostPartitions)))
	ch <- gaugeOf(leftoverDesc, float64(len(s.LeftoverKinds)))
	collectTransactions(ch, s.Transactions)
	collectOtherHistories(ch, s.Alerts)
	collectBacklog(ch, cmp.Or(s.Health, &apitypes.HealthStatus{}))
	ch <- gaugeOf(missingDesc, float64(s.MissingReplicas))
	roles := map[string]int{apitypes.RoleMaster: 0, apitypes.RoleSlave: 0, apitypes.RoleLearner: 0, apitypes.RoleStopped: 0}
	var lacking, failing int
	var activations, sends, tasks uint64
	for i := range s.Partitions {
		p := &s.Partitions[i]
		if p.Role == apitypes.RoleNone {
			continue
		}
		roles[p.Role]++
		activations, failing = activations+p.LiveActors, failing+len(p.Troubled)
		sends, tasks = sends+p.SendsWaiting, tasks+p.WorksOpen
		if p.Role == apitypes.RoleMaster && (short[p.ID] || reached(p, up) < s.ReplicationFactor) {
			lacking++
		}
	}
	for role, n := range roles {
		ch <- gaugeOf(replicasDesc, float64(n), role)
	}
	ch <- gaugeOf(lackingDesc, float64(lacking))
	ch <- gaugeOf(activationsDesc, float64(activations))
	ch <- gaugeOf(failingActorsDesc, float64(failing))
	ch <- gaugeOf(lockedActorsDesc, float64(cmp.Or(s.Locked, &apitypes.LockedActors{}).Count))
	ch <- gaugeOf(sendsDesc, float64(sends))
	ch <- gaugeOf(tasksDesc, float64(tasks))
}

// reached counts the replicas of a partition whose nodes are connected.
func reached(p *apitypes.PartitionStatus, up map[string]bool) int {
	voters := p.Voters
	if len(voters) == 0 {
		voters = p.Replicas
	}
	n := 0
	for _, name := range voters {
		if up[name] {
			n++
		}
	}
	return n
}
