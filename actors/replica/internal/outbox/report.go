package outbox

import (
	"cmp"
	"iter"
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
	budget := o.env.Budget()
	for _, stream := range sortedStreams(o.streams) {
		if stream.from != pt.Offset {
			continue
		}
		for _, s := range o.streams[stream].sends {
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
	for id, st := range o.streams {
		if o.state.Serves(id.from) {
			figures[id.from].SendsWaiting += st.undelivered
		}
	}
}

// QueuedBefore yields the receivers' kinds of the undelivered sends that this master got before a tick, each with a
// number of sends. A tail counts under the kind of the send that it waits for.
func (o *Outbox) QueuedBefore(tick uint64) iter.Seq2[string, uint64] {
	return func(yield func(string, uint64) bool) {
		for _, st := range o.streams {
			onlyTail := len(st.sends) == 0 && st.tail != nil
			if t := st.tail; onlyTail && t.markedAt < tick && !yield(t.kind, uint64(t.count)) {
				return
			}
			for i, s := range st.sends {
				if s.queued >= tick {
					break
				}
				count := uint64(1)
				if i == 0 && st.tail != nil {
					count += uint64(st.tail.count)
				}
				if !s.delivered && !yield(s.send.GetKind(), count) {
					return
				}
			}
		}
	}
}
