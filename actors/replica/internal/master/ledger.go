package master

import (
	"math"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// ledger counts the requests that a master has taken, and answers them. Each call of started is
// followed by one of finished or answer; transfers and splits wait until the count is zero.
type ledger struct {
	env  *shared.Env
	log  Log
	term uint64
	// pending counts the unanswered requests, and large is their part of shared.Totals.LargeRequests. ended is set
	// once the term has ended, and that part is returned.
	pending, large int
	ended          bool
	// askBytes is their part of shared.Totals.Asks.
	askBytes int
	// results counts their large results.
	results    *turns.ResultAccount
	congestion congestion
	// parts is indexed by offset. It includes partitions that were split off in this term.
	parts []part
}

// part counts the requests of one partition.
type part struct {
	*apply.Partition
	// called counts the unanswered requests of clients. caused counts the unanswered sends, timers and task steps.
	called, caused int
	// turns and queries are counted since the mastership began.
	turns, queries uint64
}

// turn is a request to an actor, with what the master needs to answer it.
type turn struct {
	turns.Request
	req     *call.Request
	pt      *apply.Partition
	digest  uint64
	session *session
	again   []*call.Request // the same request, repeated while it runs
	read    *read           // for queries
	took    time.Duration
	slow    bool // it ran on a worker
	// recalled is set once req only stands in for a topic's send that has ended; see recalls.go.
	recalled bool
	// cancelsTasks is set once a run of the turn was discarded, because it may cancel a task that is not loaded.
	cancelsTasks bool
	// untracedTimers keeps the turn's timers out of its trace.
	untracedTimers bool
	// withinAny is the argument of canonicalPayload for the content that the turn stores.
	withinAny bool
	// canonical caches the result of content.
	canonical uint64
	// waitsSince is the steady time at which the turn began to wait for a lock, or 0.
	waitsSince int64
	// deadline is the result of shared.Env.DeadlineOf.
	deadline int64
	// arrived is the partition's time at which the turn reached an actor that can expire; 0 unless it postpones the expiry.
	arrived  int64
	askUsage askUsage
	// reports are the warnings of its handler's last run.
	reports []func()
	// size is set once the handler has returned.
	size turnSize
	transactionPart
}

func newLedger(env *shared.Env, log Log, partitions []*apply.Partition) ledger {
	l := ledger{env: env, log: log, term: env.Term, congestion: congestion{env: env, window: windowStart}}
	for _, pt := range partitions {
		l.parts = append(l.parts, part{Partition: pt})
	}
	return l
}

func (l *ledger) partOf(req *call.Request) *part {
	return &l.parts[l.env.Group.Offset(l.env.PartitionOf(req))]
}

// started counts a request as pending.
func (l *ledger) started(req *call.Request) {
	l.pending++
	l.addLarge(largeBytes(req))
	*l.counterOf(req)++
	l.env.Trace(req)
}

// finished stops counting a request, without answering it.
func (l *ledger) finished(req *call.Request) {
	l.pending--
	l.congestion.end(req)
	l.addLarge(-largeBytes(req))
	if req.AskBytes > 0 {
		l.setAskBytes(req, 0)
	}
	l.returnResult(req)
	*l.counterOf(req)--
}

// setAskBytes changes the memory that a pending request has reserved for its asks.
func (l *ledger) setAskBytes(req *call.Request, bytes int) {
	change := bytes - req.AskBytes
	req.AskBytes = bytes
	if l.ended {
		return
	}
	l.addLarge(change)
	l.askBytes += change
	l.env.Asks.Add(change)
	if change <= -smallAsks {
		l.env.Wake() // turns may wait for it
	}
}

// addLarge changes the size of the large pending requests.
func (l *ledger) addLarge(bytes int) {
	if !l.ended {
		l.large += bytes
		l.env.LargeRequests.Add(bytes)
	}
}

// end returns the ledger's part of the node's total. After a panic, some requests are never finished.
func (l *ledger) end() {
	l.addLarge(-l.large)
	l.env.Asks.Add(-l.askBytes)
	l.askBytes = 0
	l.results.Close()
	l.ended = true
}

// counterOf returns the counter of a request. Each partition counts the requests of clients apart from sends,
// timers and tasks, so that neither class can block the other.
func (l *ledger) counterOf(req *call.Request) *int {
	part := l.partOf(req)
	// A read lock travels as a cause, but a client has asked for it.
	if cause := req.Call.GetCause(); cause != nil && cause.GetLock() == nil {
		return &part.caused
	}
	return &part.called
}

func (l *ledger) newTurn(req *call.Request) *turn {
	atomic := req.Call.GetCause().GetAtomic()
	return &turn{
		req: req, pt: l.partOf(req).Partition, deadline: l.env.DeadlineOf(req),
		transactionPart: transactionPart{patient: atomic.GetPatient(), inOrder: atomic.GetInOrder()},
		Request: turns.Request{
			Payload: req.Call.GetPayload(), Delivery: req.Call.GetCause().GetDelivery(), Atomic: atomic,
			Caller: req.Call.GetCaller(), Claims: req.Call.GetClaims(), Asker: askerOf(req.Call),
			Erase: req.Call.GetDelete() && req.Call.GetMethod() == protocol.EraseMethod,
		},
	}
}

func (t *turn) actor() actors.ActorID {
	return actors.ActorID{Kind: t.req.Call.GetKind(), Key: t.req.Call.GetKey()}
}

func (t *turn) tookMicroseconds() uint32 { return uint32(min(t.took.Microseconds(), math.MaxUint32)) }

// startFiring returns the turn of a timer, and counts it as pending.
func (l *ledger) startFiring(partition uint64, id actors.ActorID, fired *messages.Fired, done func(*messages.Reply)) *turn {
	req := &call.Request{
		Partition: partition, Done: done,
		Call: &messages.Call{Kind: id.Kind, Key: id.Key, Cause: &messages.Cause{Cause: &messages.Cause_Fired{Fired: fired}}},
	}
	l.started(req)
	t := l.newTurn(req)
	t.Fired = fired
	return t
}

// answer ends a request.
func (l *ledger) answer(req *call.Request, reply *messages.Reply) {
	if code := reply.GetCode(); code == messages.Code_CODE_OK || code == messages.Code_CODE_REJECTED {
		l.congestion.measure(req)
	}
	l.finished(req)
	reply.Partition = l.env.PartitionOf(req)
	reply.Term = l.term
	// These two codes send the caller to another master, so they must not name this node.
	if reply.GetMasterNode() == "" && reply.GetCode() != messages.Code_CODE_NOT_MASTER &&
		reply.GetCode() != messages.Code_CODE_OUTCOME_UNKNOWN {
		reply.MasterNode = l.env.Cfg.NodeID
	}
	if l.env.Observed() {
		l.env.ObserveRequest(req, shared.Event{
			Name: shared.EventReply, Partition: reply.GetPartition(), Index: reply.GetIndex(), Detail: reply.GetCode().String(),
		})
	}
	shared.EndTrace(req, reply)
	req.Answer(reply)
}

// abandon answers a turn whose effects are dropped.
func (l *ledger) abandon(t *turn, reply *messages.Reply) {
	// NOT_MASTER promises that the request did not run, but the next master may finish a prepared turn that is in the log.
	if t.logged && reply.GetCode() == messages.Code_CODE_NOT_MASTER && !plantedPreparedRefused(l.env) {
		reply.Code = messages.Code_CODE_OUTCOME_UNKNOWN
	}
	t.drop(reply)
	if t.read != nil {
		t.read.answered = true
	}
	// The oldest attempt goes first, because a coordinator believes the refusal of a repetition only after that of the original.
	again, repeated := t.again, reply
	if len(again) > 0 {
		t.again = nil
		repeated = cloneReply(reply) // the receiver of an answer owns it
	}
	l.answer(t.req, reply)
	for _, req := range again {
		l.answer(req, cloneReply(repeated))
	}
}

func cloneReply(r *messages.Reply) *messages.Reply {
	return &messages.Reply{
		Code: r.GetCode(), Payload: r.GetPayload(), Rejection: r.GetRejection(), Message: r.GetMessage(),
		MasterNode: r.GetMasterNode(), RetryAfterMs: r.GetRetryAfterMs(), NeedsProgram: r.GetNeedsProgram(), Replayed: true,
		Hold: r.GetHold(), Origin: r.GetOrigin(), ReplyDropped: r.GetReplyDropped(),
	}
}

// drop releases the session and the gate of a turn that ends without effects.
func (t *turn) drop(reply *messages.Reply) {
	t.leaveSession()
	t.visit.leave()
	t.traceAbort(reply)
}

// leaveSession records that a turn no longer runs in its session.
func (t *turn) leaveSession() {
	if t.session != nil {
		t.session.running.Remove(t.req.Call.GetRequest().GetSequence())
		t.session = nil
	}
}

// masterElsewhere is the node of a newer master; empty if none is known.
func (l *ledger) masterElsewhere() string {
	if node := l.log.MasterNode(); node != l.env.Cfg.NodeID {
		return node
	}
	return ""
}

// notMaster is the reply to a request that did not run, and should go to the next master.
func (l *ledger) notMaster() *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_NOT_MASTER, MasterNode: l.masterElsewhere()}
}

// redirect answers a request with notMaster.
func (l *ledger) redirect(req *call.Request) { l.answer(req, l.notMaster()) }

// redirectUncounted is redirect for a request that is not pending yet.
func (l *ledger) redirectUncounted(req *call.Request) {
	reply := l.notMaster()
	reply.Partition = l.env.PartitionOf(req)
	reply.Term = l.term
	req.Answer(reply)
}
