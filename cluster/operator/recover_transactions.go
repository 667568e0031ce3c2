package operator

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// searchTimeout limits the search for split transactions. A plan is valid without it.
const searchTimeout = 20 * time.Second

// findSplitTransactions compares the most complete logs of all groups. It returns nil if no transaction is split.
func (o *Operator) findSplitTransactions(ctx context.Context, p *RecoverPlan) *turnview.SplitReport {
	recovered := map[uint64]*messages.CopyReport{}
	lostSince := int64(math.MaxInt64)
	for _, r := range p.Partitions {
		if r.Partition != ring.SystemPartition && r.Best() != nil {
			recovered[r.Partition] = r.Best()
			lostSince = min(lostSince, r.Best().GetLastTime())
		}
	}
	if len(recovered) == 0 || !feature.Transactions.Finalized(p.Table) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	report := &turnview.SplitReport{}
	finder := turnview.NewSplitFinder()
	starts := map[*messages.CopyReport]turnview.LogStart{}
	var completeSince int64
	for _, c := range p.logs {
		start, err := o.readParts(ctx, p.addresses[c.GetNodeId()], c, finder)
		if err != nil {
			report.Incomplete = append(report.Incomplete, fmt.Sprintf("the log of group %d was not read: %v", c.GetPartition(), err))
			continue
		}
		start.Group = c.GetPartition()
		starts[c] = start
		completeSince = max(completeSince, start.Time)
	}
	if completeSince > lostSince {
		report.Incomplete = append(report.Incomplete,
			"some logs reach back only to "+time.Unix(0, completeSince).UTC().Format(time.RFC3339))
	}
	report.Transactions = finder.Find(func(actor string) (turnview.LogStart, bool) {
		kind, key, _ := strings.Cut(actor, "/")
		start, read := starts[recovered[ring.Partition(kind, key, p.Table.GetPartitionCount())]]
		return start, read
	})
	if feature.Reconciliation.Finalized(p.Table) {
		report.Transactions = turnview.WithoutTopics(report.Transactions)
	}
	if len(report.Transactions)+len(report.Incomplete) == 0 {
		return nil
	}
	return report
}

// firstEntry starts a log that was never cut. A group's initial state counts as entry 10.
const firstEntry = 11

// readParts passes all parts of transactions in a replica's log to a finder.
func (o *Operator) readParts(
	ctx context.Context, address string, c *messages.CopyReport, finder *turnview.SplitFinder,
) (turnview.LogStart, error) {
	var start turnview.LogStart
	for from := uint64(firstEntry); from > 0; {
		page, err := get[turnview.PartPage](ctx, o, address, fmt.Sprintf("%s?group=%d&from=%d", turnview.PartsPath, c.GetPartition(), from))
		if err != nil {
			return start, err
		}
		if page.First != from { // the log was cut, perhaps since the previous page
			start = turnview.LogStart{Index: cmp.Or(page.First, c.GetLastIndex()+1), Time: cmp.Or(page.FirstTime, c.GetLastTime())}
		}
		for i := range page.Parts {
			finder.Add(&page.Parts[i])
		}
		from = page.Next
	}
	return start, nil
}
