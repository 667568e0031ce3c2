// Package library defines what package actors offers to Ringmaster's own libraries, such as
// workflows, but not to users.
package library

import (
	"log/slog"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Turn is a library's access to a turn in progress.
type Turn interface {
	Faults
	Effects
	Warnings
	Node
	// Try calls f. If f requests an impossible effect, Try returns that error, and the caller must
	// Revert. Failed reads and effects that the engine refuses for now still end the turn.
	Try(f func()) error
	// Failed reports whether a panic in progress is the engine's.
	Failed() bool
	// Revert discards the effects so far, and reads the state from before the turn into state.
	Revert(state proto.Message)
	// Cache is a value that lives as long as the activation. It is not reverted if a turn fails. It
	// counts toward the node's limit of memory if it is [Sized].
	Cache() *any
	// Yield ends a turn that has only prepared its cache so far, and makes the engine run the turn again.
	// Other actors run in between. Yield returns if the host has no other actors to care for.
	Yield()
	// Tracing gives access to the turn's trace.
	Tracing() Tracing
}

// Node is the part of a [Turn] that describes where it runs.
type Node interface {
	// Allows reports whether the cluster's feature level has a feature.
	Allows(feature.Feature) bool
	// ActivationBytes is the memory for all active actors of the node.
	ActivationBytes() int
}

// Effects is the part of a [Turn] that concerns its sends and tasks.
type Effects interface {
	// Send adds a send without checking its receiver or any limit.
	Send(*messages.Send)
	// SendNumber is the number, in its stream, of the send that the turn handles. It is 0 outside a node.
	SendNumber() uint64
	// RequireOwnCommand fails the turn unless its own behavior has this command.
	RequireOwnCommand(kind, name string)
	// CheckSend returns the error with which a send of this command would fail the turn, or nil.
	CheckSend(kind, key, name string) error
	// RequireTaskOptions refuses the turn unless the cluster's feature level allows labeled tasks.
	RequireTaskOptions()
	// SetTaskID sets the public ID of the task that the turn has just started.
	SetTaskID(id string)
	// AwaitReturn marks the task that the turn has just started. Its last failure, or its end after
	// StopTask, waits up to a minute for the functions of the task that still run on the node, such as an
	// attempt past its timeout. Retries don't wait. AwaitReturn refuses the turn without [feature.StoppedTasks].
	AwaitReturn()
	// StopTask stops the actor's task with this label, if there is one. After the commit, the context of its
	// attempt ends, and no attempt follows. The task ends through its commands once its function has returned or
	// its attempt is lost: with its result, its own failure, or the failure code "canceled". A cancellation
	// still ends the task at once. StopTask refuses the turn without [feature.StoppedTasks].
	StopTask(name, label string)
}

// Warnings is the part of a [Turn] that only reports problems.
type Warnings interface {
	// Warn logs through the turn's logger. A node waits for the turn's commit, and writes at most one line a second
	// for each kind and message, so the message must be a constant. The attribute "suppressed" counts the other lines.
	Warn(message string, args ...any)
	// CountAsFailed makes the node count the turn as failed, although it commits.
	CountAsFailed()
	// SenderHandlesRejection reports whether the turn handles a send with IfRejected. The result must affect only
	// logging: it is false when a check repeats the turn.
	SenderHandlesRejection() bool
}

// StoppedTask identifies a task within its actor; see [Effects.StopTask].
type StoppedTask struct{ Name, Label string }

// Host is what a node or a test offers to an activation and its libraries. Without a host, or with the zero
// value, all features are allowed, turns never yield, and their loggers are silent.
type Host struct {
	// Level returns the feature level that turns may use. Any goroutine may call it.
	Level func() uint32
	// ActivationBytes implements that method of [Node]; 0: there is no limit.
	ActivationBytes int
	// Yields is set if the host runs a turn again after protocol.ErrYielded.
	Yields bool
	// Repeats is set if the host only runs turns again, so that no topic needs room for their messages.
	Repeats bool
	// Reserves is set if the host takes asks that reserve a subscription's place in its topic.
	Reserves bool
	// Reserved, if set, replaces the answers to those asks. A sample lacks them.
	Reserved func(topic string) bool
	// KeepsRelations is set if a deletion ends no relations. The sample of a turn that kept its actor lacks them.
	KeepsRelations bool
	// IgnoresWatchers is set if a failing state causes no notice. The sample of a turn that sent none lacks the watchers.
	IgnoresWatchers bool
	// Logger receives what handlers log; nil: nothing is logged.
	Logger *slog.Logger
	// Warnings limits [Warnings.Warn]; nil: there is no limit.
	Warnings *WarningLimiter
	// CountIncident may be nil. Any goroutine may call it.
	CountIncident func(kind string, incident protocol.Incident)
	// DefersReports is set if the host runs Request.Reports. Otherwise a turn logs and counts at once.
	DefersReports bool
	// Request changes before each turn, so every activation has its own copy of the Host.
	Request Request
}

// Request is what a node knows about a request, and a check that repeats the turn does not.
type Request struct {
	// Trace is the trace that the request belongs to, recorded or not; nil: none.
	Trace *messages.TraceContext
	// SenderHandlesRejection implements [Warnings.SenderHandlesRejection].
	SenderHandlesRejection bool
	// SendNumber implements [Effects.SendNumber].
	SendNumber uint64
	// HasTasks is set for a watch of an actor that has open tasks, and may have no data.
	HasTasks bool
	// Overtakes is messages.Send.overtakes. The turn then ends with an error instead of a rejection.
	Overtakes bool
	// CountsAsFailed is set by [Warnings.CountAsFailed].
	CountsAsFailed bool
	// Reports log the turn's warnings and count its incidents. They are true only if the turn commits.
	Reports []func()
}

// Hints are promises about a library's behavior that save the engine work. The zero value promises nothing.
type Hints struct {
	// TimersNeedState reports whether the actor with this key has no timers unless it has a state.
	TimersNeedState func(key string) bool
	// EmptyUntilTimers names a query. Once its reply is empty, it stays empty until a turn changes
	// the actor's timers or deletes the actor.
	EmptyUntilTimers string
	// NoPut is why admins can't store the data of an actor without a handler; empty: they can.
	NoPut string
	// Removal returns the further effects of an actor's deletion or erasure without a handler, from feature level 4 on.
	// It must not change the state.
	Removal func(key string, state proto.Message, erase bool) Removal
	// Failure returns why an actor with this state is failing although its turns commit, or an empty string.
	Failure func(state proto.Message) string
	// CachedBuckets are the buckets whose entries a turn may take from [Turn.Cache] instead of reading them.
	CachedBuckets []string
	// KeepsInputs is set by the option of that name.
	KeepsInputs bool
	// Departure is the second command of the option Presence, if there is one.
	Departure string
	// Workflow is nil unless the behavior's actors are runs.
	Workflow *Workflow
	Declared Declared
}

// Declared has the declarations that only the description of a program reads.
type Declared struct {
	// Topics are the tokens that the process had when it defined the behavior. So they omit those that handlers create,
	// which a release that has not run yet would seem to lack.
	Topics []protocol.TopicToken
	// Grace is the period of the option Presence. The other fields are the options of their names.
	Grace                          time.Duration
	MaxReply, MaxValue, MaxEffects int
	Around                         bool
}

// Removal keeps other actors from waiting for an actor that is gone, or from keeping its data.
type Removal struct {
	Sends    []*messages.Send
	Canceled []StoppedTask
}

// Workflow describes the function of a workflow.
type Workflow struct {
	// Version is that of new runs. Versions are all that the program can replay, sorted.
	Version  uint32
	Versions []uint32
	// Result is the type of a run's result.
	Result protoreflect.MessageType
	// Deadline and Retention are the options of these names.
	Deadline, Retention time.Duration
	// Replayer is a rundebug.Replayer, whose package imports this one through package actors.
	Replayer any
}

// Sized is a value that estimates its memory.
type Sized interface{ MemoryBytes() int }

// Closer is a cache that holds more than memory. The deletion of its actor closes it.
type Closer interface{ Close() }

// Option marks an option that only a library's own Define takes.
type Option interface{ LibraryOption() }

// Faults is the part of fault.Points that libraries use. It has no effect outside simulations.
type Faults interface {
	// Reached records that a state was reached in which guarantees are most easily broken.
	Reached(state string)
	// Planted reports whether the named defect is turned on.
	Planted(defect string) bool
}

// Encoder returns the deterministic encoding of a state or another message, without checking its required fields.
// Previous is empty, or bytes that decode as the state's type. If the encoding equals previous, the
// result may be previous itself.
//
// The engine supplies its encoder, so that programs that only call actors don't link it.
type Encoder func(state proto.Message, previous []byte) ([]byte, error)
