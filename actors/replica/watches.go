package replica

import (
	"fmt"
	"math"
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// eventLog reads the events of a group. list are the watches: questions that wait for
// events. They are answered when an entry with such an event is applied, at their timeout,
// or, with another node to ask, when the mastership ends.
type eventLog struct {
	r    *Replica
	list []*watch
	// looked is the newest entry that was checked for all watches.
	looked uint64
}

// watch is one question that waits.
type watch struct {
	req   *call.Request
	until int64
	// anywhere: it need not be answered by the master.
	anywhere bool
	// passed counts the unwanted events so far; see messages.WatchEvents.count_passed.
	passed uint64
}

// waitMax bounds how long a watch waits, in milliseconds.
const waitMax = 20000

// wait keeps a question for which there are no events yet. Over the limit it returns the
// answer.
func (w *eventLog) wait(req *call.Request, anywhere bool, passed uint64) *messages.Reply {
	limit := w.r.rows.ForAll(w.r.env.Cfg.Limits.Watches)
	if len(w.list) >= limit {
		return &messages.Reply{
			Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: 1000,
			Message: fmt.Sprintf("%d watches of partition %d are open, the limit; retry later", limit, w.r.env.PartitionOf(req)),
		}
	}
	wait := min(req.Call.GetQuestion().GetWatch().GetWaitMs(), waitMax)
	w.list = append(w.list, &watch{req: req, until: w.r.env.Cfg.Steady() + int64(wait)*1e6, anywhere: anywhere, passed: passed})
	if len(w.list) == 1 {
		w.looked = w.r.rows.Applied // without watches it is not updated
	}
	return nil
}

// applied checks the newly applied entries for events that watches wait for.
func (w *eventLog) applied() {
	if len(w.list) == 0 {
		return
	}
	found := map[uint64][]*messages.Event{}
	err := w.eachWaiting(w.looked+1, w.r.rows.Serves, func(offset uint32, p apply.Position, e *messages.EventRow) error {
		number := w.r.env.Group.Partition(uint32(offset))
		found[number] = append(found[number], &messages.Event{Position: p.Message(), Event: e})
		return nil
	})
	shared.Invariant(err == nil, "look at new events: %v", err)
	if skipped := w.looked < w.r.rows.Base.GetIndex(); len(found) > 0 || skipped {
		w.keep(func(h *watch) bool {
			own := found[w.r.env.PartitionOf(h.req)]
			return len(own) == 0 && !skipped || !w.answer(h, own, skipped)
		})
	}
	w.looked = w.r.rows.Applied
}

// answer answers a watch, if there is something for it among the new events.
// skipped: a snapshot came and some events were not seen here.
func (w *eventLog) answer(h *watch, found []*messages.Event, skipped bool) bool {
	ask := h.req.Call.GetQuestion().GetWatch()
	g := w.newAnswer(ask, apply.PositionOf(ask.GetAfter()))
	g.reach(apply.Position{Index: w.looked, Number: math.MaxUint32})
	if skipped {
		w.end(h, g) // it continues from there
		return true
	}
	full := false
	for _, e := range found {
		if full = g.take(apply.PositionOf(e.GetPosition()), e.GetEvent()) != nil; full {
			break
		}
	}
	h.passed += g.list.GetPassed()
	if !full && len(g.list.GetEvents()) == 0 && h.passed <= uint64(w.r.env.Cfg.Limits.EventsKept/4) {
		return false
	}
	if !full {
		g.reach(w.lastPosition())
	}
	w.end(h, g)
	return true
}

// end answers a watch with the events found so far.
func (w *eventLog) end(h *watch, g *eventAnswer) {
	g.list.Next, g.list.Passed = g.at.Message(), h.passed
	w.send(h, w.r.answered(g.list))
}

func (w *eventLog) send(h *watch, reply *messages.Reply) {
	reply.Partition, reply.Term = w.r.env.PartitionOf(h.req), w.r.env.Term
	if reply.GetCode() == messages.Code_CODE_OK {
		reply.MasterNode = w.r.leader()
	}
	h.req.Answer(reply)
}

// ticked ends the watches whose time is over.
func (w *eventLog) ticked() {
	if len(w.list) == 0 {
		return
	}
	now := w.r.env.Cfg.Steady()
	w.keep(func(h *watch) bool {
		if now < h.until && !h.req.Answered() {
			return true
		}
		ask := h.req.Call.GetQuestion().GetWatch()
		g := w.newAnswer(ask, apply.PositionOf(ask.GetAfter()))
		g.reach(apply.Position{Index: w.looked, Number: math.MaxUint32})
		w.end(h, g)
		return false
	})
}

// drop redirects the watches to another node: all of them, or those that only the master
// answers.
func (w *eventLog) drop(all bool) {
	w.keep(func(h *watch) bool {
		if h.anywhere && !all {
			return true
		}
		reply := &messages.Reply{Code: messages.Code_CODE_NOT_MASTER}
		if lead := w.r.leader(); lead != w.r.env.Cfg.NodeID {
			reply.MasterNode = lead
		}
		w.send(h, reply)
		return false
	})
}

// keep drops the watches for which stay is false.
func (w *eventLog) keep(stay func(*watch) bool) {
	w.list = slices.DeleteFunc(w.list, func(h *watch) bool { return !stay(h) })
}

// leader is the node of the current master; empty if there is none.
func (r *Replica) leader() string {
	if r.lead == 0 {
		return ""
	}
	return r.peers.node[r.lead]
}
