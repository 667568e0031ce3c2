package hub

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// variant is the sequence of values that a live query has for one caller or for all callers, with the
// subscribers that share it. It has at most one read and one long poll in flight.
type variant struct {
	// caller is the client for which the query runs.
	caller      caller
	subscribers map[*Subscriber]struct{}
	// joiners wait for the next read, and batch for the read in flight. Both may include subscribers that have left.
	joiners, batch []*Subscriber

	// value is the newest value, and cursor its position. value is nil until the first read.
	value  *Value
	cursor protocol.LiveCursor
	// counted is what the hub counts for value.
	counted int
	// awaited is set if a subscriber waits for the next value, and stale if only a read can bring it.
	awaited, stale bool

	reading  bool
	longPoll *messages.Call
	// failures counts the temporary errors in a row, and failure is the last of them.
	failures int
	failure  *messages.Reply
	// clientTimeout is that of the newest long poll of a client, without its wait. Such a client counts its failures itself.
	clientTimeout time.Duration
	// timer ends a pause if paused is set. Otherwise it retires a variant without subscribers.
	timer           *time.Timer
	paused, removed bool
}

// add admits a subscriber that needs a new read.
func (vr *variant) add(sub *Subscriber) {
	vr.attach(sub)
	sub.stage = pending
	vr.joiners = append(vr.joiners, sub)
}

// adopt takes a subscriber from another variant. The subscriber needs a new read, because this variant's value
// may be older than the value that it has seen.
func (vr *variant) adopt(sub *Subscriber) {
	sub.variant.drop(sub)
	vr.add(sub)
}

// attach admits a subscriber that may take the variant's value.
func (vr *variant) attach(sub *Subscriber) {
	if !vr.paused {
		vr.stopTimer()
	}
	sub.variant, sub.stage = vr, active
	vr.subscribers[sub] = struct{}{}
}

func (vr *variant) drop(sub *Subscriber) {
	delete(vr.subscribers, sub)
	sub.variant = nil
}

// beginRead adds the joiners to the batch, which still holds the subscribers of a read that failed.
func (vr *variant) beginRead() {
	for _, sub := range vr.joiners {
		if sub.variant == vr && sub.stage == pending {
			sub.stage = reading
			vr.batch = append(vr.batch, sub)
		}
	}
	vr.joiners, vr.reading, vr.stale = nil, true, false
}

// confirm activates the subscribers whose read has ended, and returns them.
func (vr *variant) confirm() []*Subscriber {
	confirmed := vr.batch[:0]
	for _, sub := range vr.batch {
		if sub.variant == vr && sub.stage == reading {
			sub.stage = active
			confirmed = append(confirmed, sub)
		}
	}
	vr.batch = nil
	return confirmed
}

// update takes a reply that is a value, and reports whether the value has changed.
func (vr *variant) update(r *messages.Reply) (changed bool) {
	changed = vr.cursor.Advance(r) || vr.value == nil
	if changed {
		vr.value, vr.awaited = &Value{Reply: r, forms: &forms{}}, false
	} else {
		same := *vr.value // subscribers read the old one without the lock
		vr.value = &same
		if !r.GetUnchanged() {
			vr.value.Reply = r
		} else if r.GetTerm() != same.Reply.GetTerm() { // clients learn the master from a reply
			same.Reply = proto.CloneOf(same.Reply)
			same.Reply.Term = r.GetTerm()
			same.Reply.MasterNode = r.GetMasterNode()
		}
	}
	vr.value.Digest = protocol.LiveContent(vr.cursor.Digest)
	vr.value.Index = vr.cursor.Index
	return changed
}

// forget discards the value after an error of the handler, or for lack of memory.
func (vr *variant) forget() {
	vr.value = nil
	vr.cursor = protocol.LiveCursor{}
	vr.batch = nil
	vr.awaited = false
	vr.longPoll = nil
}

func (vr *variant) stopTimer() {
	if vr.timer != nil {
		vr.timer.Stop()
		vr.timer = nil
	}
}
