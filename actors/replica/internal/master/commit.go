package master

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// Propose proposes the waiting effects, as far as Limits.RoundsInFlight allows.
func (m *Master) Propose() {
	if !m.mode.Allows(shared.ActivityPropose) {
		return
	}
	if m.mode.Allows(shared.ActivityRecord) {
		m.dedup.tryOutcomes()
	}
	p := m.pipeline
	if m.openIsDue() {
		p.closeOpen()
	}
	m.wasLeaving = m.mode.Is(shared.BlockLeaving)
	for len(p.queue) > 0 && !p.full() {
		// Advancing may end the term, which answers only the batches that are in the pipeline.
		if !m.advance() {
			return
		}
		b := p.queue[0]
		p.queue = p.queue[1:]
		if !m.proposeBatch(b) {
			return
		}
	}
	m.reads.startCheck()
	if m.advance() {
		m.outbox.Pump()
	}
}

// openIsDue reports whether the open batch is to be proposed now.
func (m *Master) openIsDue() bool {
	b := m.pipeline.open
	n := len(b.entry.GetTurns())
	switch {
	case m.pipeline.full():
		// The batch would only wait in the queue. While it is open, further turns can share its entry.
		return false
	case m.mode.Is(shared.BlockPaused):
		return n > 0 // no other requests arrive
	case n == 0 && m.mode.Is(shared.BlockLeaving) && !m.wasLeaving:
		// The next master would repeat these sends. Later, the log refuses proposals because of the transfer.
		return m.outbox.Unreported()
	case n == 0:
		// Deliveries normally reach the log with other turns. An idle group needs an entry just for them.
		return m.outbox.Overdue()
	}
	return m.host.Rounds.Join(m.env, &b.round, n, b.urgent)
}

// Gathering reports whether turns wait for the node's next round.
func (m *Master) Gathering() bool { return m.pipeline.open.round.Collected > 0 }

// advance lets the log catch up, and reports whether this replica is still the master.
func (m *Master) advance() bool {
	m.log.Advance()
	return !m.mode.Is(shared.BlockEnded)
}

// proposeBatch proposes one entry, right after advance. After a refusal, nothing that was computed
// later may be proposed: all speculation is dropped, and turns wait until everything proposed
// before is applied.
func (m *Master) proposeBatch(b *batch) bool {
	m.outbox.ReportDelivered(b.entry)
	m.clock.Stamp(b.entry)
	b.entry.TagsAnswers = len(b.answers) > 0 && m.env.Writes(feature.Erasures)
	m.nameRelease(b.entry)
	if b.erases {
		m.completeErasures(b)
	}
	b.began = m.env.Cfg.Steady()
	data, err := m.host.entries.Encode(b.entry)
	shared.Invariant(err == nil, "marshal an entry: %v", err)
	warnIfOversized(m.env, data)
	m.env.At("replica.propose")
	b.index, err = m.log.Propose(data)
	if err != nil {
		m.env.Reached("raft refused a proposal")
		m.env.Logger.Info("raft dropped a proposal; returning its requests for retry", "error", err)
		m.pipeline.queue = append([]*batch{b}, m.pipeline.queue...)
		if m.state.Applied >= m.log.LastIndex() { // no entry to wait for
			m.resumeTick = m.env.Tick + 1
		}
		m.resetUntil(m.log.LastIndex())
		return false
	}
	for _, a := range b.answers {
		a.Index = b.index
	}
	m.pipeline.proposed(b)
	m.host.Rounds.Proposed(len(b.entry.GetTurns()))
	m.env.Observe(shared.EventPropose, b.index, "", "")
	if !m.advance() {
		return false
	}
	if last := m.log.LastIndex(); last < b.index {
		shared.Invariant(false, "entry %d was proposed, but the log ends at %d", b.index, last)
	}
	return true
}

// nameRelease names the release in so few entries that it costs one byte for each turn; see messages.Entry.Release. Readers of
// the archive start at a backup, so the first entry after its pause has the name.
func (m *Master) nameRelease(e *messages.Entry) {
	const tagAndLength = 2
	p := m.pipeline
	if p.untilRelease <= 0 && m.env.Writes(feature.Releases) {
		e.Release = m.env.Cfg.Release
		p.untilRelease = len(e.GetRelease()) + tagAndLength
	}
	p.untilRelease -= max(len(e.GetTurns()), 1)
	if m.mode.Is(shared.BlockPaused) {
		p.untilRelease = 0
	}
}

// ProposeSplit proposes the entry that starts new groups at some partitions, and returns its index.
// No turn runs until it is applied, so later entries have no effects on the moved partitions.
func (m *Master) ProposeSplit(starts []uint64) (index uint64, ok bool) {
	if !plantedSplitUndrained(m.env) {
		m.resetUntil(m.log.LastIndex() + 1)
	}
	b := &batch{entry: &messages.Entry{Term: m.ledger.term, Split: starts}}
	ok = m.advance() && m.proposeBatch(b)
	return b.index, ok
}

// Proposed returns the effects of an entry that this master proposed, which saves decoding them;
// nil for any other entry.
func (m *Master) Proposed(index, term uint64) *messages.Entry {
	for _, b := range m.pipeline.inFlight {
		// Another master's entry may have replaced the proposal at that index.
		if b.index == index && term == m.ledger.term {
			return b.entry
		}
	}
	return nil
}

// Committed releases what waited for the entries up to an index. term is the term of the entry at that index.
func (m *Master) Committed(index, term uint64) {
	if m.mode.Is(shared.BlockLoading) {
		// Only the commit of an entry of this term shows that all entries of earlier masters are settled.
		if term == m.ledger.term && m.mode.Allows(shared.ActivityLoad) {
			m.load()
		}
		return
	}
	for p := m.pipeline; len(p.inFlight) > 0 && p.inFlight[0].index <= index; {
		b := p.committed()
		m.liveQueries.Committed(b.entry, b.index)
		b.runReports()
		m.sendReplies(b)
		if b.otherEffects {
			m.startEffects(b)
		}
		m.transactions.committed(b)
		m.host.Rounds.Committed(len(b.entry.GetTurns()), m.env.Cfg.Steady()-b.began-int64(m.env.Distance.Majority))
		b.entry = nil // rows, timers and buckets refer to the batch until they are written
	}
	m.reads.advance()
	m.resume()
}

// sendReplies answers the requests of a committed entry.
func (m *Master) sendReplies(b *batch) {
	m.env.Observe(shared.EventCommit, b.index, "", "")
	m.env.At("replica.committed")
	for _, t := range b.entry.GetTurns() {
		m.ledger.parts[t.GetOffset()].turns++
		// If a later batch has a turn of the partition, queries must still wait for that one.
		if newest := &m.pipeline.newest[t.GetOffset()]; *newest == b {
			*newest = nil
		}
		m.kinds.newer.committed(t)
		if ofTopic(t) {
			m.topicLags.committed(m.ledger.parts[t.GetOffset()].Partition, t)
		}
		if apply.Erases(t) {
			m.erased(t, b.index)
		}
	}
	for _, a := range b.answers {
		a.Batch = 0
	}
	for _, g := range b.replies {
		g.reply.Index = b.index
		m.ledger.answer(g.req, g.reply)
	}
	m.env.RecordSpans(b.spans)
	for _, message := range b.broadcasts {
		m.env.Cfg.Broadcast(message)
	}
	b.replies, b.answers = nil, nil
	b.spans, b.broadcasts = nil, nil
	m.env.At("replica.answered")
}

// startEffects starts the sends, timers and tasks of a committed entry.
func (m *Master) startEffects(b *batch) {
	for _, t := range b.entry.GetTurns() {
		if len(t.GetSends()) > 0 && !plantedSendUngated(m.env) {
			m.outbox.Committed(t, b.index)
		}
		m.outbox.TopicCommitted(t)
		m.firing.queue.Committed(t)
		m.tasks.Committed(m.ledger.parts[t.GetOffset()].Partition, t, b.index)
	}
}

// Confirmed takes the answer to a ReadIndex: the commit index at the time of the request.
func (m *Master) Confirmed(context []byte, index uint64) { m.reads.confirm(context, index) }

// RowsWritten forgets the unwritten states, timers, tasks and sends up to an entry, because the store has them now.
func (m *Master) RowsWritten(index uint64) {
	if m.mode.Is(shared.BlockFlushing) {
		m.load()
		m.env.Wake()
	}
	m.active.written(index)
	m.sets.Written(index)
	m.tasks.Written()
	m.outbox.Written(index)
	m.sessions.erasuresWritten(index)
	m.sessions.trim() // the next tick writes more rows, if necessary
	m.reader.RowsWritten()
}
