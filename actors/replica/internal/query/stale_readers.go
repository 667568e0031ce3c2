package query

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/messages"
)

// staleReaders are the activations that run queries away from the master. Each reader holds the committed
// state of an actor, and is dropped when an entry changes the actor. Limits.Readers and a part of
// Limits.ActivationBytes bound them.
type staleReaders struct {
	env   *shared.Env
	state *apply.State
	stale *staleReads
	turns *turns.Config
	now   func() int64
	pool  turns.Pool[*staleReader]
	// results counts the large replies of the batches that have not returned yet.
	results *turns.ResultAccount
	// queued counts the requests that wait for a reader or run on it.
	queued int
	// bytes is about the memory of the readers.
	bytes int
	// looked is the newest entry that was checked for changes to the readers' actors.
	looked uint64
	// sweeper runs ticked.
	sweeper shared.Sweeper
}

// staleReader is one such activation.
type staleReader struct {
	turns.Activation
	// cacheBytes is the part of weight that derived values take.
	cacheBytes int
	buckets    *turns.GuardedBuckets
	version    uint64
	timers     []*messages.TimerChange
	weight     int // its part of staleReaders.bytes
	queue      []*staleRead
	running    *Batch
	// start is what the activation starts from; nil once it was sent.
	start *turns.Start
}

// Batch is a batch of queries on its way to a reader and back.
type Batch struct {
	turns.Batch
	reader *staleReader
	reads  []*staleRead // in the order of Batch.Turns
	index  uint64
	fresh  AgeTime
}

// readTries limits how often a query is retried because the state changed under it. After that it
// is redirected to the master.
const readTries = 3

// readersShare divides Limits.ActivationBytes into what the readers of a node may take in addition.
const readersShare = 4

// run queues a query at the reader of its actor.
func (rs *staleReaders) run(rd *staleRead) {
	c := rd.req.Call
	id := actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()}
	pt := rs.state.PartitionOf(rd.req)
	if pt == nil || rs.state.WaitsForRestore() != "" {
		rs.stale.notMaster(rd)
		return
	}
	if c.GetMaxLagMs() == 0 && pt.MayBeLocked(id) && !rs.env.Planted("query-passes-lock") {
		// Other actors may already show the transaction's effects, so the query must wait at the master.
		rs.env.Reached("a query of a busy actor met a transaction")
		shared.EndTrace(rd.req, &messages.Reply{Code: messages.Code_CODE_OK})
		rs.env.Post(rd.req)
		return
	}
	rs.applied()
	a := rs.pool.Get(id)
	if a == nil {
		var problem *messages.Reply
		a, problem = rs.activate(pt, id)
		if problem != nil {
			rs.stale.answer(rd, problem, 0, 0)
			return
		}
	}
	rs.pool.Use(a)
	a.queue = append(a.queue, rd)
	rs.queued++
	rs.start(a)
}

// activate makes the reader of an actor from its committed state.
func (rs *staleReaders) activate(pt *apply.Partition, id actors.ActorID) (*staleReader, *messages.Reply) {
	b := rs.env.Cfg.Behaviors[id.Kind]
	row, err := pt.Actor(id)
	if err != nil {
		return nil, actors.ToReply(rows.ReadError(err))
	}
	if row.GetBehaviorVersion() > b.Version() {
		// The master's node has a version that can read the state.
		return nil, &messages.Reply{Code: messages.Code_CODE_NOT_MASTER}
	}
	timers, err := pt.Timers(id)
	if err != nil {
		return nil, actors.ToReply(rows.ReadError(err))
	}
	rs.makeRoom()
	a := &staleReader{
		Activation: turns.Activation{ID: id, Behavior: b},
		version:    row.GetVersion(), timers: timers, buckets: turns.Guard(pt.ReaderBuckets(id)),
		weight: shared.ActivationBytes(row.GetState()) + shared.TimerBytes(timers),
	}
	rs.bytes += a.weight
	a.start = &turns.Start{
		Stored:  actors.Stored{State: row.GetState(), Version: row.GetBehaviorVersion(), Timers: timers},
		Buckets: a.buckets,
	}
	rs.pool.Add(a)
	return a, nil
}

// makeRoom drops idle readers while there are too many, or they take too much memory.
func (rs *staleReaders) makeRoom() {
	limits := &rs.env.Cfg.Limits
	for rs.pool.Len() >= rs.state.ForAll(limits.Readers) || rs.bytes > rs.env.PerGroup(limits.ActivationBytes/readersShare) {
		oldest, ok := rs.pool.LeastRecent()
		if !ok {
			break
		}
		rs.drop(oldest)
	}
}

// start sends the queued queries to a reader that is free.
func (rs *staleReaders) start(a *staleReader) {
	if a.running != nil || len(a.queue) == 0 {
		return
	}
	if shared.Expires(a.Behavior) && rs.env.OverdueExpiry(a.Behavior, a.timers, rs.now()) != nil {
		// Only the master can delete the actor, and only it knows whether a newer command has kept the actor.
		expired := a.queue
		a.queue, rs.queued = nil, rs.queued-len(expired)
		for _, rd := range expired {
			rs.stale.notMaster(rd)
		}
	}
	now := rs.env.Cfg.Steady()
	a.queue = slices.DeleteFunc(a.queue, func(rd *staleRead) bool {
		switch {
		case rs.turns.Costs.Late(rd.limit, rd.method, now, 0):
			rs.env.Reached("a reader refused a late query")
			reply := turns.LateReply(rd.method.Name, a.ID, time.Duration(rd.until-now), rs.turns.Costs.Mean(rd.method))
			reply.Bottleneck = messages.Bottleneck_BOTTLENECK_ACTOR
			rs.stale.answer(rd, reply, 0, 0)
		case rs.stale.freshFor(rd):
			return false
		default:
			rs.stale.waiting = append(rs.stale.waiting, rd)
			rs.env.Wake()
		}
		rs.queued--
		return true
	})
	if len(a.queue) == 0 {
		rs.pool.Idle(a, now)
		return
	}
	run := &Batch{reader: a, reads: a.queue, index: rs.state.Applied, fresh: rs.stale.age.fresh}
	run.Now = time.Unix(0, rs.now())
	run.Start, run.Results = a.start, rs.results
	run.Seed = rs.env.Cfg.Rand.Uint64()
	run.Make(len(run.reads))
	for i, rd := range run.reads {
		c := rd.req.Call
		run.Turns[i].Request = turns.Request{Method: rd.method, Payload: c.GetPayload(), Caller: c.GetCaller(), Claims: c.GetClaims()}
		run.Turns[i].Limit = rd.limit
		run.Turns[i].Span = rd.req.Span
		run.Turns[i].Trace = c.GetTrace()
	}
	a.queue, a.start, a.running = nil, nil, run
	rs.pool.Start(a, rs.env.Tick)
	rs.turns.Run(&a.Activation, run, rs.env.PID)
}

// Finished takes a batch that has returned.
func (r *Reader) Finished(run *Batch) { r.readers.finished(run) }

func (rs *staleReaders) finished(run *Batch) {
	a := run.reader
	rs.results.Return(&run.Batch)
	if len(rs.stale.waiting) > 0 && rs.stale.waiting[0].needsBytes > 0 {
		rs.env.Wake()
	}
	if a.running != run {
		return // aborted
	}
	rs.end(a)
	failed := run.Detached || run.NotActivated
	for i, rd := range run.reads {
		t := &run.Turns[i]
		if !t.Ran {
			// Only a run on a state that has changed counts as a try.
			rd.tries--
			rd.needsBytes = run.NeedsBytes
		}
		if !t.Ran || a.buckets.Stale() {
			rs.stale.retry(rd)
			continue
		}
		failed = failed || t.Panic != nil
		reply := rs.reply(a, t)
		reply.DependsOnCaller = t.Effects.DependsOnCaller || t.Panic != nil
		reply.DependsOnTime = t.Effects.DependsOnTime
		rs.stale.answer(rd, reply, run.index, run.fresh)
	}
	// The activation is unusable, or shows a state that a commit has replaced.
	if failed || a.buckets.Closed() {
		rs.drop(a)
		return
	}
	grown := run.CacheBytes - a.cacheBytes
	a.cacheBytes += grown
	a.weight += grown
	rs.bytes += grown
	rs.start(a)
	if a.running == nil {
		rs.pool.Idle(a, rs.env.Cfg.Steady())
	}
	if grown > 0 {
		rs.makeRoom()
	}
}

func (rs *staleReaders) end(a *staleReader) {
	rs.queued -= len(a.running.reads)
	a.running = nil
	rs.pool.End(a)
}

func (rs *staleReaders) reply(a *staleReader, t *turns.Turn) *messages.Reply {
	if t.Panic != nil {
		text := fmt.Sprint(t.Panic.Value)
		rs.env.Logger.Error("handler panicked in a query",
			"actor", a.ID.String(), "method", t.Name(), "panic", text, "stack", string(t.Panic.Stack))
		rs.env.Observe(shared.EventPanic, 0, a.ID.String(), text)
		return &messages.Reply{
			Code:    messages.Code_CODE_FAILED,
			Message: fmt.Sprintf("%s of %s %s: %s", t.Name(), a.ID, errtext.Panicked, actors.ErrorText(text, actors.ErrorTextBytesMax)),
		}
	}
	if refusal := t.Refusal(); refusal != nil {
		return refusal
	}
	if t.Err != nil {
		return actors.ToReply(t.Err)
	}
	reply := &messages.Reply{Code: messages.Code_CODE_OK, Payload: t.Effects.Reply, Version: a.version}
	if t.Effects.Rejection != nil {
		reply.Code, reply.Rejection = messages.Code_CODE_REJECTED, t.Effects.Rejection
	}
	return reply
}

// applied drops the readers whose actors were changed by newly applied entries.
func (rs *staleReaders) applied() {
	if rs.pool.Len() == 0 || rs.looked == rs.state.Applied {
		rs.looked = rs.state.Applied
		return
	}
	entries := rs.state.WaitingFrom(rs.looked + 1)
	for i := range slices.Backward(entries) {
		for _, t := range entries[i].Effects().GetTurns() {
			if a := rs.pool.Get(actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}); a != nil {
				rs.drop(a)
			}
		}
	}
	rs.looked = rs.state.Applied
}

// drop ends a reader. Its queued queries move to a new reader. Its running queries are answered from its old state.
func (rs *staleReaders) drop(a *staleReader) {
	rs.pool.Remove(a)
	rs.bytes -= a.weight
	a.weight = 0
	a.buckets.Close()
	queue := a.queue
	a.queue = nil
	rs.queued -= len(queue)
	for _, rd := range queue {
		rd.tries-- // it did not run
		rs.stale.retry(rd)
	}
	if a.running == nil {
		a.Stop()
	}
}

func (rs *staleReaders) dropAll() {
	for _, a := range rs.pool.Sorted() {
		rs.drop(a)
	}
	if rs.env.Stopped {
		for _, a := range slices.Clone(rs.pool.Running()) {
			for _, rd := range rs.abort(a) {
				rs.stale.notMaster(rd)
			}
		}
	}
}

// ticked ends slow batches after their current query, and aborts the queries that exceed the
// time limit.
func (rs *staleReaders) ticked() {
	limits := &rs.env.Cfg.Limits
	for _, a := range slices.Clone(rs.pool.Running()) {
		run := a.running
		limit := turns.LimitTicks(a.Behavior, limits.Tick, limits.TurnTicks)
		if run.Begun() {
			run.Yield()
		}
		if a.Ran(&run.Batch, rs.env.Tick) <= limit {
			continue
		}
		culprit := run.Current()
		name := run.Turns[culprit].Name()
		rs.env.Logger.Error("handler timed out in a query; query aborted", "actor", a.ID.String(), "method", name)
		rs.env.Observe(shared.EventOverstay, 0, a.ID.String(), "")
		rs.turns.CountTimeout(&run.Batch, time.Duration(limit)*limits.Tick)
		for i, rd := range rs.abort(a) {
			if i != culprit {
				rs.stale.retry(rd)
				continue
			}
			rs.stale.answer(rd, &messages.Reply{Code: messages.Code_CODE_FAILED, Message: fmt.Sprintf(
				"%s of %s timed out after %v", name, a.ID, time.Duration(limit)*limits.Tick)}, 0, 0)
		}
	}
}

// abort ends a reader without waiting for its batch, and returns the batch's requests.
func (rs *staleReaders) abort(a *staleReader) []*staleRead {
	reads := a.running.reads
	rs.end(a)
	rs.drop(a)
	return reads
}
