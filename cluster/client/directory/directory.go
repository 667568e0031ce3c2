// Package directory is part of the engine: it queries partitions for the Go client and for a
// node's API. It reads single actors and request outcomes, lists the actors of a kind, and merges
// the events of all partitions into one stream.
package directory

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// Reader sends questions to partitions and combines their answers. Its methods are
// safe for concurrent use.
type Reader struct {
	// Ask sends one question and waits for its reply, which is never nil.
	Ask func(ctx context.Context, c *messages.Call) *messages.Reply
	// Submit is optional. It is like Ask, but returns immediately and calls done once, which does
	// not block. Without it, watches and lists need a goroutine for each question.
	Submit func(ctx context.Context, c *messages.Call, done func(*messages.Reply))
	// Partitions returns the number of partitions; 0 while it is unknown.
	Partitions func() uint32
	// Budget limits the memory of all watches together; nil: only each single watch is limited.
	Budget *sched.Budget

	groups groupEnds
}

// Freshness limits how old the state of an answer may be. With the zero value, the answer
// reflects every command acknowledged before.
type Freshness struct {
	MaxLagMillis uint32
	// MinIndex is a log entry that the state must include. It needs MaxLagMillis.
	MinIndex uint64
}

// NoCluster returns the error of a node that has not joined a cluster yet.
func NoCluster() *actors.Error {
	return &actors.Error{
		Code:       messages.Code_CODE_UNAVAILABLE,
		Message:    "this node belongs to no cluster yet; GET /readyz says what it waits for",
		RetryAfter: 250 * time.Millisecond,
	}
}

// Actor reads the committed state of one actor.
func (r *Reader) Actor(
	ctx context.Context, id actors.ActorID, fresh Freshness, timeout time.Duration,
) (*messages.ActorState, *messages.Reply, error) {
	partition, err := r.partitionOf(id.Kind, id.Key)
	if err != nil {
		return nil, nil, err
	}
	state := new(messages.ActorState)
	question := &messages.Question{Question: &messages.Question_Read{Read: &messages.ReadActor{Kind: id.Kind, Key: id.Key}}}
	reply, err := r.ask(ctx, partition, question, fresh, timeout, state)
	return state, reply, err
}

// Outcome resolves the outcome of a request to an actor. age is the time since the
// request was made.
func (r *Reader) Outcome(
	ctx context.Context, id actors.ActorID, request *messages.RequestID, age, timeout time.Duration,
) (*messages.OutcomeOf, *messages.Reply, error) {
	return r.Resolve(ctx, &actors.Request{
		Kind: id.Kind, Key: id.Key, Client: request.GetClient(), Sequence: request.GetSequence(), LowWater: request.GetLowWater(),
		Made: time.Now().Add(-age),
	}, timeout)
}

// Resolve is like Outcome, but also finds a request by the alias of its idempotency key. It
// ignores the request's method; see [CheckMethod].
func (r *Reader) Resolve(
	ctx context.Context, request *actors.Request, timeout time.Duration,
) (*messages.OutcomeOf, *messages.Reply, error) {
	partition, err := r.partitionOf(request.Kind, request.Key)
	if err != nil {
		return nil, nil, err
	}
	outcome := new(messages.OutcomeOf)
	ask := &messages.AskOutcome{Request: request.Number(), KeyAlias: request.KeyAlias}
	if !request.Made.IsZero() {
		ask.AgeMs = uint64(max(time.Since(request.Made).Milliseconds(), 0))
	}
	question := &messages.Question{Question: &messages.Question_Outcome{Outcome: ask}}
	reply, err := r.ask(ctx, partition, question, Freshness{}, timeout, outcome)
	return outcome, reply, err
}

// CheckMethod returns a conflict if an outcome belongs to another method than the given one.
// An empty method, on either side, matches all.
func CheckMethod(o *messages.OutcomeOf, method string) error {
	if method == "" || o.GetMethod() == "" || o.GetMethod() == method {
		return nil
	}
	return &actors.Error{
		Code:    messages.Code_CODE_CONFLICT,
		Message: fmt.Sprintf("%s did not run: another command used the idempotency key; retry with a new key", method),
	}
}

// partitionOf returns the partition of an actor.
func (r *Reader) partitionOf(kind, key string) (uint64, error) {
	count := r.Partitions()
	if count == 0 {
		return 0, NoCluster()
	}
	return ring.Partition(kind, key, count), nil
}

// ask sends a question to one partition and decodes the answer.
func (r *Reader) ask(
	ctx context.Context, partition uint64, question *messages.Question, fresh Freshness, timeout time.Duration, answer proto.Message,
) (*messages.Reply, error) {
	reply := r.Ask(ctx, callOf(partition, question, fresh, timeout))
	if err := decode(reply, partition, answer); err != nil {
		return nil, err
	}
	return reply, nil
}

// submit sends a question without waiting for its reply.
func (r *Reader) submit(ctx context.Context, c *messages.Call, done func(*messages.Reply)) {
	if r.Submit != nil {
		r.Submit(ctx, c, done)
		return
	}
	go func() { done(r.Ask(ctx, c)) }()
}

func callOf(partition uint64, question *messages.Question, fresh Freshness, timeout time.Duration) *messages.Call {
	return &messages.Call{
		Question: question, Partition: partition, Query: true, MaxLagMs: fresh.MaxLagMillis, MinIndex: fresh.MinIndex,
		TimeoutMs: uint32(max(timeout.Milliseconds(), 1)),
	}
}

// decode reads the answer of a partition from its reply, or returns the reply's error.
func decode(reply *messages.Reply, partition uint64, answer proto.Message) error {
	if err := actors.FromReply(reply); err != nil {
		return err
	}
	if err := proto.Unmarshal(reply.GetPayload(), answer); err != nil {
		return &actors.Error{
			Code: messages.Code_CODE_FAILED, Partition: partition, Err: err,
			Message: fmt.Sprintf("the answer of partition %d is not a valid %s; client and nodes may run different versions",
				partition, answer.ProtoReflect().Descriptor().Name()),
		}
	}
	return nil
}
