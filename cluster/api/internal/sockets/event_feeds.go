package sockets

import (
	"context"
	"slices"
	"sync"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// feedBytes is the memory of a feed: its goroutine, and what it reads ahead without the budget of watches.
const feedBytes = 48 << 10

// eventFeeds lets the streams that are at the same position in an actor's events share one watch. It is safe for concurrent use.
//
// A feed that reaches the position of another one hands over its streams. So a client that resumes, or that has fallen behind,
// has its own watch only until it has caught up, and no feed needs a buffer.
type eventFeeds struct {
	cfg  *Config
	life context.Context

	mu sync.Mutex
	// byPlace has each feed under its position. A feed that is known to have caught up is also under actors.FromNow.
	byPlace map[place]*eventFeed
}

type place struct {
	actor    actors.ActorID
	position actors.Position
}

func (p place) now() place { return place{p.actor, actors.FromNow} }

type eventFeed struct {
	place
	kind    *dispatch.Kind
	streams map[*eventStream]struct{}
	// begun is set once its watch has checked the position.
	begun  bool
	cancel context.CancelFunc
}

func newEventFeeds(life context.Context, cfg *Config) *eventFeeds {
	return &eventFeeds{cfg: cfg, life: life, byPlace: map[place]*eventFeed{}}
}

// add starts a stream after a position.
func (fs *eventFeeds) add(s *eventStream, from actors.Position) *httpio.Problem {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if s.stopped {
		return nil
	}
	at := place{s.actor, from}
	f := fs.byPlace[at]
	if f == nil {
		if err := fs.cfg.Hub.Reserve(feedBytes); err != nil {
			return httpio.ProblemOf(err, fs.cfg.Names)
		}
		ctx, cancel := context.WithCancel(fs.life)
		f = &eventFeed{place: at, kind: s.kind, streams: map[*eventStream]struct{}{}, cancel: cancel}
		fs.byPlace[at] = f
		go fs.run(ctx, f, at)
	}
	s.feed = f
	f.streams[s] = struct{}{}
	if f.begun && s.sent == "" {
		s.sent = f.position
		s.socket.out.send(s.id, &apitypes.SocketMessage{Type: apitypes.SocketPosition, Position: string(f.position)})
	}
	return nil
}

func (fs *eventFeeds) remove(s *eventStream) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	s.stopped = true
	if s.feed != nil {
		fs.detach(s)
	}
}

// detach takes a stream from its feed, which ends with its last stream.
func (fs *eventFeeds) detach(s *eventStream) {
	f := s.feed
	s.feed = nil
	delete(f.streams, s)
	if len(f.streams) == 0 {
		f.cancel()
		fs.vacate(f, f.place)
		fs.vacate(f, f.now())
	}
}

func (fs *eventFeeds) vacate(f *eventFeed, at place) {
	if fs.byPlace[at] == f {
		delete(fs.byPlace, at)
	}
}

func (fs *eventFeeds) run(ctx context.Context, f *eventFeed, from place) {
	defer fs.cfg.Hub.Release(feedBytes)
	watch := fs.cfg.Watches.Request(from.actor.Kind, from.actor.Key, from.position)
	err := fs.cfg.Reader.Watch(ctx, watch, func(item *directory.WatchItem) error {
		if item.Note != "" { // another node may reach the partition
			return &actors.Error{Code: actors.CodeUnavailable, Message: item.Note}
		}
		fs.emit(f, item, f.textOf(item))
		return ctx.Err()
	})
	fs.mu.Lock()
	defer fs.mu.Unlock()
	for s := range f.streams {
		fs.detach(s)
		s.fail(httpio.ProblemOf(err, fs.cfg.Names))
	}
}

// textOf returns the message of an item; nil for an event that is not public. An event that this program can't decode is a gap.
func (f *eventFeed) textOf(item *directory.WatchItem) []byte {
	message := &apitypes.SocketMessage{Type: apitypes.SocketPosition, Position: string(item.Position), Gap: item.Gap}
	if item.Event == nil {
		return encode(message)
	}
	if f.kind.Behavior.PublicEvents()[item.Event.GetType()] == nil {
		return nil
	}
	view := f.kind.EventView(item.Event)
	message.Gap = view.Event == nil
	if !message.Gap {
		message.Type = apitypes.SocketEvent
		message.Name = view.Type
		message.Time = view.Time
		message.Data = view.Event
	}
	return encode(message)
}

func (fs *eventFeeds) emit(f *eventFeed, item *directory.WatchItem, text []byte) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	for s := range f.streams {
		switch {
		case item.Event != nil && !slices.Contains(s.types, item.Event.GetType()):
		case item.Event == nil && !item.Gap && s.sent == item.Position:
		case s.socket.out.offer(outgoing{s.id, text}, backlogMax):
			s.sent = item.Position
		default:
			fs.detach(s)
			s.resume(f.position)
		}
	}
	switch {
	case len(f.streams) == 0:
	case item.Gap: // a stream that joined now would miss the gap
		fs.vacate(f, f.place)
	default:
		fs.move(f, item.Position)
	}
}

// move records a feed's new position, and merges it into the feed that is already there.
func (fs *eventFeeds) move(f *eventFeed, to actors.Position) {
	current := fs.byPlace[f.now()] == f
	fs.vacate(f, f.place)
	f.position, f.begun = to, true
	other := fs.byPlace[f.place]
	if other == nil {
		other = f
		fs.byPlace[f.place] = f
	} else {
		for s := range f.streams {
			fs.detach(s)
			s.feed = other
			other.streams[s] = struct{}{}
		}
	}
	if current {
		fs.byPlace[f.now()] = other
	}
}
