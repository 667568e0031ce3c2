package hub

import (
	"sync"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// wakeBatch is how many subscribers a live query wakes before it yields. The Go scheduler shares time
// equally, so the engine's loop would otherwise wait behind all of them.
const wakeBatch = 32

// liveQuery assigns the subscribers of one query to its variants, and runs their calls.
type liveQuery struct {
	engine *engine
	key    queryKey
	// left reports that a subscriber has closed, and ended that the last variant is gone.
	left, ended func()
	// resize counts the memory of values.
	resize func(growth int) *actors.Error

	// mu also guards the variants and subscribers.
	mu      sync.Mutex
	shared  *variant
	private map[caller]*variant
	gone    bool
	// wakes are the callbacks that are due. waking is set while a goroutine runs them.
	wakes  []func()
	waking bool
}

// join reports false if the live query has ended.
func (lq *liveQuery) join(sub *Subscriber, add func(*variant, *Subscriber)) bool {
	lq.mu.Lock()
	defer lq.mu.Unlock()
	if lq.gone {
		return false
	}
	vr := lq.private[sub.caller]
	if vr == nil {
		vr = lq.sharedVariant(sub.caller)
	}
	sub.liveQuery = lq
	add(vr, sub)
	lq.advance(vr)
	return true
}

// sharedVariant returns the variant of all callers. A new variant calls as c, because a handler that starts to
// read its caller must see a real caller.
func (lq *liveQuery) sharedVariant(c caller) *variant {
	if lq.shared == nil {
		lq.shared = lq.newVariant(c)
	}
	return lq.shared
}

func (lq *liveQuery) privateVariant(c caller) *variant {
	if lq.private[c] == nil {
		lq.setPrivate(lq.newVariant(c))
	}
	return lq.private[c]
}

func (lq *liveQuery) setPrivate(vr *variant) {
	if lq.private == nil {
		lq.private = map[caller]*variant{}
	}
	lq.private[vr.caller] = vr
}

func (lq *liveQuery) newVariant(c caller) *variant {
	lq.engine.Metrics.variants.Inc()
	return &variant{caller: c, subscribers: map[*Subscriber]struct{}{}}
}

// remove discards a variant. The replies to its calls are ignored.
func (lq *liveQuery) remove(vr *variant) {
	vr.removed = true
	lq.uncount(vr)
	vr.stopTimer()
	lq.engine.Metrics.variants.Dec()
	if lq.shared == vr {
		lq.shared = nil
	} else {
		delete(lq.private, vr.caller)
	}
	if lq.shared == nil && len(lq.private) == 0 {
		lq.end()
	}
}

func (lq *liveQuery) end() {
	if !lq.gone {
		lq.gone = true
		lq.ended()
	}
}

// close ends the live query and its subscribers.
func (lq *liveQuery) close(err *actors.Error) {
	lq.mu.Lock()
	defer lq.unlockAndWake()
	lq.end()
	discard := func(vr *variant) {
		for sub := range vr.subscribers {
			lq.fail(sub, err)
		}
		lq.remove(vr)
	}
	if lq.shared != nil {
		discard(lq.shared)
	}
	for _, vr := range lq.private {
		discard(vr)
	}
}

// accept takes the value or the handler's error in a reply to a variant. First it moves away all
// subscribers who must not see it.
func (lq *liveQuery) accept(vr *variant, r *messages.Reply) {
	// A panic loses the information whether the handler has read its caller.
	private := r.GetDependsOnCaller() || !protocol.IsLiveValue(r)
	if private && lq.shared == vr {
		lq.separate(vr)
		if vr.removed {
			return
		}
	}
	if !protocol.IsLiveValue(r) {
		vr.forget()
		lq.uncount(vr)
		lq.failAll(vr, r, func(sub *Subscriber) bool { return sub.stage != pending })
		return
	}
	if err := lq.count(vr, r); err != nil {
		vr.forget()
		lq.uncount(vr)
		lq.failAll(vr, actors.ToReply(err), func(*Subscriber) bool { return true })
		return
	}
	confirmed := vr.confirm()
	if vr.update(r) {
		lq.engine.Metrics.changes.Inc()
		for sub := range vr.subscribers {
			lq.wake(sub)
		}
	}
	for _, sub := range confirmed {
		lq.wake(sub)
	}
	if !private && !r.GetUnchanged() && lq.shared != vr {
		lq.merge(vr)
	}
}

// count counts the value in a reply in place of the variant's own, unless there is no room for it.
func (lq *liveQuery) count(vr *variant, r *messages.Reply) *actors.Error {
	size := valueCopies * max(len(r.GetPayload())-smallValueBytes, 0)
	if r.GetUnchanged() || size == vr.counted {
		return nil
	}
	if err := lq.resize(size - vr.counted); err != nil {
		return err
	}
	vr.counted = size
	return nil
}

// uncount ends the count of a variant's value.
func (lq *liveQuery) uncount(vr *variant) {
	_ = lq.count(vr, nil) // only growth fails
}

// separate gives each caller of the shared variant a private variant. The shared variant becomes the private
// variant of its own caller, unless that caller already has one.
func (lq *liveQuery) separate(vr *variant) {
	keeps := lq.private[vr.caller] == nil
	var targets []*variant
	for sub := range vr.subscribers {
		if !keeps || sub.caller != vr.caller {
			to := lq.privateVariant(sub.caller)
			to.adopt(sub)
			targets = append(targets, to)
		}
	}
	for _, to := range targets {
		lq.advance(to)
	}
	if !keeps {
		lq.remove(vr)
		return
	}
	lq.shared = nil
	lq.setPrivate(vr)
}

// merge lets the subscribers of a private variant share again.
func (lq *liveQuery) merge(vr *variant) {
	if lq.shared == nil {
		delete(lq.private, vr.caller)
		lq.shared = vr
		return
	}
	for sub := range vr.subscribers {
		lq.shared.adopt(sub)
	}
	lq.advance(lq.shared)
	lq.remove(vr)
}

// failAll ends the subscribers of a variant that match, with the error in a reply.
func (lq *liveQuery) failAll(vr *variant, r *messages.Reply, match func(*Subscriber) bool) {
	err := errorOf(r)
	for sub := range vr.subscribers {
		if match(sub) {
			lq.fail(sub, err)
		}
	}
}

func (lq *liveQuery) fail(sub *Subscriber, err *actors.Error) {
	sub.variant.drop(sub)
	sub.err = err
	lq.wake(sub)
}

// wake schedules the callback of a subscriber that waits and may have something to take.
func (lq *liveQuery) wake(sub *Subscriber) {
	if sub.wake != nil && (sub.stage == active || sub.err != nil) {
		lq.wakes = append(lq.wakes, sub.wake)
		sub.wake = nil
	}
}

// unlockAndWake releases the lock and runs the callbacks that are due, unless another goroutine is already
// running them.
func (lq *liveQuery) unlockAndWake() {
	defer lq.mu.Unlock()
	if lq.waking {
		return
	}
	lq.waking = true
	for len(lq.wakes) > 0 {
		wakes := lq.wakes
		lq.wakes = nil
		lq.mu.Unlock()
		for i, wake := range wakes {
			wake()
			if i%wakeBatch == wakeBatch-1 {
				lq.engine.yielder.Yield()
			}
		}
		lq.mu.Lock()
	}
	lq.waking = false
}
