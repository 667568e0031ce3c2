package autobackup

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/backups"
)

// alertFailures is the number of failures in a row that causes an alert. A failover causes one or
// two.
const alertFailures = 3

const showFix = "see 'ringmaster backup schedule show'; fix the cause, then run 'ringmaster backup schedule run'"

// scheduled returns the view of the ring owner with a schedule, and nil otherwise.
func (s *Service) scheduled() *backups.View {
	if w := s.ownWriter(); w != nil {
		if v := w.view(); v != nil && v.Schedule != nil {
			return v
		}
	}
	return nil
}

// Status sums up the backups and lists what needs an operator. Only the ring owner of a cluster
// with a schedule reports anything.
func (s *Service) Status() (*apitypes.BackupStatus, []apitypes.Alert) {
	v := s.scheduled()
	if v == nil {
		return nil, nil
	}
	status := &apitypes.BackupStatus{
		AgeMillis: v.AgeMillis, NextRun: v.NextRun, Running: v.Running != nil, FailuresInARow: v.FailuresInARow,
	}
	if v.LastGood != nil {
		status.LastGood = v.LastGood.Time
	}
	if v.FailuresInARow > 0 {
		status.LastFailure = v.Failures[0].Node + ": " + v.Failures[0].Cause
	}
	var alerts []apitypes.Alert
	if v.Overdue {
		alerts = append(alerts, apitypes.Alert{Name: "backup_overdue", Message: overdueMessage(v), Fix: showFix})
	}
	if v.FailuresInARow >= alertFailures {
		alerts = append(alerts, apitypes.Alert{
			Name:    "backup_failing",
			Message: fmt.Sprintf("the last %d backups failed; on %s", v.FailuresInARow, status.LastFailure), Fix: showFix,
		})
	} else if v.PruneError != "" && v.FailuresInARow == 0 {
		alerts = append(alerts, apitypes.Alert{
			Name: "backup_prune_failing", Message: "old backups cannot be listed or deleted: " + v.PruneError,
			Fix: "let the nodes list and delete in the location; they retry every minute",
		})
	}
	if a := v.Archive; a != nil {
		status.Archive = &apitypes.ArchiveStatus{RecoveryPoint: a.RecoveryPoint, LagMillis: a.LagMillis, Gap: a.Gap, Problem: a.Problem}
		alerts = append(alerts, archiveAlerts(a)...)
	}
	if v.Abandoning {
		alerts = slices.Insert(alerts, 0, historyAlert(v))
		if v.Role == backups.Displaced || v.FailuresInARow == 0 {
			alerts = alerts[:1] // the others follow from it
		}
	}
	return status, alerts
}

func historyAlert(v *backups.View) apitypes.Alert {
	if v.Role == backups.Displaced {
		return apitypes.Alert{Name: "backup_displaced", Message: backups.ErrDisplaced.Error(), Fix: backups.DisplacedFix}
	}
	return apitypes.Alert{
		Name:    "backup_history_left",
		Message: "the backups and the archive have a history that the cluster has left, so they do not restore its data",
		Fix:     "wait: a new backup starts within a minute, unless a copy of the cluster uses the location",
	}
}

func archiveAlerts(a *backups.ArchiveView) []apitypes.Alert {
	state := "the cluster has no recovery point"
	if !a.RecoveryPoint.IsZero() {
		state = "the cluster can be recovered only up to " + a.RecoveryPoint.Format(time.RFC3339)
	}
	if a.Problem != "" {
		state += "; the last upload failed on " + a.Problem
	}
	switch {
	case a.Gap:
		return []apitypes.Alert{{
			Name: "archive_gap", Message: "the archive has a gap, so " + state,
			Fix: "a base backup closes the gap as soon as the location works; see 'ringmaster backup schedule show'. " +
				"If the location was up, raise --archive-log-max or lower --log-every",
		}}
	case a.Behind:
		return []apitypes.Alert{{
			Name: "archive_behind", Message: "the archive is behind, so " + state,
			Fix: "check that all nodes can write to the location, and that all partitions have a master; " +
				"see 'ringmaster backup schedule show'",
		}}
	}
	return nil
}

func overdueMessage(v *backups.View) string {
	message := "there is no good backup"
	if v.LastGood != nil {
		message = "a backup is overdue: the last good one is from " + v.LastGood.Time.Format("2006-01-02 15:04 MST")
	}
	switch {
	case len(v.Backups) == 0:
	case v.Backups[0].Unavailable != "":
		message += "; the newest is unavailable: " + v.Backups[0].Unavailable
	case v.Backups[0].Partial:
		message += "; the newest lacks lost partitions"
	}
	return message
}

// gauge is a metric of the view.
type gauge struct {
	desc  *prometheus.Desc
	value func(*backups.View) float64
}

func desc(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("ringmaster_"+name, help+" Only the ring owner of a cluster with a backup schedule has it.", nil, nil)
}

var gauges = []gauge{
	{
		desc("backup_age_seconds", "Age of the last good scheduled backup; without one, the time since its location was set."),
		func(v *backups.View) float64 { return float64(v.AgeMillis) / 1000 },
	},
	{
		desc("backup_overdue", "1 if a scheduled run should have replaced the last good backup by now."),
		func(v *backups.View) float64 { return oneIf(v.Overdue) },
	},
	{
		desc("backup_consecutive_failures", "Failed attempts since the last scheduled backup."),
		func(v *backups.View) float64 { return float64(v.FailuresInARow) },
	},
	{
		desc("backup_prune_failing", "1 if old backups cannot be listed or deleted."),
		func(v *backups.View) float64 { return oneIf(v.PruneError != "") },
	},
	{
		desc("backup_displaced", "1 if the cluster writes no backups because a copy of it uses the location."),
		func(v *backups.View) float64 { return oneIf(v.Role == backups.Displaced) },
	},
	{
		desc("backup_size_bytes", "Size of the last good scheduled backup; 0 without one."),
		func(v *backups.View) float64 { return float64(lastResult(v).Bytes) },
	},
	{
		desc("backup_duration_seconds", "Time to write and verify the last good scheduled backup; 0 without one."),
		func(v *backups.View) float64 { return float64(lastResult(v).TookMillis) / 1000 },
	},
}

func archiveDesc(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("ringmaster_"+name, help+" Only the ring owner of a cluster with an archive has it.", nil, nil)
}

var archiveGauges = []gauge{
	{
		archiveDesc("archive_lag_seconds",
			"Age of the recovery point, the newest time that a restore can reach; without one, the time since the location was set."),
		func(v *backups.View) float64 { return float64(v.Archive.LagMillis) / 1000 },
	},
	{
		archiveDesc("archive_behind", "1 if the recovery point is older than a minute and three intervals."),
		func(v *backups.View) float64 { return oneIf(v.Archive.Behind) },
	},
	{
		archiveDesc("archive_gap", "1 if the archive lacks entries, and no base backup follows them yet."),
		func(v *backups.View) float64 { return oneIf(v.Archive.Gap) },
	},
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

func lastResult(v *backups.View) backups.Result {
	if v.LastGood == nil {
		return backups.Result{}
	}
	return v.LastGood.Result
}

// Describe implements prometheus.Collector.
func (s *Service) Describe(ch chan<- *prometheus.Desc) {
	for _, g := range slices.Concat(gauges, archiveGauges) {
		ch <- g.desc
	}
}

// Collect implements prometheus.Collector.
func (s *Service) Collect(ch chan<- prometheus.Metric) {
	v := s.scheduled()
	if v == nil {
		return
	}
	all := gauges
	if v.Archive != nil {
		all = slices.Concat(gauges, archiveGauges)
	}
	for _, g := range all {
		ch <- prometheus.MustNewConstMetric(g.desc, prometheus.GaugeValue, g.value(v))
	}
}
