package master

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// shrunkAtOnce limits the passivations of one call of shrink, which blocks the loop.
const shrunkAtOnce = 256

// weigh estimates an actor's memory from its state and what it keeps besides.
func (as *activations) weigh(a *activation) {
	as.setWeight(a, shared.ActivationBytes(a.state)+a.cacheBytes+a.timerBytes+a.effectBytes+a.buckets.bytes())
}

// setTimers replaces the timers of an activation.
func (a *activation) setTimers(list []*messages.TimerChange) {
	a.timers = list
	a.timerBytes = shared.TimerBytes(list)
}

// loadTimers reads the timers of an actor that is not warm.
func (rn *runner) loadTimers(a *activation) error {
	list, err := rn.sets.Of(a.pt, a.ID, false)
	a.setTimers(list)
	return err
}

// setWeight updates an actor's share of the node's memory.
func (as *activations) setWeight(a *activation, bytes int) {
	as.host.activeBytes += bytes - a.weight
	as.env.Active.Add(bytes - a.weight)
	a.weight = bytes
}

// exceeds reports whether the node's active actors take more memory than a limit, and this loop has at least
// its equal part of them. Each loop can passivate only its own actors.
func (as *activations) exceeds(limit int) bool {
	total := as.env.Active.Load()
	return total+as.env.CachedLists.Load() > limit && as.host.activeBytes*max(len(as.env.Cfg.GroupLoops), 1) >= total
}

// shrink passivates the loop's least recently used idle actors, of any group, while the active ones take
// too much memory.
func (as *activations) shrink() {
	limit := as.env.Within(as.env.Cfg.Limits.ActivationBytes)
	for n := 0; n < shrunkAtOnce && as.exceeds(limit); n++ {
		var owner *activations
		var oldest *activation
		for _, group := range as.host.active {
			if a, ok := group.pool.LeastRecent(); ok && (oldest == nil || a.IdleSince() < oldest.IdleSince()) {
				owner, oldest = group, a
			}
		}
		if oldest == nil {
			return
		}
		as.env.ReachedIf(owner != as, "an actor was passivated for one of another group")
		owner.passivate(oldest)
	}
}

// needsWrite reports whether passivated actors keep too much memory until the rows are written.
func (as *activations) needsWrite() bool {
	as.released.Set(&as.env.Released, as.unwritten.bytes+as.releasedTimers)
	return as.released.Excessive(as.env.Node, as.env.Released.Load(), as.env.Cfg.Limits.UnwrittenBytes)
}

// mayActivate reports whether there is memory for further actors. A small request can activate a large
// state, so the limits of requests don't bound it. Each reason to wait ends without new activations:
// handlers return, entries commit, and rows are written.
func (rn *runner) mayActivate() bool {
	as, limits := rn.active, &rn.env.Cfg.Limits
	if as.needsWrite() {
		rn.log.Flush()
		return false
	}
	// Only busy actors can exceed the limit for long, so a group without busy actors need not wait.
	as.shrink()
	return !as.exceeds(2*rn.env.Within(limits.ActivationBytes)) || len(as.pool.Running()) == 0
}

const (
	// largeRequest is the size from which a request may be refused for memory.
	largeRequest = 4 << 10
	// The large pending requests of a node's masters may take requestsShare times Limits.UnwrittenBytes, and at least
	// requestBytesMin. That is more than the node's own clients and two other nodes send at a time.
	requestsShare, requestBytesMin = 4, 32 << 20
)

func requestBytesMax(env *shared.Env) int {
	return max(requestsShare*env.Cfg.Limits.UnwrittenBytes, requestBytesMin)
}

// largeBytes is what a request adds to shared.Totals.LargeRequests. Limits.QueuedRequests bounds the small ones.
func largeBytes(req *call.Request) int {
	if n := len(req.Call.GetPayload()); n >= largeRequest {
		return n
	}
	return 0
}

// refuseEffects returns the reply to a turn whose tasks or transaction can't start, as when memory is full, or whose
// message was recalled. It returns nil for any other turn. The activation has seen the effects, and must be released.
func (rn *runner) refuseEffects(a *activation, t *turn, done *turns.Turn) *messages.Reply {
	if t.recalled && done.Panic == nil {
		return discardedReply()
	}
	e := &done.Effects
	succeeded := done.Ran && done.Err == nil && done.Panic == nil
	needsMemory := succeeded && len(e.Works)+len(e.Atomic) > 0
	if !needsMemory || !t.subjectTo(guard.EffectMemory) || actors.ReservedKind(a.ID.Kind) {
		return nil
	}
	if len(e.Atomic) > 0 && t.req.Call.GetCause().GetReport() != nil {
		return &messages.Reply{Code: messages.Code_CODE_FAILED, Message: protocol.AtomicInReport}
	}
	if len(e.Atomic) > 0 {
		if why := rn.transactions.refusal(t, e.Atomic); why != "" {
			if t.Atomic == nil {
				rn.env.Transactions.Overloaded.Add(1)
			}
			return &messages.Reply{
				Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: shared.QueueRetryMs, Message: why + "; nothing was changed; retry later",
			}
		}
	}
	return rn.tasks.RefuseNew(a.ID.Kind, e.Works, t.req.Call.GetCause())
}

// preparedBytesMin keeps a small Limits.ActivationBytes from refusing a few transactions.
const preparedBytesMin = 1 << 20

// hasRoom reports whether a turn may lock its actor, which then can't be passivated.
func (ts *transactions) hasRoom(t *turn) bool {
	limit := max(ts.env.Within(ts.env.Cfg.Limits.ActivationBytes), preparedBytesMin)
	if t.Atomic != nil {
		limit += limit / 2 // the actors that fill the limit may wait for this one
	}
	return ts.env.Prepared.Load() < limit
}

// weigh counts a locked actor and its prepared turn toward the node's memory. The actor keeps that weight until it is idle.
func (ts *transactions) weigh(p *preparedTurn, rowBytes int) {
	ts.active.weigh(p.act)
	p.weight = p.act.weight + rowBytes
	ts.active.setWeight(p.act, p.weight)
	ts.usage.Add(&ts.env.Prepared, p.weight)
}

// refuseForMemory refuses a large request while many nodes together have sent more than this node can hold.
func (m *Master) refuseForMemory(t *turn) *messages.Reply {
	if len(t.Payload) < largeRequest || !t.subjectTo(guard.RequestMemory) {
		return nil
	}
	limit := requestBytesMax(m.env)
	if t.Atomic != nil {
		limit += limit / 2 // the requests that fill the limit may wait for this transaction
	}
	if m.env.LargeRequests.Load() <= limit {
		return nil
	}
	return &messages.Reply{
		Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: shared.QueueRetryMs,
		Message: "the node of the actor's master has no memory for more large requests (--memory); retry later",
	}
}

// hasRoom reports whether an actor can be activated without freeing memory first.
func (rn *runner) hasRoom() bool {
	return !rn.active.needsWrite() && !rn.active.exceeds(2*rn.env.Within(rn.env.Cfg.Limits.ActivationBytes))
}
