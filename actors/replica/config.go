package replica

import "github.com/ringmaster/ringmaster/actors/replica/internal/shared"

// Config is what the replicas of one node share.
type Config = shared.Config

// Limits limits what a replica keeps and waits for. A zero field means its default.
// docs/reference/limits.md lists the fields.
type Limits = shared.Limits

// Event is one observed step; see Config.Observe.
type Event = shared.Event

// The names of events, in the order of a request's life; then those of roles and
// failures.
const (
	EventRequest  = shared.EventRequest
	EventTurn     = shared.EventTurn
	EventPropose  = shared.EventPropose
	EventAppend   = shared.EventAppend
	EventDurable  = shared.EventDurable
	EventCommit   = shared.EventCommit
	EventReply    = shared.EventReply
	EventMaster   = shared.EventMaster
	EventSlave    = shared.EventSlave
	EventTransfer = shared.EventTransfer
	EventPanic    = shared.EventPanic
	EventOverstay = shared.EventOverstay
	EventFlush    = shared.EventFlush
	EventDeliver  = shared.EventDeliver
	EventFence    = shared.EventFence
	EventSnapshot = shared.EventSnapshot
	// EventConfiguration's detail names the voters, the outgoing ones and the learners;
	// EventMove's the step: learner, dismiss, join, transfer or leave.
	EventConfiguration = shared.EventConfiguration
	EventMove          = shared.EventMove
	EventGone          = shared.EventGone
	// EventSplit's detail is the step: drain, propose, apply or write.
	EventSplit = shared.EventSplit
)
