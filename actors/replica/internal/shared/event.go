package shared

import (
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

// Event is one observed step.
type Event struct {
	// Name is one of the Event constants.
	Name      string
	Partition uint64
	Term      uint64
	Index     uint64
	// Actor is kind/key where the step concerns one actor.
	Actor  string
	Detail string
	// Request is set where the step concerns a call that has an ID. It must not be changed.
	Request *messages.RequestID
}

// The names of events. Package replica explains them.
const (
	EventRequest       = "request"
	EventTurn          = "turn"
	EventPropose       = "propose"
	EventAppend        = "append"
	EventDurable       = "durable"
	EventCommit        = "commit"
	EventReply         = "reply"
	EventMaster        = "became master"
	EventSlave         = "became slave"
	EventTransfer      = "mastership offered"
	EventPanic         = "handler panicked"
	EventOverstay      = "handler overstayed"
	EventFlush         = "rows written"
	EventDeliver       = "send delivered"
	EventFence         = "request fenced"
	EventSnapshot      = "snapshot installed"
	EventConfiguration = "configuration applied"
	EventMove          = "move step"
	EventGone          = "replica may go"
	EventSplit         = "split step"
)

// Observed reports whether steps are observed. If not, their events need not be built.
func (e *Env) Observed() bool { return e.Cfg.Observe != nil }

// Observe reports a step of the log, under the group's first partition.
func (e *Env) Observe(name string, index uint64, actor, detail string) {
	e.ObserveAt(e.Group.First(), name, index, actor, detail)
}

// ObserveAt reports a step in one partition.
func (e *Env) ObserveAt(partition uint64, name string, index uint64, actor, detail string) {
	if o := e.Cfg.Observe; o != nil {
		o(Event{Name: name, Partition: partition, Term: e.Term, Index: index, Actor: actor, Detail: detail})
	}
}

// ObserveRequest reports a step of one request.
func (e *Env) ObserveRequest(req *call.Request, step Event) {
	if o := e.Cfg.Observe; o != nil {
		step.Term = e.Term
		step.Request = req.Call.GetRequest()
		o(step)
	}
}

// ObserveEach reports a step once for each partition with an offset in [from, to).
func (e *Env) ObserveEach(from, to int, name string, index uint64, detail string) {
	for offset := from; offset < to; offset++ {
		e.ObserveAt(e.Group.Partition(uint32(offset)), name, index, "", detail)
	}
}
