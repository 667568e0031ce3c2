package shared

import (
	"sync/atomic"

	"github.com/ringmaster/ringmaster/messages"
)

// TransactionCounts is the form of messages.TransactionCounts that several loops can change.
type TransactionCounts struct {
	Committed, Local, Rejected, Failed, Overloaded atomic.Uint64
	Waits, Conflicts                               atomic.Uint64
	Waited                                         atomic.Int64
}

// Report returns the counts.
func (c *TransactionCounts) Report() *messages.TransactionCounts {
	return &messages.TransactionCounts{
		Committed: c.Committed.Load(), Local: c.Local.Load(), Rejected: c.Rejected.Load(), Failed: c.Failed.Load(),
		Overloaded: c.Overloaded.Load(), Waits: c.Waits.Load(), Waited: c.Waited.Load(), Conflicts: c.Conflicts.Load(),
	}
}
