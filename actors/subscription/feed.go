package subscription

import (
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A change feed posts the changes of a partition in one sequence of batches, whose versions grow. An endpoint
// therefore needs only the newest version of each partition to ignore repeats, and no record of deleted keys.
//
// The sequence starts with a copy of the existing rows, between two markers and mixed with the changes that happen
// meanwhile. Whenever changes are missing, the cursor starts a new epoch with a new copy: if the backlog has
// overflowed, after a restore or a recovery, and if the endpoint or an operator asks for it. It also does so if the
// endpoint's rows are from another history, or have the field names of another release.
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
	// These stand for the type of a failing batch. copyType has rows of a copy.
	batchType     = "(batch)"
	copyType      = "(copy)"
	heartbeatType = "(heartbeat)"
	// removeEvery is the interval at which delivered changes leave the backlog, however few they are.
	removeEvery = time.Minute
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
	// removeAt is the earliest time for the next removal of delivered changes.
	removeAt time.Duration
	limit    batchLimit
	endpoint endpointCheck
}

// schemaSource is an Environment that converts values to JSON.
type schemaSource interface {
	// Schema returns a hash of the names and types in a kind's JSON; 0 if the node lacks the kind.
	Schema(kind string) uint64
}

// schema returns the value for FeedProgress.schema.
func (w *worker) schema() uint64 {
	if env, ok := w.env.(schemaSource); ok && w.allows(feature.FeedSchemas) {
		return env.Schema(w.cursor.GetSubscription().GetKind())
	}
	return 0
}

// schemaOutdated reports whether the endpoint may have rows of another schema than this node's.
func (w *worker) schemaOutdated() bool { return w.cursor.GetFeed().GetSchema() == 0 && w.schema() != 0 }

// removalDue reports whether it is time to remove the delivered changes of a feed.
func (w *worker) removalDue() bool {
	at := w.cursor.GetFeed()
	return at.GetRemoved() < at.GetAfter() && w.env.Steady() >= w.feed.removeAt && w.allows(feature.FeedRemovals)
}

func (w *worker) removeDelivered() {
	w.feed.removeAt = w.env.Steady() + removeEvery
	w.commitFeed(&messages.DeliveryRound{RemoveDelivered: true})
}

// readChanges starts a round, unless a failed batch or the pause after a batch makes it wait.
func (w *worker) readChanges(retryIn time.Duration) {
	if retryIn > 0 {
		w.after(min(retryIn, idleWait)+time.Millisecond, w.load)
		return
	}
	if at := w.cursor.GetFeed(); at.GetSchema() != 0 && at.GetSchema() != w.schema() && w.allows(feature.FeedSchemas) {
		// The endpoint is about to have rows of two schemas, even if the release is rolled back.
		mixed := proto.CloneOf(at)
		mixed.Schema = 0
		w.commitFeed(&messages.DeliveryRound{Feed: mixed})
		return
	}
	ask := &messages.ReadChanges{
		Cursor: w.key, Progress: w.cursor.GetFeed(), MaxBytes: min(readBytes/max(w.env.Route().GetPartitionCount(), 1), batchBytesMax),
		MaxChanges: uint32(w.feed.limit.changes), SplitTurn: w.feed.limit.splitTurn, Checkpoint: w.reportedCheckpoint(),
	}
	if !w.feed.behind && !w.mustCheckEndpoint() {
		ask.WaitMs = uint32(idleWait.Milliseconds())
	} else if w.feed.behind && w.largeBatches() < largeBatchesMax {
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
	if len(batch.GetChanges()) == 0 && w.heartbeatDue() {
		batch.Changes = []*messages.Change{{Type: messages.ChangeType_CHANGE_TYPE_HEARTBEAT, Version: batch.GetFrom().GetVersion()}}
	}
	switch {
	case batch.GetDiverged():
		w.replaceOtherHistory()
	case batch.GetGap() && w.reportedCheckpoint() != nil:
		w.copyAgain("the backlog did not continue the endpoint's checkpoint")
	case batch.GetGap():
		w.copyAgain("the backlog was lost to an overflow, damage, a restore or a recovery")
	case len(batch.GetChanges()) == 0:
		w.load()
	case w.cursor.GetFeed().GetCopy() != nil && w.feed.claimed != w.term:
		w.commitFeed(&messages.DeliveryRound{})
	default:
		loads := w.loads
		t := w.throttleOf(w.cursor.GetSubscription())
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
	to := w.cursor.GetSubscription()
	e := w.batchEvent(batch)
	e.Batch = batch
	w.setCheckpoints(batch)
	t.post(to, e, func() {}, func(err error) {
		if endpointError(err).Gone {
			w.pauseGone(to)
		}
		switch {
		case err == nil:
			w.batchDelivered(batch)
		case w.noteCheckpoint(err), errors.Is(err, protocol.ErrBatchTooLarge) && w.feed.limit.halve(batch.GetChanges()):
			w.load()
		default:
			w.failBatch(batch, err)
		}
	})
}

func (w *worker) batchDelivered(batch *messages.ChangeBatch) {
	w.endpointConfirmed()
	round := &messages.DeliveryRound{}
	// A new copy discards the backlog, so that is delivered first.
	if drained := !batch.GetMore() || copyAdvanced(batch.GetFrom(), batch.GetTo()); drained && w.schemaOutdated() {
		round = w.copyRound("a release may have changed the kind's fields")
	} else if isHeartbeat(batch) && w.cursor.GetFailure() == nil {
		w.load()
		return
	}
	w.feed.limit.grow(batch.GetChanges())
	round.Feed = batch.GetTo()
	round.Delivered = countChanges(batch)
	w.commitFeed(round)
}

// copyAgain starts a new copy, unless that would overwrite what another sender keeps at the endpoint.
func (w *worker) copyAgain(cause string) {
	if w.cursor.GetFailure().GetEvent().GetEvent().GetType() == protocol.FeedConflict {
		w.stopForConflict()
		return
	}
	w.commitFeed(w.copyRound(cause))
}

// copyRound returns the result of a round that starts a new copy.
func (w *worker) copyRound(cause string) *messages.DeliveryRound {
	if w.cursor.GetFeed() != nil {
		w.logger.Warn("a change feed starts a new copy",
			"subscription", w.cursor.GetSubscription().GetName(), "partition", w.partition, "cause", cause)
	}
	round := &messages.DeliveryRound{Gap: true}
	if w.allows(feature.FeedCheckpoints) {
		round.Copy = &messages.NewCopy{Cause: cause, Schema: w.schema(), EndpointEpoch: w.reportedCheckpoint().GetEpoch()}
	}
	return round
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

// batchEvent describes a batch by its first change, without its key. A batch that could not be read is nil.
func (w *worker) batchEvent(batch *messages.ChangeBatch) *messages.OutboundEvent {
	row := &messages.EventRow{Kind: w.cursor.GetSubscription().GetKind(), Type: batchType}
	version := "unread"
	if changes := batch.GetChanges(); len(changes) > 0 {
		row.Time = changes[0].GetTime()
		version = changes[0].GetVersion()
	}
	if isHeartbeat(batch) {
		row.Type = heartbeatType
	} else if copyAdvanced(batch.GetFrom(), batch.GetTo()) {
		row.Type = copyType
	}
	return &messages.OutboundEvent{Id: fmt.Sprintf("%d-%s", w.partition, version), Event: row}
}

func (w *worker) failBatch(batch *messages.ChangeBatch, err error) {
	round := &messages.DeliveryRound{}
	e := w.batchEvent(batch)
	if errors.Is(err, protocol.ErrCopyWanted) {
		round = w.copyRound("the endpoint asked for it")
	} else if w.cursor.GetFailure() != nil && len(batch.GetChanges()) > 0 {
		w.feed.limit.isolate()
		if w.allows(feature.FeedFailureKeys) { // older programs would keep the key after an erasure
			e.Event.Key = onlyKey(batch.GetChanges())
		}
	}
	round.Failure = &messages.FeedFailure{
		Event: e, Error: actors.ErrorText(err.Error(), errorBytesMax), RetryAfter: int64(endpointError(err).RetryAfter),
	}
	w.commitFeed(round)
}

// onlyKey returns the key that all changes have; "" if there is none, or if it is erased.
func onlyKey(changes []*messages.Change) string {
	key := changes[0].GetKey()
	for _, c := range changes {
		if c.GetKey() != key || c.GetType() == messages.ChangeType_CHANGE_TYPE_ACTOR_ERASED {
			return ""
		}
	}
	return key
}

func (w *worker) commitFeed(result *messages.DeliveryRound) {
	w.feed.busy = true
	result.SubscriptionId = w.cursor.GetSubscription().GetId()
	result.Round = w.cursor.GetRound()
	w.commit(result)
}
