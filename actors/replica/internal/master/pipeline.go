package master

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// pipeline has the batches of a master until they are committed.
type pipeline struct {
	env  *shared.Env
	term uint64
	// open collects the effects of turns for the next entry. queue has closed batches that
	// wait for a free round, inFlight the proposed ones, oldest first.
	open     *batch
	queue    []*batch
	inFlight []*batch
	// partials counts the partial batches in flight. They travel with the next batch and use no round,
	// or many actors with live queries would leave each round with a few turns.
	partials int
	// newest has the newest uncommitted batch with a turn of each partition, by offset, or nil.
	newest []*batch
}

// batch is the effects of many turns that become one entry.
type batch struct {
	// number identifies a batch with turns; the first one has 1. Other batches have 0.
	number  uint64
	index   uint64 // 0 until proposed
	began   int64  // when it was proposed
	bytes   int
	entry   *messages.Entry // nil once it is committed
	answers []*apply.Answer
	replies []gatedReply
	// spans are recorded after the commit.
	spans []library.FinishedSpan
	// otherEffects is set if a turn has any; see apply.HasOtherEffects.
	otherEffects bool
	// erases is set if a turn erases its actor.
	erases bool
	// urgent is set if a query or the turn of a fast handler waits for it.
	urgent bool
	// sealed has the actors that must get no further turn in it, and partial is set if that closed it
	// early; see makeWay.
	sealed  map[actors.ActorID]bool
	partial bool
	round   roundTicket
}

// seal makes the next turn of an actor start another batch.
func (b *batch) seal(id actors.ActorID) {
	if b.sealed == nil {
		b.sealed = map[actors.ActorID]bool{}
	}
	b.sealed[id], b.urgent = true, true
}

// gatedReply is a reply that waits for a commit.
type gatedReply struct {
	req   *call.Request
	reply *messages.Reply
}

func newPipeline(env *shared.Env, term uint64, partitions int) *pipeline {
	return &pipeline{
		env: env, term: term, open: &batch{number: 1, entry: &messages.Entry{Term: term}},
		newest: make([]*batch, partitions),
	}
}

// addTurn adds a turn to the open batch.
func (p *pipeline) addTurn(e *messages.Turn) {
	p.open.entry.Turns, p.newest[e.GetOffset()] = append(p.open.entry.Turns, e), p.open
}

// closeOpen queues the open batch, and opens the next one.
func (p *pipeline) closeOpen() {
	p.queue = append(p.queue, p.open)
	p.open = &batch{number: p.open.number + 1, entry: &messages.Entry{Term: p.term}}
}

// queueBatch returns a batch without turns that follows all turns recorded so far.
func (p *pipeline) queueBatch() *batch {
	if len(p.open.entry.GetTurns()) > 0 {
		p.closeOpen()
	}
	if n := len(p.queue); n > 0 {
		// The steps of several partitions share an entry.
		if b := p.queue[n-1]; len(b.entry.GetTurns()) == 0 && b.bytes < p.env.Cfg.Limits.EntryBytes/2 {
			return b
		}
	}
	b := &batch{entry: &messages.Entry{Term: p.term}}
	p.queue = append(p.queue, b)
	p.env.Wake()
	return b
}

// proposed adds a batch to those in flight.
func (p *pipeline) proposed(b *batch) {
	if p.inFlight = append(p.inFlight, b); b.partial {
		p.partials++
	}
}

// committed removes the oldest batch in flight.
func (p *pipeline) committed() *batch {
	b := p.inFlight[0]
	if p.inFlight, b.sealed = p.inFlight[1:], nil; b.partial {
		p.partials--
	}
	return b
}

// all returns the batches, oldest first.
func (p *pipeline) all() []*batch { return slices.Concat(p.inFlight, p.queue, []*batch{p.open}) }

// batch returns an uncommitted batch by its number.
func (p *pipeline) batch(number uint64) *batch {
	all := p.all()
	return all[slices.IndexFunc(all, func(b *batch) bool { return b.number == number })]
}

// full reports whether further proposals have to wait for a commit.
func (p *pipeline) full() bool { return len(p.inFlight)-p.partials >= p.env.Cfg.Limits.RoundsInFlight }

// empty reports whether everything that was recorded is committed.
func (p *pipeline) empty() bool {
	return len(p.open.entry.GetTurns())+len(p.queue)+len(p.inFlight) == 0
}

// busyFor reports whether uncommitted entries may change a partition.
func (p *pipeline) busyFor(pt *apply.Partition) bool {
	return len(p.open.entry.GetTurns()) > 0 || slices.ContainsFunc(slices.Concat(p.queue, p.inFlight), func(b *batch) bool {
		s := b.entry.GetRestore()
		return s == nil || rows.RestoreOffset(s, p.env.Group.First()) == pt.Offset
	})
}
