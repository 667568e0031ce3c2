package links

import (
	"sync/atomic"

	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/cluster/internal/gate"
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
}

// submitQuestion submits a checked question to a partition. A long poll must not delay the
// end of the link, so [link.end] answers it.
func (l *link) submitQuestion(c *messages.Call) {
	p := &longPoll{id: c.GetId()}
	polls := c.GetQuestion().GetWatch() != nil
	if polls && !l.beginPoll(p) {
		l.answer(shutdownReply(p.id), 0)
		return
	}
	reserved := 0
	if polls {
		reserved = l.limitEvents(c.GetQuestion().GetWatch())
	}
	l.cfg.Questions.SubmitPaced(c, p.answered.Load, func(r *messages.Reply) {
		if polls && !l.endPoll(p) {
			l.cfg.Budget.Release(reserved)
			return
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
	if size <= gate.SmallReadBytes || w.GetFromNow() || w.GetWaitMs() > 0 {
		return 0
	}
	if l.cfg.Budget.Reserve(size) {
		return size
	}
	w.MaxBytes = gate.SmallReadBytes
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
	return p.answered.CompareAndSwap(false, true)
}

// endPolls answers all long polls, since the link ends. The caller holds the lock.
func (l *link) endPolls() {
	for p := range l.polls {
		if p.answered.CompareAndSwap(false, true) {
			l.calls.Add(-1)
			l.ready = append(l.ready, shutdownReply(p.id))
		}
	}
	clear(l.polls)
}

// shutdownReply is the reply to a long poll when the node shuts down.
func shutdownReply(id uint64) *messages.Reply {
	return &messages.Reply{Id: id, Code: messages.Code_CODE_UNAVAILABLE, Message: streams.ErrShutdown.Error() + "; continue the watch at another node"}
}
