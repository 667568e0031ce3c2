package sim

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/messages"
)

// watchPause is the time between two polls of a watch that has caught up.
const watchPause = 100 * time.Millisecond

// WatchEvents iterates over the events of a kind or an actor; see [actors.Watch]. A client of
// [World.Go] waits for new events as long as it is [Client.Running]. In the body of a test and
// in checks, the iteration ends after the newest event.
func (c *Client) WatchEvents(ctx context.Context, kind, key string, from actors.Position) iter.Seq2[actors.Event, error] {
	return func(yield func(actors.Event, error) bool) {
		follows := !c.checks && c.p != c.env.director
		s, err := c.openStream(kind, key, from)
		for err == nil {
			var events []actors.Event
			var more bool
			events, more, err = s.poll(c)
			for _, e := range events {
				if !yield(e, nil) {
					return
				}
			}
			if follows && scenario.Transient(err) {
				err = nil
			}
			err = cmp.Or(err, ctx.Err())
			switch {
			case err != nil || more:
			case follows && c.Running():
				c.Sleep(watchPause)
			default:
				return
			}
		}
		yield(actors.Event{}, err)
	}
}

// eventStream has a Watcher for each partition of a watch.
type eventStream []*Watcher

func (c *Client) openStream(kind, key string, from actors.Position) (s eventStream, err error) {
	if err := c.env.cfg.validActor(actors.ActorID{Kind: kind, Key: cmp.Or(key, "any")}); err != nil {
		return nil, err
	}
	for p := uint64(1); p <= uint64(c.env.cfg.Partitions); p++ {
		if key == "" || p == c.env.cfg.partitionOf(actors.ActorID{Kind: kind, Key: key}) {
			s = append(s, &Watcher{env: c.env, partition: p, kind: kind, key: key, after: &messages.EventPosition{}})
		}
	}
	invalid := &actors.Error{Code: actors.CodeInvalid, Message: fmt.Sprintf("%q is not a position of this stream", from)}
	parts := strings.Split(string(from), ",")
	for i, wa := range s {
		switch {
		case from == actors.FromStart || from == "":
		case from == actors.FromNow:
			if events := c.env.committed.Events(wa.partition); len(events) > 0 {
				wa.after = events[len(events)-1].Position
			}
		case len(parts) != len(s):
			return nil, invalid
		default:
			if _, err := fmt.Sscanf(parts[i], "%d.%d", &wa.after.Index, &wa.after.Number); err != nil {
				return nil, invalid
			}
		}
	}
	return s, nil
}

// poll asks each partition once, and checks the answers. It reports whether there may be more.
func (s eventStream) poll(c *Client) (events []actors.Event, more bool, err error) {
	for _, wa := range s {
		list, before := &messages.EventList{}, wa.after
		q := &messages.WatchEvents{Kind: wa.kind, Key: wa.key, After: before}
		known := c.env.committed.Events(wa.partition)
		if err := c.Ask(wa.partition, &messages.Question{Question: &messages.Question_Watch{Watch: q}}, list); err != nil {
			return events, false, err
		}
		if list.GetGap() {
			events = append(events, actors.Event{Gap: true, Position: s.position()})
		}
		for _, e := range list.GetEvents() {
			row := e.GetEvent()
			id := actors.ActorID{Kind: row.GetKind(), Key: row.GetKey()}
			wa.after = e.GetPosition()
			c.uses(id)
			events = append(events, actors.Event{
				Actor: id, Type: row.GetType(), Payload: row.GetPayload(), Time: time.Unix(0, row.GetTime()).UTC(), Position: s.position(),
			})
		}
		wa.after = before
		wa.check(list)
		more = more || (len(known) > 0 && committed.ComparePositions(wa.after, known[len(known)-1].Position) < 0)
	}
	return events, more, nil
}

func (s eventStream) position() actors.Position {
	parts := make([]string, len(s))
	for i, wa := range s {
		parts[i] = fmt.Sprintf("%d.%d", wa.after.GetIndex(), wa.after.GetNumber())
	}
	return actors.Position(strings.Join(parts, ","))
}
