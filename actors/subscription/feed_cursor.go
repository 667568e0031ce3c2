package subscription

import (
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// feedRetryMax is shorter than retryMax, because a failing batch delays its whole partition.
const feedRetryMax = 30 * time.Second

// commitFeedRound stores the result of a round of a change feed.
func commitFeedRound(tx turn, m *messages.DeliveryRound) {
	c := tx.State.GetCursor()
	if to := m.GetFeed(); to != nil && !mayStoreErased(c, to) { // otherwise, the next round reads again
		c.Feed, c.Failure = to, nil
		c.Delivered += m.GetDelivered()
	}
	c.Erased = nil
	if f := m.GetFailure(); f != nil {
		retries := &messages.EventQueue{Length: 1, Attempts: c.GetFailure().GetQueue().GetAttempts()}
		postpone(tx, retries, f.GetError(), f.GetRetryAfter(), feedRetryMax)
		c.Failure = &messages.UndeliveredEvent{Event: f.GetEvent(), Queue: retries}
		if c.Failure.Event.Event.GetTime() == 0 {
			c.Failure.Event.Event.Time = tx.Now().UnixNano()
		}
	}
	if m.GetGap() {
		startCopy(tx)
	}
}

// startCopy starts an epoch. The master tells the replicas, which then record the kind's changes in a new backlog.
func startCopy(tx turn) {
	c, now := tx.State.GetCursor(), tx.Now().UnixNano()
	if c.GetFeed() != nil {
		c.Gaps++
		c.LastGap = now
	}
	c.Feed = &messages.FeedProgress{Epoch: max(now, c.GetFeed().GetEpoch()+1), Copy: &messages.FeedCopy{}}
}

// restartFeed replaces the undelivered changes with a new copy, on an operator's request.
func restartFeed(tx turn) *messages.SelectedEvents {
	c := tx.State.GetCursor()
	c.Round++ // a round in progress belongs to the old epoch
	c.Failure = nil
	startCopy(tx)
	return &messages.SelectedEvents{Count: 1}
}
