package actors

import (
	"context"
	"fmt"
	"iter"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Client sends calls to actors, on whichever node they are. Package cluster/client implements it; a
// Tx does not. Implementations are safe for concurrent use.
type Client interface {
	// Invoke calls one method and returns the reply message in protobuf's binary form. Its
	// errors are [*Error]s. It returns when the context ends.
	Invoke(ctx context.Context, inv Invocation) ([]byte, error)
}

// Invocation is one call, untyped.
//
// Programs use its fields. Its methods are for the engine.
type Invocation struct {
	Actor  ActorID
	Method string
	// Payload is the request message in protobuf's binary form.
	Payload []byte
	// Query is set if the method only reads, so that the call can be retried at any time.
	Query bool
	// MaxLag allows any replica whose state is at most this old to answer a query; see [MaxLag].
	// With 0, the reply reflects every command that was acknowledged before the call.
	MaxLag time.Duration
	// Info is filled in before Invoke returns without an error, unless it is nil; see
	// [WithReadInfo].
	Info *ReadInfo
	// IdempotencyKey identifies a command, in place of the client's own request ID; see
	// [Idempotent].
	IdempotencyKey string
	// Receipt is filled in before Invoke returns, unless it is nil; see [WithReceipt].
	Receipt *Receipt
	// Trace is the caller's span, or nil if the call is not traced.
	Trace *messages.TraceContext
	// Live is set for a step of [Query.Live]. Invoke then waits until the query's reply or rejection
	// differs from the cursor's, however long that takes, and then advances the cursor.
	Live *LiveCursor
	// Together is set for [ReadTogether], and has its queries. Actor is then zero, Method is [TogetherMethod], and
	// Invoke returns no payload. A wrapper that checks or changes actors must do so for each query.
	Together *Together
}

// ReadInfo describes the state from which a query was answered.
type ReadInfo struct {
	// Lag is the maximum age of the state when the query was answered, including the time that the
	// query waited at the replica. It is 0 without [MaxLag], or if a master answered.
	Lag time.Duration
	// Index is the newest log entry of the partition that the state includes.
	Partition, Index uint64
}

// QueryOption is an option of [Query.Call].
type QueryOption func(*Invocation)

// CommandOption is an option of [Command.Call].
type CommandOption func(*Invocation)

// MaxLag allows a stale read: any replica whose state is at most d old may answer, even while the
// master is unreachable. The minimum of d is one millisecond. If no replica is that fresh, the query
// waits until a replica is. The queries of one client never go back in time, whichever replicas answer
// them.
func MaxLag(d time.Duration) QueryOption {
	return func(inv *Invocation) { inv.MaxLag = max(d, time.Millisecond) }
}

// WithReadInfo stores the age of the state in info, once the query is answered.
func WithReadInfo(info *ReadInfo) QueryOption {
	return func(inv *Invocation) { inv.Info = info }
}

// Idempotent gives a command a key of at most 256 bytes. An actor runs a command once per key,
// however often the command arrives and from whichever program or protocol. Double quotes around the key are
// ignored. Without a key, the client numbers its commands, which makes only its own retries safe.
func Idempotent(key string) CommandOption {
	return func(inv *Invocation) { inv.IdempotencyKey = key }
}

// Receipt locates the effects of a command in its partition's log. 'ringmaster audit' reads
// receipts, each a line of JSON, and verifies from the disks alone that the effects are there
// exactly once.
type Receipt struct {
	Kind   string `json:"kind,omitempty"`
	Key    string `json:"key,omitempty"`
	Method string `json:"method,omitempty"`
	// Partition and Index identify the log entry. Term is the answering master's term, which equals the
	// entry's term unless the command was Replayed.
	Partition uint64 `json:"partition"`
	Term      uint64 `json:"term"`
	Index     uint64 `json:"index"`
	// Version is the actor's version after the command: the number of turns that changed it. It may be zero if Replayed is set.
	Version uint64 `json:"version,omitempty"`
	// Replayed is set if an earlier attempt caused the effects.
	Replayed bool `json:"replayed,omitempty"`
	// Client and Sequence are the request ID; see messages.RequestID.
	Client   []byte `json:"client,omitempty"`
	Sequence uint64 `json:"sequence,omitempty"`
}

// ReceiptOf is for the engine: it returns the receipt of a command that took effect or was rejected, from its reply.
func ReceiptOf(call *messages.Call, reply *messages.Reply) Receipt {
	r := Receipt{
		Kind: call.GetKind(), Key: call.GetKey(), Method: call.GetMethod(),
		Partition: reply.GetPartition(), Term: reply.GetTerm(), Index: reply.GetIndex(), Replayed: reply.GetReplayed(),
		Client: call.GetRequest().GetClient(), Sequence: call.GetRequest().GetSequence(),
	}
	if reply.GetByAlias() {
		r.Client = call.GetKeyAlias()
	}
	if reply.GetCode() == messages.Code_CODE_OK { // a rejected command changed nothing
		r.Version = reply.GetVersion()
	}
	return r
}

// WithReceipt stores the receipt of the command in r, if the command took effect or was rejected.
// Otherwise r.Index stays 0.
func WithReceipt(r *Receipt) CommandOption {
	return func(inv *Invocation) { inv.Receipt = r }
}

// Directory is a [Client] that can also list, inspect, delete and watch actors. It reads
// committed data and activates no actor. Errors are [*Error]s, and implementations are safe for
// concurrent use. The functions of this package are easier to use: [List], [Count], [Inspect],
// [Delete] and [Watch].
type Directory interface {
	Client
	// ListActors returns one page of the actors of a kind, in key order unless the query selects another order.
	ListActors(ctx context.Context, q ListQuery) (*ListPage, error)
	// CountActors counts the actors of a kind whose keys start with prefix.
	CountActors(ctx context.Context, kind, prefix string) (uint64, error)
	// ReadActor returns the committed state, or an error with [CodeNotFound].
	ReadActor(ctx context.Context, id ActorID) (*messages.ActorState, error)
	// DeleteActor deletes an actor with its state, buckets and timers.
	DeleteActor(ctx context.Context, id ActorID) error
	// Outcome returns the outcome of a request. A request that did not run is fenced, so that it never will.
	Outcome(ctx context.Context, r Request) (*messages.OutcomeOf, error)
	// WatchEvents returns events as they are committed; see [Watch].
	WatchEvents(ctx context.Context, kind, key string, from Position) iter.Seq2[Event, error]
}

// ListQuery selects one page of a list.
//
// Programs use its fields. Its methods are for the engine.
type ListQuery struct {
	Kind string
	// Prefix selects the keys that start with it. An empty prefix selects all.
	Prefix string
	// First and Last select the keys from First to Last, both included, also in descending order. An empty
	// key is no bound.
	First, Last string
	// After starts the page after this key. With Where or OrderBy, it is the Next of the previous page.
	After string
	// Offset skips this many actors, for numbered pages. It reads their keys or index entries, but not their
	// states. It cannot be combined with After, which costs nothing.
	Offset int
	// Limit is the maximum number of actors on the page; 0 means [ListLimitMax]. A higher or negative one is invalid.
	Limit int
	// Where selects actors by indexed fields, in the order of the index; see [Find] and [Where]. It
	// cannot be combined with Prefix, First or Last.
	Where string
	// OrderBy sorts by indexed fields, such as "placed" or "status,placed", and needs no filter. An index must
	// have these fields first, or after those that Where fixes with = or "in". Actors without a value
	// in the index's first field are left out. It cannot be combined with Prefix, First or Last.
	OrderBy string
	// MaxLag allows stale reads; see [MaxLag].
	MaxLag time.Duration
	// Descending reverses the order.
	Descending bool
	// States adds each actor's stored state to the page; [ListStates] decodes them.
	States bool
	// CountOnly asks for the number of actors, as Total, instead of a page. It cannot be combined
	// with States.
	CountOnly bool
	// WithTotal also asks for the number of actors on all pages, as Total.
	WithTotal bool
}

// ListPage is one page of a list.
type ListPage struct {
	Actors []*messages.ListedActor
	// Next is the After of the next page; empty on the last one.
	Next string
	// MaxAge bounds the age of the page, because partitions answer at different moments. The page
	// reflects every command that was acknowledged at least MaxAge before the page was returned.
	MaxAge time.Duration
	// Total answers a query with CountOnly or WithTotal.
	Total uint64
}

// List iterates over the actors of a kind whose keys start with prefix, in the order of their
// keys. An actor that is created or deleted at the same time may be missing or included. An
// error is the last element.
func List(ctx context.Context, d Directory, kind, prefix string) iter.Seq2[*messages.ListedActor, error] {
	return listPages(ctx, d, ListQuery{Kind: kind, Prefix: prefix})
}

func listPages(ctx context.Context, d Directory, first ListQuery) iter.Seq2[*messages.ListedActor, error] {
	return func(yield func(*messages.ListedActor, error) bool) {
		for q := first; ; {
			page, err := d.ListActors(ctx, q)
			if err != nil {
				yield(nil, err)
				return
			}
			for _, a := range page.Actors {
				if !yield(a, nil) {
					return
				}
			}
			q.After = page.Next
			if q.After == "" {
				return
			}
		}
	}
}

// Count counts the actors of a kind whose keys start with prefix.
func Count(ctx context.Context, d Directory, kind, prefix string) (uint64, error) {
	return d.CountActors(ctx, kind, prefix)
}

// Inspect reads an actor's committed state without activating the actor. S is the state message
// of its kind. If there is no such actor, the error has [CodeNotFound].
func Inspect[S proto.Message](ctx context.Context, d Directory, kind, key string) (S, *messages.ActorState, error) {
	var none S
	stored, err := d.ReadActor(ctx, ActorID{kind, key})
	if err != nil {
		return none, nil, err
	}
	state, err := decodeState[S](ActorID{kind, key}, stored.GetState())
	if err != nil {
		return none, nil, err
	}
	return state, stored, nil
}

// Delete deletes an actor with its state, buckets and timers, in a turn of its own. Declared schedules
// continue. The actor's next command finds an empty state. Deleting a missing actor succeeds.
func Delete(ctx context.Context, d Directory, kind, key string) error {
	return d.DeleteActor(ctx, ActorID{kind, key})
}

// Position is an opaque place in a stream of events, from which [Watch] can continue. A position is
// valid only for the stream that it came from.
type Position string

// Positions that do not come from an event.
const (
	// FromStart starts with the oldest event that is still kept.
	FromStart Position = "start"
	// FromNow starts with the first event after the call of Watch.
	FromNow Position = "now"
)

// Event is one event that an actor emitted, or a gap.
type Event struct {
	Actor ActorID
	// Type is the full name of the event's message; empty for a gap.
	Type    string
	Payload []byte
	// Time is when its turn was committed, by the master's clock.
	Time time.Time
	// Position is the place after this event, to continue from.
	Position Position
	// Gap is set if this is a notice instead of an event: events at this place in the stream were
	// deleted before they could be read.
	Gap bool
}

// Decode decodes the event into its message.
func (e *Event) Decode(into proto.Message) error {
	if name := into.ProtoReflect().Descriptor().FullName(); string(name) != e.Type {
		return fmt.Errorf("the event is a %s, not a %s", e.Type, name)
	}
	return protocol.DecodeStored(e.Payload, into)
}

// Message returns the event's message, for a type switch. Its type must be linked into the
// program.
func (e *Event) Message() (proto.Message, error) {
	t, err := protoregistry.GlobalTypes.FindMessageByURL(e.Type)
	if err != nil {
		return nil, fmt.Errorf("the event's type %s is not part of this program: %w", e.Type, err)
	}
	m := t.New().Interface()
	return m, protocol.DecodeStored(e.Payload, m)
}

// Watch iterates over the events of one actor or, with an empty key, of all actors of a kind.
// It continues through failovers and moves, until the context ends or a permanent error occurs;
// that error is the last element.
//
// The events of one actor arrive once each, in the order of its turns. There is no order
// between actors. A program that stores [Event.Position] together with its results and
// continues from there misses no event.
func Watch(ctx context.Context, d Directory, kind, key string, from Position) iter.Seq2[Event, error] {
	events := d.WatchEvents(ctx, kind, key, from)
	if attempt.From(ctx) == nil {
		return events
	}
	return func(yield func(Event, error) bool) {
		done := attempt.Await(ctx)
		defer func() { done() }()
		for e, err := range events {
			done()
			done = func() {}
			if !yield(e, err) {
				return
			}
			done = attempt.Await(ctx)
		}
	}
}

// Request identifies a request whose outcome is unknown; see [Error.Request]. It can be stored,
// and any client can ask for its outcome later; see [Command.Outcome].
//
// Programs use its fields. Its methods are for the engine.
type Request struct {
	Kind   string `json:"kind"`
	Key    string `json:"key"`
	Method string `json:"method"`
	// Client, Sequence and LowWater are the request ID; see messages.RequestID.
	Client   []byte `json:"client"`
	Sequence uint64 `json:"sequence"`
	LowWater uint64 `json:"low_water"`
	// KeyAlias is set for an idempotency key; see messages.Call.
	KeyAlias []byte `json:"key_alias,omitempty"`
	// Made is when the call was made, by its caller's clock.
	Made time.Time `json:"made"`
}

// Number is for the engine: it is the request ID, with which the request can be sent again.
func (r *Request) Number() *messages.RequestID {
	return &messages.RequestID{Client: r.Client, Sequence: r.Sequence, LowWater: r.LowWater}
}

// Outcome resolves a call that ended with [CodeOutcomeUnknown]; r is the error's Request. The
// answer is final.
//
//   - No error: the command took effect, and Outcome returns its reply.
//   - [CodeRejected]: the behavior rejected the command.
//   - [CodeFenced]: the command did not run and, from now on, never will.
//   - [CodeSessionExpired]: the call is too old; its outcome is no longer known.
//   - [CodeOutcomeUnknown], with Committed set: the command took effect, but its reply is missing.
//   - [CodeConflict]: the command did not run, because another command used its idempotency key.
//
// After any other error, the outcome is still unknown; ask again.
func (c Command[Req, Rep]) Outcome(ctx context.Context, d Directory, r *Request) (Rep, error) {
	var none Rep
	if r == nil || r.Kind != c.kind || r.Method != c.name {
		return none, invalidf("%s: the request is not one of this method", c)
	}
	o, err := d.Outcome(ctx, *r)
	if err != nil {
		return none, err
	}
	if err := OutcomeError(o); err != nil {
		return none, err
	}
	return decodeReply[Rep](o.GetReply(), c.kind, c.name, false)
}

// OutcomeError is for the engine: it returns an outcome as the [*Error] of the call, or nil if the command took effect
// and its reply was kept.
func OutcomeError(o *messages.OutcomeOf) error {
	switch o.GetState() {
	case messages.OutcomeState_OUTCOME_STATE_COMMITTED:
		if !o.GetReplyDropped() {
			return nil
		}
		return &Error{
			Code: messages.Code_CODE_OUTCOME_UNKNOWN, Committed: true,
			Message: "the command took effect; its reply was too large to be kept, or was erased: read the actor",
		}
	case messages.OutcomeState_OUTCOME_STATE_REJECTED:
		return &Error{Code: messages.Code_CODE_REJECTED, Rejection: o.GetRejection()}
	case messages.OutcomeState_OUTCOME_STATE_FENCED:
		return &Error{Code: messages.Code_CODE_FENCED, Message: "it did not run and never will; retry with a new number or key"}
	case messages.OutcomeState_OUTCOME_STATE_FORGOTTEN:
		return &Error{
			Code: messages.Code_CODE_SESSION_EXPIRED, Message: "the call is too old, and its outcome is no longer known: read the actor",
		}
	case messages.OutcomeState_OUTCOME_STATE_UNSPECIFIED:
	}
	return &Error{
		Code:    messages.Code_CODE_FAILED,
		Message: fmt.Sprintf("the outcome %v is not one that this version of ringmaster knows; upgrade the client", o.GetState()),
	}
}
