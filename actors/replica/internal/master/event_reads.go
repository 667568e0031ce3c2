package master

import (
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

// eventReads queues the reads of subscriptions until the node's throttle has room for them. After an outage of an
// endpoint, each cursor reads as many events as it may, again and again.
type eventReads struct {
	quota   *shared.Quota
	waiting []*call.Request
}

// eventReadCost is about what a full read costs the loop, in turns.
const eventReadCost = 16

// readsForSubscription reports whether a request reads events for a subscription. Only cursors count the
// events that they pass.
func readsForSubscription(req *call.Request) bool {
	return req.Call.GetQuestion().GetWatch().GetCountPassed()
}

// admitEventReads admits as many waiting reads as the quota allows.
func (m *Master) admitEventReads() {
	for r := &m.eventReads; len(r.waiting) > 0; {
		quota := r.quota
		slot, ok := quota.TakeMany(eventReadCost)
		if !ok {
			return
		}
		req := r.waiting[0]
		r.waiting[0], r.waiting = nil, r.waiting[1:]
		if m.serves(req) {
			m.admitQuestion(req, func() { quota.Release(slot) })
		}
	}
}

// redirectEventReads sends the waiting reads to the next master.
func (m *Master) redirectEventReads() {
	for _, req := range m.eventReads.waiting {
		m.ledger.started(req)
		m.ledger.redirect(req)
	}
}
