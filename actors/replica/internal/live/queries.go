package live

import (
	"bytes"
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
	// TimersUnchanged reports whether the master knows that no turn from a log index on has changed an actor's
	// timers or deleted the actor.
	TimersUnchanged(id actors.ActorID, from uint64) bool
}

// Queries are the live queries at one master.
type Queries struct {
	env    *shared.Env
	state  *apply.State
	master Master
	// all lists the queries in the order of their creation, so that a simulation repeats.
	all    []*query
	byKey  map[queryKey]*query
	actors map[actors.ActorID]*actor
	// ready are the actors that may start a round. They take turns.
	ready   []*actor
	running int
	sweeper shared.Sweeper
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
	// ready is set while the actor is in Queries.ready.
	ready bool
}

const (
	// roundsMax limits the running rounds of a group. Rounds are never refused for Limits.QueuedRequests, but
	// count toward that limit, so roundsMax is far below it.
	roundsMax = 512
	// roundsPerActor limits how many queries a command can find ahead of it, and keeps a slow actor
	// from using all rounds.
	roundsPerActor = 16
	// sweepTicks is the precision of waits. Looking at all long polls in each tick would cost more.
	sweepTicks = 4
	// lingerTicks is how long a query outlives its last long poll, and how long it keeps a payload. Its
	// subscribers send their next long polls within that time, and need no evaluation then.
	lingerTicks = 20
)

// New returns the empty live queries of a master.
func New(env *shared.Env, state *apply.State, master Master) *Queries {
	return &Queries{env: env, state: state, master: master}
}

// IsLongPoll reports whether a call is the long poll of a live query.
func IsLongPoll(c *messages.Call) bool {
	return c.GetFollow() != nil && c.GetQuery() && c.GetQuestion() == nil
}

// Idle reports whether there is no live query.
func (qs *Queries) Idle() bool { return len(qs.all) == 0 }

// Add takes a long poll, and answers it now or later.
func (qs *Queries) Add(req *call.Request) {
	c, limits := req.Call, &qs.env.Cfg.Limits
	if qs.env.LongPolls.Load() >= limits.LivePolls || qs.env.LiveBytes.Load() >= limits.LiveBytes {
		qs.env.Reached("a node had too many live queries")
		qs.send(req, &messages.Reply{
			Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: shared.SlowRetryMs, MasterNode: qs.env.Cfg.NodeID,
			Message: fmt.Sprintf("the master's node has reached its limit of live queries (%d waiting, "+
				"%d bytes); retry later, or add nodes",
				qs.env.LongPolls.Load(), qs.env.LiveBytes.Load()),
		})
		return
	}
	q := qs.queryOf(req)
	wait := protocol.LiveWait(c)
	p := longPoll{req: req, until: qs.env.Cfg.Steady() + int64(wait), after: c.GetMinIndex(), ended: wait == 0}
	ahead := p.after > qs.state.Applied
	qs.env.ReachedIf(ahead, "a poll was ahead of its master")
	if ahead && qs.env.Planted("live-from-the-past") {
		ahead, p.after = false, qs.state.Applied
	}
	if ahead || p.ended || p.after == 0 || len(p.digest()) == 0 {
		p.needsRound = q.rounds + 1
	}
	qs.env.LongPolls.Add(1)
	qs.env.LiveBytes.Add(p.weight())
	if p.needsRound == 0 && q.current() {
		q.index = qs.state.Applied
		if p.has(q) {
			q.longPolls = append(q.longPolls, p)
			return
		}
		if q.value != nil {
			qs.answer(q, &p, q.reply(q.value))
			return
		}
	}
	q.longPolls = append(q.longPolls, p)
	if qs.staysEmpty(q, &p) {
		q.untilTimers = true
		return
	}
	qs.schedule(q)
}

// staysEmpty reports whether the first evaluation of a query can wait until the actor's timers change, because the
// long poll's caller has the empty value. The query does not take that value over, so a wrong claim delays
// no other caller.
func (qs *Queries) staysEmpty(q *query, p *longPoll) bool {
	return q.rounds == 0 && !q.due && p.needsRound == 0 && bytes.Equal(p.digest(), protocol.EmptyDigest) &&
		qs.emptyUntilTimers(q) && qs.master.TimersUnchanged(q.key.actor, p.after)
}

// emptyUntilTimers reports whether an empty value of a query holds until the actor's timers change.
func (qs *Queries) emptyUntilTimers(q *query) bool {
	b := qs.env.Cfg.Behaviors[q.key.actor.Kind]
	return b != nil && b.Hints().EmptyUntilTimers == q.key.method
}

// queryOf returns the query of a long poll, which may be new.
func (qs *Queries) queryOf(req *call.Request) *query {
	key := keyOf(req.Call)
	if q := qs.byKey[key]; q != nil {
		return q
	}
	if qs.byKey == nil {
		qs.byKey, qs.actors = map[queryKey]*query{}, map[actors.ActorID]*actor{}
	}
	a := qs.actors[key.actor]
	if a == nil {
		a = &actor{id: key.actor}
		qs.actors[a.id] = a
	}
	q := &query{key: key, actor: a}
	qs.byKey[key] = q
	qs.all = append(qs.all, q)
	a.queries = append(a.queries, q)
	qs.env.LiveBytes.Add(key.weight())
	return q
}

// Committed takes an entry that was just applied.
func (qs *Queries) Committed(e *messages.Entry, index uint64) {
	if len(qs.actors) == 0 {
		return
	}
	for _, t := range e.GetTurns() {
		if t.GetState() == nil && (len(t.GetBuckets()) == 0 || qs.env.Planted("live-buckets-ignored")) {
			continue
		}
		a := qs.actors[actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}]
		timers := len(t.GetTimers()) > 0 || t.GetState().GetDeleted()
		if a == nil || (a.changed == index && (!timers || a.timersChanged == index)) {
			continue
		}
		a.changed = index
		if timers {
			a.timersChanged = index
		}
		for _, q := range a.queries {
			if len(q.longPolls) > 0 && !q.running && (timers || !q.untilTimers) {
				qs.schedule(q) // finish schedules a running query
			}
		}
	}
}

// Tick ends the waits that are over, and forgets what no subscriber needs any more.
func (qs *Queries) Tick() {
	if len(qs.all) > 0 && qs.env.Every(sweepTicks) {
		qs.sweeper.Run(qs.env, qs.sweepAll)
	}
}

func (qs *Queries) sweepAll() {
	now := qs.env.Cfg.Steady()
	shrunk := map[*actor]struct{}{}
	qs.all = slices.DeleteFunc(qs.all, func(q *query) bool {
		qs.sweep(q, now)
		if len(q.longPolls) > 0 || q.running || q.due || (qs.env.Tick < q.used+lingerTicks && qs.hasRoom()) {
			return false
		}
		qs.forget(q)
		shrunk[q.actor] = struct{}{}
		return true
	})
	for a := range shrunk {
		a.queries = slices.DeleteFunc(a.queries, func(q *query) bool { return q.forgotten })
		if len(a.queries) == 0 {
			delete(qs.actors, a.id)
		}
	}
	if len(qs.all) == 0 {
		qs.all, qs.byKey, qs.actors = nil, nil, nil // maps do not shrink
	}
}

// sweep drops the long polls of a query that their coordinator has ended, and starts a round for the long
// polls whose wait is over.
func (qs *Queries) sweep(q *query, now int64) {
	if qs.env.Tick >= q.evaluated+lingerTicks {
		qs.keepValue(q, nil)
	}
	again := q.failed
	q.keep(func(p *longPoll) bool {
		if p.req.Answered() {
			qs.release(p)
			return false
		}
		if !p.ended && now >= p.until {
			p.ended, p.needsRound, again = true, q.rounds+1, true
		}
		return true
	})
	if again && len(q.longPolls) > 0 {
		qs.schedule(q)
	}
}

// Redirect sends all long polls to the next master; node is that master's node, or empty. The results of
// running rounds are ignored.
func (qs *Queries) Redirect(node string) {
	for _, q := range qs.all {
		qs.env.ReachedIf(len(q.longPolls) > 0, "a master redirected live queries")
		for i := range q.longPolls {
			qs.answer(q, &q.longPolls[i], &messages.Reply{Code: messages.Code_CODE_NOT_MASTER, MasterNode: node})
		}
		q.longPolls = nil
		qs.forget(q)
	}
	qs.all, qs.byKey = nil, nil
	qs.actors, qs.ready = nil, nil
	qs.running = 0
}

func (qs *Queries) forget(q *query) {
	qs.keepValue(q, nil)
	qs.env.LiveBytes.Add(-q.key.weight())
	delete(qs.byKey, q.key)
	q.forgotten = true
}

// hasRoom reports whether the node has memory to cache values and idle queries.
func (qs *Queries) hasRoom() bool { return qs.env.LiveBytes.Load() < qs.env.Cfg.Limits.LiveBytes/2 }

// keepValue replaces the value that a query keeps; nil drops it.
func (qs *Queries) keepValue(q *query, value *messages.Reply) {
	qs.env.LiveBytes.Add(weightOf(value) - weightOf(q.value))
	q.value = value
}

// answer ends a long poll, which the caller removes from its query.
func (qs *Queries) answer(q *query, p *longPoll, reply *messages.Reply) {
	q.used = qs.env.Tick
	qs.release(p)
	qs.send(p.req, reply)
}

func (qs *Queries) release(p *longPoll) {
	qs.env.LongPolls.Add(-1)
	qs.env.LiveBytes.Add(-p.weight())
}

func (qs *Queries) send(req *call.Request, reply *messages.Reply) {
	reply.Partition = qs.env.PartitionOf(req)
	reply.Term = qs.env.Term
	if protocol.IsLiveValue(reply) {
		reply.MasterNode = qs.env.Cfg.NodeID
	}
	req.Answer(reply)
}
