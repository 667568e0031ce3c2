package replica

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// failingWork lists the timers, sends and tasks whose newest attempt failed, and lets an
// operator retry or discard them.
//
// The work itself stays in its rows until it succeeds or is discarded. The list is only in
// memory: a new master tries all work at once, and so lists it again if it still fails.
type failingWork struct {
	m *master
	// byID has the failures by the offset of their partition.
	byID map[uint32]map[string]*failure
	// operations wait for the results of their retries and discards.
	operations []*operation
}

// failure is the record of one timer, send or task. Its methods accept nil: no attempt failed.
type failure struct {
	work   *messages.FailingWork
	offset uint32
	// failures counts the attempts that did not wait for another program.
	failures int
	// discard makes the attempt after a failed one end the work without a handler.
	discard bool
	// retryNow ends the pause before the next attempt.
	retryNow func()
	// behind returns the later sends that wait for this one; nil for timers and tasks.
	behind  func() []*failure
	waiting []*operation
}

// operation is a request of an operator.
type operation struct {
	req    *call.Request
	result *messages.FailingList
	until  uint64 // tick
}

const (
	// discarded is the rejection of work that an operator discarded.
	discarded = "discarded by an operator"
	// pauseDoublings limits the pause between attempts to 8,192 ticks, about seven minutes.
	pauseDoublings = 13
	// operationTime is how long an operation waits for results. A coordinator would repeat a
	// slower one.
	operationTime = time.Second
	// listedMax limits the work in one answer, listedPayloadMax the bytes of each request in it.
	listedMax        = 1000
	listedPayloadMax = 4 << 10
)

// newFailure returns the record of some work. number tells it from other work of the same name.
func newFailure(pt *apply.Partition, w *messages.FailingWork, number uint64) *failure {
	digest := xxhash.Sum64String(fmt.Sprintf("%d\x00%s\x00%s\x00%s\x00%d", w.GetType(), w.GetKind(), w.GetKey(), w.GetName(), number))
	w.Id = fmt.Sprintf("%d-%012x", pt.Number, digest>>16)
	if len(w.GetPayload()) > listedPayloadMax {
		w.Payload = nil
	}
	return &failure{work: w, offset: pt.Offset}
}

func (f *failure) discarding() bool { return f != nil && f.discard && f.work.GetAttempts() > 0 }

func (f *failure) hurry() {
	if f != nil && f.retryNow != nil {
		f.retryNow()
	}
}

func (f *failure) reason() string {
	if f == nil {
		return ""
	}
	return f.work.GetReason()
}

// pause is the number of ticks before the next attempt.
func (f *failure) pause() uint64 {
	if f.discard {
		return 1
	}
	return 1 << min(f.work.GetAttempts(), pauseDoublings)
}

// ends reports whether a reply is the committed end of a timer or task.
func ends(reply *messages.Reply) bool {
	return reply.GetCode() == messages.Code_CODE_OK || reply.GetCode() == messages.Code_CODE_REJECTED
}

// fails reports whether a reply blames the work or the program, not a busy or missing master.
func fails(reply *messages.Reply) bool {
	switch reply.GetCode() {
	case messages.Code_CODE_FAILED, messages.Code_CODE_INVALID, messages.Code_CODE_NOT_FOUND, messages.Code_CODE_CONFLICT:
		return true
	}
	return reply.GetNeedsProgram()
}

// failed records a failed attempt.
func (fw *failingWork) failed(f *failure, reply *messages.Reply) {
	r, w := fw.m.r, f.work
	if w.Attempts++; w.GetAttempts() == 1 {
		if fw.byID == nil {
			fw.byID = map[uint32]map[string]*failure{}
		}
		if fw.byID[f.offset] == nil {
			fw.byID[f.offset] = map[string]*failure{}
		}
		fw.byID[f.offset][w.GetId()], w.Since = f, r.env.Cfg.Clock()
	}
	w.Reason, w.NeedsProgram = actors.ErrorText(cmp.Or(reply.GetMessage(), "failed"), turns.ReasonBytes), reply.GetNeedsProgram()
	if !w.GetNeedsProgram() {
		if f.failures++; f.failures == r.env.Cfg.Limits.SendFailures {
			r.env.Logger.Warn("a timer, send or task keeps failing; see 'ringmaster failing'",
				"id", w.GetId(), "actor", w.GetKind()+"/"+w.GetKey(), "method", w.GetMethod(), "reason", w.GetReason())
		}
	}
	if !f.discard {
		fw.report(f, func(result *messages.FailingList) { result.Failed++ })
	}
}

// retryLater handles an attempt of a timer or task that changed nothing, and schedules the next
// one. f may be nil unless the attempt failed.
func (fw *failingWork) retryLater(f *failure, reply *messages.Reply, attempt func()) {
	m := fw.m
	pause := m.r.pauseOf(reply, 1)
	if fails(reply) {
		fw.failed(f, reply)
		pause = f.pause()
	}
	next := m.retries.add(m.r.env.Tick, pause, attempt)
	if f == nil {
		return
	}
	f.retryNow = func() {
		if next.run != nil {
			next.run = nil
			next = m.retries.add(m.r.env.Tick, 1, attempt)
		}
	}
}

// ended records the end of some work.
func (fw *failingWork) ended(f *failure, wasDiscarded bool) {
	if f == nil {
		return
	}
	w := f.work
	delete(fw.byID[f.offset], w.GetId())
	if wasDiscarded {
		fw.m.r.env.Logger.Warn("an operator discarded a timer, send or task", "id", w.GetId(), "actor", w.GetKind()+"/"+w.GetKey(), "method", w.GetMethod())
		fw.report(f, func(result *messages.FailingList) { result.Discarded++ })
	} else {
		fw.report(f, func(result *messages.FailingList) { result.Succeeded++ })
	}
}

// report gives the result of an attempt to the operations that wait for it.
func (fw *failingWork) report(f *failure, count func(*messages.FailingList)) {
	for _, op := range f.waiting {
		op.result.Pending--
		count(op.result)
	}
	f.waiting = nil
}

// selected returns the failures that a request selects, oldest first.
func (fw *failingWork) selected(req *call.Request) []*failure {
	ask := req.Call.GetQuestion().GetFailing()
	var list []*failure
	for id, f := range fw.byID[fw.m.partOf(req).Offset] {
		if (ask.GetKind() == "" || ask.GetKind() == f.work.GetKind()) && (ask.GetKey() == "" || ask.GetKey() == f.work.GetKey()) &&
			(len(ask.GetIds()) == 0 || slices.Contains(ask.GetIds(), id)) {
			list = append(list, f)
		}
	}
	slices.SortFunc(list, func(a, b *failure) int {
		return cmp.Or(cmp.Compare(a.work.GetSince(), b.work.GetSince()), cmp.Compare(a.work.GetId(), b.work.GetId()))
	})
	return list
}

// operate handles the request of an operator, once a majority has confirmed the master.
func (fw *failingWork) operate(req *call.Request) {
	r, ask := fw.m.r, req.Call.GetQuestion().GetFailing()
	op := &operation{req: req, result: &messages.FailingList{}, until: r.env.Tick + uint64(operationTime/r.env.Cfg.Limits.Tick)}
	if ask.GetAction() != messages.FailingAction_FAILING_ACTION_LIST_UNSPECIFIED {
		fw.begin(op, ask)
	}
	if op.result.GetPending() == 0 {
		fw.answer(op)
		return
	}
	fw.operations = append(fw.operations, op)
}

// begin starts the next attempt of the selected work. Discarding a selection without IDs includes
// the sends behind it if they fail too: otherwise each of them would need another request.
func (fw *failingWork) begin(op *operation, ask *messages.AskFailing) {
	discard := ask.GetAction() == messages.FailingAction_FAILING_ACTION_DISCARD
	for _, f := range fw.selected(op.req) {
		all := []*failure{f}
		if len(ask.GetIds()) > 0 {
			op.result.Found = append(op.result.Found, f.work.GetId())
		} else if discard && f.behind != nil {
			all = append(all, f.behind()...)
		}
		for _, f := range all {
			op.result.Pending++
			f.discard, f.waiting = f.discard || discard, append(f.waiting, op)
			f.hurry()
		}
	}
}

// answer ends an operation with its results so far, and the work that still fails.
func (fw *failingWork) answer(op *operation) {
	list := fw.selected(op.req)
	op.result.Total = uint64(len(list))
	for _, f := range list[:min(len(list), listedMax, int(op.req.Call.GetQuestion().GetFailing().GetLimit()))] {
		w := proto.CloneOf(f.work)
		if f.behind != nil {
			w.Behind = uint64(len(f.behind()))
		}
		op.result.Work = append(op.result.Work, w)
	}
	fw.m.answer(op.req, query.Encode(op.result, fw.m.r.rows.Applied))
}

// ticked answers the operations that have all results or are out of time. None delays a transfer
// or a split.
func (fw *failingWork) ticked() {
	fw.operations = slices.DeleteFunc(fw.operations, func(op *operation) bool {
		done := op.result.GetPending() == 0 || fw.m.r.env.Tick >= op.until || !fw.m.mode.Allows(mode.StartWork)
		if done {
			fw.answer(op)
		}
		return done
	})
}

// dropOperations sends the waiting operations to another master.
func (fw *failingWork) dropOperations(code messages.Code) {
	for _, op := range fw.operations {
		fw.m.answer(op.req, &messages.Reply{Code: code, MasterNode: fw.m.hint()})
	}
	fw.operations = nil
}
