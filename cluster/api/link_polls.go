package api

import (
	"fmt"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// unlimitedWatchBytes is shared among the polls of a watch whose client, of an earlier release,
// sets no limit.
const unlimitedWatchBytes = 4 << 20

// longPoll is a request for events, which may wait long for its answer.
type longPoll struct {
	id uint64
	// answered is set by the goroutine that replies: the engine's, or the link's at its end.
	answered atomic.Bool
}

// takeQuestion submits a checked question to a partition. A long poll must not delay the
// end of the link, so end answers it.
func (l *link) takeQuestion(c *messages.Call) {
	p := &longPoll{id: c.GetId()}
	polls := c.GetQuestion().GetWatch() != nil
	if polls && !l.beginPoll(p) {
		l.answer(leaving(p.id), 0)
		return
	}
	reserved := 0
	if polls {
		reserved = l.server.limitEvents(c.GetQuestion().GetWatch())
	}
	l.server.submitPaced(c, p.answered.Load, func(r *messages.Reply) {
		if polls && !l.endPoll(p) {
			l.server.directory.Budget.Release(reserved)
			return
		}
		l.reply(withID(r, p.id), reserved, func() { l.calls.Add(-1) })
	})
}

// limitEvents limits the answer to a link's request for events, and returns the bytes that it
// reserved in the node's budget.
func (s *Server) limitEvents(w *messages.WatchEvents) int {
	if w.GetMaxBytes() == 0 {
		w.MaxBytes = unlimitedWatchBytes / max(s.engine.Route().GetPartitionCount(), 1)
	}
	size := int(w.GetMaxBytes())
	if size <= directory.SmallReadBytes || w.GetFromNow() || w.GetWaitMs() > 0 {
		return 0
	}
	if s.directory.Budget.Reserve(size) {
		return size
	}
	w.MaxBytes = directory.SmallReadBytes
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
			l.ready = append(l.ready, leaving(p.id))
		}
	}
	clear(l.polls)
}

// leaving is the reply to a long poll when the node shuts down.
func leaving(id uint64) *messages.Reply {
	return &messages.Reply{Id: id, Code: messages.Code_CODE_UNAVAILABLE, Message: errShutdown.Error() + "; continue the watch at another node"}
}

// permitQuestion returns the reply to a question that the client may not ask, else nil.
func (l *link) permitQuestion(c *messages.Call) *messages.Reply {
	switch q := c.GetQuestion().GetQuestion().(type) {
	case *messages.Question_List:
		return l.permit(access.RouteLinkList, q.List.GetKind(), "")
	case *messages.Question_Find:
		return l.permit(access.RouteLinkRead, q.Find.GetKind(), "")
	case *messages.Question_Indexes:
		return l.permit(access.RouteLinkList, q.Indexes.GetKind(), "")
	case *messages.Question_Read:
		return l.permit(access.RouteLinkRead, q.Read.GetKind(), "")
	case *messages.Question_Watch:
		return l.permit(access.RouteLinkWatch, q.Watch.GetKind(), "")
	case *messages.Question_Outcome:
		// It names no kind. A client with limits may ask for requests of a session, whose ID is
		// random and so known only to its owner, but not for idempotency keys, which it could guess.
		if q.Outcome.GetRequest().GetSequence() > 0 && l.caller.Load().Has(access.Call) {
			return nil
		}
		if i := l.caller.Load(); i.Methods != nil && i.Has(access.Call) {
			return &messages.Reply{Code: messages.Code_CODE_FORBIDDEN, Message: fmt.Sprintf(
				"%.80s may call only some methods, so it cannot resolve idempotency keys over a link; retry the command with its key", i.Name)}
		}
		return l.permit(access.RouteLinkOutcome, "", "")
	}
	return l.permit("link question", "", "") // a kind of question without a rule
}

// checkQuestion returns the reply to an invalid question to a partition, else nil. The
// system partition answers no questions.
func (s *Server) checkQuestion(c *messages.Call) *messages.Reply {
	kind, key := "", ""
	switch q := c.GetQuestion().GetQuestion().(type) {
	case *messages.Question_List:
		kind = q.List.GetKind()
	case *messages.Question_Find:
		kind = q.Find.GetKind()
	case *messages.Question_Indexes:
		kind = q.Indexes.GetKind()
	case *messages.Question_Read:
		kind, key = q.Read.GetKind(), q.Read.GetKey()
	case *messages.Question_Watch:
		kind, key = q.Watch.GetKind(), q.Watch.GetKey()
	case *messages.Question_Outcome:
		id := q.Outcome.GetRequest()
		if err := checkRequestID(id, id.GetSequence() == 0); err != nil {
			return invalidReply("the request ID: " + err.Error())
		}
	default:
		return invalidReply("the question is empty or unknown to this version; upgrade this node")
	}
	if kind != "" && s.methods.kinds[kind] == nil || kind == "" && c.GetQuestion().GetOutcome() == nil {
		return &messages.Reply{Code: messages.Code_CODE_NOT_FOUND, Message: s.unknownKind(kind).message}
	}
	if key != "" {
		if err := actors.ValidateKey(key); err != nil {
			return actors.ToReply(err)
		}
	}
	if c.GetKind() != "" || c.GetKey() != "" || c.GetMethod() != "" || c.GetDelete() || c.GetRequest() != nil {
		return invalidReply("a question names only a partition: no actor, method or request ID")
	}
	count := uint64(s.engine.Route().GetPartitionCount())
	if count == 0 {
		return noCluster()
	}
	if c.GetPartition() == 0 || c.GetPartition() > count {
		return invalidReply(fmt.Sprintf("there is no partition %d to ask; there are 1 to %d", c.GetPartition(), count))
	}
	return nil
}
