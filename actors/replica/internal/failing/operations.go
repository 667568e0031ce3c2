package failing

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// operationTime is how long an operation waits for results. A coordinator would repeat a
	// request that takes longer.
	operationTime = time.Second
	// listedMax limits the work in one answer.
	listedMax = 1000
	// ListedPayloadMax limits the bytes of each payload in an answer.
	ListedPayloadMax = 4 << 10
)

// operation is a request of an operator.
type operation struct {
	req    *call.Request
	result *messages.FailingList
	until  uint64 // tick
}

// report gives the result of an attempt to the operations that wait for it.
func (l *List) report(r *Record, count func(*messages.FailingList)) {
	for _, op := range r.waiting {
		op.result.Pending--
		count(op.result)
	}
	r.waiting = nil
}

func selects(ask *messages.AskFailing, w *messages.FailingWork) bool {
	return (ask.GetKind() == "" || ask.GetKind() == w.GetKind()) && (ask.GetKey() == "" || ask.GetKey() == w.GetKey()) &&
		(len(ask.GetIds()) == 0 || slices.Contains(ask.GetIds(), w.GetId()))
}

// selected returns the failures that a request selects, oldest first.
func (l *List) selected(req *call.Request) []*Record {
	ask := req.Call.GetQuestion().GetFailing()
	var list []*Record
	for _, r := range l.byID[l.env.Group.Offset(l.env.PartitionOf(req))] {
		if selects(ask, r.Work) {
			list = append(list, r)
		}
	}
	slices.SortFunc(list, func(a, b *Record) int {
		return cmp.Or(cmp.Compare(a.Work.GetSince(), b.Work.GetSince()), cmp.Compare(a.Work.GetId(), b.Work.GetId()))
	})
	return list
}

// Operate handles the request of an operator, once a majority has confirmed the master.
func (l *List) Operate(req *call.Request) {
	ask := req.Call.GetQuestion().GetFailing()
	op := &operation{req: req, result: &messages.FailingList{}, until: l.env.Tick + uint64(operationTime/l.env.Cfg.Limits.Tick)}
	if ask.GetAction() != messages.FailingAction_FAILING_ACTION_LIST_UNSPECIFIED {
		l.begin(op, ask)
	}
	if op.result.GetPending() == 0 {
		l.answer(op)
		return
	}
	l.operations = append(l.operations, op)
}

// begin starts the next attempt of the selected work. Discarding a selection without IDs includes
// the sends behind it if they fail too: otherwise each of them would need another request.
func (l *List) begin(op *operation, ask *messages.AskFailing) {
	discard := ask.GetAction() == messages.FailingAction_FAILING_ACTION_DISCARD
	l.operateHolds(op, ask)
	for _, r := range l.selected(op.req) {
		if !discard {
			l.env.Cfg.Crashes.Release(r.Work.GetHold())
		}
		all := []*Record{r}
		if len(ask.GetIds()) > 0 {
			op.result.Found = append(op.result.Found, r.Work.GetId())
		} else if discard && r.Behind != nil {
			r.DiscardsBehind = true
			all = append(all, r.Behind.Discard()...)
		}
		for _, r := range all {
			op.result.Pending++
			r.discard = r.discard || discard
			r.waiting = append(r.waiting, op)
			r.EndPause()
		}
	}
}

// answer ends an operation with its results so far, and the work that still fails.
func (l *List) answer(op *operation) {
	ask := op.req.Call.GetQuestion().GetFailing()
	list := l.selected(op.req)
	holds := l.selectedHolds(l.env.PartitionOf(op.req), ask)
	limit := min(listedMax, int(ask.GetLimit()))
	op.result.Total, op.result.Work = uint64(len(list)+len(holds)), holds[:min(len(holds), limit)]
	for _, r := range list[:min(len(list), limit-len(op.result.GetWork()))] {
		w := proto.CloneOf(r.Work)
		if r.Behind != nil {
			w.Behind = uint64(r.Behind.Count())
		}
		op.result.Work = append(op.result.Work, w)
	}
	l.reply(op.req, query.Encode(op.result, l.state.Applied))
}

// Tick answers the operations that have all results or are out of time. Once the master starts no
// more work, it answers all of them, so that none delays a transfer or a split.
func (l *List) Tick(startsWork bool) {
	l.operations = slices.DeleteFunc(l.operations, func(op *operation) bool {
		done := op.result.GetPending() == 0 || l.env.Tick >= op.until || !startsWork
		if done {
			l.answer(op)
		}
		return done
	})
}

// DropOperations sends the waiting operations to another master.
func (l *List) DropOperations(redirect func(*call.Request)) {
	for _, op := range l.operations {
		redirect(op.req)
	}
	l.operations = nil
}
