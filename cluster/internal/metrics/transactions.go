package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

var (
	transactionsDesc = desc("transactions_total",
		"Transactions that started at this node's actors, by outcome (committed, rejected, failed, overloaded).", "outcome")
	localTransactionsDesc = desc("transactions_local_total", "Committed transactions whose actors shared a group, and so one commit.")
	conflictsDesc         = desc("transaction_conflicts_total", "Transactions that had to start again at a lock on this node.")
	lockWaitsDesc         = desc("lock_waits_total", "Requests that waited for a transaction or a read lock on this node.")
	lockWaitedDesc        = desc("lock_wait_seconds_total", "Sum of the waits for transactions and read locks on this node.")
)

func describeTransactions(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{transactionsDesc, localTransactionsDesc, conflictsDesc, lockWaitsDesc, lockWaitedDesc} {
		ch <- d
	}
}

// collectTransactions exports nothing for nil, because zeros would look like a restart.
func collectTransactions(ch chan<- prometheus.Metric, c *apitypes.TransactionCounts) {
	if c == nil {
		return
	}
	ch <- counterOf(transactionsDesc, c.Committed, "committed")
	ch <- counterOf(transactionsDesc, c.Rejected, "rejected")
	ch <- counterOf(transactionsDesc, c.Failed, "failed")
	ch <- counterOf(transactionsDesc, c.Overloaded, "overloaded")
	ch <- counterOf(localTransactionsDesc, c.Local)
	ch <- counterOf(conflictsDesc, c.Conflicts)
	ch <- counterOf(lockWaitsDesc, c.Waits)
	ch <- prometheus.MustNewConstMetric(lockWaitedDesc, prometheus.CounterValue, float64(c.WaitedMillis)/1000)
}
