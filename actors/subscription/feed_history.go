package subscription

import (
	"cmp"
	"errors"
	"time"

	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// If all disks return to a snapshot, only the endpoint of a feed knows the abandoned history. Versions can't show that,
// because the new history uses them again. So the endpoint stores a checkpoint, which has the time of its newest change,
// and refuses a batch that expects another one. The master then looks for that change in its backlog. If it is there, a
// response was lost, and the batch is posted again. Otherwise, a new copy replaces the other history.
//
// The other history may be a running clone, which does the same. So a master that finds another history twice stops.

const (
	// An idle partition posts a heartbeat at intervals of heartbeatPause times the number of partitions, or of idleWait.
	heartbeatPause = 250 * time.Millisecond
	// conflictWindow is how long a master remembers that it has replaced another history.
	conflictWindow = time.Hour
	// conflictRetry is long, because only an operator can end a conflict.
	conflictRetry = 24 * time.Hour
)

// endpointCheck is what a worker knows about the history that its endpoint has.
type endpointCheck struct {
	// term is the one in which the endpoint last accepted a batch. heartbeatAt is when to ask it again.
	term        uint64
	heartbeatAt time.Duration
	// reported is the endpoint's checkpoint. It counts until the cursor's round changes.
	reported *messages.FeedProgress
	round    uint64
	// Until conflictUntil, another history is a conflict, except in the epoch in which it was first found.
	conflictUntil time.Duration
	divergedEpoch int64
}

// reportedCheckpoint returns the endpoint's checkpoint if it differs from the cursor's, or nil.
func (w *worker) reportedCheckpoint() *messages.FeedProgress {
	if e := &w.feed.endpoint; e.round == w.cursor.GetRound() {
		return e.reported
	}
	return nil
}

// noteCheckpoint reports whether a post has failed with a checkpoint that the next read must look for.
func (w *worker) noteCheckpoint(err error) bool {
	mismatch, ok := errors.AsType[*protocol.CheckpointError](err)
	if !ok || w.reportedCheckpoint() != nil || protocol.Checkpoint(mismatch.Stored) == protocol.Checkpoint(w.cursor.GetFeed()) {
		return false
	}
	w.feed.endpoint.reported = mismatch.Stored
	w.feed.endpoint.round = w.cursor.GetRound()
	return true
}

func (w *worker) setCheckpoints(batch *messages.ChangeBatch) {
	if w.allows(feature.FeedCheckpoints) {
		batch.PreviousCheckpoint = protocol.Checkpoint(cmp.Or(w.reportedCheckpoint(), batch.GetFrom()))
		batch.Checkpoint = protocol.Checkpoint(batch.GetTo())
	}
}

func (w *worker) endpointConfirmed() {
	e := &w.feed.endpoint
	e.term, e.reported = w.term, nil
	e.heartbeatAt = w.env.Steady() + max(heartbeatPause*time.Duration(w.env.Route().GetPartitionCount()), idleWait)
}

// mustCheckEndpoint reports whether the next post must not wait for a change.
func (w *worker) mustCheckEndpoint() bool {
	unconfirmed := w.feed.endpoint.term != w.term || w.cursor.GetFailure() != nil || w.reportedCheckpoint() != nil
	return w.allows(feature.FeedCheckpoints) && (unconfirmed || w.schemaOutdated())
}

func (w *worker) heartbeatDue() bool {
	return w.mustCheckEndpoint() || (w.allows(feature.FeedCheckpoints) && w.env.Steady() >= w.feed.endpoint.heartbeatAt)
}

func isHeartbeat(batch *messages.ChangeBatch) bool {
	return len(batch.GetChanges()) == 1 && batch.GetChanges()[0].GetType() == messages.ChangeType_CHANGE_TYPE_HEARTBEAT
}

func (w *worker) replaceOtherHistory() {
	e := &w.feed.endpoint
	epoch := w.cursor.GetFeed().GetEpoch()
	if w.env.Steady() < e.conflictUntil && epoch != e.divergedEpoch {
		w.stopForConflict()
		return
	}
	e.conflictUntil = w.env.Steady() + conflictWindow
	e.divergedEpoch = epoch
	w.copyAgain("the endpoint had changes of another history, from before a rollback or from another sender")
}

func (w *worker) stopForConflict() {
	w.logger.Error("another sender writes to the endpoint of a change feed; stopping the partition's delivery",
		"subscription", w.cursor.GetSubscription().GetName(), "partition", w.partition)
	e := w.batchEvent(nil)
	e.Event.Type = protocol.FeedConflict
	w.commitFeed(&messages.DeliveryRound{Failure: &messages.FeedFailure{
		Event: e, Error: "a clone of this cluster, or another feed of this kind, writes to the same endpoint",
		RetryAfter: int64(conflictRetry),
	}})
}
