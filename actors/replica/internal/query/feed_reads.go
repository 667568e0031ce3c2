package query

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// feedFlushTicks is the interval at which a master writes its rows for feeds that are up to date: a quarter of a
// second by default.
const feedFlushTicks = 5

// feedReads keeps the reads of change feeds on a master.
//
// A read uses only the store, at a moment without a pending write. The states, the buckets and the backlog then show
// the same entry, so a copy fits exactly between two changes. The read first waits until the store has all entries
// that were applied when it arrived: it must not show erased data, or less than an earlier master has shown.
type feedReads struct {
	env     *shared.Env
	state   *apply.State
	waiting []feedRead
}

type feedRead struct {
	req *call.Request
	// index is the entry that the store must have. until is when the read is answered without changes.
	index uint64
	until int64
}

func (f *feedReads) add(req *call.Request) {
	wait := min(req.Call.GetQuestion().GetChanges().GetWaitMs(), waitMax)
	rd := feedRead{req: req, index: f.state.Applied, until: f.env.Cfg.Steady() + int64(wait)*1e6}
	if wait == 0 {
		f.state.WriteSoon()
	}
	if f.state.Writing() || !f.answer(rd, f.env.Budget()) {
		f.waiting = append(f.waiting, rd)
	}
}

func (f *feedReads) ticked() {
	f.answerReady()
	if len(f.waiting) == 0 || !f.env.Every(feedFlushTicks) {
		return
	}
	if f.waiting[len(f.waiting)-1].index > f.state.Stored || f.state.HasUnwrittenChanges() {
		f.state.WriteSoon()
	}
}

// answerReady answers the reads that have a result, oldest first. Together they get the budget of one question.
func (f *feedReads) answerReady() {
	if len(f.waiting) == 0 || f.state.Writing() {
		return
	}
	budget := f.env.Budget()
	f.waiting = slices.DeleteFunc(f.waiting, func(rd feedRead) bool {
		return rd.req.Answered() || (!budget.Spent() && f.answer(rd, budget))
	})
}

// answer reports whether it has answered a read.
func (f *feedReads) answer(rd feedRead, budget *shared.Budget) bool {
	ask := rd.req.Call.GetQuestion().GetChanges()
	pt := f.state.PartitionOf(rd.req)
	if pt == nil {
		f.redirect(rd)
		return true
	}
	if f.state.Stored < rd.index {
		return false // changes are read only from the store
	}
	at := ask.GetProgress()
	backlog := f.state.Backlog(pt, ask.GetCursor(), at)
	// The feed has caught up, so this is a long poll. A copy has more to read without new changes.
	if backlog != nil && backlog.GetNewest() == at.GetAfter() && at.GetCopy() == nil && f.env.Cfg.Steady() < rd.until {
		return false
	}
	batch, err := readBatch(f.env, pt, backlog, ask, budget)
	if err != nil {
		f.send(rd, f.env.ErrorReply(rd.req.Call, rows.ReadError(err)))
		return true
	}
	f.send(rd, Encode(batch, f.state.Applied))
	return true
}

func (f *feedReads) send(rd feedRead, reply *messages.Reply) {
	reply.Partition = f.env.PartitionOf(rd.req)
	reply.Term = f.env.Term
	if reply.GetCode() == messages.Code_CODE_OK {
		reply.MasterNode = f.env.Cfg.NodeID
	}
	rd.req.Answer(reply)
}

func (f *feedReads) redirect(rd feedRead) {
	f.send(rd, &messages.Reply{Code: messages.Code_CODE_NOT_MASTER})
}

// drop redirects all reads.
func (f *feedReads) drop() {
	for _, rd := range f.waiting {
		f.redirect(rd)
	}
	f.waiting = nil
}
