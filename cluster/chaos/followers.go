package chaos

import (
	"bytes"
	"context"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/explore"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// followers follow some of the generated queries as live queries. The record checks each update.
type followers struct {
	bench  *bench
	client actors.Client
	offers chan explore.Request
	stop   context.CancelFunc
	done   sync.WaitGroup
	// last is what each follower followed last.
	last [followerCount]*followed
}

const (
	followerCount = 8
	// followStep times its number is how long a follower stays with a query.
	followStep = 500 * time.Millisecond
)

// followed is a live query and its newest value.
type followed struct {
	explore.Request
	cursor actors.LiveCursor
	value  *consistency.Op
}

func startFollowers(b *bench, client actors.Client) *followers {
	ctx, cancel := context.WithCancel(context.Background())
	f := &followers{bench: b, client: client, offers: make(chan explore.Request), stop: cancel}
	b.cleanups = append([]func(){cancel, f.done.Wait}, b.cleanups...)
	for i := range f.last {
		f.done.Go(func() {
			for {
				select {
				case <-ctx.Done():
					return
				case r := <-f.offers:
					f.last[i] = &followed{Request: r}
					f.follow(ctx, f.last[i], time.Duration(i+1)*followStep)
				}
			}
		})
	}
	return f
}

// offer lets an idle follower follow a query.
func (f *followers) offer(r explore.Request) {
	select {
	case f.offers <- r:
	default:
	}
}

func (f *followers) follow(ctx context.Context, q *followed, d time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	for ctx.Err() == nil && f.update(ctx, q) {
		f.bench.pause(f.bench.cfg.Thinking)
	}
}

// update waits for the next value, and reports whether it came.
func (f *followers) update(ctx context.Context, q *followed) bool {
	op := f.ask(ctx, q, &q.cursor)
	if op != nil {
		q.value = op
	}
	return op != nil
}

// ask returns the answer to the query; nil if there is none. Without a cursor, it is a plain query.
func (f *followers) ask(ctx context.Context, q *followed, cursor *actors.LiveCursor) *consistency.Op {
	op := &consistency.Op{Actor: q.Actor, Method: q.Method, Payload: q.Payload}
	reply, err := f.client.Invoke(ctx, actors.Invocation{Actor: q.Actor, Method: q.Method.Name, Payload: q.Payload, Query: true, Live: cursor})
	if settle(op, reply, err); op.Outcome != consistency.Acked || op.Failed {
		return nil
	}
	return op
}

// finish checks that each follower reaches the final value of its query.
func (f *followers) finish() {
	f.stop()
	f.done.Wait()
	for _, q := range f.last {
		if q != nil && q.value != nil {
			f.done.Go(func() { f.catchUp(q) })
		}
	}
	f.done.Wait()
}

// catchUpRounds limits the updates of a query whose reply never stops changing.
const catchUpRounds = 3

func (f *followers) catchUp(q *followed) {
	same := func(a, b *consistency.Op) bool {
		return a != nil && b != nil && bytes.Equal(a.Reply, b.Reply) && a.Rejection.GetCode() == b.Rejection.GetCode()
	}
	ctx, cancel := context.WithTimeout(context.Background(), max(f.bench.cfg.Patience, 2*protocol.LiveWaitMax))
	defer cancel()
	for range catchUpRounds {
		final := f.ask(ctx, q, nil)
		if final == nil || same(final, q.value) || !same(final, f.ask(ctx, q, nil)) {
			return
		}
		if !f.update(ctx, q) {
			if same(final, f.ask(context.Background(), q, nil)) {
				f.bench.verifier.violate("a live query reaches the final state: %s of %s stays at %s, but the query answers %s",
					q.Method.Name, q.Actor, q.value.Answer(), final.Answer())
			}
			return
		}
	}
}
