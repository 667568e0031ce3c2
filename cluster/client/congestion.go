package client

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// congestion limits the calls to masters and actors that can't keep up. A refusal costs a master up to half as much as a success, so
// at twice its peak rate it would do little else. The client refuses most of the excess itself.
//
// After a refusal that names a bottleneck, each call there needs credit, and each other reply gives credit for 1.1 calls. So the
// master refuses at most one call in eleven, and always has work. A refusal without a bottleneck counts as such a reply. Its cause may
// be the slow receiver of a transaction, which must not limit the transactions with others.
type congestion struct {
	// active spares calls the lock while there are no budgets.
	active  atomic.Bool
	mu      sync.Mutex
	budgets map[bottleneck]*budget
}

// bottleneck is the master of a partition, or one method of an actor.
type bottleneck struct {
	partition         uint64
	kind, key, method string
}

type budget struct {
	credit int
	// refused is the client's time of the newest refusal. probed is that, or when a call last went without credit.
	refused, probed int64
}

const (
	callCredit, replyCredit = 10, 11
	// refusedCredit is the most that a refusal leaves. It is not zero, so that a single refusal delays no caller's next call.
	refusedCredit = 4 * callCredit
	// budgetKept is how long a refusal has an effect.
	budgetKept = 2 * time.Second
	// retryTimeMin is the time that a call must have left to try again. With less, it would take the credit of one that can succeed.
	retryTimeMin = 2 * time.Second
	// probeInterval is the time between calls without credit. Without them, no reply might come to give some.
	probeInterval = 250 * time.Millisecond
)

// needsCredit reports whether budgets apply to a call. One that may have run must learn its outcome, and a slave may take a stale read.
func (op *operation) needsCredit() bool {
	return !op.lost && !op.poll && op.call.GetQuestion() == nil && op.call.GetMaxLagMs() == 0
}

func (op *operation) bottlenecks() (master, actor bottleneck) {
	return bottleneck{partition: op.partition}, bottleneck{op.partition, op.call.GetKind(), op.call.GetKey(), op.call.GetMethod()}
}

// noteReply takes the reply to an attempt.
func (g *congestion) noteReply(op *operation, r *messages.Reply, now func() int64) {
	cause := r.GetBottleneck()
	if (cause == messages.Bottleneck_BOTTLENECK_UNSPECIFIED && !g.active.Load()) || !op.needsCredit() {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	note := func(at bottleneck, refused bool) {
		if refused {
			g.limit(at, now())
		} else if b := g.budgets[at]; b != nil {
			b.credit += replyCredit
		}
	}
	master, actor := op.bottlenecks()
	note(master, cause == messages.Bottleneck_BOTTLENECK_MASTER)
	note(actor, cause == messages.Bottleneck_BOTTLENECK_ACTOR)
}

func (g *congestion) limit(at bottleneck, now int64) {
	if g.budgets == nil {
		g.budgets = map[bottleneck]*budget{}
		g.active.Store(true)
	}
	credit := refusedCredit
	if b := g.budgets[at]; b != nil {
		credit = min(b.credit, credit)
	}
	g.budgets[at] = &budget{credit: credit, refused: now, probed: now}
}

// refusal returns the client's own refusal of an attempt, or nil.
func (g *congestion) refusal(op *operation, now int64) *messages.Reply {
	if !g.active.Load() || !op.needsCredit() {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	master, actor := op.bottlenecks()
	ofMaster, ofActor := g.budgets[master], g.budgets[actor]
	if ofMaster.allows(now) && ofActor.allows(now) {
		ofMaster.spend(now)
		ofActor.spend(now)
		return nil
	}
	reply := &messages.Reply{
		Code:    messages.Code_CODE_OVERLOADED,
		Message: "the actor or its master refuses calls, because more work is waiting than can end in time; see 'ringmaster status'",
	}
	if left := time.Duration(op.deadline - now); left < retryTimeMin {
		reply.RetryAfterMs = uint32(left.Milliseconds())
	}
	return reply
}

// allows and spend accept a nil budget.
func (b *budget) allows(now int64) bool {
	return b == nil || b.credit >= callCredit || now-b.probed >= int64(probeInterval)
}

func (b *budget) spend(now int64) {
	switch {
	case b == nil:
	case b.credit >= callCredit:
		b.credit -= callCredit
	default:
		b.probed = now
	}
}

// sweep ends the budgets without a recent refusal.
func (g *congestion) sweep(now int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	maps.DeleteFunc(g.budgets, func(_ bottleneck, b *budget) bool { return now-b.refused > int64(budgetKept) })
	if len(g.budgets) == 0 {
		g.budgets = nil
		g.active.Store(false)
	}
}
