package journal

import (
	"iter"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

var (
	// reports has the newest reports of the run's tasks, by their numbers.
	reports = actors.NewBucket[*runpb.Report]("reports")
	// reportRange has one entry. In the run's state, it would make each report write the run's input again.
	reportRange = actors.NewBucket[*runpb.ReportRange]("report-range")
	// attemptBases has, by the ID of a step that was restarted, the number that its task's attempts count from.
	attemptBases = actors.NewBucket[*wrapperspb.UInt32Value]("attempt-bases")
)

const rangeKey = "range"

// ReportSize is what a report counts for. Its constant part also limits how many reports a large one replaces.
func ReportSize(r *runpb.Report) int { return stepBytes + len(r.GetMessage().GetValue()) }

// KeptReports returns the range of the reports that a run keeps.
func KeptReports(from actors.Reader) *runpb.ReportRange {
	if kept, ok := reportRange.Get(from, rangeKey); ok {
		return kept
	}
	return &runpb.ReportRange{}
}

// Reports iterates over the reports after a number, which must not be below the range.
func Reports(from actors.Reader, after uint64) iter.Seq2[string, *runpb.Report] {
	return reports.Range(from, actors.OrderedKey(after+1), "")
}

// AddReport numbers and stores a report of a step, and drops the oldest reports beyond the limits.
func AddReport(tx Tx, stepID string, r *runpb.Report, countMax, bytesMax uint64) {
	kept := KeptReports(tx)
	base, _ := attemptBases.Get(tx, stepID)
	kept.Newest++
	r.Number = kept.GetNewest()
	r.Attempt = base.GetValue() + r.GetAttempt()
	kept.Bytes += uint64(ReportSize(r))
	kept.HighestAttempt = max(kept.GetHighestAttempt(), r.GetAttempt())
	reports.Put(tx, actors.OrderedKey(r.GetNumber()), r)
	for kept.GetNewest()-kept.GetDropped() > countMax || kept.GetBytes() > bytesMax {
		kept.Dropped++
		oldest, _ := reports.Get(tx, actors.OrderedKey(kept.GetDropped()))
		kept.Bytes -= uint64(ReportSize(oldest))
		reports.Delete(tx, actors.OrderedKey(kept.GetDropped()))
	}
	reportRange.Put(tx, rangeKey, kept)
}

// Restarted gives the later reports of a step higher attempts than its earlier ones. The new task counts from 1 again.
func Restarted(tx Tx, stepID string) {
	attemptBases.Put(tx, stepID, wrapperspb.UInt32(KeptReports(tx).GetHighestAttempt()))
}
