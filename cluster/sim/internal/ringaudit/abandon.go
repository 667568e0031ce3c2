package ringaudit

import (
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/messages"
)

// AbandonHistory ends the checks of votes, terms, IDs and changes of the table, which all repeat once a history has gone
// back. The audit still tracks the replicas on the disks, and gets its tables from [Audit.Follow].
func (r *Audit) AbandonHistory() {
	discarded := journal.New(r.cfg.Scheduler.Elapsed, nil)
	r.cfg.Journal, r.Masters.journal = discarded, discarded
}

// Follow replaces the table after [Audit.AbandonHistory].
func (r *Audit) Follow(table *messages.Table) { r.table = table }

// CompareDisks runs the final checks that need no history, and reports to a journal.
func (r *Audit) CompareDisks(j *journal.Journal) {
	reporting := *r
	reporting.cfg.Journal = j
	reporting.CompareReplicas(nil)
	reporting.CompareConfigurations()
}
