package delivery

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// callTimeout limits each call that a route makes.
const callTimeout = 5 * time.Second

// caller calls the catalog and the cursors, which clients cannot reach.
type caller struct{ Engine }

// Invoke implements actors.Client.
func (c caller) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	return c.call(ctx, &messages.Call{Kind: inv.Actor.Kind, Key: inv.Actor.Key, Method: inv.Method, Payload: inv.Payload, Query: inv.Query})
}

func (c caller) call(ctx context.Context, call *messages.Call) ([]byte, error) {
	replies := make(chan *messages.Reply, 1)
	call.TimeoutMs = uint32(callTimeout.Milliseconds())
	c.Submit(call, func(r *messages.Reply) { replies <- r })
	select {
	case r := <-replies:
		return r.GetPayload(), actors.FromReply(r)
	case <-ctx.Done():
		return nil, &actors.Error{Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: "the request was canceled", Err: ctx.Err()}
	}
}

func (c caller) events(ctx context.Context, partition uint64, watch *messages.WatchEvents) (*messages.EventList, error) {
	list := &messages.EventList{}
	return list, c.ask(ctx, partition, &messages.Question{Question: &messages.Question_Watch{Watch: watch}}, list)
}

// peekChanges describes the undelivered changes of a feed's cursor.
func (c caller) peekChanges(ctx context.Context, key string, at *messages.FeedProgress) (*messages.ChangeBatch, error) {
	batch, peek := &messages.ChangeBatch{}, &messages.ReadChanges{Cursor: key, Progress: at, Peek: true}
	return batch, c.ask(ctx, ring.CursorPartition(key), &messages.Question{Question: &messages.Question_Changes{Changes: peek}}, batch)
}

func (c caller) ask(ctx context.Context, partition uint64, q *messages.Question, answer proto.Message) error {
	payload, err := c.call(ctx, &messages.Call{Partition: partition, Question: q})
	if err != nil {
		return err
	}
	return proto.Unmarshal(payload, answer)
}

// poll reports whether done returned true within callTimeout.
func poll(ctx context.Context, done func(context.Context) bool) bool {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for !done(ctx) {
		select {
		case <-ctx.Done():
			return false
		case <-tick.C:
		}
	}
	return true
}

// gather calls f for 0 to n-1 concurrently.
func gather[T any](n int, f func(i int) (T, error)) ([]T, []error) {
	results := make([]T, n)
	errs := make([]error, n)
	sched.Limited(n, n, func(i int) { results[i], errs[i] = f(i) })
	return results, errs
}

// eachPartition calls f for all partitions, from 1 on.
func eachPartition[T any](e Engine, f func(partition uint64) (T, error)) ([]T, []error) {
	return gather(int(e.Route().GetPartitionCount()), func(i int) (T, error) { return f(uint64(i + 1)) })
}
