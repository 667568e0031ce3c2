package status

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// StoppedActors names the engine actors that calls need and that only a restart of the
// node brings back. Replicas are left out: the ring owner counts and replaces them.
func StoppedActors(failed []apitypes.SupervisedStatus) []string {
	var stopped []string
	for _, s := range failed {
		needed := strings.HasPrefix(s.Name, "coordinator/") || strings.HasPrefix(s.Name, replica.InboxName) || s.Name == ringowner.Name
		if needed && s.State == supervisor.GaveUp.String() {
			stopped = append(stopped, s.Name)
		}
	}
	return stopped
}

func engineAlerts(name string, failed []apitypes.SupervisedStatus) []apitypes.Alert {
	stopped := StoppedActors(failed)
	if len(stopped) == 0 {
		return nil
	}
	return []apitypes.Alert{{
		Name: "engine_actor_stopped", FailsCalls: true,
		Message: fmt.Sprintf("%s stopped %s after repeated failures, so some calls fail", name, strings.Join(stopped, ", ")),
		Fix:     fmt.Sprintf("see the cause in the log of %s, then restart it", name),
	}}
}

// lostAlerts reports the partitions that have no replica left.
func lostAlerts(lost []uint64) []apitypes.Alert {
	if len(lost) == 0 {
		return nil
	}
	return []apitypes.Alert{{
		Name: "partitions_lost", FailsCalls: true,
		Message: fmt.Sprintf("no replica is left of %s: calls to their actors fail, and backups lack them", ring.Ranges(lost)),
		Fix:     "restore a complete backup into a new cluster, or let them start empty; see 'ringmaster recover plan'",
	}}
}

// leftoverKinds returns the kinds that this node stores actors of, and that neither it nor a
// linked node serves.
func (r *Reader) leftoverKinds(s *node.Status) []string {
	var kinds []string
	for _, report := range s.Replicas {
		kinds = append(kinds, report.GetUnservedKinds()...)
	}
	slices.Sort(kinds)
	return slices.DeleteFunc(slices.Compact(kinds), func(kind string) bool { return len(r.cfg.NodesWith(kind)) > 0 })
}

// leftoverAlerts reports actors whose kind was removed from the program.
func leftoverAlerts(kinds []string) []apitypes.Alert {
	var alerts []apitypes.Alert
	for _, kind := range kinds {
		alerts = append(alerts, apitypes.Alert{
			Name:    "kind_not_served",
			Message: fmt.Sprintf("actors of kind %s are stored, but no running node serves the kind", kind),
			Fix: fmt.Sprintf("run a program that has the kind, "+
				"or list them with 'ringmaster actors %s' and delete each with 'ringmaster actor delete %[1]s/KEY --yes'", kind),
		})
	}
	return alerts
}

// restoreAlerts reports a node that waits for a restore. It serves calls, so nothing else shows a forgotten flag.
// The message names no node, so that a cluster's status has it once.
func (r *Reader) restoreAlerts(table *messages.Table) []apitypes.Alert {
	if !r.cfg.AwaitRestore || table.GetEpoch() == 0 || table.GetRestoredBackup() != "" {
		return nil
	}
	return []apitypes.Alert{{
		Name:    apitypes.AlertAwaitingRestore,
		Message: "nodes that were started with --await-restore wait for a restore: they run no declared schedule, and let no client join",
		Fix:     "run 'ringmaster restore LOCATION', or restart the nodes without --await-restore",
	}}
}

// joinTimeout is how long a new node may take to link with the members.
const joinTimeout = 10 * time.Second

// refusedAlerts reports the nodes that gossip sees, but that have no link because they are too old or not members.
func refusedAlerts(seen []gossip.Member, linked []string, table *messages.Table, now time.Time) []apitypes.Alert {
	var alerts []apitypes.Alert
	for _, m := range seen {
		if table.GetEpoch() == 0 || m.Self || m.State != gossip.Alive || ring.IsFormer(table, m.NodeID) ||
			slices.Contains(linked, m.NodeID) {
			continue
		}
		alert := apitypes.Alert{Name: "node_not_admitted"}
		switch needed := ring.LevelNeeded(table); {
		case m.Level < needed:
			alert.Message = fmt.Sprintf("%s (%s) cannot join: its version %s has feature level %d, and the cluster needs %d",
				m.Name, m.APIAddress, m.Version, m.Level, needed)
			alert.Fix = fmt.Sprintf("start %s with a newer program, or stop it", m.Name)
		case ring.MemberByID(table, m.NodeID) == nil && now.Sub(m.Since) > joinTimeout:
			alert.Message = fmt.Sprintf("%s (%s) runs but has not joined: members have no link to it", m.Name, m.APIAddress)
			alert.Fix = fmt.Sprintf("see the log of %s, and check that other nodes can reach its --peer-listen port "+
				"at its --advertise address", m.Name)
		default:
			continue
		}
		alerts = append(alerts, alert)
	}
	return alerts
}

// gossipKeyAlerts reports linked members that gossip cannot reach because of their keys. Calls still work, so nothing else shows it.
// The message names no node, so that a cluster's status has it once.
func gossipKeyAlerts(unreached map[string]error, linked []string, table *messages.Table) []apitypes.Alert {
	if !slices.ContainsFunc(table.GetMembers(), func(m *messages.Member) bool {
		return errors.Is(unreached[m.GetGossipAddress()], gossip.ErrKeyMismatch) && slices.Contains(linked, m.GetNodeId())
	}) {
		return nil
	}
	return []apitypes.Alert{{
		Name: "gossip_key_mismatch", Degrades: true,
		Message: "some members cannot gossip with each other, because their gossip keys differ",
		Fix:     "find them with 'ringmaster keyring list', and give all nodes the same keys",
	}}
}

// diskAlerts reports the node's own disk, and the full disks that make its masters reject
// writes. One full disk of three fails no call.
func (r *Reader) diskAlerts(blocking []string) []apitypes.Alert {
	const fix = "free space or enlarge the disk; see 'ringmaster explain " + apitypes.ErrorIDDiskNearlyFull + "'"
	var alerts []apitypes.Alert
	switch s := r.cfg.Store.Space(); {
	case s.Full:
		alerts = append(alerts, apitypes.Alert{Name: "disk_full", Fix: fix, Message: fmt.Sprintf(
			"the disk of %s is nearly full: %d MiB are free, and the node takes no more data until %d MiB are",
			r.cfg.Self.GetName(), s.Free>>20, s.Reserve>>20)})
	case s.Low:
		alerts = append(alerts, apitypes.Alert{Name: "disk_low", Fix: fix, Message: fmt.Sprintf(
			"the disk of %s is low on space: %d MiB are free, and the node takes no more data below %d MiB",
			r.cfg.Self.GetName(), s.Free>>20, s.Reserve>>20)})
	}
	if len(blocking) > 0 {
		alerts = append(alerts, apitypes.Alert{
			Name: "writes_rejected", Fix: fix, FailsCalls: true,
			Message: "commands are rejected because the disk is nearly full on " +
				strings.Join(blocking, ", ") + "; queries and deletions work",
		})
	}
	return alerts
}
