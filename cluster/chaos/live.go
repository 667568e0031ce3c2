package chaos

import (
	"context"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/explore"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// liveClients repeat some of the generated queries as live queries. The record checks each update.
type liveClients struct {
	bench  *bench
	client actors.Client
	offers chan explore.Request
	stop   context.CancelFunc
	done   sync.WaitGroup
	// last is the newest query of each client.
	last [liveClientCount]*liveQuery
}

const (
	liveClientCount = 8
	// liveStep times its number is how long a client stays with a query.
	liveStep = 500 * time.Millisecond
)

// liveQuery is a live query and its newest value.
type liveQuery struct {
	explore.Request
	cursor actors.LiveCursor
	value  *consistency.Op
}

func startLiveClients(b *bench, client actors.Client) *liveClients {
	ctx, cancel := context.WithCancel(context.Background())
	l := &liveClients{bench: b, client: client, offers: make(chan explore.Request), stop: cancel}
	b.cleanups = append([]func(){cancel, l.done.Wait}, b.cleanups...)
	for i := range l.last {
		l.done.Go(func() {
			for {
				select {
				case <-ctx.Done():
					return
				case r := <-l.offers:
					l.last[i] = &liveQuery{Request: r}
					l.receive(ctx, l.last[i], time.Duration(i+1)*liveStep)
				}
			}
		})
	}
	return l
}

// offer passes a query to an idle client, if there is one.
func (l *liveClients) offer(r explore.Request) {
	select {
	case l.offers <- r:
	default:
	}
}

func (l *liveClients) receive(ctx context.Context, q *liveQuery, d time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	for ctx.Err() == nil && l.update(ctx, q) {
		l.bench.pause(l.bench.cfg.Thinking)
	}
}

// update waits for the next value, and reports whether it came.
func (l *liveClients) update(ctx context.Context, q *liveQuery) bool {
	op := l.ask(ctx, q, &q.cursor)
	if op != nil {
		q.value = op
	}
	return op != nil
}

// ask returns the answer to the query; nil if there is none. Without a cursor, it is a plain query.
func (l *liveClients) ask(ctx context.Context, q *liveQuery, cursor *actors.LiveCursor) *consistency.Op {
	op := &consistency.Op{Actor: q.Actor, Method: q.Method, Payload: q.Payload}
	inv := actors.Invocation{Actor: q.Actor, Method: q.Method.Name, Payload: q.Payload, Query: true, Live: cursor}
	reply, err := l.client.Invoke(ctx, inv)
	settle(op, reply, err)
	if op.Outcome != consistency.Acked || op.Failed {
		return nil
	}
	return op
}

// finish checks that each client reaches the final value of its query.
func (l *liveClients) finish() {
	l.stop()
	l.done.Wait()
	for _, q := range l.last {
		if q != nil && q.value != nil {
			l.done.Go(func() { l.catchUp(q) })
		}
	}
	l.done.Wait()
}

// catchUpRounds limits the updates of a query whose reply never stops changing.
const catchUpRounds = 3

func (l *liveClients) catchUp(q *liveQuery) {
	same := func(a, b *consistency.Op) bool {
		return a != nil && b != nil && protocol.SameUntyped(a.Reply, b.Reply) && a.Rejection.GetCode() == b.Rejection.GetCode()
	}
	ctx, cancel := context.WithTimeout(context.Background(), max(l.bench.cfg.Patience, 2*protocol.LiveWaitMax))
	defer cancel()
	for range catchUpRounds {
		final := l.ask(ctx, q, nil)
		if final == nil || same(final, q.value) || !same(final, l.ask(ctx, q, nil)) {
			return
		}
		if !l.update(ctx, q) {
			if same(final, l.ask(context.Background(), q, nil)) {
				l.bench.verifier.violate("a live query reaches the final state: %s of %s stays at %s, but the query answers %s",
					q.Method.Name, q.Actor, q.value.Answer(), final.Answer())
			}
			return
		}
	}
}
