package replica

import (
	"cmp"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/messages"
)

// pendingSendsMax limits the listed sends of an actor.
const pendingSendsMax = 100

// pendingOf returns the undelivered sends of an actor.
func (o *outbox) pendingOf(pt *apply.Partition, id actors.ActorID) *messages.PendingSends {
	r := o.m.r
	pending := &messages.PendingSends{Total: uint64(o.waiting[id])}
	want, budget := min(o.waiting[id], pendingSendsMax), r.env.Budget()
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
			waited := time.Duration(r.env.Tick-s.queued) * r.env.Cfg.Limits.Tick
			pending.Sends = append(pending.Sends, &messages.PendingSend{
				Kind: s.send.GetKind(), Key: s.send.GetKey(), Method: s.send.GetMethod(),
				Since: r.env.Cfg.Clock() - int64(waited), Attempts: s.attempts, Reason: s.failure.reason(),
			})
		}
	}
	slices.SortStableFunc(pending.GetSends(), func(a, b *messages.PendingSend) int { return cmp.Compare(a.GetSince(), b.GetSince()) })
	return pending
}
