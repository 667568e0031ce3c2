package query

import (
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// Log is what a Reader needs from the replicated log.
type Log interface {
	// HasMaster reports whether a master is known. MasterNode is its node, or empty.
	HasMaster() bool
	MasterNode() string
	// ReadIndex asks what is committed. The answer goes to Reader.Confirmed, unless it is lost.
	ReadIndex(context []byte)
	// Advance carries out what the log has pending.
	Advance()
	// RowsLoaded reports whether the store has the rows of the newest snapshot.
	RowsLoaded() bool
}

// Master is what only the master knows.
type Master interface {
	// Now returns the time of the group's partitions; false while the master is loading.
	Now() (int64, bool)
	// PendingSends returns the undelivered sends of an actor.
	PendingSends(*apply.Partition, actors.ActorID) *messages.PendingSends
	// Locked describes the transaction that an actor waits for; nil if there is none.
	Locked(actors.ActorID) *messages.LockedActor
	// IndexCache returns the cache of an index that the master maintains, or nil.
	IndexCache(pt *apply.Partition, kind string, id uint64) *IndexCache
}

// Reader answers the questions and stale reads of one replica.
type Reader struct {
	env   *shared.Env
	state *apply.State
	log   Log
	// master is nil unless this replica is the master.
	master Master

	events  eventLog
	feeds   feedReads
	stale   staleReads
	readers staleReaders
	lists   listCache
}

// New returns the Reader of a replica. run configures the activations that run its queries.
func New(env *shared.Env, state *apply.State, log Log, run *turns.Config) *Reader {
	r := &Reader{env: env, state: state, log: log}
	r.events = eventLog{env: env, state: state, log: log}
	r.feeds = feedReads{env: env, state: state}
	r.stale = staleReads{env: env, log: log, age: stateAge{env: env, state: state, log: log}}
	r.readers = staleReaders{env: env, state: state, stale: &r.stale, turns: run, now: r.Now, results: run.Results.Open()}
	r.lists = listCache{env: env, state: state, log: log, status: r.declaredIndex}
	return r
}

// SetMaster is called when this replica becomes the master, and with nil when the mastership ends.
func (r *Reader) SetMaster(m Master) {
	r.master = m
	if m == nil {
		r.events.drop(false)
		r.feeds.drop()
		r.lists.dropAll()
	}
}

// Now returns the time of the group's partitions, as well as this replica knows it.
func (r *Reader) Now() int64 {
	if r.master != nil {
		if now, known := r.master.Now(); known {
			return now
		}
	}
	return r.state.Now()
}

// Reject answers a request that no replica of the group may serve, and reports whether it did.
func (r *Reader) Reject(req *call.Request) bool {
	if r.state.PartitionOf(req) == nil {
		r.env.Reached("a request arrived for a partition that was split off")
		req.Answer(&messages.Reply{Code: messages.Code_CODE_NOT_MASTER, Partition: req.Partition})
		return true
	}
	why := r.state.WaitsForRestore()
	if why != "" {
		req.Answer(&messages.Reply{
			Code: messages.Code_CODE_UNAVAILABLE, Message: why, RetryAfterMs: shared.SlowRetryMs,
			Partition: r.env.PartitionOf(req), Term: r.env.Term,
		})
	}
	return why != ""
}

// WithoutMaster handles a request while no master serves here. It takes a stale read, and
// redirects anything else to the likely master.
func (r *Reader) WithoutMaster(req *call.Request) {
	if r.takeStale(req) {
		return
	}
	reply := &messages.Reply{Code: messages.Code_CODE_NOT_MASTER, Partition: r.env.PartitionOf(req), Term: r.env.Term}
	if r.master == nil {
		reply.MasterNode = r.log.MasterNode()
	}
	req.Answer(reply)
}

// Answer answers a valid question on the master. It returns nil for a watch that waits for events, and for
// the read of a change feed; the Reader answers those itself.
func (r *Reader) Answer(req *call.Request) *messages.Reply {
	if req.Call.GetQuestion().GetChanges() != nil {
		r.feeds.add(req)
		return nil
	}
	return r.answer(req, false)
}

// answer answers from the applied state. anywhere is set if any replica may answer.
func (r *Reader) answer(req *call.Request, anywhere bool) *messages.Reply {
	q := req.Call.GetQuestion()
	pt := r.state.PartitionOf(req)
	if pt == nil {
		return &messages.Reply{Code: messages.Code_CODE_NOT_MASTER}
	}
	var answer proto.Message
	var err error
	switch {
	case IsScan(q):
		answer, err = r.scan(pt, q)
	case q.GetIndexes() != nil:
		answer, err = r.listIndexes(pt, q.GetIndexes().GetKind())
	case q.GetErasures() != nil:
		answer = r.state.Erasures(pt)
	case q.GetRead() != nil:
		answer, err = r.inspect(pt, q.GetRead(), anywhere)
	default:
		var list *messages.EventList
		list, err = r.events.read(pt, q.GetWatch(), r.master != nil)
		// An empty list before the end only means that the budget was spent. The caller must continue at once then, as after a gap.
		if err == nil && len(list.GetEvents()) == 0 && !list.GetGap() && r.events.atEnd(list.GetNext()) &&
			q.GetWatch().GetWaitMs() > 0 {
			return r.events.wait(req, anywhere, list.GetPassed())
		}
		answer = list
	}
	switch {
	case err != nil && anywhere:
		return actors.ToReply(rows.ReadError(err)) // another replica may have a good copy
	case err != nil:
		return r.env.ErrorReply(req.Call, rows.ReadError(err))
	}
	return Encode(answer, r.state.Applied)
}

// Applied is called after entries were applied.
func (r *Reader) Applied() {
	r.lists.catchUp()
	r.readers.applied()
	if len(r.stale.waiting) > 0 {
		r.env.Wake()
	}
	r.events.applied()
}

// RowsWritten is called on the master after a write of rows.
func (r *Reader) RowsWritten() { r.feeds.answerReady() }

// RowsReplaced is called after a snapshot has replaced all rows.
func (r *Reader) RowsReplaced() {
	r.lists.dropAll()
	r.readers.dropAll()
	r.events.applied()
}

// RowsRestored is called after a step of a restore, which changes actors without turns.
func (r *Reader) RowsRestored() {
	r.lists.dropAll()
	r.readers.dropAll()
}

// Shrunk is called after a split. All watches start again, in the group that has their partition now.
func (r *Reader) Shrunk() {
	r.lists.dropAll()
	r.events.drop(true)
	r.feeds.drop()
	r.readers.dropAll()
}

// Tick ends the stale reads, checks and watches that have timed out.
func (r *Reader) Tick() {
	r.readers.sweeper.Run(r.env, r.readers.ticked)
	r.stale.age.ticked()
	r.stale.ticked()
	r.events.ticked()
	r.feeds.ticked()
	r.lists.ticked()
}

// Watching reports whether a watch waits for events, or a feed for changes.
func (r *Reader) Watching() bool { return len(r.events.list)+len(r.feeds.waiting) > 0 }

// Reading reports whether a stale read or a check of the state's age is pending.
func (r *Reader) Reading() bool { return len(r.stale.waiting) > 0 || r.stale.age.asked != 0 }

// Stop redirects all waiting requests.
func (r *Reader) Stop() {
	r.lists.dropAll()
	r.readers.dropAll()
	r.readers.results.Close()
	for _, rd := range r.stale.waiting {
		r.stale.notMaster(rd)
	}
	r.stale.waiting = nil
	r.events.drop(true)
	r.feeds.drop()
}
