package audit

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// turnIndex summarizes the turns in the log.
type turnIndex struct {
	// newest are the newest changes of actors' states, settled those up to the newest
	// committed entry.
	newest, settled map[actors.ActorID]*change
	// restored are the entries with rows of a backup.
	restored map[uint64]bool
	// later are the receipts of entries that are cut off.
	later []*Receipt
}

// request is a request ID.
type request struct {
	partition uint64
	client    string
	sequence  uint64
}

type place struct {
	index uint64
	time  int64
}

// change is what a turn did to an actor's state.
type change struct {
	partition, index, version uint64
	gone                      bool
	// whole is the state if the log has all of it.
	whole []byte
}

// isStream reports whether a session numbers sends, atomic or not. Such a session never expires.
func isStream(client string) bool {
	return (len(client) == 12 && strings.HasPrefix(client, "send")) || protocol.IsAtomicSession(client)
}

// readTurns checks the log: every request took effect once, every change follows the one
// before, and the command of every receipt is in its entry.
func (g *group) readTurns() error {
	g.turns = turnIndex{newest: map[actors.ActorID]*change{}, settled: map[actors.ActorID]*change{}, restored: map[uint64]bool{}}
	slices.SortFunc(g.receipts, func(a, b *Receipt) int { return cmp.Compare(a.Index, b.Index) })
	waiting := g.receipts
	before := uint64(0)
	err := g.log.each(g.log.first, g.log.last(), func(e *replica.ShelvedEntry) error {
		for ; len(waiting) > 0 && waiting[0].Index < e.Index; waiting = waiting[1:] {
			g.turns.later = append(g.turns.later, waiting[0])
		}
		if e.Index != before+1 {
			clear(g.turns.newest) // the states may have changed in the missing entries
			clear(g.turns.settled)
		}
		before = e.Index
		if e.Effects.GetRestore() != nil {
			g.turns.restored[e.Index] = true
		}
		for _, t := range e.Effects.GetTurns() {
			g.request(t, e)
			if t.GetPrepared() != nil || protocol.IsAborted(t) {
				continue
			}
			g.report.Turns++
			if t.GetKind() != actors.SystemKind && t.GetMethod() != "" && t.GetMethod() != protocol.ScheduleMethod && !t.GetFenced() {
				g.cover(t)
			}
			g.change(t, e)
		}
		for ; len(waiting) > 0 && waiting[0].Index == e.Index; waiting = waiting[1:] {
			g.receipt(waiting[0], e)
		}
		return nil
	})
	for _, r := range waiting { // after the end of the log
		switch {
		case r.Index <= g.committed:
			g.turns.later = append(g.turns.later, r)
		case g.complete():
			g.report.violate("partition %d: LOST: %s: the log ends with entry %d", r.Partition, r, g.log.last())
		default:
			add(&g.report.Open, "partition %d: %s: the log of the available replicas ends with entry %d", r.Partition, r, g.log.last())
		}
	}
	return err
}

func (g *group) partitionOf(t *messages.Turn) uint64 { return g.partition + uint64(t.GetOffset()) }

// request records the entry of a request with an ID. A request that is repeated after its
// session expired runs again, as documented.
func (g *group) request(t *messages.Turn, e *replica.ShelvedEntry) {
	numbered := protocol.RequestOf(t)
	if numbered == nil {
		return
	}
	id := request{g.partitionOf(t), string(numbered.GetClient()), numbered.GetSequence()}
	first, twice := g.ledger.requests[id]
	if twice && (isStream(id.client) || e.Effects.GetTime()-first.time < g.ttl) {
		g.report.violate("partition %d: TWICE: request %d of %x to %s/%s %s took effect in entry %d and in entry %d",
			id.partition, id.sequence, id.client, t.GetKind(), t.GetKey(), t.GetMethod(), first.index, e.Index)
	}
	g.ledger.requests[id] = place{e.Index, e.Effects.GetTime()}
}

// change records a change of an actor's state.
func (g *group) change(t *messages.Turn, e *replica.ShelvedEntry) {
	if t.GetState() == nil {
		return
	}
	id := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
	last := g.turns.newest[id]
	gone := t.GetState().GetDeleted()
	if last != nil && !gone && t.GetVersion() != last.version+1 {
		g.report.violate("partition %d: entry %d makes version %d of %s/%s, and entry %d made version %d",
			g.partitionOf(t), e.Index, t.GetVersion(), id.Kind, id.Key, last.index, last.version)
	}
	g.turns.newest[id] = &change{
		partition: g.partitionOf(t), index: e.Index, version: t.GetVersion(), gone: gone, whole: t.GetState().GetWhole(),
	}
	if e.Index <= g.committed && g.covers(g.partitionOf(t)) {
		g.turns.settled[id] = g.turns.newest[id]
	}
}

// receipt looks for the command of a receipt in its entry.
func (g *group) receipt(r *Receipt, e *replica.ShelvedEntry) {
	found := 0
	for _, t := range e.Effects.GetTurns() {
		if r.Partition == g.partitionOf(t) && r.isOf(t) {
			found++
		}
	}
	switch {
	case e.Term != r.Term && (!r.Replayed || e.Term > r.Term):
		g.report.violate("partition %d: LOST: %s: entry %d is of term %d", r.Partition, r, e.Index, e.Term)
	case found == 0:
		g.report.violate("partition %d: LOST: %s: the entry does not have it", r.Partition, r)
	case found > 1 && len(r.Client) > 0:
		g.report.violate("partition %d: TWICE: %s: the entry has it %d times", r.Partition, r, found)
	case !g.onMajority(e.Index):
		g.report.violate("partition %d: %s: no majority has the entry", r.Partition, r)
	default:
		g.report.ByEntry++
	}
}

// isOf reports whether a receipt matches a turn.
func (r *Receipt) isOf(t *messages.Turn) bool {
	switch {
	case t.GetFenced() || t.GetPrepared() != nil || protocol.IsAborted(t) || (r.Kind != "" && r.Kind != t.GetKind()) ||
		(r.Key != "" && r.Key != t.GetKey()) || (r.Method != "" && r.Method != t.GetMethod()):
		return false
	case len(r.Client) > 0:
		return bytes.Equal(r.Client, t.GetRequest().GetClient()) && r.Sequence == t.GetRequest().GetSequence()
	}
	return r.Version == 0 || t.GetState() == nil || r.Version == t.GetVersion()
}

// cover counts the outcome of a handler's turn.
func (g *group) cover(t *messages.Turn) {
	m := g.report.Coverage.Method(t.GetKind() + "." + t.GetMethod())
	hasAtomicSends := t.GetDecides() || len(t.GetLocal().GetSends()) > 0
	if hasAtomicSends && t.GetRejection() != nil {
		m.Discard()
	} else {
		m.Answer(t.GetRejection())
	}
}
