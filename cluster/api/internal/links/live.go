package links

import (
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// liveRequest is the long poll of a live query. It counts toward the limit of the hub, not toward
// the calls of the link.
type liveRequest struct {
	id uint64
	// cancel ends the long poll in the hub. release frees the client's stream slot.
	cancel, release func()
}

// submitLive passes a checked long poll to the hub. Only the reader calls it.
func (l *link) submitLive(c *messages.Call, caller *access.Identity) {
	release, problem := l.cfg.Callers.CountStream(caller)
	if problem != nil {
		l.reply(withID(httpio.OverloadedReply(problem), c.GetId()), 0, nil)
		return
	}
	p := &liveRequest{id: c.GetId(), release: release}
	l.mu.Lock()
	l.live[p] = struct{}{}
	l.mu.Unlock()
	hide := auth.HidesErrors(caller, c)
	cancel := l.cfg.Hub.LongPoll(c, func(r *messages.Reply) { l.answerLive(p, caller, auth.Redact(hide, r)) })
	l.mu.Lock()
	defer l.mu.Unlock()
	p.cancel = cancel
	if l.ending || l.closed {
		l.endLive()
	}
}

// answerLive queues the reply to a long poll, unless the link has answered it.
func (l *link) answerLive(p *liveRequest, caller *access.Identity, r *messages.Reply) {
	l.mu.Lock()
	_, open := l.live[p]
	delete(l.live, p)
	full := l.backlogged() || (len(r.GetPayload()) > unreadStep && l.cfg.Responses.Full())
	l.mu.Unlock()
	if !open {
		return
	}
	p.release()
	switch {
	case l.caller.Load() != caller:
		r = &messages.Reply{Id: p.id, Code: messages.Code_CODE_UNAVAILABLE, Message: "the client's rights have changed; retry"}
	case full && len(r.GetPayload()) > 0:
		// One change can answer thousands of long polls, and must not close the link.
		r = &messages.Reply{Id: p.id, Code: messages.Code_CODE_UNAVAILABLE, Message: "this link or node has too many unread replies; retry"}
	}
	l.reply(r, 0, nil)
}

// endLive answers the long polls in the hub, since the link ends. The caller holds the lock.
func (l *link) endLive() {
	for p := range l.live {
		if p.cancel == nil {
			continue // submitLive has not set cancel yet
		}
		delete(l.live, p)
		p.cancel()
		p.release()
		l.ready = append(l.ready,
			&messages.Reply{Id: p.id, Code: messages.Code_CODE_UNAVAILABLE, Message: "this link ends; continue at another node"})
	}
	sched.Notify(l.wake)
}
