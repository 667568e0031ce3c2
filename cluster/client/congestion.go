package client

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// congestion limits the calls to masters and actors that can't keep up. A refusal costs a master up to half as much as a success, so
// at twice its peak rate it would do little else. The client refuses most of the excess itself.
//
// After a refusal that names a bottleneck, each call there needs credit, and each other reply gives credit for 1.1 calls. Under
// lasting overload, the master then refuses about one call in eleven, and always has work. A refusal without a bottleneck counts as such
// a reply. Its cause may be the slow receiver of a transaction, which must not limit the transactions with others.
type congestion struct {
	// active spares calls the lock while there are no budgets.
	active  atomic.Bool
	mu      sync.Mutex
	masters []*masterBudget
	methods map[actorMethod]*budget
}

// masterBudget is for all partitions of a group. With a budget for each, their probes alone could overload the master.
type masterBudget struct {
	first, last uint64
	budget
}

type actorMethod struct{ kind, key, method string }

type budget struct {
	credit int
	// refused is the client's time of the node's newest refusal. probed is that, or when a call last went without credit.
	refused, probed int64
	// needed is refused, or when a call last lacked credit. A budget that ended earlier would let the whole excess through at once.
	needed int64
	// timeoutMs is the longest timeout of the attempts that the node has refused since the client's time timeoutAt.
	timeoutMs uint32
	timeoutAt int64
}

const (
	callCredit, replyCredit = 10, 11
	// refusedCredit is the most that a refusal leaves. It is not zero, so that a single refusal delays no caller's next call.
	refusedCredit = 4 * callCredit
	// A budget ends budgetKept after it was needed, and at most refusalKept after the node's refusal. With distant nodes or slow
	// handlers, the credit may grow too slowly to catch up with the calls.
	budgetKept, refusalKept = 2 * time.Second, 10 * time.Second
	// retryTimeMin is the time that a call must have left to try again. With less, it would take the credit of one that can succeed.
	retryTimeMin = 2 * time.Second
	// probeInterval is the time between calls without credit. Without them, no reply might come to give some.
	probeInterval = 250 * time.Millisecond
)

// needsCredit reports whether budgets apply to a call. One that may have run must learn its outcome, and a slave may take a stale read.
func (op *operation) needsCredit() bool {
	return !op.lost && !op.poll && op.call.GetQuestion() == nil && op.call.GetMaxLagMs() == 0
}

func (op *operation) actorMethod() actorMethod {
	return actorMethod{op.call.GetKind(), op.call.GetKey(), op.call.GetMethod()}
}

// budgetsOf returns the budgets that apply to a call. Each may be nil.
func (g *congestion) budgetsOf(op *operation) (ofMaster, ofActor *budget) {
	if i := slices.IndexFunc(g.masters, func(m *masterBudget) bool { return m.first <= op.partition && op.partition <= m.last }); i >= 0 {
		ofMaster = &g.masters[i].budget
	}
	return ofMaster, g.methods[op.actorMethod()]
}

// noteReply takes the reply to an attempt.
func (g *congestion) noteReply(op *operation, r *messages.Reply, now func() int64) {
	cause := r.GetBottleneck()
	if (cause == messages.Bottleneck_BOTTLENECK_UNSPECIFIED && !g.active.Load()) || !op.needsCredit() {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	ofMaster, ofActor := g.budgetsOf(op)
	if cause == messages.Bottleneck_BOTTLENECK_MASTER {
		limited := &masterBudget{r.GetFirstPartition(), r.GetLastPartition(), ofMaster.afterRefusal(op, now())}
		// After a split, the group's earlier budget has partitions of another master.
		g.masters = slices.DeleteFunc(g.masters, func(m *masterBudget) bool { return m.first <= limited.last && limited.first <= m.last })
		g.masters = append(g.masters, limited)
	} else {
		ofMaster.earn()
	}
	if cause == messages.Bottleneck_BOTTLENECK_ACTOR {
		if g.methods == nil {
			g.methods = map[actorMethod]*budget{}
		}
		g.methods[op.actorMethod()] = new(ofActor.afterRefusal(op, now()))
	} else {
		ofActor.earn()
	}
	g.active.Store(len(g.masters)+len(g.methods) > 0)
}

// refusal returns the client's own refusal of an attempt, or nil.
func (g *congestion) refusal(op *operation, now int64) *messages.Reply {
	if !g.active.Load() || !op.needsCredit() {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	ofMaster, ofActor := g.budgetsOf(op)
	reply := &messages.Reply{Code: messages.Code_CODE_OVERLOADED}
	switch {
	case !ofMaster.allows(op, now):
		reply.Message = "the client held the call back, because the actor's master has more work than can end in time"
	case !ofActor.allows(op, now):
		reply.Message = "the client held the call back, because its actor has more work than can end in time"
	default:
		ofMaster.spend(op, now)
		ofActor.spend(op, now)
		return nil
	}
	if left := time.Duration(op.deadline - now); left < retryTimeMin {
		reply.RetryAfterMs = uint32(left.Milliseconds())
	}
	return reply
}

// All methods but ended accept a nil budget.
func (b *budget) afterRefusal(op *operation, now int64) budget {
	next := budget{credit: refusedCredit, refused: now, probed: now, needed: now, timeoutMs: op.call.GetTimeoutMs(), timeoutAt: now}
	if b == nil {
		return next
	}
	next.credit = min(b.credit, next.credit)
	if b.timeoutMs > next.timeoutMs && now-b.timeoutAt < int64(budgetKept) {
		next.timeoutMs, next.timeoutAt = b.timeoutMs, b.timeoutAt
	}
	return next
}

// spares reports whether an attempt needs no credit. With much more time than the refused ones, it can wait in the node's queue.
// In the client, it would compete with the whole excess for credit.
func (b *budget) spares(op *operation) bool {
	return b == nil || op.call.GetTimeoutMs()/2 > b.timeoutMs
}

func (b *budget) earn() {
	if b != nil {
		b.credit += replyCredit
	}
}

func (b *budget) allows(op *operation, now int64) bool {
	if b.spares(op) || b.credit >= callCredit {
		return true
	}
	b.needed = now
	return now-b.probed >= int64(probeInterval)
}

func (b *budget) spend(op *operation, now int64) {
	switch {
	case b.spares(op):
	case b.credit >= callCredit:
		b.credit -= callCredit
	default:
		b.probed = now
	}
}

func (b *budget) ended(now int64) bool {
	return now-b.needed > int64(budgetKept) || now-b.refused > int64(refusalKept)
}

func (g *congestion) sweep(now int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.masters = slices.DeleteFunc(g.masters, func(m *masterBudget) bool { return m.ended(now) })
	maps.DeleteFunc(g.methods, func(_ actorMethod, b *budget) bool { return b.ended(now) })
	if len(g.masters)+len(g.methods) == 0 {
		g.methods = nil // which frees its memory
		g.active.Store(false)
	}
}
