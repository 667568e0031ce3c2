package actors

import (
	"slices"

	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// TransactionActorsMax is the maximum number of actors in a transaction, including the first.
	TransactionActorsMax = protocol.TransactionActorsMax
	// TransactionBytesMax limits the requests of a transaction's atomic sends together. Each actor
	// logs the requests that follow its own.
	TransactionBytesMax = 256 << 10
)

// Atomic makes a send part of a transaction: the turn and all its atomic sends take effect together,
// or none of them does. No command or query sees one without the others.
//
//	tx.State.Balance -= m.Amount
//	Credit.Send(tx, m.To, &pb.Amount{Amount: m.Amount}, actors.Atomic())
//
// The commands run after the handler has returned, with the result that they have in the order of their sends. If one
// rejects, the turn ends with that rejection. If one fails, so does the turn. A receiver may add atomic sends of
// its own, which precede the remaining ones. The cluster may run a handler early, or several times; one run takes effect.
//
// An atomic send can't be a query, and can't have [IfRejected]. With [ReplyTo], the reply arrives in a later turn, after the commit.
// To answer with the receiver's reply, use [Command.Forward].
//
// Actors whose keys have the same tag transact in one commit. Otherwise each further group of partitions adds two commits, and
// each actor except the last may be locked for several of them, so send to the busiest actor last.
// An atomic send may overtake earlier sends that are not atomic.
//
// The turn fails if its transaction names an actor twice, exceeds [TransactionActorsMax] or
// [TransactionBytesMax], or if the cluster is below feature level 4. Timers and the results of tasks
// can start transactions from level 5 on; reports of progress can't.
func Atomic() SendOption { return sendOption(func(s *sendSpec) { s.atomic = true }) }

// addAtomic adds a send to the turn's transaction.
func (t *turn) addAtomic(to method, s *messages.Send) {
	switch {
	case to.query:
		t.misuse("send of %s.%s: Atomic is for commands; check the condition in a command that rejects", to.kind, to.name)
	case s.GetIfRejected() != nil:
		t.misuse("send of %s.%s: an atomic send has no IfRejected: its rejection discards the sender's turn", to.kind, to.name)
	case t.fired != nil || t.task != nil:
		t.require(feature.TimerTransactions, "transactions of timers and task results")
	case t.atomic == nil:
		t.require(feature.Transactions, "transactions (actors.Atomic)")
	}
	s.FromKind, s.FromKey = t.actor.Kind, t.actor.Key
	p := t.pending()
	if e := t.checkAtomic(s); e != nil {
		t.refuse(e)
	}
	p.atomic = append(p.atomic, s)
}

// checkAtomic returns an error if the transaction can't take a further send.
func (t *turn) checkAtomic(s *messages.Send) *Error {
	receiver := ActorID{s.GetKind(), s.GetKey()}
	locked := t.atomic.GetLocked()
	others := t.remainingAtomic()
	twice := receiver == t.actor ||
		slices.ContainsFunc(locked, func(n *messages.ActorName) bool { return receiver == ActorID{n.GetKind(), n.GetKey()} })
	bytes := len(s.GetPayload())
	for _, other := range others {
		twice = twice || receiver == ActorID{other.GetKind(), other.GetKey()}
		bytes += len(other.GetPayload())
	}
	switch {
	case twice:
		return invalidf("%s names %s twice; each actor runs one command in it; nothing was changed", errtext.Transaction, receiver)
	case len(locked)+1+len(others) >= TransactionActorsMax:
		return invalidf("%s has more than %d actors; use a workflow for more; nothing was changed",
			errtext.Transaction, TransactionActorsMax)
	case bytes > TransactionBytesMax:
		return invalidf("%s's atomic sends have %d bytes, the limit is %d; nothing was changed",
			errtext.Transaction, bytes, TransactionBytesMax)
	}
	return nil
}

// remainingAtomic returns [Effects.Atomic].
func (t *turn) remainingAtomic() []*messages.Send {
	if t.effects == nil || len(t.effects.atomic) == 0 {
		return t.atomic.GetRest()
	}
	return append(slices.Clip(t.effects.atomic), t.atomic.GetRest()...)
}
