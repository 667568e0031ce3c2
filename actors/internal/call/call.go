// Package call defines the messages between the system actors of one node that serve requests.
// They never leave the node.
package call

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Request is a call on its way through a node. Actors pass it on, and the last actor calls Answer. A Request
// is never reused or copied.
type Request struct {
	Call *messages.Call
	// Partition is set before the request goes to a replica.
	Partition uint64
	// Deadline is when the caller stops waiting, by the time of the node's ticks. 0: the
	// coordinator sets it.
	Deadline int64
	// Done sends the final reply to the caller's connection. It is called once, on any
	// goroutine, and must not block.
	Done func(*messages.Reply)
	// Redirect, if set, gets the replies after which another attempt may help (see Rerouted),
	// instead of Done: the coordinator retries on another node. It must not block.
	Redirect func(*Request, *messages.Reply)
	// Trail is the coordinator's record of the request. Only the coordinator uses it.
	Trail Trail
	// Span is the step of a traced request at a replica of this node. Only that replica uses it.
	Span actors.TraceSpan
	// Evaluation marks the call with which a master runs a live query.
	Evaluation bool
	// AskBytes is the memory of the asks of its turn. Only the master uses it.
	AskBytes int
	// ResultBytes is the memory of its turn's result, likewise.
	ResultBytes int
	// InProgress is set while the master counts it toward its window.
	InProgress InProgress
	// Admitted is set once the master counts it as a recent call, and AdmittedAt is the tick from which it does.
	Admitted   bool
	AdmittedAt uint64

	answered atomic.Bool
}

// InProgress has the steady time from which a master works on a call, and how long that may take on a master that is not congested.
type InProgress struct {
	Since int64
	Quick time.Duration
}

// EarlierRuns is what the next run of a handler gets from the runs that have waited for answers.
type EarlierRuns struct {
	Answers protocol.Answers
	Seed    uint64
}

// Trail is a coordinator's record of a pending request.
type Trail struct {
	// Number identifies the request at its coordinator; 0: it was not accepted yet.
	Number uint64
	// Node is the node of the current attempt; empty while the request is queued.
	Node string
	// QueuedAt is when the request was first queued, by the node's clock, or 0.
	QueuedAt int64
	// ResendAt is when the current attempt at another node counts as lost, by the node's clock.
	ResendAt int64
	// Span is the current step of a traced request: queued or forwarded.
	Span actors.TraceSpan
	// Own: the coordinator numbered the request, in its session of that generation.
	Generation uint64
	Own        bool
	// Listed: the request is in the coordinator's list of local requests.
	Listed bool
	// Attempt counts the attempts so far, and Unanswered the attempts that timed out.
	Attempt    uint16
	Unanswered uint8
	// Unsure: the outcome of an earlier attempt is unknown.
	Unsure bool
	// Overdue has a bit for each such attempt, as long as their refusals can still show that none has run.
	Overdue uint16
	// ReplicasTried counts the replicas that were asked instead of the master. AtReplica is set
	// while the current attempt is at one of them.
	ReplicasTried uint8
	AtReplica     bool
}

// Rerouted reports whether a reply with this code goes to Redirect. Such a reply comes from one replica, and
// the coordinator may know a better replica. After CODE_NOT_MASTER, CODE_UNAVAILABLE and CODE_OVERLOADED, this
// attempt did not run and never will. After CODE_OUTCOME_UNKNOWN, it may have run or may still run: a master
// that steps down with a proposed call replies so. CODE_SESSION_EXPIRED may concern a number that the
// coordinator assigned.
func Rerouted(code messages.Code) bool {
	switch code {
	case messages.Code_CODE_NOT_MASTER, messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_OVERLOADED,
		messages.Code_CODE_OUTCOME_UNKNOWN, messages.Code_CODE_SESSION_EXPIRED:
		return true
	}
	return false
}

// Answer ends the request at this actor. The reply goes to Redirect if it is set and Rerouted
// reports true, else to Done. Only the first answer counts. Answer is safe for concurrent use.
func (r *Request) Answer(reply *messages.Reply) {
	if r.Redirect == nil || !Rerouted(reply.GetCode()) {
		r.Finish(reply)
		return
	}
	if !r.Answered() {
		reply.Id = r.Call.GetId()
		r.Redirect(r, reply)
	}
}

// Finish ends the request without another attempt. It reports whether this was the first
// answer; later ones are dropped.
func (r *Request) Finish(reply *messages.Reply) bool {
	if !r.answered.CompareAndSwap(false, true) {
		return false
	}
	reply.Id = r.Call.GetId()
	r.Done(reply)
	return true
}

// Answered reports whether the request was answered. Actors can drop such requests from their
// queues.
func (r *Request) Answered() bool { return r.answered.Load() }

// MasterChanged reports the presumed master of a partition.
type MasterChanged struct {
	Partition uint64
	// Others is how many of the following partitions share its log.
	Others int
	// Node is the master's node ID; empty while there is none.
	Node string
	Term uint64
}

// PeerChanged reports that a node became reachable or unreachable.
type PeerChanged struct {
	Node string
	Up   bool
}

// PeerEnds reports that a node is shutting down and accepts no masterships. It is valid until
// the link breaks.
type PeerEnds struct{ Node string }

// Tick is sent to every system actor of a node at each tick.
type Tick struct {
	// Now is a monotonic time in nanoseconds.
	Now int64
	// Number is the number of ticks since the node started.
	Number uint64
}

// TableChanged contains the newest table of the ring.
type TableChanged struct {
	Table *messages.Table
}

// ErrReplaceReplica is in the panic of a replica that no restart can help. The node reports the replica as failed at once.
var ErrReplaceReplica = errors.New("the cluster replaces this replica")

// ErrDiverged is the [ErrReplaceReplica] of a replica with entries of a history that its group has left.
var ErrDiverged = fmt.Errorf("disks went back to snapshots of different moments, or lost nodes returned during a recovery; %w",
	ErrReplaceReplica)
