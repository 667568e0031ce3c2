package ringowner

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// requests are the owner's pending changes of the table.
type requests struct {
	// pending is the command that awaits the table's reply, or nil.
	pending *command
	// registering is when a pending registration was sent; 0: none is pending.
	registering int64
}

// command is a command that the owner sent to the table. Only one is pending at a time,
// because the next one depends on its result.
type command struct {
	method string
	at     int64
	// done is called after the table accepted the command.
	done func()
}

// sendNextCommand sends the most urgent command that is due, if any.
func (o *owner) sendNextCommand() {
	if o.table == nil || o.stale || o.pending != nil || o.loading != 0 || o.registering != 0 {
		return
	}
	for _, next := range []func() bool{o.settleMoves, o.settleSplits, o.cancelMoves, o.forgetMembers, o.updateStates, o.raiseClusterLevel, o.finalizeUpgrade, o.startMoves, o.startSplits, o.endPlan, o.removeMembers} {
		if next() {
			return
		}
	}
}

// command sends a command to the table.
func (o *owner) command(method string, request proto.Message, done func()) bool {
	fault.Here(o.cfg.Faults, "ringowner.command")
	o.pending = &command{method: method, at: max(o.now, 1), done: done}
	o.ask(method, request, answer{command: o.pending})
	return true
}

// onCommand handles the table's reply to a command.
func (o *owner) onCommand(reply *messages.Reply) {
	c := o.pending
	if c == nil {
		return
	}
	o.pending = nil
	if fault.Fails(o.cfg.Faults, "ringowner.loseAnswer") {
		reply = &messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN}
	}
	switch reply.GetCode() {
	case messages.Code_CODE_OK:
		if c.done != nil {
			c.done()
		}
	case messages.Code_CODE_REJECTED:
		o.observe(Event{Kind: Refused, Detail: c.method + ": " + reply.GetRejection().GetCode()})
		o.cfg.Logger.Warn("ring table rejected a command", "method", c.method,
			"code", reply.GetRejection().GetCode(), "reason", reply.GetRejection().GetMessage())
	default:
		fault.Reached(o.cfg.Faults, "the ring owner did not learn the outcome of its command")
		o.cfg.Logger.Debug("ring table did not answer", "method", c.method, "code", reply.GetCode())
	}
	o.stale = true
	o.load()
}

// answer carries the reply to a request of the owner into its mailbox.
type answer struct {
	activation uint64
	reply      *messages.Reply
	// member is set if the request was to register it, command if it was another command.
	member  *messages.Member
	command *command
}

// ask sends a call to the ring's table. The reply arrives in the mailbox, as a copy of a.
func (o *owner) ask(method string, request proto.Message, a answer) {
	payload, err := proto.Marshal(request)
	if err != nil {
		o.cfg.Logger.Error("cannot encode request to the ring table", "method", method, "error", err)
		return
	}
	root, self := o.ctx.ActorSystem().Root, o.ctx.Self()
	a.activation = o.activation
	o.cfg.Submit(&messages.Call{
		Kind: ring.SystemKind, Key: ring.TableKey, Method: method, Payload: payload,
		TimeoutMs: uint32(o.cfg.Limits.CallTimeout / time.Millisecond),
	}, func(reply *messages.Reply) {
		a.reply = reply
		root.Send(self, &a)
	})
}

func (o *owner) onAnswer(a *answer) {
	switch {
	case !o.active || a.activation != o.activation:
		fault.Reached(o.cfg.Faults, "the ring table answered a former ring owner")
	case a.member != nil:
		o.onRegistered(a.member, a.reply)
	case a.command != nil:
		if a.command == o.pending {
			o.onCommand(a.reply)
		}
	default:
		o.onTable(a.reply)
	}
}
