package subscription

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// feedRetryMax is shorter than retryMax, because a failing batch delays its whole partition.
const feedRetryMax = 30 * time.Second

// commitFeedRound stores the result of a round of a change feed.
func commitFeedRound(tx turn, m *messages.DeliveryRound) {
	c := tx.State.GetCursor()
	if to := m.GetFeed(); to != nil && !mayStoreErased(c, to) { // otherwise, the next round reads again
		// New changes go before the rows of a copy, so they succeed while a row keeps failing.
		if c.GetFailure().GetEvent().GetEvent().GetType() != copyType || to.GetCopy() == nil || copyAdvanced(c.GetFeed(), to) {
			c.Failure = nil
		}
		c.Feed = to
		c.Delivered += m.GetDelivered()
	}
	if m.GetRemoveDelivered() && c.GetFeed() != nil {
		c.Feed.Removed = c.GetFeed().GetAfter()
	}
	if f := m.GetFailure(); f != nil {
		if row := f.GetEvent().GetEvent(); slices.Contains(c.GetErased(), keyTag(row.GetKey())) {
			row.Key = ""
		}
		retries := &messages.EventQueue{Length: 1, Attempts: c.GetFailure().GetQueue().GetAttempts()}
		postpone(tx, retries, f.GetError(), f.GetRetryAfter(), feedRetryMax)
		c.Failure = &messages.UndeliveredEvent{Event: f.GetEvent(), Queue: retries}
		if c.Failure.Event.Event.GetTime() == 0 {
			c.Failure.Event.Event.Time = tx.Now().UnixNano()
		}
	}
	c.Erased = nil
	if m.GetGap() {
		startCopy(tx, m.GetCopy())
	}
}

// copyAdvanced reports whether a batch has rows of a copy, or its end.
func copyAdvanced(from, to *messages.FeedProgress) bool {
	return from.GetCopy() != nil && (to.GetCopy() == nil || to.GetCopy().GetRows() > from.GetCopy().GetRows())
}

// startCopy starts an epoch. The master tells the replicas, which then record the kind's changes in a new backlog.
func startCopy(tx turn, m *messages.NewCopy) {
	c := tx.State.GetCursor()
	now := tx.Now().UnixNano()
	if c.GetFeed() != nil {
		c.Gaps++
		c.LastGap = now
		c.GapCause = m.GetCause()
	}
	epoch := max(now, c.GetFeed().GetEpoch()+1, m.GetEndpointEpoch()+1)
	c.Feed = &messages.FeedProgress{Epoch: epoch, Copy: &messages.FeedCopy{}, Schema: m.GetSchema()}
}

// restartFeed replaces the undelivered changes with a new copy, on an operator's request.
func restartFeed(tx turn) *messages.SelectedEvents {
	c := tx.State.GetCursor()
	c.Round++ // a round in progress belongs to the old epoch
	c.Failure = nil
	startCopy(tx, &messages.NewCopy{Schema: c.GetFeed().GetSchema()})
	return &messages.SelectedEvents{Count: 1}
}
