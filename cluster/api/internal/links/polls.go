package links

import (
	"sync/atomic"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// unlimitedWatchBytes is shared among the polls of a watch that sets no limit, as clients of
// earlier releases do.
const unlimitedWatchBytes = 4 << 20

// longPoll is a request for events, which may wait long for its answer.
type longPoll struct {
	id uint64
	// answered is set by the goroutine that replies: the engine's, or the link's at its end.
	answered atomic.Bool
	// release ends its count among the streams of the client.
	release func()
}

// submitQuestion submits a checked question to a partition. A long poll must not delay the
// end of the link, so [link.end] answers it.
func (l *link) submitQuestion(c *messages.Call, caller *access.Identity) {
	p := &longPoll{id: c.GetId()}
	watch := c.GetQuestion().GetWatch()
	if watch == nil {
		c.Trace = checkTrace(c.GetTrace())
		l.cfg.Questions.SubmitForClient(c, p.answered.Load, func(r *messages.Reply) { l.answer(withID(r, p.id), 0) })
		return
	}
	release, problem := l.cfg.Callers.CountStream(caller)
	if problem != nil {
		l.answer(withID(httpio.OverloadedReply(problem), p.id), 0)
		return
	}
	p.release = release
	if !l.beginPoll(p) {
		release()
		l.answer(endReply(p.id), 0)
		return
	}
	reserved := l.limitEvents(watch)
	l.cfg.Questions.SubmitPaced(c, p.answered.Load, func(r *messages.Reply) {
		if !l.endPoll(p) {
			l.cfg.Budget.Release(reserved)
			return
		}
		if l.caller.Load() != caller {
			r = &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "the client's rights have changed; retry"}
		}
		l.reply(withID(r, p.id), reserved, func() { l.calls.Add(-1) })
	})
}

// limitEvents limits the answer to a link's request for events, and returns the bytes that it
// reserved in the node's budget.
func (l *link) limitEvents(w *messages.WatchEvents) int {
	if w.GetMaxBytes() == 0 {
		w.MaxBytes = unlimitedWatchBytes / max(l.partitions(), 1)
	}
	size := int(w.GetMaxBytes())
	if size <= sched.SmallReadBytes || w.GetFromNow() || w.GetWaitMs() > 0 {
		return 0
	}
	if l.cfg.Budget.Reserve(size) {
		return size
	}
	w.MaxBytes = sched.SmallReadBytes
	return 0
}

// beginPoll registers a long poll, unless the link is ending.
func (l *link) beginPoll(p *longPoll) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ending || l.closed {
		return false
	}
	l.polls[p] = struct{}{}
	return true
}

// endPoll reports whether its caller is the one to answer a long poll.
func (l *link) endPoll(p *longPoll) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.polls, p)
	p.release()
	return p.answered.CompareAndSwap(false, true)
}

// endPolls answers all long polls, since the link ends. The caller holds the lock.
func (l *link) endPolls() {
	for p := range l.polls {
		p.release()
		if p.answered.CompareAndSwap(false, true) {
			l.calls.Add(-1)
			l.ready = append(l.ready, endReply(p.id))
		}
	}
	clear(l.polls)
}

// endReply is the reply to a long poll when its link ends. The client may continue at another node,
// or with a new token.
func endReply(id uint64) *messages.Reply {
	return &messages.Reply{
		Id: id, Code: messages.Code_CODE_UNAVAILABLE,
		Message: "this node is shutting down, or the link has ended; continue the watch on another link",
	}
}
