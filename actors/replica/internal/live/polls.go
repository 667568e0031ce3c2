package live

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Master runs the rounds. Each method answers its request once, possibly before it returns.
type Master interface {
	// Evaluate runs a query. A value is the reply on the committed state at exactly its index. A
	// majority confirms the master first, unless the call has a min_index.
	Evaluate(*call.Request)
	// Check answers with CODE_OK once a majority has confirmed the master.
	Check(*call.Request)
}

// Usage is what the live queries of all masters of a node hold.
type Usage struct{ polls, bytes int }

// Polls are the polls at one master.
type Polls struct {
	env    *shared.Env
	state  *apply.State
	master Master
	usage  *Usage
	// queries are in the order of their creation, so that a simulation repeats.
	queries []*query
	byKey   map[queryKey]*query
	actors  map[actors.ActorID]*actor
	// ready are the actors that may start a round. They take turns.
	ready   []*actor
	running int
}

// actor is an actor with live queries.
type actor struct {
	id      actors.ActorID
	queries []*query
	// changed is the newest entry that changed the actor since it has had queries.
	changed uint64
	// timersChanged is the newest of those entries that changed its timers or deleted it.
	timersChanged uint64
	// due are the queries that wait for a round.
	due     []*query
	running int
	// ready is set while the actor is in Polls.ready.
	ready bool
}

const (
	// roundsMax limits the running rounds of a group. They are never refused for
	// Limits.QueuedRequests, but count toward it, so this is far below.
	roundsMax = 512
	// roundsPerActor limits how many queries a command can find ahead of it, and keeps a slow actor
	// from using all rounds.
	roundsPerActor = 16
	// sweepTicks is the precision of waits. Looking at all polls in each tick would cost more.
	sweepTicks = 4
	// lingerTicks is how long a query outlives its last poll, and how long it keeps a payload. Its
	// followers poll again within that time, and need no evaluation then.
	lingerTicks = 20
)

// New returns the empty polls of a master.
func New(env *shared.Env, state *apply.State, master Master, usage *Usage) *Polls {
	return &Polls{env: env, state: state, master: master, usage: usage}
}

// IsPoll reports whether a call is the poll of a live query.
func IsPoll(c *messages.Call) bool {
	return c.GetFollow() != nil && c.GetQuery() && c.GetQuestion() == nil
}

// Idle reports whether there is no live query.
func (ps *Polls) Idle() bool { return len(ps.queries) == 0 }

// Add takes a poll, and answers it now or later.
func (ps *Polls) Add(req *call.Request) {
	c, limits := req.Call, &ps.env.Cfg.Limits
	if ps.usage.polls >= limits.LivePolls || ps.usage.bytes >= limits.LiveBytes {
		ps.env.Reached("a node had too many live queries")
		ps.send(req, &messages.Reply{
			Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: shared.SlowRetryMs, MasterNode: ps.env.Cfg.NodeID,
			Message: fmt.Sprintf("the master's node has reached its limit of live queries (%d waiting, %d bytes); retry later, or add nodes",
				ps.usage.polls, ps.usage.bytes),
		})
		return
	}
	q, wait := ps.queryOf(req), protocol.LiveWait(c)
	p := poll{req: req, until: ps.env.Cfg.Steady() + int64(wait), after: c.GetMinIndex(), ended: wait == 0}
	ahead := p.after > ps.state.Applied
	ps.env.ReachedIf(ahead, "a poll was ahead of its master")
	if ahead && ps.env.Planted("live-from-the-past") {
		ahead, p.after = false, ps.state.Applied
	}
	if ahead || p.ended || p.after == 0 || len(p.digest()) == 0 {
		p.needsRound = q.rounds + 1
	}
	ps.usage.polls++
	ps.usage.bytes += p.weight()
	if p.needsRound == 0 && q.current() {
		q.index = ps.state.Applied
		if p.has(q) {
			q.polls = append(q.polls, p)
			return
		}
		if q.value != nil {
			ps.answer(q, &p, q.reply(q.value))
			return
		}
	}
	q.polls = append(q.polls, p)
	ps.schedule(q)
}

// queryOf returns the query of a poll, which may be new.
func (ps *Polls) queryOf(req *call.Request) *query {
	key := keyOf(req.Call)
	if q := ps.byKey[key]; q != nil {
		return q
	}
	if ps.byKey == nil {
		ps.byKey, ps.actors = map[queryKey]*query{}, map[actors.ActorID]*actor{}
	}
	a := ps.actors[key.actor]
	if a == nil {
		a = &actor{id: key.actor}
		ps.actors[a.id] = a
	}
	q := &query{key: key, actor: a}
	ps.byKey[key], ps.queries, a.queries = q, append(ps.queries, q), append(a.queries, q)
	ps.usage.bytes += key.weight()
	return q
}

// Committed takes an entry that was just applied.
func (ps *Polls) Committed(e *messages.Entry, index uint64) {
	if len(ps.actors) == 0 {
		return
	}
	for _, t := range e.GetTurns() {
		if t.GetState() == nil && (len(t.GetBuckets()) == 0 || ps.env.Planted("live-buckets-ignored")) {
			continue
		}
		a := ps.actors[actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}]
		timers := len(t.GetTimers()) > 0 || t.GetState().GetDeleted()
		if a == nil || a.changed == index && (!timers || a.timersChanged == index) {
			continue
		}
		if a.changed = index; timers {
			a.timersChanged = index
		}
		for _, q := range a.queries {
			if len(q.polls) > 0 && !q.running && (timers || !q.untilTimers) {
				ps.schedule(q) // finish does that for a running one
			}
		}
	}
}

// Tick ends the waits that are over, and forgets what no follower needs any more.
func (ps *Polls) Tick() {
	if len(ps.queries) == 0 || !ps.env.Every(sweepTicks) {
		return
	}
	now := ps.env.Cfg.Steady()
	shrunk := map[*actor]struct{}{}
	ps.queries = slices.DeleteFunc(ps.queries, func(q *query) bool {
		ps.sweep(q, now)
		if len(q.polls) > 0 || q.running || q.due || ps.env.Tick < q.used+lingerTicks && ps.hasRoom() {
			return false
		}
		ps.forget(q)
		shrunk[q.actor] = struct{}{}
		return true
	})
	for a := range shrunk {
		if a.queries = slices.DeleteFunc(a.queries, func(q *query) bool { return q.forgotten }); len(a.queries) == 0 {
			delete(ps.actors, a.id)
		}
	}
	if len(ps.queries) == 0 {
		ps.queries, ps.byKey, ps.actors = nil, nil, nil // maps do not shrink
	}
}

// sweep drops the polls of a query that their coordinator has ended, and starts a round for those
// whose wait is over.
func (ps *Polls) sweep(q *query, now int64) {
	if ps.env.Tick >= q.evaluated+lingerTicks {
		ps.keepValue(q, nil)
	}
	again := q.failed
	q.keep(func(p *poll) bool {
		if p.req.Answered() {
			ps.release(p)
			return false
		}
		if !p.ended && now >= p.until {
			p.ended, p.needsRound, again = true, q.rounds+1, true
		}
		return true
	})
	if again && len(q.polls) > 0 {
		ps.schedule(q)
	}
}

// Redirect sends all polls to the next master; node is its node, if that is known. The results of
// running rounds are ignored.
func (ps *Polls) Redirect(node string) {
	for _, q := range ps.queries {
		ps.env.ReachedIf(len(q.polls) > 0, "a master redirected live queries")
		for i := range q.polls {
			ps.answer(q, &q.polls[i], &messages.Reply{Code: messages.Code_CODE_NOT_MASTER, MasterNode: node})
		}
		q.polls = nil
		ps.forget(q)
	}
	ps.queries, ps.byKey, ps.actors, ps.ready, ps.running = nil, nil, nil, nil, 0
}

func (ps *Polls) forget(q *query) {
	ps.keepValue(q, nil)
	ps.usage.bytes -= q.key.weight()
	delete(ps.byKey, q.key)
	q.forgotten = true
}

// hasRoom reports whether the node has memory for what only saves work.
func (ps *Polls) hasRoom() bool { return ps.usage.bytes < ps.env.Cfg.Limits.LiveBytes/2 }

// keepValue replaces the value that a query keeps; nil drops it.
func (ps *Polls) keepValue(q *query, value *messages.Reply) {
	ps.usage.bytes += weightOf(value) - weightOf(q.value)
	q.value = value
}

// answer ends a poll, which the caller removes from its query.
func (ps *Polls) answer(q *query, p *poll, reply *messages.Reply) {
	q.used = ps.env.Tick
	ps.release(p)
	ps.send(p.req, reply)
}

func (ps *Polls) release(p *poll) {
	ps.usage.polls--
	ps.usage.bytes -= p.weight()
}

func (ps *Polls) send(req *call.Request, reply *messages.Reply) {
	reply.Partition, reply.Term = ps.env.PartitionOf(req), ps.env.Term
	if protocol.IsLiveValue(reply) {
		reply.MasterNode = ps.env.Cfg.NodeID
	}
	req.Answer(reply)
}
