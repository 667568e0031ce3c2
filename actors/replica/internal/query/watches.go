package query

import (
	"fmt"
	"math"
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// eventLog reads the events of a group, and keeps the watches: questions that wait for events. A
// watch is answered when a matching event is applied or when it times out. It is redirected when
// the mastership ends.
type eventLog struct {
	env   *shared.Env
	state *apply.State
	log   Log
	list  []*watch
	// looked is the newest entry that was checked for all watches.
	looked uint64
}

// watch is one question that waits.
type watch struct {
	req   *call.Request
	until int64
	// anywhere is set if any replica may answer the watch.
	anywhere bool
	// passed counts the unwanted events so far; see messages.WatchEvents.count_passed.
	passed uint64
}

// waitMax bounds how long a watch waits, in milliseconds.
const waitMax = 20000

// passedShare ends a watch that counts unwanted events once it has passed a quarter of
// Limits.EventsKept, so that the caller advances its position before that position expires.
const passedShare = 4

// wait keeps a question for which there are no events yet. It returns nil, or a refusal if too many
// watches are open.
func (l *eventLog) wait(req *call.Request, anywhere bool, passed uint64) *messages.Reply {
	limit := l.state.ForAll(l.env.Cfg.Limits.Watches)
	if len(l.list) >= limit {
		return &messages.Reply{
			Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: shared.SlowRetryMs,
			Message: fmt.Sprintf("group %d has reached its limit of %d open watches; retry later", l.env.Group, limit),
		}
	}
	wait := min(req.Call.GetQuestion().GetWatch().GetWaitMs(), waitMax)
	l.list = append(l.list, &watch{req: req, until: l.env.Cfg.Steady() + int64(wait)*1e6, anywhere: anywhere, passed: passed})
	if len(l.list) == 1 {
		l.looked = l.state.Applied // without watches it is not updated
	}
	return nil
}

// applied checks the newly applied entries for events that watches wait for.
func (l *eventLog) applied() {
	if len(l.list) == 0 {
		return
	}
	found := map[uint64][]*messages.Event{}
	err := l.eachWaiting(l.looked+1, l.state.Serves, func(offset uint32, p apply.Position, e *messages.EventRow) error {
		number := l.env.Group.Partition(offset)
		found[number] = append(found[number], &messages.Event{Position: p.Message(), Event: e})
		return nil
	})
	shared.Invariant(err == nil, "look at new events: %v", err)
	if skipped := l.looked < l.state.Base.GetIndex(); len(found) > 0 || skipped {
		l.keep(func(w *watch) bool {
			own := found[l.env.PartitionOf(w.req)]
			return (len(own) == 0 && !skipped) || !l.answer(w, own, skipped)
		})
	}
	l.looked = l.state.Applied
}

// answer answers a watch, if the new events include events for it. skipped is set if a snapshot has brought
// events that were not checked here.
func (l *eventLog) answer(w *watch, found []*messages.Event, skipped bool) bool {
	ask := w.req.Call.GetQuestion().GetWatch()
	a := l.newAnswer(ask, apply.PositionOf(ask.GetAfter()))
	a.reach(apply.Position{Index: l.looked, Number: math.MaxUint32})
	if skipped {
		l.end(w, a) // it continues from there
		return true
	}
	full := false
	for _, e := range found {
		full = a.take(apply.PositionOf(e.GetPosition()), e.GetEvent()) != nil
		if full {
			break
		}
	}
	w.passed += a.list.GetPassed()
	if !full && len(a.list.GetEvents()) == 0 && w.passed <= uint64(l.env.Cfg.Limits.EventsKept/passedShare) {
		return false
	}
	if !full {
		a.reach(l.lastPosition())
	}
	l.end(w, a)
	return true
}

// end answers a watch with the events found so far.
func (l *eventLog) end(w *watch, a *eventAnswer) {
	a.list.Next = a.at.Message()
	a.list.Passed = w.passed
	l.send(w, Encode(l.withLogTimes(nil, a.list), l.state.Applied))
}

func (l *eventLog) send(w *watch, reply *messages.Reply) {
	reply.Partition = l.env.PartitionOf(w.req)
	reply.Term = l.env.Term
	if reply.GetCode() == messages.Code_CODE_OK {
		reply.MasterNode = l.log.MasterNode()
	}
	w.req.Answer(reply)
}

// ticked ends the watches that have timed out.
func (l *eventLog) ticked() {
	if len(l.list) == 0 {
		return
	}
	now := l.env.Cfg.Steady()
	l.keep(func(w *watch) bool {
		if now < w.until && !w.req.Answered() {
			return true
		}
		ask := w.req.Call.GetQuestion().GetWatch()
		a := l.newAnswer(ask, apply.PositionOf(ask.GetAfter()))
		a.reach(apply.Position{Index: l.looked, Number: math.MaxUint32})
		l.end(w, a)
		return false
	})
}

// drop redirects the watches to another node: all of them, or only the watches that need the master.
func (l *eventLog) drop(all bool) {
	l.keep(func(w *watch) bool {
		if w.anywhere && !all {
			return true
		}
		reply := &messages.Reply{Code: messages.Code_CODE_NOT_MASTER}
		if lead := l.log.MasterNode(); lead != l.env.Cfg.NodeID {
			reply.MasterNode = lead
		}
		l.send(w, reply)
		return false
	})
}

// keep drops the watches for which stay is false.
func (l *eventLog) keep(stay func(*watch) bool) {
	l.list = slices.DeleteFunc(l.list, func(w *watch) bool { return !stay(w) })
}
