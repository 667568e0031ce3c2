package live

import (
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// round is what the long polls of a query need next.
type round struct {
	// evaluate runs the handler. confirm asks a majority.
	evaluate, confirm bool
	// trace is the trace context of a long poll that waits for its first value.
	trace *messages.TraceContext
}

// schedule queues a round for a query. If a round is running, finish queues the next round.
func (qs *Queries) schedule(q *query) {
	if q.due || q.running {
		return
	}
	q.due, q.failed = true, false
	q.actor.due = append(q.actor.due, q)
	qs.markReady(q.actor)
}

func (qs *Queries) markReady(a *actor) {
	if !a.ready && len(a.due) > 0 && a.running < roundsPerActor {
		a.ready = true
		qs.ready = append(qs.ready, a)
		qs.env.Wake()
	}
}

// Work starts the rounds that are due.
func (qs *Queries) Work() {
	for len(qs.ready) > 0 && qs.running < roundsMax {
		a := shift(&qs.ready)
		q := shift(&a.due)
		a.ready, q.due = false, false
		if r := q.nextRound(); r.evaluate || r.confirm {
			qs.start(q, r)
		}
		qs.markReady(a)
	}
}

// shift removes the first element of a queue.
func shift[T any](queue *[]*T) *T {
	first := (*queue)[0]
	(*queue)[0], *queue = nil, (*queue)[1:]
	return first
}

func (q *query) nextRound() (r round) {
	for i := range q.longPolls {
		p := &q.longPolls[i]
		r.evaluate = r.evaluate || !q.current() || !p.has(q) || (p.ended && q.byTime)
		r.confirm = r.confirm || p.needsRound > 0
		if r.trace == nil && len(p.digest()) == 0 {
			r.trace = p.req.Call.GetTrace()
		}
	}
	return r
}

func (qs *Queries) start(q *query, r round) {
	first := q.longPolls[0].req
	c := first.Call
	req := &call.Request{
		Call: &messages.Call{
			Kind: c.GetKind(), Key: c.GetKey(), Method: c.GetMethod(), Payload: c.GetPayload(), Query: true,
			Caller: c.GetCaller(), Claims: c.GetClaims(), Trace: r.trace,
		},
		Partition:  first.Partition,
		Evaluation: true,
		Done:       func(reply *messages.Reply) { qs.finish(q, r, reply) },
	}
	q.rounds++
	q.running = true
	q.actor.running++
	qs.running++
	if !r.confirm {
		req.Call.MinIndex = qs.state.Applied
	}
	if r.evaluate {
		qs.master.Evaluate(req)
	} else {
		qs.master.Check(req)
	}
}

// finish takes the result of a round.
func (qs *Queries) finish(q *query, r round, reply *messages.Reply) {
	if q.forgotten {
		return
	}
	q.running = false
	q.actor.running--
	qs.running--
	qs.markReady(q.actor)
	if len(qs.ready) > 0 {
		qs.env.Wake()
	}
	switch {
	case !protocol.IsLiveValue(reply):
		qs.fail(q, reply)
	case r.evaluate:
		q.digest = qs.digest(q, reply)
		q.index = reply.GetIndex()
		q.evaluated = qs.env.Tick
		q.byTime = reply.GetDependsOnTime()
		q.byCaller = reply.GetDependsOnCaller()
		q.untilTimers = reply.GetCode() == messages.Code_CODE_OK && len(reply.GetPayload()) == 0 && qs.emptyUntilTimers(q)
		qs.env.ReachedIf(!q.current(), "an actor changed while its live query ran")
		if qs.env.Planted("live-wakeup-lost") {
			q.actor.changed = min(q.actor.changed, q.index)
		}
		qs.keepValue(q, nil)
		if qs.hasRoom() {
			qs.keepValue(q, reply)
		}
		qs.publish(q, r, reply)
	case q.current():
		qs.publish(q, r, q.value)
	case len(q.longPolls) > 0:
		qs.schedule(q) // a change has overtaken the check
	}
}

// digest identifies a query's value. While an older program can become the master, all must compute the digest as it does.
func (qs *Queries) digest(q *query, reply *messages.Reply) []byte {
	if b := qs.env.Cfg.Behaviors[q.key.actor.Kind]; b != nil && qs.env.Writes(feature.CanonicalAny) {
		if m, ok := b.Method(q.key.method); ok {
			return protocol.CanonicalLiveDigest(reply, m.Reply)
		}
	}
	return protocol.LiveDigest(reply)
}

// publish answers the long polls that a round has served, and schedules another round if a long poll still
// needs one. value is nil if the query has only its digest.
func (qs *Queries) publish(q *query, r round, value *messages.Reply) {
	again := !q.current()
	if q.current() {
		q.index = qs.state.Applied
	}
	q.keep(func(p *longPoll) bool {
		if r.confirm && p.needsRound > 0 && p.needsRound <= q.rounds {
			p.needsRound, p.after = 0, 0
		}
		switch {
		case p.needsRound > 0 || q.index < p.after || (value == nil && !p.has(q)):
			again = true
			return true
		case !p.has(q):
			qs.answer(q, p, q.reply(value))
			return false
		case p.ended:
			qs.answer(q, p, q.reply(nil))
			return false
		}
		return true
	})
	if again && len(q.longPolls) > 0 {
		qs.schedule(q)
	}
}

// fail passes the error of a round on to the long polls, except the long polls that need a later round. Parked
// long polls stay parked through temporary errors (busy workers, or the back-off after other handlers have
// panicked), and the next sweep retries for them.
func (qs *Queries) fail(q *query, reply *messages.Reply) {
	passes := reply.GetCode() == messages.Code_CODE_OVERLOADED ||
		(reply.GetCode() == messages.Code_CODE_FAILED && reply.GetRetryAfterMs() > 0)
	again := false
	q.keep(func(p *longPoll) bool {
		switch {
		case p.needsRound > q.rounds:
			again = true
		case passes && p.needsRound == 0:
			q.failed = true
		default:
			qs.answer(q, p, proto.CloneOf(reply))
			return false
		}
		return true
	})
	if again {
		qs.schedule(q)
	}
}
