package actors

import (
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Stored is for the engine: it is an actor as it is stored. The zero value is a new actor.
type Stored struct {
	// State is the state in protobuf's binary form.
	State []byte
	// Version is the version of the behavior that wrote the state.
	Version uint64
	// Timers are the active timers, by name.
	Timers []*messages.TimerChange
	// Withheld is set if the actor has a state that the behavior cannot read. It is for the engine,
	// which then only deletes or replaces the actor.
	Withheld bool
	// Unreadable is the error of an earlier activation from State, or nil. It withholds the state, and fails all handlers
	// except a supervisor's reset.
	Unreadable error
}

// Buckets is for the engine: it is the store from which an activation reads its actor's buckets. It includes the
// effects of all turns before the last call of [Activation.Taken].
type Buckets interface {
	// Get returns the value of a key. The caller may keep it.
	Get(bucket string, key []byte) (value []byte, found bool, err error)
	// Scan visits the entries with from <= key < to, in ascending order or, with reverse, in
	// descending order, until visit returns false. If to is empty, there is no upper limit. Key and
	// value are valid during visit only.
	Scan(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error
}

// Input is for the engine: it is one request to an activation.
type Input struct {
	// Method must belong to the activation's behavior.
	Method *Method
	// Payload is the request message in protobuf's binary form; it is not kept.
	Payload []byte
	// Now is the time that the handler sees.
	Now time.Time
	// Seed seeds the handler's random numbers.
	Seed uint64
	// From is the actor that sent the request; the zero ActorID if no actor did.
	From ActorID
	// CorrelationID is the ID of the sender's send; see [CorrelationID].
	CorrelationID string
	// Atomic is set if the request is an atomic send; see [Atomic].
	Atomic *messages.AtomicSend
	// Caller is the name of the client, and Claims the rest of its [Caller]. A name without claims
	// fails the handlers that ask for their caller.
	Caller string
	Claims *messages.CallerClaims
	// Fired names the timer that is due, if a timer caused the request.
	Fired *messages.Fired
	// Task is set if the request is a task's result, failure or report.
	Task *TaskInfo
	// Failure is what [Tx.Failure] returns.
	Failure *messages.Rejection
	// Answers has what earlier runs of the same turn have asked; see [Query.Ask].
	Answers protocol.Answers
	// Span is the span of the handler, or nil if the request is not traced.
	Span TraceSpan

	// levelMax is the cluster's feature level in the input of an [Execution], so that the turn has the same
	// effects when it runs again. Otherwise it is 0.
	levelMax uint32
}

// Effects is for the engine: it holds the results of one turn. The engine may keep its slices and messages, but not
// modify them.
type Effects struct {
	// Reply is the encoded reply message; nil for the empty message and with a rejection.
	Reply []byte
	// Rejection is set if the handler rejected the request. The state is unchanged, and of the
	// other effects only Timers can be present: a timer that fired is removed.
	Rejection *messages.Rejection
	// Changed is set if the turn changed the state. State is then its deterministic encoding.
	// Otherwise State is nil.
	Changed bool
	// Deleted is set if the turn deleted the actor, with its state, buckets and timers. The other
	// effects precede the deletion.
	Deleted bool
	// Erased is set, together with Deleted, if the turn erased the actor; see [Tx.Erase].
	Erased bool
	// Stale is set if nothing ran, because the timer or task in Input was canceled or replaced.
	Stale bool
	State []byte
	// Version is the behavior version that wrote State, if that version is older than the running one;
	// otherwise 0.
	Version uint64
	// Buckets are the entries written or removed, by bucket and key, each once.
	Buckets []*messages.BucketWrite
	// Sends are in the order in which they were made. The replica fills in partition, sequence
	// and sender.
	Sends []*messages.Send
	// Atomic are the sends that must take effect with this turn, with their senders: the turn's own, then the rest
	// of Input.Atomic. If there are any, the other effects depend on them. The activation already shows these
	// effects, so it must be discarded if the transaction does not commit.
	Atomic []*messages.Send
	// Timers are the changes of timers by name, each once.
	Timers []*messages.TimerChange
	// Events are in the order in which they were emitted.
	Events []*messages.Emitted
	// Broadcasts are in the order in which they were sent. The log does not have them.
	Broadcasts []*messages.Broadcast
	// Works are the started tasks, in order. The replica fills in their IDs.
	Works []*messages.Work
	// DependsOnCaller is set if the handler has read its caller, even if it then returned an error.
	DependsOnCaller bool
	// DependsOnTime is set if the handler of a query has read the time.
	DependsOnTime bool
	// Canceled identifies the tasks of earlier turns that end before Works start, each once. A listed
	// task need not exist. Every task in Works with a label is listed, because it replaces its
	// predecessor.
	Canceled []CanceledTask
	// Stopped identifies the tasks of earlier turns that a workflow stops, each once. A listed task need not
	// exist, and is not in Canceled. It is for the engine.
	Stopped []library.StoppedTask
	// Spans is nil except in turns of workflows that belong to a trace. It is for the engine.
	Spans *library.Spans
	// Sample is an encoded messages.TurnSample for the log; see [KeepInputs]. The engine sets it.
	Sample []byte
}

// CanceledTask is for the engine: it identifies a task within its actor; see [TaskInfo].
type CanceledTask struct{ Name, Label string }
