package outbox

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/messages"
)

// pendingSendsMax limits the listed sends of an actor.
const pendingSendsMax = 100

// PendingOf returns the undelivered sends of an actor.
func (o *Outbox) PendingOf(pt *apply.Partition, id actors.ActorID) *messages.PendingSends {
	pending := &messages.PendingSends{Total: uint64(o.waiting[id])}
	want := min(o.waiting[id], pendingSendsMax)
	if want == 0 { // most inspected actors have none, and a partition may have thousands of streams
		return pending
	}
	budget := o.env.Budget()
	for _, st := range slices.SortedFunc(maps.Values(o.partitions[pt.Offset].streams), compareStreams) {
		for _, s := range st.sends {
			if len(pending.GetSends()) == want || budget.Spent() {
				break
			}
			budget.Spend(0)
			if s.delivered || s.pair().from != id {
				continue
			}
			waited := time.Duration(o.env.Tick-s.queued) * o.env.Cfg.Limits.Tick
			pending.Sends = append(pending.Sends, &messages.PendingSend{
				Kind: s.send.GetKind(), Key: s.send.GetKey(), Method: s.send.GetMethod(),
				Since: o.env.Cfg.Clock() - int64(waited), Attempts: s.attempts, Reason: s.failure.Reason(),
			})
		}
	}
	slices.SortStableFunc(pending.GetSends(), func(a, b *messages.PendingSend) int { return cmp.Compare(a.GetSince(), b.GetSince()) })
	return pending
}

// CountByPartition adds the undelivered sends to the figures of their partitions.
func (o *Outbox) CountByPartition(figures []*messages.PartitionFigures) {
	for offset := range o.state.Count() {
		figures[offset].SendsWaiting += uint64(o.partitions[offset].undelivered)
	}
}

// stalledSends is the newest result of Outbox.QueuedBefore.
type stalledSends struct {
	byKind map[string]uint64
	// It holds until a tick, or until half of count sends are delivered.
	until uint64
	count int
	// No waiting send was queued before the tick oldest.
	oldest uint64
}

// visitsPerTick limits the mean cost of QueuedBefore.
const visitsPerTick = 1000

// QueuedBefore counts the undelivered sends that this master got before a tick, by their receivers' kinds. A tail counts under the
// kind of the send that it waits for. The count visits every stream, so for a large backlog it may be some seconds old.
func (o *Outbox) QueuedBefore(tick uint64) map[string]uint64 {
	if tick <= o.stalled.oldest {
		return nil
	}
	if o.env.Tick < o.stalled.until && o.count > o.stalled.count/2 {
		return o.stalled.byKind
	}
	byKind, visits, oldest := map[string]uint64{}, o.streamCount, o.env.Tick
	for st := range o.allStreams {
		kind, queued := st.head()
		oldest = min(oldest, queued)
		if queued < tick {
			visits += st.countQueuedBefore(tick, kind, byKind)
		}
	}
	o.stalled = stalledSends{byKind: byKind, until: o.env.Tick + uint64(visits/visitsPerTick), count: o.count, oldest: oldest}
	return byKind
}

// head returns the receiver's kind of a stream's oldest send, and the tick at which it was queued.
func (st *stream) head() (kind string, queued uint64) {
	switch {
	case len(st.sends) > 0:
		return st.sends[0].send.GetKind(), st.sends[0].queued
	case st.tail != nil:
		return st.tail.kind, st.tail.markedAt
	}
	return "", math.MaxUint64
}

// countQueuedBefore is QueuedBefore for one stream, whose head has a kind. It returns the number of sends that it has visited.
func (st *stream) countQueuedBefore(tick uint64, kind string, byKind map[string]uint64) int {
	if st.tail != nil && st.tail.count > 0 {
		byKind[kind] += uint64(st.tail.count)
	}
	for i, s := range st.sends {
		if s.queued >= tick {
			return i
		}
		if !s.delivered {
			byKind[s.send.GetKind()]++
		}
	}
	return len(st.sends)
}
