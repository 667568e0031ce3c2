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

// pipeline holds the batches of a master from their first turn until their commit.
//
// The simplest master would run a turn, propose its effects, wait for the commit, and only then run the
// actor's next turn. That is correct, but an actor could then take only one turn per round trip and fsync, and
// every turn would pay for an entry of its own. So the master runs ahead of its log. An actor continues from
// its newest recorded state, committed or not, and the effects of many turns share an entry. A batch passes
// through three stages:
//
//	open      collects the effects of turns as their handlers return
//	queue     closed, and waits until fewer than Limits.RoundsInFlight rounds are in flight
//	inFlight  proposed, and waits for a majority
//
// A slow commit therefore makes the next batch larger, not the next turn later.
//
// Running ahead makes each batch depend on all earlier batches: a turn may have read their states, a delta
// applies only to the version before it, and a master numbers its sends without gaps. Three rules make that safe:
//
//  1. Batches enter the log in the order of their creation. Raft commits a prefix of the log, so a batch never
//     commits without the batches that it depends on.
//  2. No effect of a batch is visible before its commit. Replies wait in the batch. Sends, timers and tasks
//     start in [Master.Committed], except that rule 1 lets the receiver of a local send run ahead too.
//     A query waits for the newest batch of its partition; see reads.
//  3. If a batch can't enter the log, no later batch may. Failing only the refused batch would commit effects
//     whose causes are missing, so Master.reset drops the whole pipeline. The end of the term does the same,
//     because another master's entries may come next. As a last guard, each entry records the term that
//     computed it, and replicas ignore an entry that was appended in another term.
//
// After a reset, the callers of batches that were never proposed get CODE_NOT_MASTER: their requests did not
// run. The callers of batches in flight get CODE_OUTCOME_UNKNOWN, because the next master may still commit
// those entries. Their retries are deduplicated; see dedup.
//
// Invariants, once [Master.Committed] has handled the applied entries:
//
//	inFlight, queue, open   is the order of creation, and the order in the log
//	state.Applied < inFlight[0].index < inFlight[1].index < ...
//	b.index == 0            for open and for each b in queue
//	partials == number of b in inFlight with b.partial
//	len(inFlight) - partials <= the highest Env.RoundsInFlight of the term
type pipeline struct {
	env  *shared.Env
	term uint64
	// open is never nil. queue and inFlight are oldest first.
	open     *batch
	queue    []*batch
	inFlight []*batch
	// partials counts the partial batches in flight. They don't count toward Limits.RoundsInFlight. Otherwise
	// many actors with live queries would leave each round with only a few turns.
	partials int
	// newest maps a partition's offset to the newest uncommitted batch with a turn of that partition, or to nil.
	newest []*batch
	// keepsOpen is set while the turns of a segment are recorded.
	keepsOpen bool
	// untilRelease is the number of turns after which an entry names the release again.
	untilRelease int
}

// batch collects the effects of many turns, which become one log entry. Its fields show its stage:
//
//	open or queued  index == 0, entry != nil
//	in flight       index > 0,  entry != nil
//	committed       index > 0,  entry == nil, and replies, answers and spans are released
//
// Until the commit, a.Batch == number for each a in answers; afterwards a.Batch == 0. Unwritten states,
// buckets and timers point to the batch or to its index. So they learn their entry when it is proposed, and
// can be forgotten once the store has the rows up to that entry.
type batch struct {
	// number counts the batches that were opened for turns, from 1. It is 0 for a split, a step of a restore
	// and a step of an index build.
	number  uint64
	index   uint64 // 0 until proposed
	began   int64  // when it was proposed
	bytes   int
	entry   *messages.Entry // nil once it is committed
	answers []*apply.Answer
	replies []heldReply
	// spans are recorded after the commit.
	spans []library.FinishedSpan
	// reports run after the commit; see committed_reports.go.
	reports []func()
	// broadcasts are sent after the commit.
	broadcasts []*messages.Broadcast
	// otherEffects is set if a turn has effects besides its state and answer; see apply.HasOtherEffects.
	otherEffects bool
	// erases is set if a turn erases its actor.
	erases bool
	// erasesOrigins is set if a turn erases the answers that have another actor's rejection or reply.
	erasesOrigins bool
	// prepared has the last turn of each segment that the batch prepares, and decided all turns that it decides.
	prepared, decided []*preparedTurn
	// outcomes counts the transactions whose first actors the batch answers.
	outcomes struct{ committed, local, rejected uint64 }
	// urgent is set if a query or the turn of a fast handler waits for the batch.
	urgent bool
	// sealed holds the actors that must get no further turn in this batch. partial is set if such a turn
	// closed the batch early; see makeWay.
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

// heldReply is a reply that waits for a commit.
type heldReply struct {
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
	p.open.entry.Turns = append(p.open.entry.Turns, e)
	p.newest[e.GetOffset()] = p.open
}

// closeOpen queues the open batch, and opens the next one.
func (p *pipeline) closeOpen() {
	shared.Invariant(!p.keepsOpen, "an entry was closed within a segment of a transaction")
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

// proposed appends a batch to inFlight.
func (p *pipeline) proposed(b *batch) {
	p.inFlight = append(p.inFlight, b)
	if b.partial {
		p.partials++
	}
}

// committed removes the oldest batch in flight.
func (p *pipeline) committed() *batch {
	b := p.inFlight[0]
	p.inFlight, b.sealed = p.inFlight[1:], nil
	if b.partial {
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
func (p *pipeline) full() bool { return len(p.inFlight)-p.partials >= p.env.RoundsInFlight() }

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
