package master

import (
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// asks gets the answers that handlers need. A handler that lacks one has ended without effects. Its turn leaves the actor's
// queue until its queries have ended, and then runs again with the same seed.
//
// Suspending the handler instead would keep its actor busy, and two actors that ask each other would deadlock. Here a waiting
// turn holds up only the later turns of its sequence or, if its asks keep changing, its actor's commands. Queries and atomic sends
// never wait behind it, and their handlers can't ask. So no wait is part of a cycle; topics.go has the rule for an atomic send
// that publishes.
//
// The log knows nothing of a wait. The request counts as running in its session, and starts over after a failover.
type asks struct {
	env    *shared.Env
	ledger *ledger
	runner *runner
	// waits has the turns that wait, and those that stopped since the last tick.
	waits []*askWait
	// ready has those whose queries have ended.
	ready     []*askWait
	sequences map[sequence]*askWait
	// contended has the waits of holdCommands.
	contended map[actors.ActorID]*askWait
	// expiring has the waits of the actors that can expire.
	expiring map[actors.ActorID][]*askWait
	memory   askMemory
	// withRoom has the topics that have not refused an atomic send in this tick.
	withRoom map[string]bool
}

func newAsks(env *shared.Env, l *ledger, rn *runner) *asks {
	return &asks{
		env: env, ledger: l, runner: rn, sequences: map[sequence]*askWait{}, expiring: map[actors.ActorID][]*askWait{},
		contended: map[actors.ActorID]*askWait{}, withRoom: map[string]bool{},
		memory: askMemory{env: env, ledger: l, byAsker: map[asker]*askQueue{}},
	}
}

// sequence identifies turns that keep their order: the sends between two actors, or the timers of one.
type sequence struct {
	actor actors.ActorID
	lane  turnLane
}

// askWait is one wait of a turn, for answers or for their memory.
type askWait struct {
	asks     *asks
	behavior *actors.Behavior
	// turns starts with that turn, which those that it holds up follow. It is nil after the wait.
	turns []*turn
	// open counts the queries that have not ended, and smallBytes the memory of the small answers. Any goroutine changes them.
	open, smallBytes atomic.Int64
	largeBytes       int
	// asking is set if the wait has queries, and overflowed if one of them or its answer has found no memory.
	asking, overflowed bool
}

// askTimeMax limits a wait. It outlasts a failover.
const askTimeMax = 5 * time.Second

var askedCause = &messages.Cause{Cause: &messages.Cause_Asked{Asked: true}}

// askerOf returns the actor that has asked a query, or the zero ID. A client can't pose as one, because its calls have no cause.
func askerOf(c *messages.Call) actors.ActorID {
	if !c.GetCause().GetAsked() {
		return actors.ActorID{}
	}
	return actors.ActorID{Kind: c.GetAskerKind(), Key: c.GetAskerKey()}
}

func (t *turn) sequence() (sequence, bool) {
	return sequence{t.actor(), t.lane(guard.AskOrder)}, t.subjectTo(guard.AskOrder)
}

// wait sets a turn aside, and starts its queries. seed is that of its handler's run.
func (as *asks) wait(a *activation, t *turn, missing []*protocol.Ask, seed uint64) *askWait {
	if t.Earlier == nil {
		t.Earlier = &call.EarlierRuns{Seed: seed} // with other random numbers, the next run could ask something else
	}
	w := &askWait{asks: as, behavior: a.Behavior, turns: []*turn{t}}
	as.waits = append(as.waits, w)
	if shared.Expires(a.Behavior) {
		as.expiring[a.ID] = append(as.expiring[a.ID], w) // the expiry must see turns that have left the queue
	}
	if s, ordered := t.sequence(); ordered && !plantedAskOvertaken(as.env) {
		as.sequences[s] = w
	}
	if !as.memory.admit(w, missing) {
		return w
	}
	t.Earlier = &call.EarlierRuns{Seed: t.Earlier.Seed, Answers: t.Earlier.Answers.With(missing)}
	w.asking = true
	as.runner.host.Rounds.addAsking(1)
	var trace *messages.TraceContext
	if t.req.Span != nil {
		trace = t.req.Span.Phase("ask").Context()
	}
	w.open.Store(int64(len(missing))) // first, because a query may end at once
	for _, q := range missing {
		w.submit(t, q, trace)
	}
	return w
}

// holdCommands keeps the commands of an actor behind a wait. Otherwise they would change the state again, and with it the asks.
func (as *asks) holdCommands(a *activation, w *askWait) {
	// A send that returns from its gate would get behind its successors.
	if as.contended[a.ID] == nil && !a.crowd.waits() {
		as.contended[a.ID] = w
	}
}

func (w *askWait) submit(t *turn, q *protocol.Ask, trace *messages.TraceContext) {
	env := w.asks.env
	// The refusal takes the place of the answer, so the turn ends like any other whose query met an overload.
	if t.askUsage.timedOut || !w.keeps(sizeOfAsk(q)) {
		w.endQuery(q, noRoomForAsks())
		return
	}
	if t.Atomic != nil && w.asks.withRoom[q.Key] {
		w.endQuery(q, recentRoom)
		return
	}
	c := &messages.Call{
		Kind: q.Kind, Key: q.Key, Method: q.Method, Payload: q.Payload, Query: true, Cause: askedCause,
		AskerKind: t.actor().Kind, AskerKey: t.actor().Key,
		TimeoutMs: uint32(t.askTime(env).Milliseconds()), Trace: trace,
	}
	w.plantedAskStale(c)
	if q.Reserves() {
		c = callOfTopic(q, q.Method, c.GetTimeoutMs())
	}
	env.Cfg.Submit(c, func(reply *messages.Reply) { w.take(q, reply) })
}

// askTime limits the turn's next wait.
func (t *turn) askTime(env *shared.Env) time.Duration {
	if t.Atomic != nil {
		return roomTimeMax
	}
	if left, limited := t.waitLeft(env); limited {
		return min(askTimeMax, max(left, time.Millisecond)) // a timeout of 0 would mean that the call sets none
	}
	return askTimeMax
}

// keeps reports whether there is memory for a request or an answer.
func (w *askWait) keeps(bytes int) bool {
	fits := w.asks.memory.use(w.turns[0], bytes, bytes < largeRequest)
	w.overflowed = w.overflowed || !fits
	return fits
}

// take takes the reply to a query. Any goroutine may call it.
func (w *askWait) take(q *protocol.Ask, reply *messages.Reply) {
	if len(reply.GetPayload()) >= largeRequest {
		w.asks.env.Post(&largeAnswer{w, q, reply})
		return
	}
	w.smallBytes.Add(int64(len(reply.GetPayload())))
	w.endQuery(q, reply)
}

// largeAnswer brings an answer to the loop, which counts it at once: the other queries of its wait may take seconds.
type largeAnswer struct {
	wait  *askWait
	ask   *protocol.Ask
	reply *messages.Reply
}

// Deliver implements Result. Above the limit of a turn, it keeps just enough for the turn to notice.
func (a *largeAnswer) Deliver() {
	w := a.wait
	bytes := len(a.reply.GetPayload())
	// After a reset, the request has its reply, so nothing would return the memory.
	if w.asks.runner.closed || w.largeBytes > actors.AskBytesMax || !w.keeps(bytes) {
		w.endQuery(a.ask, noRoomForAsks())
		return
	}
	w.largeBytes += bytes
	w.endQuery(a.ask, a.reply)
}

func (w *askWait) endQuery(q *protocol.Ask, reply *messages.Reply) {
	q.Reply = reply
	if w.open.Add(-1) == 0 {
		w.asks.env.Post(w)
	}
}

// Deliver implements Result.
func (w *askWait) Deliver() {
	as := w.asks
	if as.runner.closed {
		as.env.Reached("answers arrived after their mastership")
		return
	}
	as.ready = append(as.ready, w)
	as.advance()
}

// advance queues the turns that have their answers or their memory. They wait during a backup's pause, a transfer and a split.
// Master.Pending omits them, so a transfer or a split may already rely on the log taking no further turn.
func (as *asks) advance() {
	if len(as.waits) == 0 || !as.runner.mode.Allows(shared.ActivityBackground) {
		return
	}
	as.ready = append(as.ready, as.memory.takeReady()...)
	for _, w := range as.ready {
		as.resume(w)
	}
	clear(as.ready)
	as.ready = as.ready[:0]
}

func (as *asks) resume(w *askWait) {
	rn := as.runner
	turns, t := w.turns, w.turns[0]
	w.turns = nil
	if w.asking {
		rn.host.Rounds.addAsking(-1)
		as.memory.use(t, int(w.smallBytes.Load()), true)
	}
	if w.overflowed {
		as.memory.restart(t)
	}
	a := rn.active.get(t.pt, t.actor(), w.behavior) // the actor may have been passivated meanwhile
	for _, held := range turns {
		if s, ordered := held.sequence(); ordered {
			delete(as.sequences, s)
		}
	}
	rn.limitWait(t) // the handler may have a use for the error of a query that has timed out
	contended := as.contended[a.ID] == w
	if contended {
		delete(as.contended, a.ID)
	}
	if _, ordered := t.sequence(); ordered || contended {
		// A busy or locked actor diverts nothing, so its queue may have turns that must stay behind these.
		a.requeue(turns)
	} else {
		a.queue = append(a.queue, t) // such a wait has held up no other turn
	}
	if t.Atomic != nil {
		as.resumeAtomic(a, t)
	}
	rn.start(a)
}

// divert moves the turns that a wait holds up out of the queue of an actor that is about to run.
func (as *asks) divert(a *activation) {
	a.queue = slices.DeleteFunc(a.queue, func(t *turn) bool {
		w := as.waitAhead(t)
		if w == nil {
			return false
		}
		as.env.Reached("a turn stayed behind one that asked")
		w.turns = append(w.turns, t)
		return true
	})
}

// waitAhead returns the wait that a turn must stay behind, or nil. The rest of its sequence then stays there too.
func (as *asks) waitAhead(t *turn) *askWait {
	s, ordered := t.sequence()
	if w := as.sequences[s]; ordered && w != nil {
		return w
	}
	w := as.contended[t.actor()]
	if w == nil || !t.subjectTo(guard.ContendedAsks) {
		return nil
	}
	if ordered {
		as.sequences[s] = w
	}
	return w
}

func (as *asks) ticked() {
	clear(as.withRoom)
	as.ready = append(as.ready, as.memory.takeOverdue()...)
	as.advance()
	ended := func(w *askWait) bool { return w.turns == nil }
	as.waits = slices.DeleteFunc(as.waits, ended)
	for t := range as.waiting {
		as.ledger.congestion.excludeAfter(briefTime, t.req)
	}
	for id, waits := range as.expiring {
		as.expiring[id] = slices.DeleteFunc(waits, ended)
		if len(as.expiring[id]) == 0 {
			delete(as.expiring, id)
		}
	}
}

// waiting yields the turns that wait.
func (as *asks) waiting(yield func(*turn) bool) {
	for _, w := range as.waits {
		for _, t := range w.turns {
			if !yield(t) {
				return
			}
		}
	}
}

func (as *asks) waitingRequests() (n int) {
	for t := range as.waiting {
		n += 1 + len(t.again)
	}
	return n
}

// drop redirects the requests that wait.
func (as *asks) drop() {
	for t := range as.waiting {
		as.ledger.abandon(t, as.ledger.notMaster())
	}
}

// asked returns messages.Turn.asked.
func (t *turn) asked() string {
	if t.Earlier == nil {
		return t.askedBefore
	}
	var names []string
	for _, q := range t.Earlier.Answers.Asks {
		if name := q.Kind + "." + q.Method; !protocol.IsHiddenKind(q.Kind) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return strings.Join(names, " ")
}
