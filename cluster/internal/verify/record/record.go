// Package record writes and reads the record of a chaos run: one file to which the nodes append what they execute
// and commit, and the clients their calls and answers. It also detects the mistakes of handlers that their effects
// do not show.
//
// Each process writes an event before it acts on it. So the order of the file agrees with the order of
// causes and effects, without any clock, and a killed process has recorded everything that others saw.
package record

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Event is one of the types of this package.
type Event interface {
	tag() byte
	// fields encodes or decodes the event.
	fields(c *codec)
}

const (
	tagEntry byte = iota + 1
	tagExecution
	tagAttempt
	tagCall
	tagAnswer
)

// newEvent returns an empty event; nil if the tag is unknown.
func newEvent(tag byte) Event {
	switch tag {
	case tagEntry:
		return &Entry{}
	case tagExecution:
		return &Execution{}
	case tagAttempt:
		return &Attempt{}
	case tagCall:
		return &Call{}
	case tagAnswer:
		return &Answer{}
	}
	return nil
}

// Entry is a committed entry that a replica applies.
type Entry struct {
	Node                   int
	Partition, Index, Term uint64
	Data                   []byte
}

func (*Entry) tag() byte { return tagEntry }

func (e *Entry) fields(c *codec) {
	numbers(c, &e.Node)
	numbers(c, &e.Partition, &e.Index, &e.Term)
	texts(c, &e.Data)
}

// Execution is one run of a handler.
type Execution struct {
	Actor  actors.ActorID
	Method string
	// Input has no Method and no Span.
	Input actors.Input
	// Before, After and Reply are empty for the query of a client.
	Before, After, Reply []byte
	Rejection            *messages.Rejection
	// Failure is set if the handler had no effects.
	Failure *Failure
	// Missing is set if it has ended without these answers.
	Missing []*protocol.Ask
}

func (*Execution) tag() byte { return tagExecution }

func (x *Execution) fields(c *codec) {
	in := &x.Input
	texts(c, &x.Actor.Kind, &x.Actor.Key, &x.Method, &in.From.Kind, &in.From.Key, &in.CorrelationID, &in.Caller)
	texts(c, &x.Before, &x.After, &x.Reply, &in.Payload)
	now := in.Now.UnixNano()
	numbers(c, &now)
	numbers(c, &in.Seed)
	if c.decoding {
		in.Now = time.Unix(0, now)
	}
	message(c, &x.Rejection)
	message(c, &in.Failure)
	message(c, &in.Claims)
	message(c, &in.Fired)
	message(c, &in.Atomic)
	numbers(c, &in.Answers.Waits)
	askFields(c, &in.Answers.Asks)
	askFields(c, &x.Missing)
	if optional(c, &x.Failure) {
		numbers(c, &x.Failure.Code)
		c.flag(&x.Failure.Panicked)
		texts(c, &x.Failure.Text, &x.Failure.Guarantee, &x.Failure.Mistake)
	}
	if optional(c, &in.Task) {
		taskFields(c, in.Task)
	}
}

func askFields(c *codec, asks *[]*protocol.Ask) {
	n := len(*asks)
	numbers(c, &n)
	for i := 0; i < n && c.err == nil; i++ {
		if c.decoding {
			*asks = append(*asks, &protocol.Ask{})
		}
		q := (*asks)[i]
		texts(c, &q.Kind, &q.Key, &q.Method)
		texts(c, &q.Payload)
		message(c, &q.Reply)
	}
}

func taskFields(c *codec, t *actors.TaskInfo) {
	texts(c, &t.ID, &t.Actor.Kind, &t.Actor.Key, &t.Name, &t.Label)
	numbers(c, &t.Attempt)
}

// Attempt is the start or the end of one run of a task's function.
type Attempt struct {
	Task  actors.TaskInfo
	Ended bool
	// Payload is the request at the start. At the end, it is the result, unless there is an Error.
	Payload []byte
	Error   string
}

func (*Attempt) tag() byte { return tagAttempt }

func (a *Attempt) fields(c *codec) {
	taskFields(c, &a.Task)
	c.flag(&a.Ended)
	texts(c, &a.Payload)
	texts(c, &a.Error)
}

// Call is the start of a client's call.
type Call struct {
	// ID is unique in the record.
	ID     uint64
	Client int
	Actor  actors.ActorID
	// Method is empty if the client reads the stored state.
	Method  string
	Payload []byte
	Caller  string
	Claims  *messages.CallerClaims
	// Live is set for a step of a live query. Index is then that of the client's cursor.
	Live  bool
	Index uint64
	// MaxLag is positive for a stale read.
	MaxLag time.Duration
	// Together replaces Actor, Method and Payload in a read of one moment. Its Answer.Reply is a messages.TogetherReplies.
	Together *messages.ReadTogether
}

func (*Call) tag() byte { return tagCall }

func (o *Call) fields(c *codec) {
	numbers(c, &o.ID, &o.Index)
	numbers(c, &o.Client)
	texts(c, &o.Actor.Kind, &o.Actor.Key, &o.Method, &o.Caller)
	message(c, &o.Claims)
	texts(c, &o.Payload)
	c.flag(&o.Live)
	numbers(c, &o.MaxLag)
	message(c, &o.Together)
}

// Answer is the end of a call.
type Answer struct {
	ID uint64
	// Acked is set if the call has a reply or a rejection, Refused if it did not run and never will.
	Acked, Refused bool
	Reply          []byte
	Rejection      *messages.Rejection
	// Code and Error are those of any other error.
	Code  actors.Code
	Error string
	// Index is the entry of a command's receipt, of a live query's cursor, or of a stale read's state.
	Index uint64
	// Lag is the maximum age of a stale read's state.
	Lag time.Duration
	// Session is the client ID in a command's receipt. It is empty if the command has an idempotency
	// key, in which case an earlier call may have caused its turn.
	Session []byte
}

func (*Answer) tag() byte { return tagAnswer }

func (a *Answer) fields(c *codec) {
	numbers(c, &a.ID, &a.Index)
	numbers(c, &a.Lag)
	c.flag(&a.Acked)
	c.flag(&a.Refused)
	texts(c, &a.Reply, &a.Session)
	numbers(c, &a.Code)
	texts(c, &a.Error)
	message(c, &a.Rejection)
}
