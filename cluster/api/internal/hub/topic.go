package hub

import (
	"sync"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// wakeBatch is how many followers a topic wakes before it yields. The Go scheduler shares time
// equally, so the engine's loop would otherwise wait behind all of them.
const wakeBatch = 32

// topic assigns the followers of one query to its feeds, and runs their calls.
type topic struct {
	engine *engine
	query  query
	// left reports that a follower has closed, and ended that the last feed is gone.
	left, ended func()

	// mu also guards the feeds and followers.
	mu      sync.Mutex
	shared  *feed
	private map[caller]*feed
	gone    bool
	// wakes are the callbacks that are due. waking is set while a goroutine runs them.
	wakes  []func()
	waking bool
}

// join reports false if the topic has ended.
func (t *topic) join(fl *Follower, add func(*feed, *Follower)) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.gone {
		return false
	}
	f := t.private[fl.caller]
	if f == nil {
		f = t.sharedFeed(fl.caller)
	}
	fl.topic = t
	add(f, fl)
	t.advance(f)
	return true
}

// sharedFeed returns the feed of all callers. A new one calls as c: a handler that starts to read
// its caller must find a real one.
func (t *topic) sharedFeed(c caller) *feed {
	if t.shared == nil {
		t.shared = t.newFeed(c)
	}
	return t.shared
}

func (t *topic) privateFeed(c caller) *feed {
	if t.private[c] == nil {
		t.setPrivate(t.newFeed(c))
	}
	return t.private[c]
}

func (t *topic) setPrivate(f *feed) {
	if t.private == nil {
		t.private = map[caller]*feed{}
	}
	t.private[f.caller] = f
}

func (t *topic) newFeed(c caller) *feed {
	t.engine.Metrics.feeds.Inc()
	return &feed{caller: c, followers: map[*Follower]struct{}{}}
}

// remove discards a feed. The replies to its calls are ignored.
func (t *topic) remove(f *feed) {
	f.removed = true
	f.stopTimer()
	t.engine.Metrics.feeds.Dec()
	if t.shared == f {
		t.shared = nil
	} else {
		delete(t.private, f.caller)
	}
	if t.shared == nil && len(t.private) == 0 {
		t.end()
	}
}

func (t *topic) end() {
	if !t.gone {
		t.gone = true
		t.ended()
	}
}

// close ends the topic and its followers.
func (t *topic) close(err *actors.Error) {
	t.mu.Lock()
	defer t.unlockAndWake()
	t.end()
	discard := func(f *feed) {
		for fl := range f.followers {
			t.fail(fl, err)
		}
		t.remove(f)
	}
	if t.shared != nil {
		discard(t.shared)
	}
	for _, f := range t.private {
		discard(f)
	}
}

// accept takes the value or the handler's error in a reply to a feed. First it moves away all
// followers who must not see it.
func (t *topic) accept(f *feed, r *messages.Reply) {
	// A panic loses the information whether the handler has read its caller.
	private := r.GetDependsOnCaller() || !protocol.IsLiveValue(r)
	if private && t.shared == f {
		if t.separate(f); f.removed {
			return
		}
	}
	if !protocol.IsLiveValue(r) {
		f.forget()
		t.failAll(f, r, func(fl *Follower) bool { return fl.stage != pending })
		return
	}
	confirmed := f.confirm()
	if f.update(r) {
		t.engine.Metrics.changes.Inc()
		for fl := range f.followers {
			t.wake(fl)
		}
	}
	for _, fl := range confirmed {
		t.wake(fl)
	}
	if !private && !r.GetUnchanged() && t.shared != f {
		t.merge(f)
	}
}

// separate gives each caller of the shared feed its own. The feed stays with its caller, unless
// that already has one.
func (t *topic) separate(f *feed) {
	keeps := t.private[f.caller] == nil
	var targets []*feed
	for fl := range f.followers {
		if !keeps || fl.caller != f.caller {
			to := t.privateFeed(fl.caller)
			to.adopt(fl)
			targets = append(targets, to)
		}
	}
	for _, to := range targets {
		t.advance(to)
	}
	if !keeps {
		t.remove(f)
		return
	}
	t.shared = nil
	t.setPrivate(f)
}

// merge lets the followers of a private feed share again.
func (t *topic) merge(f *feed) {
	if t.shared == nil {
		delete(t.private, f.caller)
		t.shared = f
		return
	}
	for fl := range f.followers {
		t.shared.adopt(fl)
	}
	t.advance(t.shared)
	t.remove(f)
}

// failAll ends the followers of a feed that match, with the error in a reply.
func (t *topic) failAll(f *feed, r *messages.Reply, match func(*Follower) bool) {
	err := errorOf(r)
	for fl := range f.followers {
		if match(fl) {
			t.fail(fl, err)
		}
	}
}

func (t *topic) fail(fl *Follower, err *actors.Error) {
	fl.feed.drop(fl)
	fl.err = err
	t.wake(fl)
}

// wake schedules the callback of a follower that waits and may have something to take.
func (t *topic) wake(fl *Follower) {
	if fl.wake != nil && (fl.stage == active || fl.err != nil) {
		t.wakes = append(t.wakes, fl.wake)
		fl.wake = nil
	}
}

// unlockAndWake releases the lock and runs the callbacks that are due, unless another goroutine is
// already at it.
func (t *topic) unlockAndWake() {
	defer t.mu.Unlock()
	if t.waking {
		return
	}
	t.waking = true
	for len(t.wakes) > 0 {
		wakes := t.wakes
		t.wakes = nil
		t.mu.Unlock()
		for i, wake := range wakes {
			if wake(); i%wakeBatch == wakeBatch-1 {
				t.engine.yielder.Yield()
			}
		}
		t.mu.Lock()
	}
	t.waking = false
}
