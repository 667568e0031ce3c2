package replica

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/messages"
)

// due reports whether the open batch is to be proposed now.
func (m *master) due() bool {
	b, h := m.open, m.r.host
	n := len(b.entry.GetTurns())
	switch {
	case len(m.inFlight) >= h.node.Cfg.Limits.RoundsInFlight:
		return false
	case m.mode.Is(mode.Paused):
		return n > 0 // no other requests arrive
	case n == 0:
		return m.outbox.overdue()
	case b.released, h.node.Cfg.After == nil, h.node.Cfg.Limits.GatherAbove < 0:
		return true
	}
	if b.collected == 0 {
		h.waitingBatches = append(h.waitingBatches, waitingBatch{m.r, b})
	}
	h.rounds.collect(n-b.collected, b.urgent, h.node.Cfg.Steady())
	b.collected = n
	h.checkRound()
	return false
}

// addTurn adds a turn to the open batch.
func (m *master) addTurn(e *messages.Turn) {
	m.open.entry.Turns, m.parts[e.GetOffset()].newest = append(m.open.entry.Turns, e), m.open
}

// waitingBatch is a batch that waits for the node's next round.
type waitingBatch struct {
	r *Replica
	b *batch
}

// roundCheck makes the host start the next round if it is due; roundTimer does so at a time.
type (
	roundCheck struct{}
	roundTimer struct{ at int64 }
)

// commitTicks is the interval of appends that carry only the commit index. They are rare while
// turns wait for a round, which will carry it.
func (r *Replica) commitTicks() uint64 {
	if r.master != nil && r.master.open.collected > 0 {
		return uint64(r.env.Cfg.Limits.ElectionTicks)
	}
	return 1
}

// checkRound schedules a roundCheck behind the replicas that have work now, so that their
// turns join the round.
func (h *Host) checkRound() {
	if !h.checksRound && len(h.waitingBatches) > 0 {
		h.checksRound = true
		h.node.Cfg.System.Root.Send(h.node.Inbox, &roundCheck{})
	}
}

// startRound releases the waiting batches if their round is due, and otherwise sets a timer.
func (h *Host) startRound() {
	if len(h.waitingBatches) == 0 {
		return
	}
	backlog := 0
	if h.node.Cfg.Workers != nil {
		backlog = h.node.Cfg.Workers.Backlog()
	}
	if at, now := h.rounds.startsAt(backlog), h.node.Cfg.Steady(); at > now {
		if h.roundTimer == nil || at < h.roundTimer.at {
			root, inbox, timer := h.node.Cfg.System.Root, h.node.Inbox, &roundTimer{at}
			h.roundTimer = timer
			h.node.Cfg.After(max(time.Duration(at-now), time.Microsecond), func() { root.Send(inbox, timer) })
		}
		return
	}
	h.rounds.start()
	for _, w := range h.waitingBatches {
		w.b.released = true
		w.r.env.Wake()
	}
	clear(h.waitingBatches)
	h.waitingBatches = h.waitingBatches[:0]
}

// nextBatch returns the successor of the open batch.
func (m *master) nextBatch() *batch {
	return &batch{number: m.open.number + 1, entry: &messages.Entry{Term: m.term}}
}

// batch returns an uncommitted batch by its number.
func (m *master) batch(number uint64) *batch {
	all := slices.Concat(m.inFlight, m.queue, []*batch{m.open})
	return all[slices.IndexFunc(all, func(b *batch) bool { return b.number == number })]
}
