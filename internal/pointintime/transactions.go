package pointintime

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Transaction is a committed transaction. A turn whose only atomic sends are subscriptions is none, because repairs leave
// topics alone.
type Transaction struct {
	ID TransactionID
	// Decided is the time of the last actor's turn. It is zero if the base backup has that turn, and Parts then lacks
	// the turns in that backup.
	Decided time.Time
	// Parts are in the order in which their handlers ran.
	Parts []Part

	onlySubscribes bool
}

// TransactionID identifies a transaction in all replays from one base backup.
type TransactionID struct {
	first            actors.ActorID
	partition, index uint64
	// local tells the local transactions of one entry apart.
	local uint64
}

// Part is one actor's turn in a transaction. If the replay ends before that turn, the part has only its actor, and counts
// as a change.
type Part struct {
	Actor actors.ActorID
	// Repair is the ID of the turn's repair, if any.
	Method, Repair string
	Time           time.Time
	// Changed is set if the turn wrote to the state or the buckets, or undid a turn that did. Repairs leave topics alone, so
	// theirs never counts.
	Changed bool
	// Marked is the result of Config.Mark.
	Marked bool
}

// openTransactions joins turns to transactions. It needs the order of a cut, in which a transaction's turns pass from its
// last actor to its first. An actor starts one transaction at a time.
type openTransactions struct {
	byFirst map[actors.ActorID]*Transaction
	visit   func(*Transaction)
}

// add returns the committed transaction that a turn belongs to, or nil.
func (o *openTransactions) add(t Turn) *Transaction {
	cause := t.GetCause().GetAtomic()
	last := !t.GetDecides() && len(t.GetLocal().GetSends()) == 0
	if o.visit == nil || t.GetRejection() != nil || (cause == nil && last) {
		return nil
	}
	var parts []Part
	for _, name := range cause.GetLocked() {
		parts = append(parts, Part{Actor: cloneID(name.GetKind(), name.GetKey()), Changed: name.GetKind() != protocol.TopicKind})
	}
	place := len(parts)
	parts = append(parts, t.Part())
	first := parts[0].Actor
	tx := o.byFirst[first]
	if tx == nil || last || place >= len(tx.Parts) {
		o.end(first)
		tx = &Transaction{ID: TransactionID{first, t.Partition, t.Index, t.GetLocal().GetTransaction()}, Parts: parts}
		o.byFirst[first] = tx
	}
	if last {
		tx.Decided = t.Time
		tx.onlySubscribes = !slices.ContainsFunc(parts[1:], func(p Part) bool { return p.Actor.Kind != protocol.TopicKind })
	}
	tx.Parts[place] = parts[place]
	if place == 0 {
		o.end(first)
	}
	if tx.onlySubscribes {
		return nil
	}
	return tx
}

func (o *openTransactions) end(first actors.ActorID) {
	tx := o.byFirst[first]
	delete(o.byFirst, first)
	if tx != nil && !tx.onlySubscribes {
		o.visit(tx)
	}
}

func (o *openTransactions) endAll() {
	for _, first := range slices.SortedFunc(maps.Keys(o.byFirst), rows.CompareActors) {
		o.end(first)
	}
}

// Part summarizes a turn. The result keeps no part of the turn's entry in memory.
func (t Turn) Part() Part {
	changed := protocol.ChangesData(t.Turn) || protocol.UndoneBy(t.Turn) != ""
	return Part{
		Actor: cloneID(t.GetKind(), t.GetKey()), Method: strings.Clone(t.GetMethod()), Repair: protocol.RepairOf(t.Turn), Time: t.Time,
		Changed: changed && t.GetKind() != protocol.TopicKind, Marked: t.Marked,
	}
}

func cloneID(kind, key string) actors.ActorID {
	return actors.ActorID{Kind: strings.Clone(kind), Key: strings.Clone(key)}
}
