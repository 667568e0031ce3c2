package directory

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// WatchRequest selects the events of a watch.
type WatchRequest struct {
	Kind string
	// Key is empty for all actors of the kind.
	Key  string
	From actors.Position
	// Wait limits one long poll of a partition. Default [WatchWait].
	Wait time.Duration
	// Beat is the interval of keepalive items while there are no events; 0: none.
	Beat time.Duration
	// Patient waits for partitions that are unreachable at the start, until the context
	// ends.
	Patient bool
}

// WatchItem is one step of a watch: an event, a gap, a note or a keepalive.
type WatchItem struct {
	// Event is nil for a gap, a note and a keepalive.
	Event *messages.EventRow
	// Gap reports that events before the following ones were deleted, or that the log went back.
	Gap bool
	// Note is a human-readable reason why a partition sends no events for now.
	Note string
	// Partition is where the event, gap or note comes from; 0 for a keepalive.
	Partition uint64
	// Position resumes the watch after this item.
	Position actors.Position
	// More reports that the next item follows immediately.
	More bool
}

const (
	// WatchWait is the default limit of a long poll, below the 20 s that partitions
	// allow.
	WatchWait = 15 * time.Second
	// pollGrace is how much longer than its wait a poll may take, a failover included.
	pollGrace = 5 * time.Second
	// pauseMin and pauseMax limit the pause after a partition refused a poll.
	pauseMin = 50 * time.Millisecond
	pauseMax = 2 * time.Second
)

// Watch merges the events of all its partitions; their order is kept within a partition
// only. Nodes keep no state of a watch, so it can resume on any of them.
//
// It calls emit for each item, from one goroutine, until the context ends, emit
// fails, or an error occurs that a retry cannot fix. An invalid position, and partitions
// that are unreachable at the start, are reported before the first item. The first item
// is a keepalive: the watch has begun.
func (r *Reader) Watch(ctx context.Context, w WatchRequest, emit func(*WatchItem) error) error {
	if w.Wait <= 0 {
		w.Wait = WatchWait
	}
	f, err := r.open(ctx, w)
	for retries := 0; w.Patient && err != nil && temporary(err); retries++ {
		if sched.Sleep(ctx, jitter(backoff.Delay(pauseMin, pauseMax, retries))) != nil {
			return ctx.Err()
		}
		f, err = r.open(ctx, w)
	}
	if err != nil {
		return err
	}
	if err := emit(&WatchItem{Position: f.position()}); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	x := f.fetch(ctx)
	defer x.close()
	defer cancel()
	return f.merge(ctx, x, emit)
}

// feed merges the events of some partitions.
type feed struct {
	reader  *Reader
	request WatchRequest
	// first is the partition of offsets[0].
	first   uint64
	offsets []offset
	// only is the partition for a watch of one actor, else 0.
	only uint64
}

// open finds the offsets that a watch begins at.
func (r *Reader) open(ctx context.Context, w WatchRequest) (*feed, error) {
	count := uint64(r.Partitions())
	if count == 0 {
		return nil, NoCluster()
	}
	f := &feed{reader: r, request: w, first: 1, offsets: make([]offset, count)}
	if w.Key != "" {
		partition, err := r.partitionOf(w.Kind, w.Key)
		if err != nil {
			return nil, err
		}
		f.first, f.only, f.offsets = partition, partition, f.offsets[:1]
	}
	switch w.From {
	case actors.FromStart:
		return f, nil
	case actors.FromNow, "":
		return f, f.seekNow(ctx)
	}
	partition, offsets, err := decodePosition(w.From)
	switch {
	case err != nil:
		err = fmt.Errorf("invalid position %.60q: %w; use start, now, or the position of an event", w.From, err)
	case partition != f.only || len(offsets) != len(f.offsets):
		err = fmt.Errorf("the position %.60q belongs to another watch: it is valid only for the actor or kind that it came from", w.From)
	default:
		f.offsets = offsets
		return f, nil
	}
	return nil, &actors.Error{Code: messages.Code_CODE_INVALID, Message: err.Error()}
}

// seekNow moves the feed to the newest events of its partitions.
func (f *feed) seekNow(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, pollGrace+time.Second)
	defer cancel()
	return eachPartition(uint64(len(f.offsets)), func(i uint64) error {
		list, err := f.ask(ctx, int(i), &messages.WatchEvents{FromNow: true}, pollGrace)
		if err == nil {
			f.offsets[i] = nextOffset(list)
		}
		return err
	}, cancel)
}

func (f *feed) ask(ctx context.Context, slot int, watch *messages.WatchEvents, timeout time.Duration) (*messages.EventList, error) {
	list := new(messages.EventList)
	return list, decode(f.reader.Ask(ctx, f.call(slot, watch, timeout)), f.partition(slot), list)
}

func (f *feed) call(slot int, watch *messages.WatchEvents, timeout time.Duration) *messages.Call {
	watch.Kind, watch.Key = f.request.Kind, f.request.Key
	return callOf(f.partition(slot), &messages.Question{Question: &messages.Question_Watch{Watch: watch}}, Freshness{}, timeout)
}

func (f *feed) partition(slot int) uint64 { return f.first + uint64(slot) }

func (f *feed) position() actors.Position { return encodePosition(f.only, f.offsets) }

// jitter returns about d.
func jitter(d time.Duration) time.Duration { return d/2 + rand.N(d) }

// temporary reports whether a retry may succeed.
func temporary(err error) bool {
	switch actors.CodeOf(err) {
	case messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_OVERLOADED, messages.Code_CODE_NOT_MASTER, messages.Code_CODE_OUTCOME_UNKNOWN:
		return true
	default:
		return false
	}
}

// merge emits the answers of all partitions as they arrive.
func (f *feed) merge(ctx context.Context, x *fetcher, emit func(*WatchItem) error) error {
	var beat <-chan time.Time
	if f.request.Beat > 0 {
		ticker := time.NewTicker(f.request.Beat)
		defer ticker.Stop()
		beat = ticker.C
	}
	for {
		var err error
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-beat:
			err = emit(&WatchItem{Position: f.position()})
		case a := <-x.answers:
			err = f.handle(ctx, x, a, emit)
		}
		if err != nil {
			return err
		}
	}
}

// handle plans the next request to a partition, and emits its answer meanwhile.
func (f *feed) handle(ctx context.Context, x *fetcher, a answer, emit func(*WatchItem) error) error {
	defer x.finish(ctx, a.step)
	partition := f.partition(a.slot)
	list := new(messages.EventList)
	err := decode(a.reply, partition, list)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil:
		x.advance(ctx, a.step, list)
		return f.emit(a.slot, list, emit)
	case !temporary(err):
		return err
	}
	x.retry(ctx, a.step)
	if a.failures > 0 {
		return nil // the first failure was reported
	}
	return emit(&WatchItem{
		Partition: partition, Note: fmt.Sprintf("no events from partition %d for now: %s", partition, err), Position: f.position(),
	})
}

func (f *feed) emit(slot int, list *messages.EventList, emit func(*WatchItem) error) error {
	partition := f.partition(slot)
	if list.GetGap() {
		// A gap keeps the position before it: a watch that resumes there reports it again.
		if err := emit(&WatchItem{Partition: partition, Gap: true, Position: f.position()}); err != nil {
			return err
		}
	}
	events := list.GetEvents()
	for i, e := range events {
		f.offsets[slot] = offsetOf(e.GetPosition(), e.GetLogTime())
		item := &WatchItem{Partition: partition, Event: e.GetEvent(), Position: f.position(), More: i < len(events)-1}
		if err := emit(item); err != nil {
			return err
		}
	}
	f.offsets[slot] = nextOffset(list)
	return nil
}
