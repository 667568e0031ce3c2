package directory

import (
	"context"
	"math"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// A watch has at most one request in flight for each partition, of one of three types:
//
//   - A poll waits for new events. All partitions may answer at once, so each gets only a small
//     share of pollBytes.
//   - A read fetches events that are known to exist. It counts towards readAhead and the budget
//     until they are emitted, so the watch reads no faster than its client.
//   - A probe asks whether a watch that starts in the past has events to read. Unlike a read, it
//     reserves nothing, so an unavailable partition does not block the others.
const (
	// pollBytes limits the answers to all polls of a watch together.
	pollBytes = 256 << 10
	// A read gets largeRead bytes if a smaller one was not enough, and at least one event.
	largeRead = 256 << 10
	// readAhead and readsMax limit the reads of a watch. Without budget, it has two small ones.
	readAhead = 2 * largeRead
	readsMax  = 4
	probesMax = 4
)

// step is a request to one partition.
type step struct {
	slot int
	from offset
	// size is the limit of a read; 0 for a poll or a probe.
	size int
	// next is the size of the first event, if it is known.
	next int
	// reserved is the part of the budget that a read has.
	reserved int
	// failures counts the failed requests in a row before this one.
	failures int
}

// answer is the reply to a step.
type answer struct {
	step
	reply *messages.Reply
}

// fetcher decides which requests a watch sends. It belongs to the goroutine of the watch.
type fetcher struct {
	*feed
	// answers has room for an answer of each partition.
	answers chan answer
	// waiting are the reads that wait for room, oldest first.
	waiting []step
	// reads, held and reserved count the reads that were sent but are not emitted, their sizes,
	// and their part of the budget.
	reads, held, reserved int
}

// fetch sends the first request to each partition. The caller ends the context, then calls close.
func (f *feed) fetch(ctx context.Context) *fetcher {
	x := &fetcher{feed: f, answers: make(chan answer, len(f.offsets))}
	probes := sched.NewGate(probesMax)
	for slot, from := range f.offsets {
		s := step{slot: slot, from: from}
		if f.request.From == actors.FromNow || f.request.From == "" {
			x.poll(ctx, s)
			continue
		}
		probes.Enter(func(done func()) {
			x.send(ctx, s, &messages.WatchEvents{MaxBytes: 1, Strict: true}, done)
		})
	}
	return x
}

// close returns the budget, and drops the answers: polls in flight still refer to their channel.
func (f *fetcher) close() {
	f.reader.Budget.Release(f.reserved)
	for len(f.answers) > 0 {
		<-f.answers
	}
}

// send starts a request, and calls done at its end. Any goroutine may call it.
func (f *fetcher) send(ctx context.Context, s step, watch *messages.WatchEvents, done func()) {
	if ctx.Err() != nil {
		done()
		return
	}
	watch.After = s.from.message()
	watch.LogTime = s.from.logTime()
	timeout := pollGrace
	if s.size == 0 {
		timeout += f.request.Wait
	}
	f.reader.submit(ctx, f.call(s.slot, watch, timeout), func(r *messages.Reply) {
		if ctx.Err() == nil {
			f.answers <- answer{s, r}
		}
		done()
	})
}

func (f *fetcher) poll(ctx context.Context, s step) {
	share := min(pollBytes/len(f.offsets), sched.SmallReadBytes)
	f.send(ctx, s, &messages.WatchEvents{MaxBytes: uint32(share), Strict: true, WaitMs: uint32(f.request.Wait.Milliseconds())}, func() {})
}

// advance plans the request that follows a successful one.
func (f *fetcher) advance(ctx context.Context, last step, list *messages.EventList) {
	s := step{slot: last.slot, from: nextOffset(list), next: int(list.GetNextBytes())}
	// An answer that ends within an entry was cut short, perhaps among events of other actors.
	moved := s.from.index != last.from.index || s.from.number != last.from.number
	if s.next == 0 && (!moved || s.from.number == math.MaxUint32) {
		f.poll(ctx, s)
		return
	}
	s.size = sched.SmallReadBytes
	if last.size > 0 {
		s.size = largeRead
	}
	f.waiting = append(f.waiting, s)
	f.startReads(ctx)
}

// retry polls a partition after a request has failed.
func (f *fetcher) retry(ctx context.Context, last step) {
	s := step{slot: last.slot, from: last.from, failures: last.failures + 1}
	time.AfterFunc(jitter(backoff.Delay(pauseMin, pauseMax, last.failures)), func() { f.poll(ctx, s) })
}

// startReads sends the reads that there is room for. There is always room for one.
func (f *fetcher) startReads(ctx context.Context) {
	for len(f.waiting) > 0 && f.reads < readsMax {
		s := f.waiting[0]
		s.size = max(s.size, s.next)
		if f.reads > 0 && f.held+s.size > readAhead {
			return
		}
		if f.reader.Budget.Reserve(s.size) {
			s.reserved = s.size
		} else {
			s.size = max(sched.SmallReadBytes, s.next)
			if f.reads > 0 && f.held+s.size > 2*sched.SmallReadBytes {
				return
			}
		}
		f.waiting = f.waiting[1:]
		f.reads, f.held, f.reserved = f.reads+1, f.held+s.size, f.reserved+s.reserved
		f.send(ctx, s, &messages.WatchEvents{MaxBytes: uint32(s.size)}, func() {})
	}
}

// finish frees the room of a step whose answer was emitted.
func (f *fetcher) finish(ctx context.Context, s step) {
	if s.size == 0 {
		return
	}
	f.reader.Budget.Release(s.reserved)
	f.reads, f.held, f.reserved = f.reads-1, f.held-s.size, f.reserved-s.reserved
	f.startReads(ctx)
}
