package live

import (
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// round is what the polls of a query need next.
type round struct {
	// evaluate runs the handler. confirm asks a majority.
	evaluate, confirm bool
	// trace is that of a poll that waits for its first value.
	trace *messages.TraceContext
}

// schedule queues a round for a query. If one runs, its end does that.
func (ps *Polls) schedule(q *query) {
	if q.due || q.running {
		return
	}
	q.due, q.failed, q.actor.due = true, false, append(q.actor.due, q)
	ps.markReady(q.actor)
}

func (ps *Polls) markReady(a *actor) {
	if !a.ready && len(a.due) > 0 && a.running < roundsPerActor {
		a.ready, ps.ready = true, append(ps.ready, a)
		ps.env.Wake()
	}
}

// Work starts the rounds that are due.
func (ps *Polls) Work() {
	for len(ps.ready) > 0 && ps.running < roundsMax {
		a := shift(&ps.ready)
		q := shift(&a.due)
		a.ready, q.due = false, false
		if r := q.nextRound(); r.evaluate || r.confirm {
			ps.start(q, r)
		}
		ps.markReady(a)
	}
}

// shift removes the first element of a queue.
func shift[T any](queue *[]*T) *T {
	first := (*queue)[0]
	(*queue)[0], *queue = nil, (*queue)[1:]
	return first
}

func (q *query) nextRound() (r round) {
	for i := range q.polls {
		p := &q.polls[i]
		r.evaluate = r.evaluate || !q.current() || !p.has(q) || p.ended && q.byTime
		r.confirm = r.confirm || p.needsRound > 0
		if r.trace == nil && len(p.digest()) == 0 {
			r.trace = p.req.Call.GetTrace()
		}
	}
	return r
}

func (ps *Polls) start(q *query, r round) {
	first := q.polls[0].req
	c := first.Call
	req := &call.Request{
		Call: &messages.Call{
			Kind: c.GetKind(), Key: c.GetKey(), Method: c.GetMethod(), Payload: c.GetPayload(), Query: true,
			Caller: c.GetCaller(), Claims: c.GetClaims(), Trace: r.trace, Follow: &messages.Follow{},
		},
		Partition: first.Partition,
		Done:      func(reply *messages.Reply) { ps.finish(q, r, reply) },
	}
	q.rounds++
	q.running = true
	q.actor.running++
	ps.running++
	if !r.confirm {
		req.Call.MinIndex = ps.state.Applied
	}
	if r.evaluate {
		ps.master.Evaluate(req)
	} else {
		ps.master.Check(req)
	}
}

// finish takes the result of a round.
func (ps *Polls) finish(q *query, r round, reply *messages.Reply) {
	if q.forgotten {
		return
	}
	q.running = false
	q.actor.running--
	ps.running--
	if ps.markReady(q.actor); len(ps.ready) > 0 {
		ps.env.Wake()
	}
	switch {
	case !protocol.IsLiveValue(reply):
		ps.fail(q, reply)
	case r.evaluate:
		q.digest, q.index, q.evaluated = protocol.LiveDigest(reply), reply.GetIndex(), ps.env.Tick
		q.byTime, q.byCaller = reply.GetDependsOnTime(), reply.GetDependsOnCaller()
		q.untilTimers = ps.holdsUntilTimers(q, reply)
		ps.env.ReachedIf(!q.current(), "an actor changed while its live query ran")
		if ps.env.Planted("live-wakeup-lost") {
			q.actor.changed = min(q.actor.changed, q.index)
		}
		if ps.keepValue(q, nil); ps.hasRoom() {
			ps.keepValue(q, reply)
		}
		ps.publish(q, r, reply)
	case q.current():
		ps.publish(q, r, q.value)
	case len(q.polls) > 0:
		ps.schedule(q) // a change has overtaken the check
	}
}

func (ps *Polls) holdsUntilTimers(q *query, value *messages.Reply) bool {
	if value.GetCode() != messages.Code_CODE_OK || len(value.GetPayload()) > 0 {
		return false
	}
	b := ps.env.Cfg.Behaviors[q.key.actor.Kind]
	return b != nil && b.Hints().EmptyUntilTimers == q.key.method
}

// publish answers the polls that a round has served, and schedules another round if any needs one.
// value is nil if the query has only its digest.
func (ps *Polls) publish(q *query, r round, value *messages.Reply) {
	again := !q.current()
	if q.current() {
		q.index = ps.state.Applied
	}
	q.keep(func(p *poll) bool {
		if r.confirm && p.needsRound > 0 && p.needsRound <= q.rounds {
			p.needsRound, p.after = 0, 0
		}
		switch {
		case p.needsRound > 0 || q.index < p.after || value == nil && !p.has(q):
			again = true
			return true
		case !p.has(q):
			ps.answer(q, p, q.reply(value))
			return false
		case p.ended:
			ps.answer(q, p, q.reply(nil))
			return false
		}
		return true
	})
	if again && len(q.polls) > 0 {
		ps.schedule(q)
	}
}

// fail passes the error of a round on to the polls, except those that need a later round. Parked
// polls outlast busy workers, and the back-off after the panics of other handlers: the next sweep
// retries for them.
func (ps *Polls) fail(q *query, reply *messages.Reply) {
	passes := reply.GetCode() == messages.Code_CODE_OVERLOADED ||
		reply.GetCode() == messages.Code_CODE_FAILED && reply.GetRetryAfterMs() > 0
	again := false
	q.keep(func(p *poll) bool {
		switch {
		case p.needsRound > q.rounds:
			again = true
		case passes && p.needsRound == 0:
			q.failed = true
		default:
			ps.answer(q, p, proto.CloneOf(reply))
			return false
		}
		return true
	})
	if again {
		ps.schedule(q)
	}
}
