package master

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A log entry travels as one message. An activation checks the effects that it knows, but only the master knows all that a turn
// adds to the log: index entries, its cause, traces. So every result passes refuseOversized before it is recorded or prepared.
// A large turn then starts a new entry, which it shares only with the held turns of its segment.
//
// Some entries can't be refused: a deletion, an erasure, the decision of a prepared turn whose kind has since got more indexes,
// and whatever an earlier release has left in the log. Links carry those in spite of their size; see transport.Config.EntryBytes.

const (
	// turnBytesMax limits what a turn adds to its entry. The rest is for the entry's own fields.
	turnBytesMax = protocol.MessageBytesMax - heldBytesMax - 64<<10
	// measuredFrom is the estimate from which a turn is measured. No estimate is wrong by a factor of 30.
	measuredFrom = 512 << 10
	// heldIndexBytes is the bound of its index changes from which a turn of a transaction is measured.
	heldIndexBytes = heldBytesMax / actors.TransactionActorsMax / 4
)

// turnSize is what a turn adds to its entry, in bytes.
type turnSize struct {
	// indexes is at least the size of its changes of indexes.
	indexes int
	// large is set if the turn must start a new entry.
	large bool
	// prepared is the memory of its result while it is prepared; see ledger.takeResultBytes.
	prepared int
}

// refuseOversized sets the size of a turn that has run. It returns the reply to a turn that no entry could hold, or nil. The
// activation has seen the effects of a refused turn, and must be released.
func (rn *runner) refuseOversized(a *activation, t *turn, done *turns.Turn) *messages.Reply {
	t.size = turnSize{}
	succeeded := done.Ran && done.Err == nil && done.Panic == nil
	if !succeeded || t.read != nil {
		return nil
	}
	e := &done.Effects
	exactFrom := measuredFrom
	if len(e.Atomic) > 0 {
		exactFrom = heldIndexBytes // a loose bound would end segments early
	}
	t.size.indexes = rn.recorder.indexes[a.pt.Offset].changedBytes(a, e, exactFrom)
	if t.size.indexes+done.Bytes()+len(t.Delivery.GetIfRejected().GetPayload()) < measuredFrom {
		return nil
	}
	t.size.large = true
	size := t.size.indexes + loggedBytes(a, t, e)
	limit := turnBytesMax
	if t.Atomic.GetForward() || protocol.ForwardIn(e.Atomic) != nil {
		limit -= actors.TurnBytesMax / 2 // the forwarded reply joins the entry
	}
	// A turn without a handler has no way to be smaller. It may be the only way to get rid of an actor.
	if size <= limit || (e.Deleted && (t.Method == nil || t.Fired.GetName() == protocol.ExpiryTimer)) {
		return nil
	}
	return &messages.Reply{Code: messages.Code_CODE_FAILED, Message: fmt.Sprintf(
		"%s of %s: the turn has %d bytes, %d of them to change indexes, more than the %d that one turn can replicate; "+
			"nothing was changed; index shorter values or lists, or split the work into several turns",
		t.Name(), a.ID, size, t.size.indexes, limit)}
}

// loggedBytes measures a turn without its changes of indexes. The row of a prepared turn is the largest form of any turn.
func loggedBytes(a *activation, t *turn, e *actors.Effects) int {
	row := preparedRow(a, t, e)
	row.Sends = e.Atomic
	size := sendOverhead * len(e.Sends) // they are not numbered yet
	if row.Trace != nil {
		size += proto.Size(row.GetTrace()) * (len(e.Sends) + len(e.Timers) + len(e.Works))
	}
	if t.Atomic != nil {
		size += len(t.Payload) // see localPart
	}
	if t.Delivery != nil && len(e.Atomic) == 0 && e.Rejection == nil {
		row.Turn.Cause = nil // recordCause drops the compensation
	}
	return size + proto.Size(row)
}

// warnIfOversized logs an encoded entry that needs more than an ordinary message.
func warnIfOversized(env *shared.Env, entry []byte) {
	if len(entry) > protocol.MessageBytesMax {
		env.Logger.Warn("very large log entry; it delays its group, and nodes before release 0.8 cannot receive it", "bytes", len(entry))
	}
}

// makeRoom closes the open entry before a large turn, unless that has happened for the turn's segment.
func (p *pipeline) makeRoom(t *turn) {
	if t.size.large && !p.keepsOpen && len(p.open.entry.GetTurns()) > 0 {
		p.closeOpen()
	}
}
