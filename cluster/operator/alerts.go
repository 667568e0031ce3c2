package operator

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

// alerts merges the alerts of all nodes with the partitions' alerts. Alerts about failing calls come first.
func (c *ClusterStatus) alerts(views map[string]*apitypes.Status, lost []uint64) []apitypes.Alert {
	alerts := append(c.blockedAlerts(), c.lockedAlerts(lost)...)
	if c.health != nil && c.health.Backlog != nil {
		alerts = slices.Concat(alerts, backlogAlerts(c.health.Backlog), topicAlerts(c.health.Backlog), relationAlerts(c.health.Backlog),
			refusedKindAlerts(c.health.Backlog, views), timeAlerts(c.health.Backlog))
	}
	alerts = append(alerts, joinAlerts(c.Joining)...)
	for _, id := range slices.Sorted(maps.Keys(views)) {
		alerts = append(alerts, views[id].Alerts...)
	}
	alerts = append(alerts, c.damageAlerts(views)...)
	rank := map[bool]int{true: 0, false: 1}
	slices.SortStableFunc(alerts, func(a, b apitypes.Alert) int {
		return cmp.Or(cmp.Compare(rank[a.FailsCalls], rank[b.FailsCalls]), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Message, b.Message))
	})
	return slices.CompactFunc(alerts, func(a, b apitypes.Alert) bool { return a.Message == b.Message })
}

// applyAlerts lowers the verdict for the alerts that fail calls or degrade the cluster.
func (c *ClusterStatus) applyAlerts() {
	serves := func(p Partition) bool { return p.ID != 0 && p.Master != "" && p.Blocked == "" }
	if c.Word != apitypes.Forming && c.WithMaster > 0 && !slices.ContainsFunc(c.Partitions, serves) {
		c.Word = apitypes.Unavailable
	}
	for _, a := range c.Alerts {
		if !a.FailsCalls && !a.Degrades {
			continue
		}
		if c.Word == apitypes.Healthy {
			c.Word = apitypes.Degraded
		}
		c.Reasons = append(c.Reasons, a.Message)
		if a.Fix != "" && !slices.Contains(c.Fixes, a.Fix) {
			c.Fixes = append(c.Fixes, a.Fix)
		}
	}
}

// blockedAlerts returns an alert for each master and reason for which partitions do not serve. A restore
// blocks all partitions, and gets a single alert.
func (c *ClusterStatus) blockedAlerts() []apitypes.Alert {
	type cause struct{ master, why string }
	counts := map[cause]int{}
	for i := range c.Partitions {
		if p := &c.Partitions[i]; p.State == StateBlocked {
			counts[cause{p.Master, p.Blocked}]++
		}
	}
	if i := slices.IndexFunc(c.OpenStates, func(s apitypes.OpenState) bool {
		return s.Kind == apitypes.OpenRestore
	}); i >= 0 && len(counts) > 0 {
		return []apitypes.Alert{{
			Name: "partitions_blocked", FailsCalls: true, Message: "partitions can't serve calls: a restore is not complete",
			Fix: "wait for it; if it was interrupted, run '" + strings.Join(c.OpenStates[i].EndedBy, "' or '") + "'",
		}}
	}
	var alerts []apitypes.Alert
	for k, n := range counts {
		alerts = append(alerts, apitypes.Alert{
			Name: "partitions_blocked", FailsCalls: true,
			Message: fmt.Sprintf("%s on %s can't serve calls: %s", english.Count(n, "partition"), k.master, k.why),
			Fix:     "see 'ringmaster partitions' and the log of " + k.master,
		})
	}
	return alerts
}

// backlogAlerts describes the work and the actors that need an operator.
func backlogAlerts(b *apitypes.Backlog) []apitypes.Alert {
	var alerts []apitypes.Alert
	for _, n := range b.Newer {
		alerts = append(alerts, apitypes.Alert{
			Name: "newer_actors", FailsCalls: true,
			Message: fmt.Sprintf("kind %s: version %d wrote %s, but nodes run version %d; "+
				"calls to them fail, and their timers, sends and tasks wait",
				n.Kind, n.WrittenVersion, english.Count(n.Count, "actor"), n.RunningVersion),
			Fix: fmt.Sprintf("deploy a program with version %d or later of %s", n.WrittenVersion, n.Kind),
		})
	}
	var failing []string
	for i, n := range []uint64{b.FailingTimers, b.FailingSends, b.FailingTasks} {
		if n > 0 {
			failing = append(failing, english.Count(n, []string{"timer", "send", "task"}[i]))
		}
	}
	if len(failing) > 0 {
		alerts = append(alerts, apitypes.Alert{
			Name:    "failing_work",
			Message: fmt.Sprintf("failing work: %s (%s)", strings.Join(failing, ", "), strings.Join(b.FailingKinds, ", ")),
			Fix:     "list, retry or discard it: ringmaster failing",
		})
	}
	const fix = "look for failing work ('ringmaster failing'), full topics ('ringmaster topics'), slow handlers and missing masters"
	if b.OverdueTimers > 0 {
		alerts = append(alerts, apitypes.Alert{
			Name: "overdue_timers", Fix: fix,
			Message: fmt.Sprintf("%s overdue by more than 30 s (%s)",
				english.Count(b.OverdueTimers, "timer"), strings.Join(b.OverdueKinds, ", ")),
		})
	}
	if b.StalledSends > 0 {
		alerts = append(alerts, apitypes.Alert{
			Name: "stalled_sends", Fix: fix,
			Message: fmt.Sprintf("%s stalled for more than 30 s (to %s)",
				english.Count(b.StalledSends, "send"), strings.Join(b.StalledKinds, ", ")),
		})
	}
	return alerts
}

// topicAlerts reports the topics that refuse publishers.
func topicAlerts(b *apitypes.Backlog) []apitypes.Alert {
	if b.FullTopics == 0 {
		return nil
	}
	topics := english.Count(b.FullTopics, "full topic")
	if names := strings.Join(b.FullTopicNames, ", "); uint64(len(b.FullTopicNames)) == b.FullTopics {
		topics += " (" + names + ")"
	} else if names != "" {
		topics += " (such as " + names + ")"
	}
	return []apitypes.Alert{{
		Name: "topics_full", FailsCalls: true,
		Message: topics + ": calls that publish there are refused until a subscriber catches up",
		Fix:     "find the slow or failing subscribers with 'ringmaster topics NAME' and 'ringmaster failing'; fix or delete them",
	}}
}

// relationAlerts reports that a recovery or a restore is not over for subscribers, watchers and members.
func relationAlerts(b *apitypes.Backlog) []apitypes.Alert {
	if b.ReconcilingGroups == 0 {
		return nil
	}
	return []apitypes.Alert{{
		Name: "relations_reconciling", Degrades: true,
		Message: "the subscriptions, watches and members of " + english.Count(b.ReconcilingGroups, "group") +
			" are being checked after a recovery or restore",
		Fix: "wait; until then, a subscriber that its topic has lost misses new messages",
	}}
}

// refusedKindAlerts reports the kinds whose calls fail because the nodes run different programs.
func refusedKindAlerts(b *apitypes.Backlog, views map[string]*apitypes.Status) []apitypes.Alert {
	var alerts []apitypes.Alert
	for _, kind := range b.RefusedKinds {
		where := ""
		if without := nodesWithout(kind, views); len(without) > 0 {
			where = " on " + english.List(without, 5)
		}
		alerts = append(alerts, apitypes.Alert{
			Name: "kind_refused", FailsCalls: true,
			Message: fmt.Sprintf("masters refuse calls to kind %s: the nodes run different programs, and the kind is missing%s",
				kind, where),
			Fix: "run the same program on all nodes; if a deploy is in progress, continue it",
		})
	}
	return alerts
}

// A group's time loses a tenth while it is ahead, so a lead takes catchUpFactor times as long to
// disappear. A lead of timeAheadDegrades or more lowers the verdict.
const (
	catchUpFactor     = 10
	timeAheadDegrades = time.Minute
)

// timeAlerts reports groups whose time is ahead of the clocks.
func timeAlerts(b *apitypes.Backlog) []apitypes.Alert {
	lead := time.Duration(b.TimeAheadMillis) * time.Millisecond
	if lead <= 0 {
		return nil
	}
	ends := "in more than ten years"
	if lead < 365*24*time.Hour {
		ends = "in " + apitypes.FormatDuration(catchUpFactor*lead)
	}
	return []apitypes.Alert{{
		Name: "time_ahead", Degrades: lead >= timeAheadDegrades,
		Message: fmt.Sprintf("the time of actors is up to %s ahead of the nodes' clocks: tx.Now() is in the future, "+
			"and timers for a date fire early", apitypes.FormatDuration(lead)),
		Fix: "check the clocks; if they are right, wait until they catch up " + ends +
			", or move to a new cluster: see --reset-time in 'ringmaster restore --help'",
	}}
}

// joinAlerts reports the nodes that have waited for too long to be registered or for replicas.
func joinAlerts(nodes []apitypes.JoiningNode) []apitypes.Alert {
	var alerts []apitypes.Alert
	for _, line := range apitypes.DescribeJoining(slices.DeleteFunc(slices.Clone(nodes),
		func(n apitypes.JoiningNode) bool { return !n.Stalled })) {
		alerts = append(alerts, apitypes.Alert{
			Name: "join_stalled", Degrades: true, Message: line,
			Fix: "see 'ringmaster rebalance status', and check the load and the logs of the new nodes and the ring owner",
		})
	}
	return alerts
}
