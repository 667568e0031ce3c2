package turnview

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"slices"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// The log has up to two turns for an actor's part in an attempt of a transaction: the prepared turn and its decision. A
// history shows the decision with apitypes.LoggedTurn.Preparation, or the prepared turn while it has none. It omits the attempts for which
// protocol.RunsAgain is true.

// transactionOf describes the transaction of a turn; nil if it has none. prepared may be nil.
func transactionOf(t *messages.Turn, prepared *messages.PreparedTurn) *apitypes.TransactionView {
	cause := t.GetCause().GetAtomic()
	local := t.GetLocal()
	if cause == nil && prepared == nil && local == nil && !t.GetDecides() {
		return nil
	}
	v := &apitypes.TransactionView{}
	earlier := uint64(len(cause.GetLocked()))
	later := laterSends(t, prepared)
	switch {
	case isLocal(t):
		v.ID = transactionID(&messages.RequestID{Sequence: local.GetTransaction()}, 0)
	case cause != nil:
		v.ID = transactionID(protocol.RequestOf(t), earlier-1)
	case prepared != nil:
		v.ID = transactionID(prepared.GetRequest(), 0)
	}
	for _, name := range cause.GetLocked() {
		v.Actors = append(v.Actors, apitypes.ActorText(name))
	}
	v.Actors = append(v.Actors, apitypes.ActorText(t))
	for _, send := range later {
		v.Actors = append(v.Actors, apitypes.ActorText(send))
	}
	if protocol.Forwards(t.GetKind(), t.GetKey(), later) {
		v.ForwardedTo = apitypes.ActorText(protocol.ForwardIn(later))
	}
	return v
}

// isLocal reports whether a turn belongs to a transaction whose turns are all in one entry.
func isLocal(t *messages.Turn) bool {
	return t.GetLocal() != nil && (t.GetCause().GetAtomic() == nil || protocol.RequestOf(t) == nil)
}

// laterSends returns the atomic sends that follow a turn. prepared may be nil.
func laterSends(t *messages.Turn, prepared *messages.PreparedTurn) []*messages.Send {
	if local := t.GetLocal(); local != nil {
		return local.GetSends()
	}
	return prepared.GetSends()
}

// transactionID abbreviates the number of a transaction's first atomic send. send has the given place among the sends.
func transactionID(send *messages.RequestID, place uint64) string {
	sum := sha256.Sum256(binary.BigEndian.AppendUint64(slices.Clip(send.GetClient()), send.GetSequence()-place))
	return hex.EncodeToString(sum[:6])
}

// viewPrepared converts a turn that has no decision yet. Its effects may never happen, so the view has none.
func (k *Types) viewPrepared(t *apitypes.LoggedTurn) apitypes.TurnView {
	p := t.GetPrepared()
	v := k.View(&apitypes.LoggedTurn{Turn: requestOf(p), Preparation: p, Index: t.Index, Term: t.Term, Time: t.Time, Release: t.Release})
	v.Result = "prepared"
	v.Message = "waits for " + apitypes.ActorText(p.GetSends()[0])
	v.Reply = nil
	return v
}

// requestOf returns a prepared turn without its effects and its reply.
func requestOf(p *messages.PreparedTurn) *messages.Turn {
	t := p.GetTurn()
	return &messages.Turn{
		Kind: t.GetKind(), Key: t.GetKey(), Method: t.GetMethod(), Request: t.GetRequest(), Cause: t.GetCause(), Caller: t.GetCaller(),
		DurationUs: t.GetDurationUs(),
	}
}
