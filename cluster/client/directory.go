package client

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// readyInterval is how often a client of a node in this process checks whether the node
// belongs to a cluster.
const readyInterval = 20 * time.Millisecond

// countTimeout limits a count whose context has no deadline. A count reads every match, so the client's timeout applies
// to each of its questions instead.
const countTimeout = time.Hour

// listsMax limits the lists and lookups in progress. Each has a question for every group, and
// the client's calls wait behind those on all links.
const listsMax = 128

// ListActors implements [actors.Directory].
func (c *Client) ListActors(ctx context.Context, q actors.ListQuery) (*actors.ListPage, error) {
	reader, left, err := c.reader(ctx)
	if err != nil {
		return nil, err
	}
	if _, limited := ctx.Deadline(); q.CountOnly && !limited {
		left = max(left, countTimeout)
	}
	// Counts would keep their places for long, and stale lists must not wait for lists that need a master.
	if !q.CountOnly && q.MaxLag <= 0 {
		left, err = c.enterList(ctx, left)
		if err != nil {
			return nil, err
		}
		defer func() { <-c.lists }()
	}
	list, err := reader.Page(ctx, q, directory.FreshnessOf(q), left)
	if err != nil {
		return nil, withCause(ctx, err)
	}
	return &list.ListPage, nil
}

// enterList takes a place in c.lists, and returns the rest of a timeout.
func (c *Client) enterList(ctx context.Context, timeout time.Duration) (left time.Duration, err error) {
	select {
	case c.lists <- struct{}{}:
		return timeout, nil
	default:
	}
	deadline := time.Now().Add(timeout)
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case c.lists <- struct{}{}:
		return time.Until(deadline), nil
	case <-ctx.Done():
	case <-timer.C:
	}
	return 0, withCause(ctx, &actors.Error{Code: actors.CodeUnavailable, Message: "the list ended behind other lists of this client"})
}

// Indexes returns the indexes of a kind, with the progress of their builds.
func (c *Client) Indexes(ctx context.Context, kind string) ([]directory.Index, error) {
	reader, left, err := c.reader(ctx)
	if err != nil {
		return nil, err
	}
	indexes, err := reader.Indexes(ctx, kind, left)
	return indexes, withCause(ctx, err)
}

// CountActors implements [actors.Directory].
func (c *Client) CountActors(ctx context.Context, kind, prefix string) (uint64, error) {
	page, err := c.ListActors(ctx, actors.ListQuery{Kind: kind, Prefix: prefix, CountOnly: true})
	if err != nil {
		return 0, err
	}
	return page.Total, nil
}

// ReadActor implements [actors.Directory].
func (c *Client) ReadActor(ctx context.Context, id actors.ActorID) (*messages.ActorState, error) {
	if err := actors.ValidateKey(id.Key); err != nil {
		return nil, err
	}
	reader, left, err := c.reader(ctx)
	if err != nil {
		return nil, err
	}
	state, _, err := reader.Actor(ctx, id, directory.Freshness{}, left)
	if err != nil {
		return nil, withCause(ctx, err)
	}
	return state, nil
}

// DeleteActor implements [actors.Directory]. It has a request ID, as commands do, and is
// retried as safely.
func (c *Client) DeleteActor(ctx context.Context, id actors.ActorID) error {
	if err := actors.ValidateKey(id.Key); err != nil {
		return err
	}
	_, err := c.run(ctx, &messages.Call{Kind: id.Kind, Key: id.Key, Delete: true})
	return err
}

// Outcome implements [actors.Directory]. The request may come from another client.
func (c *Client) Outcome(ctx context.Context, r actors.Request) (*messages.OutcomeOf, error) {
	if err := actors.ValidateKey(r.Key); err != nil {
		return nil, err
	}
	reader, left, err := c.reader(ctx)
	if err != nil {
		return nil, err
	}
	outcome, _, err := reader.Resolve(ctx, &r, left)
	if err == nil {
		err = directory.CheckMethod(outcome, r.Method)
	}
	if err != nil {
		return nil, withCause(ctx, err)
	}
	return outcome, nil
}

// errStopped ends a watch whose caller left the loop.
var errStopped = errors.New("the caller stopped")

// WatchEvents implements [actors.Directory]. It polls each partition on a goroutine,
// which ends with the sequence. The loop body runs on the caller's goroutine.
func (c *Client) WatchEvents(ctx context.Context, kind, key string, from actors.Position) iter.Seq2[actors.Event, error] {
	return func(yield func(actors.Event, error) bool) {
		err := c.awaitReady(ctx)
		if err == nil && key != "" {
			err = actors.ValidateKey(key)
		}
		if err == nil {
			request := directory.WatchRequest{Kind: kind, Key: key, From: from, Patient: true}
			reader := &directory.Reader{Ask: c.ask, Partitions: c.partitions.Load}
			err = reader.Watch(ctx, request, func(i *directory.WatchItem) error {
				if (i.Event != nil || i.Gap) && !yield(eventOf(i), nil) {
					return errStopped
				}
				return c.life.Err()
			})
		}
		if !errors.Is(err, errStopped) {
			yield(actors.Event{}, err)
		}
	}
}

func eventOf(i *directory.WatchItem) actors.Event {
	e := i.Event
	event := actors.Event{
		Actor: actors.ActorID{Kind: e.GetKind(), Key: e.GetKey()}, Type: e.GetType(), Payload: e.GetPayload(),
		Position: i.Position, Gap: i.Gap,
	}
	if e != nil {
		event.Time = time.Unix(0, e.GetTime()).UTC()
	}
	return event
}

// reader returns the reader, and the time left for one request, once the number of
// partitions is known.
func (c *Client) reader(ctx context.Context) (*directory.Reader, time.Duration, error) {
	left := c.opts.timeout
	if deadline, ok := ctx.Deadline(); ok {
		left = time.Until(deadline)
	}
	if c.partitions.Load() != 0 {
		return c.directory, left, nil
	}
	ctx, cancel := context.WithTimeout(ctx, left)
	defer cancel()
	return c.directory, left, c.awaitReady(ctx)
}

// ask sends a question to a partition, with retries.
func (c *Client) ask(ctx context.Context, call *messages.Call) *messages.Reply {
	reply, err := c.run(ctx, call)
	if err != nil {
		return actors.ToReply(err)
	}
	return reply
}

// awaitReady waits until the number of partitions is known.
func (c *Client) awaitReady(ctx context.Context) error {
	ticker := time.NewTicker(readyInterval)
	defer ticker.Stop()
	for {
		c.pollRoute()
		select {
		case <-c.ready:
			return nil
		default:
		}
		select {
		case <-c.ready:
		case <-ticker.C:
		case <-ctx.Done():
			return &actors.Error{
				Code: messages.Code_CODE_UNAVAILABLE, Message: "the request timed out; no node belongs to a cluster yet", Err: ctx.Err(),
			}
		case <-c.life.Done():
			return &actors.Error{Code: messages.Code_CODE_UNAVAILABLE, Message: reasonClosed}
		}
	}
}

// withCause adds to an error why the context ended, if it did.
func withCause(ctx context.Context, err error) error {
	e, ok := errors.AsType[*actors.Error](err)
	if ok && e.Err == nil && ctx.Err() != nil && e.Code == messages.Code_CODE_UNAVAILABLE {
		e.Err = ctx.Err()
	}
	return err
}
