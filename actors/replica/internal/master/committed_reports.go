package master

import "github.com/ringmaster/ringmaster/messages"

// A master that was paused or cut off keeps working until it learns of its successor, and may draw wrong conclusions from its old
// state. None of them commits. So a log line or a counter that states an outcome waits in the batch of that outcome, like a reply.

// afterCommit runs a report once everything recorded so far is committed, or never.
func (p *pipeline) afterCommit(report func()) {
	switch {
	case len(p.open.entry.GetTurns()) > 0:
		p.open.report(report)
	case len(p.queue) > 0:
		p.queue[len(p.queue)-1].report(report)
	case len(p.inFlight) > 0:
		p.inFlight[len(p.inFlight)-1].report(report)
	default:
		report()
	}
}

// report adds functions that run at the batch's commit.
func (b *batch) report(reports ...func()) { b.reports = append(b.reports, reports...) }

func (b *batch) runReports() {
	for _, report := range b.reports {
		report()
	}
	b.reports = nil
}

// reportLostDecision logs a transaction that 'ringmaster recover' may have split.
func (ts *transactions) reportLostDecision(p *preparedTurn) {
	next := p.row.GetSends()[0]
	ts.env.Logger.Error("the decision of a transaction was lost; discarding its prepared turn, check both actors",
		"actor", p.act.ID.String(), "method", p.turn.Name(), "next_actor", next.GetKind()+"/"+next.GetKey())
}

// countAbort counts a transaction whose caller gets an error.
func (ts *transactions) countAbort(reply *messages.Reply) {
	counter := &ts.env.Transactions.Failed
	if reply.GetCode() == messages.Code_CODE_OVERLOADED {
		counter = &ts.env.Transactions.Overloaded
	}
	ts.pipeline.afterCommit(func() { counter.Add(1) })
}
