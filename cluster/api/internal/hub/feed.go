package hub

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// feed is a sequence of values, and the followers that share it. It has at most one read and one
// poll in flight.
type feed struct {
	// caller is the client for which the query runs.
	caller    caller
	followers map[*Follower]struct{}
	// joiners wait for the next read, and batch for the one in flight. Both may include followers
	// that have left.
	joiners, batch []*Follower

	// value is the newest value, and cursor its position. It is nil if there is none.
	value  *Value
	cursor protocol.LiveCursor
	// awaited is set if a follower waits for the next value, and stale if only a read can bring it.
	awaited, stale bool

	reading bool
	poll    *messages.Call
	// failures counts the temporary errors in a row, and failure is the last of them.
	failures int
	failure  *messages.Reply
	// timer ends a pause if paused is set. Otherwise it retires a feed without followers.
	timer           *time.Timer
	paused, removed bool
}

// add admits a follower that needs a new read.
func (f *feed) add(fl *Follower) {
	f.attach(fl)
	fl.stage = pending
	f.joiners = append(f.joiners, fl)
}

// adopt takes a follower from another feed. It needs a new read, because the value of this feed
// may be older than its own.
func (f *feed) adopt(fl *Follower) {
	fl.feed.drop(fl)
	f.add(fl)
}

// attach admits a follower that may take the feed's value.
func (f *feed) attach(fl *Follower) {
	if !f.paused {
		f.stopTimer()
	}
	fl.feed, fl.stage = f, active
	f.followers[fl] = struct{}{}
}

func (f *feed) drop(fl *Follower) {
	delete(f.followers, fl)
	fl.feed = nil
}

// beginRead adds the joiners to the batch, which still has those of a read that failed.
func (f *feed) beginRead() {
	for _, fl := range f.joiners {
		if fl.feed == f && fl.stage == pending {
			fl.stage = reading
			f.batch = append(f.batch, fl)
		}
	}
	f.joiners, f.reading, f.stale = nil, true, false
}

// confirm activates the followers whose read has ended, and returns them.
func (f *feed) confirm() []*Follower {
	confirmed := f.batch[:0]
	for _, fl := range f.batch {
		if fl.feed == f && fl.stage == reading {
			fl.stage = active
			confirmed = append(confirmed, fl)
		}
	}
	f.batch = nil
	return confirmed
}

// update takes a reply that is a value, and reports whether the value has changed.
func (f *feed) update(r *messages.Reply) (changed bool) {
	if changed = f.cursor.Advance(r) || f.value == nil; changed {
		f.value, f.awaited = &Value{Reply: r, forms: &forms{}}, false
	} else {
		same := *f.value // followers read the old one without the lock
		if f.value = &same; !r.GetUnchanged() {
			f.value.Reply = r
		} else if r.GetTerm() != same.Reply.GetTerm() { // clients learn the master from a reply
			same.Reply = proto.CloneOf(same.Reply)
			same.Reply.Term, same.Reply.MasterNode = r.GetTerm(), r.GetMasterNode()
		}
	}
	f.value.Digest, f.value.Index = protocol.LiveContent(f.cursor.Digest), f.cursor.Index
	return changed
}

// forget discards the value after an error of the handler.
func (f *feed) forget() {
	f.value, f.cursor, f.batch, f.awaited, f.poll = nil, protocol.LiveCursor{}, nil, false, nil
}

func (f *feed) stopTimer() {
	if f.timer != nil {
		f.timer.Stop()
		f.timer = nil
	}
}
