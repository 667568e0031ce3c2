package driver

import (
	"context"
	"crypto/sha256"
	"fmt"
	"iter"
	"math/rand/v2"
	"runtime"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// turn is the lock that lets one function of a scenario run at a time. Unlike a mutex, it does not end the process if code that
// starts goroutines releases it twice; such code blocks, and the run reports that.
type turn chan struct{}

func (t turn) take() { t <- struct{}{} }

func (t turn) release() {
	select {
	case <-t:
	default:
	}
}

// calledMax is how many of the actors that a client called last are kept for reports.
const calledMax = 4096

// client implements scenario.Client, and the client of a fake. Its methods need the turn.
type client struct {
	d         *Driver
	directory actors.Directory
	index     int
	rand      *rand.Rand
	// crew is nil for the client of a fake.
	crew *Crew
	// called are the actors of the current step or check.
	called []actors.ActorID
}

// Context implements scenario.Client.
func (c *client) Context() context.Context { return c.crew.ctx }

// Index implements scenario.Client.
func (c *client) Index() int { return c.index }

// Rand implements scenario.Client.
func (c *client) Rand() *rand.Rand { return c.rand }

// Running implements scenario.Client.
func (c *client) Running() bool { return !c.d.stopped.Load() }

// Sleep implements scenario.Client.
func (c *client) Sleep(d time.Duration) {
	c.wait(d > shortSleep, func() { _ = c.d.cfg.Clock.Sleep(c.crew.ctx, d) }) // wait handles the end of the context
}

// wait lets other code of the scenario run during f. An idle client waits for something that the
// cluster does later, if ever. A client whose crew was dismissed does not return.
func (c *client) wait(idle bool, f func()) {
	c.withoutTurn(idle, f)
	if c.crew != nil && c.crew.ctx.Err() != nil {
		runtime.Goexit()
	}
}

func (c *client) withoutTurn(idle bool, f func()) {
	if idle && c.crew != nil {
		c.crew.change(0, 1)
		defer c.crew.change(0, -1)
	}
	c.d.turn.release()
	defer c.d.turn.take()
	f()
}

// untilDismissed limits a wait without a timeout, whichever context the scenario has given it.
func (c *client) untilDismissed(ctx context.Context) (_ context.Context, release func()) {
	if c.crew == nil {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(c.crew.ctx, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}

func (c *client) calls(id actors.ActorID) {
	if len(c.called) == 2*calledMax {
		c.called = slices.Delete(c.called, 0, calledMax)
	}
	c.called = append(c.called, id)
}

// Invoke implements actors.Client.
func (c *client) Invoke(ctx context.Context, inv actors.Invocation) (reply []byte, err error) {
	if inv.Together == nil {
		c.calls(inv.Actor)
	} else {
		for _, q := range inv.Together.Queries {
			c.calls(actors.ActorID{Kind: q.GetKind(), Key: q.GetKey()})
		}
	}
	if inv.Live != nil {
		var release func()
		ctx, release = c.untilDismissed(ctx)
		defer release()
	}
	c.wait(inv.Live != nil && len(inv.Live.Digest) > 0, func() { reply, err = c.directory.Invoke(ctx, inv) })
	return reply, err
}

// ListActors implements actors.Directory.
func (c *client) ListActors(ctx context.Context, q actors.ListQuery) (page *actors.ListPage, err error) {
	c.wait(false, func() { page, err = c.directory.ListActors(ctx, q) })
	return page, err
}

// CountActors implements actors.Directory.
func (c *client) CountActors(ctx context.Context, kind, prefix string) (n uint64, err error) {
	c.wait(false, func() { n, err = c.directory.CountActors(ctx, kind, prefix) })
	return n, err
}

// ReadActor implements actors.Directory.
func (c *client) ReadActor(ctx context.Context, id actors.ActorID) (state *messages.ActorState, err error) {
	c.calls(id)
	c.wait(false, func() { state, err = c.directory.ReadActor(ctx, id) })
	return state, err
}

// DeleteActor implements actors.Directory.
func (c *client) DeleteActor(ctx context.Context, id actors.ActorID) (err error) {
	c.calls(id)
	c.wait(false, func() { err = c.directory.DeleteActor(ctx, id) })
	return err
}

// Outcome implements actors.Directory.
func (c *client) Outcome(ctx context.Context, r actors.Request) (outcome *messages.OutcomeOf, err error) {
	c.wait(false, func() { outcome, err = c.directory.Outcome(ctx, r) })
	return outcome, err
}

// WatchEvents implements actors.Directory. The body of the loop has the turn.
func (c *client) WatchEvents(ctx context.Context, kind, key string, from actors.Position) iter.Seq2[actors.Event, error] {
	return func(yield func(actors.Event, error) bool) {
		ctx, release := c.untilDismissed(ctx)
		defer release()
		next, stop := iter.Pull2(c.directory.WatchEvents(ctx, kind, key, from))
		defer c.withoutTurn(false, stop)
		for {
			var e actors.Event
			var err error
			more := false
			c.wait(true, func() { e, err, more = next() })
			if !more || !yield(e, err) {
				return
			}
		}
	}
}

// As implements scenario.Client.
func (c *client) As(caller actors.Caller) actors.Client {
	return callerClient{c, &messages.Call{Caller: caller.Name, Claims: protocol.EncodeClaims(caller.EndUser, caller.Claims)}}
}

// callerClient makes calls with the Caller and Claims of as.
type callerClient struct {
	client *client
	as     *messages.Call
}

// Invoke implements actors.Client.
func (c callerClient) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	if !c.client.d.cfg.Callers {
		c.client.d.giveUp("Client.As needs nodes that the run has started: other nodes decide themselves who the caller is")
		return nil, &actors.Error{Code: actors.CodeForbidden, Message: "these nodes do not accept Client.As"}
	}
	if inv.IdempotencyKey != "" && c.as.GetClaims().GetEndUser() { // each end user has their own keys
		inv.IdempotencyKey = fmt.Sprintf("%x", sha256.Sum256([]byte(c.as.GetCaller()+"\x00"+wire.BareKey(inv.IdempotencyKey))))
	}
	return c.client.Invoke(context.WithValue(ctx, (*messages.CallerClaims)(nil), c.as), inv) // see client.Client.Invoke
}
