package subscription

import (
	"hash/crc32"
	"slices"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/messages"
)

// erasedMax limits SubscriptionCursor.erased, which only a round empties.
const erasedMax = 256

// keyTag is too short to identify a key.
func keyTag(key string) uint32 { return crc32.ChecksumIEEE([]byte(key)) }

// onForget drops the queued and the skipped events of an actor that was erased at a time. The master
// adds this send to the erasure, which is not complete until it is delivered.
func onForget(tx turn, erasedAt *wrapperspb.Int64Value) (*emptypb.Empty, error) {
	c := tx.State.GetCursor()
	id := tx.From()
	if c.GetSubscription().GetKind() != id.Kind {
		return &emptypb.Empty{}, nil
	}
	if c.GetSubscription().GetChanges() {
		forgetCopied(c, id.Key)
		return &emptypb.Empty{}, nil
	}
	erased := func(e *messages.OutboundEvent) bool {
		return e.GetEvent().GetKey() == id.Key && precedesErasure(e.GetEvent().GetTime(), erasedAt.GetValue(), tx.Now().UnixNano())
	}
	if q := queueOf(c, id.Key); q != nil {
		var later []*messages.OutboundEvent // of a new actor with the same key
		for q.GetLength() > 0 {
			if e := peek(tx, q, 0); !erased(e) {
				later = append(later, e)
			}
			pop(tx, q)
		}
		for _, e := range later {
			push(tx, e)
		}
	}
	for key, u := range skipped.All(tx) {
		if erased(u.GetEvent()) {
			removeSkipped(tx, key, u)
		}
	}
	noteErased(c, id.Key)
	return &emptypb.Empty{}, nil
}

// forgetCopied removes an erased key from a feed's failure, and from the progress of its copy, which then repeats some rows.
func forgetCopied(c *messages.SubscriptionCursor, key string) {
	at := c.GetFeed().GetCopy()
	failed := c.GetFailure().GetEvent().GetEvent()
	if at == nil && failed == nil {
		return
	}
	if failed.GetKey() == key {
		failed.Key = ""
	}
	if at.GetKey() == key {
		at.Key, at.Bucket, at.Entry = "", "", nil
	}
	noteErased(c, key)
}

// noteErased keeps a round in progress from storing what it has read of an actor.
func noteErased(c *messages.SubscriptionCursor, key string) {
	c.Erased = append(c.Erased, keyTag(key))
	if len(c.GetErased()) > erasedMax {
		c.Round++ // a round in progress no longer counts
		c.Erased = nil
	}
}

// precedesErasure reports whether an event was emitted before an erasure, by their times. An event with
// a future time predates a restore that has reset the time.
func precedesErasure(event, erasure, now int64) bool { return event <= erasure || event > now }

// mayQueueErased reports whether a round queues events that it may have read before they were erased.
func mayQueueErased(c *messages.SubscriptionCursor, m *messages.DeliveryRound) bool {
	return slices.ContainsFunc(m.GetChanges(), func(change *messages.QueueChange) bool {
		return len(change.GetAdded()) > 0 && slices.Contains(c.GetErased(), keyTag(change.GetKey()))
	})
}

// mayStoreErased reports whether the progress of a feed has a key that its round may have read before it was erased.
func mayStoreErased(c *messages.SubscriptionCursor, to *messages.FeedProgress) bool {
	return to.GetCopy() != nil && slices.Contains(c.GetErased(), keyTag(to.GetCopy().GetKey()))
}
