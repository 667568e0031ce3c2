package subscription

import (
	"errors"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A change feed posts the changes of a partition in one sequence of batches, whose versions grow. An endpoint
// therefore needs only the newest version of each partition to ignore repeats, and no record of deleted keys.
//
// The sequence starts with a copy of the existing rows, between two markers and mixed with the changes that happen
// meanwhile. Whenever changes are missing, the cursor starts a new epoch with a new copy: if the backlog has
// overflowed, after a restore or a recovery, and if the endpoint or an operator asks for it.
//
// Changes are the same whichever master reads them, but copied rows are not. An endpoint ignores a former master's
// rows if it has newer changes from the successor, and yet responds with success. That round must not count. So
// during a copy, a master commits an empty round before its first post, which makes all earlier rounds stale.

const (
	// A batch gets its partition's share of readBytes. So that a few busy partitions can catch up, a node also
	// reads up to largeBatchesMax batches of the full size at a time.
	batchBytesMax   = 256 << 10
	largeBatchesMax = readBytes / batchBytesMax
	// A batch costs as much as dozens of changes. So a cursor that is up to date pauses between two batches, for
	// batchPause times the number of partitions, and at most for batchPauseMax.
	batchPause    = 4 * time.Millisecond
	batchPauseMax = time.Second
	// batchType stands for the type of a failing batch.
	batchType = "(batch)"
)

// feedWorker is what a worker needs for a change feed.
type feedWorker struct {
	// busy is set from a post until the commit of its result, and large in a round with a batch of the full size.
	busy, large bool
	// claimed is the term in which the newest committed round was read.
	claimed uint64
	// behind is set if the newest batch was full. Otherwise, the next one is read at readAt.
	behind bool
	readAt time.Duration
}

// readChanges starts a round, unless a failed batch or the pause after a batch makes it wait.
func (w *worker) readChanges(retryIn time.Duration) {
	if retryIn > 0 {
		w.after(min(retryIn, idleWait)+time.Millisecond, w.load)
		return
	}
	ask := &messages.ReadChanges{
		Cursor: w.key, Progress: w.cursor.GetFeed(), MaxBytes: min(readBytes/max(w.env.Route().GetPartitionCount(), 1), batchBytesMax),
	}
	if !w.feed.behind {
		ask.WaitMs = uint32(idleWait.Milliseconds())
	} else if w.largeBatches() < largeBatchesMax {
		ask.MaxBytes, w.feed.large = batchBytesMax, true
	}
	batch := &messages.ChangeBatch{}
	c := &messages.Call{Partition: w.partition, Question: &messages.Question{Question: &messages.Question_Changes{Changes: ask}}}
	w.after(max(w.feed.readAt-w.env.Steady(), 0), func() { w.call(c, batch, func() { w.startBatch(batch) }) })
}

func (d *Deliverer) largeBatches() (n int) {
	for _, w := range d.workers {
		if w.feed.large {
			n++
		}
	}
	return n
}

func (w *worker) startBatch(batch *messages.ChangeBatch) {
	w.feed.behind = batch.GetMore()
	switch {
	case batch.GetGap():
		if w.cursor.GetFeed() != nil {
			w.logger.Warn("a change feed has lost its backlog; starting a new copy",
				"subscription", w.cursor.GetSubscription().GetName(), "partition", w.partition)
		}
		w.commitFeed(&messages.DeliveryRound{Gap: true})
	case len(batch.GetChanges()) == 0:
		w.load()
	case w.cursor.GetFeed().GetCopy() != nil && w.feed.claimed != w.term:
		w.commitFeed(&messages.DeliveryRound{})
	default:
		loads, t := w.loads, w.throttleOf(w.cursor.GetSubscription())
		t.enqueue(func() {
			switch {
			case w.loads != loads:
			case w.allPaused():
				w.after(0, w.load)
			default:
				w.postBatch(t, batch)
			}
		}, false)
		t.dispatch()
	}
}

func (w *worker) postBatch(t *throttle, batch *messages.ChangeBatch) {
	w.feed.busy = true
	if !batch.GetMore() {
		w.feed.readAt = w.env.Steady() + min(batchPause*time.Duration(batch.GetPartitions()), batchPauseMax)
	}
	to, e := w.cursor.GetSubscription(), w.batchEvent(batch)
	e.Batch = batch
	t.post(to, e, func() {}, func(err error) {
		if endpointError(err).Gone {
			w.pauseGone(to)
		}
		if err != nil {
			w.failBatch(batch, err)
			return
		}
		w.commitFeed(&messages.DeliveryRound{Feed: batch.GetTo(), Delivered: countChanges(batch)})
	})
}

// countChanges leaves out the markers.
func countChanges(batch *messages.ChangeBatch) (n uint64) {
	for _, c := range batch.GetChanges() {
		if c.GetKey() != "" {
			n++
		}
	}
	return n
}

// batchEvent describes a batch by its first change. It has no key, because a cursor may store it. A batch that could
// not be read is nil.
func (w *worker) batchEvent(batch *messages.ChangeBatch) *messages.OutboundEvent {
	row, version := &messages.EventRow{Kind: w.cursor.GetSubscription().GetKind(), Type: batchType}, "unread"
	if changes := batch.GetChanges(); len(changes) > 0 {
		row.Time, version = changes[0].GetTime(), changes[0].GetVersion()
	}
	return &messages.OutboundEvent{Id: fmt.Sprintf("%d-%s", w.partition, version), Event: row}
}

func (w *worker) failBatch(batch *messages.ChangeBatch, err error) {
	w.commitFeed(&messages.DeliveryRound{Gap: errors.Is(err, protocol.ErrCopyWanted), Failure: &messages.FeedFailure{
		Event: w.batchEvent(batch), Error: actors.ErrorText(err.Error(), errorBytesMax), RetryAfter: int64(endpointError(err).RetryAfter),
	}})
}

func (w *worker) commitFeed(result *messages.DeliveryRound) {
	w.feed.busy = true
	result.SubscriptionId, result.Round = w.cursor.GetSubscription().GetId(), w.cursor.GetRound()
	w.commit(result)
}
