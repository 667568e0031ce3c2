package directory

import (
	"context"
	"errors"
	"math"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// backlog is a cluster whose partitions each have the same events.
type backlog struct {
	partitions, events, size uint32
	// sent counts the bytes of all answers.
	sent atomic.Int64
}

func (b *backlog) reader(budget int) *Reader {
	return &Reader{Ask: b.ask, Partitions: func() uint32 { return b.partitions }, Budget: sched.NewBudget(budget)}
}

func (b *backlog) ask(ctx context.Context, c *messages.Call) *messages.Reply {
	w := c.GetQuestion().GetWatch()
	list := &messages.EventList{Next: w.GetAfter()}
	if w.GetAfter().GetIndex() == uint64(b.events) && w.GetWaitMs() > 0 {
		<-ctx.Done()
	}
	for i := w.GetAfter().GetIndex() + 1; i <= uint64(b.events); i++ {
		if n := uint32(len(list.Events)); w.GetMaxBytes() > 0 && (n > 0 || w.GetStrict()) && (n+1)*b.size > w.GetMaxBytes() {
			list.NextBytes = b.size
			break
		}
		list.Next = &messages.EventPosition{Index: i}
		list.Events = append(list.Events, &messages.Event{Position: list.Next, Event: &messages.EventRow{Time: int64(i)}})
		b.sent.Add(int64(b.size))
	}
	payload, _ := proto.Marshal(list)
	return &messages.Reply{Code: actors.CodeOK, Payload: payload}
}

func TestSlowWatchesStayWithinBudget(t *testing.T) {
	const watches, budget = 8, 1 << 20
	for _, size := range []uint32{300, 4 << 10, 200 << 10, 1 << 20} {
		synctest.Test(t, func(t *testing.T) {
			b := &backlog{partitions: 64, events: 40, size: size}
			r := b.reader(budget)
			resume := make(chan struct{})
			var all sync.WaitGroup
			for range watches {
				all.Go(func() { b.readAll(t, r, resume) })
			}
			synctest.Wait()
			most := int64(budget + watches*max(2*sched.SmallReadBytes, size))
			if got := b.sent.Load(); got > most {
				t.Errorf("events of %d bytes: the watches hold %d bytes, want at most %d", size, got, most)
			}
			b.readAll(t, r, nil) // the stalled ones do not block it
			close(resume)
			all.Wait()
			if !r.Budget.Reserve(budget) || r.Budget.Reserve(1) {
				t.Errorf("the budget does not have exactly %d bytes at the end", budget)
			}
		})
	}
}

// readAll expects each event once and in order. Unless resume is nil, it waits for it at the
// first event.
func (b *backlog) readAll(t *testing.T, r *Reader, resume <-chan struct{}) {
	complete := errors.New("complete")
	newest, left := map[uint64]int64{}, b.partitions*b.events
	err := r.Watch(t.Context(), WatchRequest{Kind: "k", From: actors.FromStart}, func(i *WatchItem) error {
		if i.Event == nil {
			return nil
		}
		if resume != nil {
			<-resume
		}
		newest[i.Partition]++
		if newest[i.Partition] != i.Event.GetTime() {
			return errors.New("an event is out of order")
		}
		left--
		if left == 0 {
			return complete
		}
		return nil
	})
	if !errors.Is(err, complete) {
		t.Error(err)
	}
}

func TestWatchFromThePastAsksFewPartitionsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		asked := make(chan struct{}, 64)
		r := &Reader{Partitions: func() uint32 { return 64 }, Ask: func(ctx context.Context, _ *messages.Call) *messages.Reply {
			asked <- struct{}{}
			<-ctx.Done()
			return &messages.Reply{Code: actors.CodeUnavailable}
		}}
		go r.Watch(ctx, WatchRequest{Kind: "k", From: actors.FromStart}, func(*WatchItem) error { return nil })
		synctest.Wait()
		if len(asked) != probesMax {
			t.Errorf("%d partitions were asked at once, want %d", len(asked), probesMax)
		}
		for range 64 {
			<-asked // silent partitions do not block the others
		}
	})
}

// Partitions also stop reading after many events of other kinds. A poll would continue in all of
// them at once, past the node's gates.
func TestWatchPollsOnlyAtTheEndOfAPartition(t *testing.T) {
	const end = 5
	complete := &messages.Reply{Code: actors.CodeFailed, Message: "complete"}
	r := &Reader{Partitions: func() uint32 { return 1 }, Submit: func(_ context.Context, c *messages.Call, done func(*messages.Reply)) {
		w := c.GetQuestion().GetWatch()
		next := &messages.EventPosition{Index: w.GetAfter().GetIndex() + 1}
		if polls := w.GetWaitMs() > 0; polls != (next.GetIndex() > end) {
			t.Errorf("the watch sent %v, and the partition ends at %d", w, end)
		}
		if next.GetIndex() > end {
			done(complete)
			return
		}
		if next.GetIndex() == end {
			next.Number = math.MaxUint32
		}
		payload, _ := proto.Marshal(&messages.EventList{Next: next})
		done(&messages.Reply{Code: actors.CodeOK, Payload: payload})
	}}
	err := r.Watch(t.Context(), WatchRequest{Kind: "k", From: actors.FromStart}, func(*WatchItem) error { return nil })
	if actors.CodeOf(err) != actors.CodeFailed {
		t.Error(err)
	}
}
