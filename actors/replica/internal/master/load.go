package master

import (
	"cmp"
	"fmt"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// load makes the master ready: it reads the pending work of the group from the rows, and from the
// committed entries that are not in the rows yet.
func (m *Master) load() {
	m.mode.Set(shared.BlockLoading, true)
	m.reloadAt = 0
	m.mode.Set(shared.BlockFlushing, m.state.Writing() || m.state.Behind())
	if m.mode.Is(shared.BlockFlushing) {
		m.env.Reached("a new master waited for a write of rows")
		return // RowsWritten tries again
	}
	m.kinds.newer = findNewer(m.env, m.state)
	m.topicLags = topicLags{} // a split may have moved some
	if m.plantedRollbackStopsGroup() {
		return
	}
	m.env.At("replica.becomeMaster")
	m.mode.Set(shared.BlockLoading, false)
	if len(m.early.queue) > 0 {
		m.env.Wake() // Work admits them, because the caller may be in the middle of applying entries
	}
	m.clock.Load()
	m.mode.Set(shared.BlockRestoring, m.state.WaitsForRestore() != "")
	if m.mode.Is(shared.BlockRestoring) {
		// A restoring master proposes only chunks, which need nothing but the clock. openIfRestored loads again.
		m.state.EachWaiting(func(e *messages.Entry, _ uint64) { m.clock.Advance(e) })
		m.clock.Start()
		m.log.Announce()
		return
	}
	if err := m.replay(); rows.IsDamage(err) {
		m.awaitRepair()
		return
	} else if err != nil {
		panic(fmt.Errorf("group %d: load pending work: %w", m.env.Group, err))
	}
	m.clock.Start()
	m.env.ReachedIf(len(m.active.unwritten.byActor) > 0, "a new master found committed effects that were not in the rows")
	m.env.ReachedIf(m.outbox.Count() > 0, "a new master found sends to deliver")
	m.tasks.Start()
	m.env.ReachedIf(m.tasks.Len() > 0, "a new master found tasks to run")
	announceSubscriptions(m.env, m.state, &m.active.unwritten)
	m.env.ObserveEach(0, m.state.Count(), shared.EventMaster, m.state.Applied, "")
	m.log.Announce()
}

// replay reads the pending work from the rows, and then adds the effects of the later committed entries.
func (m *Master) replay() (err error) {
	if err := m.outbox.Load(); err != nil {
		return err
	}
	for _, pt := range m.state.Partitions() {
		m.tasks.Load(pt)
		if err := cmp.Or(m.sets.Load(pt), m.recorder.indexes[pt.Offset].load()); err != nil {
			return err
		}
		if err := m.checkReadable(pt); err != nil {
			return err
		}
	}
	m.state.EachWaiting(func(e *messages.Entry, index uint64) {
		m.clock.Advance(e)
		for _, t := range e.GetTurns() {
			if err == nil && m.state.Serves(t.GetOffset()) {
				err = m.replayTurn(m.ledger.parts[t.GetOffset()].Partition, t, index)
			}
		}
	})
	if err != nil {
		return err
	}
	return m.transactions.load()
}

func (m *Master) replayTurn(pt *apply.Partition, t *messages.Turn, index uint64) error {
	if err := m.active.replay(pt, t, index); err != nil {
		return err
	}
	if t.GetRequest() != nil {
		s := m.sessions.get(pt, t.GetRequest().GetClient())
		if s.unreadable != nil {
			return s.unreadable
		}
		m.sessions.add(s, t, new(index))
	}
	if apply.Erases(t) {
		m.sessions.erase(t, index)
	}
	if err := m.tasks.Replay(pt, t, index); err != nil {
		return err
	}
	return m.sets.Replay(pt, t, index)
}
