package api

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/messages"
)

// read reads and submits calls until the link ends.
func (l *link) read() {
	defer func() {
		if cause := recover(); cause != nil {
			l.server.logger.Error("link failed by a panic", "client", l.conn.RemoteAddr(), "cause", cause)
			l.end(true, &messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: "this node failed while it read the link; its log has the details"})
		}
	}()
	for {
		if err := l.conn.SetReadDeadline(time.Now().Add(l.server.cfg.Limits.LinkIdle)); err != nil {
			l.end(true, nil)
			return
		}
		if l.isEnding() { // end may have set its own deadline before ours
			return
		}
		body, err := l.frames.Next()
		if err == nil && len(body) == 0 {
			l.pongBack()
			continue
		}
		if err != nil {
			l.readFailed(err)
			return
		}
		if err := wire.DecodeCalls(body, l.take); err != nil {
			l.malformed(err)
			return
		}
		if !l.awaitDrained() {
			return
		}
	}
}

// readFailed ends the link after a read error.
func (l *link) readFailed(err error) {
	if l.isEnding() {
		return
	}
	var broken net.Error
	switch {
	case errors.Is(err, wire.ErrFrameTooLarge):
		l.malformed(err)
	case errors.As(err, &broken) && broken.Timeout():
		l.end(true, &messages.Reply{
			Code:    messages.Code_CODE_INVALID,
			Message: fmt.Sprintf("nothing came over this link for %v; a client sends empty frames while it has nothing to say", l.server.cfg.Limits.LinkIdle),
		})
	default: // the client went away
		l.end(true, nil)
	}
}

// malformed ends the link after an invalid frame.
func (l *link) malformed(err error) {
	l.server.logger.Warn("client sent a malformed frame; closing link", "client", l.conn.RemoteAddr(), "cause", err)
	l.end(true, &messages.Reply{Code: messages.Code_CODE_INVALID, Message: strings.ToValidUTF8(err.Error(), "?") + "; the link ends here"})
}

// take checks and submits one call.
func (l *link) take(c *messages.Call) {
	id, weight := c.GetId(), len(c.GetPayload())
	m, problem := l.check(c)
	if problem == nil {
		problem = l.count(weight)
	}
	if problem != nil {
		problem.Id = id
		l.reply(problem, 0, nil)
		return
	}
	l.server.metrics.stale(c)
	if m == nil {
		l.takeQuestion(c) // l.check found no method
		return
	}
	c.Caller = l.caller.Load().Name
	c.Trace = checkTrace(c.GetTrace())
	started, span := m.begin(), l.server.startSpan(m, c)
	l.server.engine.Submit(c, func(r *messages.Reply) {
		r = wire.CheckReplay(r)
		actors.EndSpan(span, r)
		m.end(started, r.GetCode())
		l.answer(withID(r, id), weight)
	})
}

// withID returns a reply with the ID of its call.
func withID(r *messages.Reply, id uint64) *messages.Reply {
	if r.GetId() != id {
		r = proto.CloneOf(r)
		r.Id = id
	}
	return r
}

// check returns the method of a call, or the reply to an invalid call. A question to a
// partition has no method.
func (l *link) check(c *messages.Call) (*method, *messages.Reply) {
	s := l.server
	var m *method
	var problem *messages.Reply
	switch {
	case c.GetCause() != nil:
		// Only partitions send for actors; a client that could would be any actor.
		problem = invalidReply("the call has a cause, which only sends, timers and tasks of the cluster have; leave it out")
	case len(c.GetPayload()) > s.cfg.Limits.BodyBytes:
		problem = invalidReply(tooLarge(s.cfg.Limits.BodyBytes).Message)
	case c.GetQuestion() != nil:
		if problem = s.checkQuestion(c); problem == nil {
			problem = l.permitQuestion(c)
		}
	default:
		if problem = l.permitCall(c); problem != nil {
			break
		}
		m, problem = s.checkMethod(c)
	}
	if problem != nil {
		return nil, problem
	}
	if c.GetTimeoutMs() == 0 {
		c.TimeoutMs = s.timeoutMillis(s.cfg.Limits.CallTimeout)
	} else if most := uint32(s.cfg.Limits.CallTimeoutMax.Milliseconds()); c.GetTimeoutMs() > most {
		c.TimeoutMs = most
	}
	if s.engine.Route().GetPartitionCount() == 0 {
		return nil, noCluster()
	}
	return m, nil
}

// permitCall returns the reply to a call that the client may not make, else nil.
func (l *link) permitCall(c *messages.Call) *messages.Reply {
	method := c.GetMethod()
	if c.GetDelete() {
		method = deletionName
	}
	return l.permit(access.RouteLinkCall, c.GetKind(), method)
}

func (l *link) permit(route, kind, method string) *messages.Reply {
	i := l.caller.Load()
	if i == access.Everyone() {
		return nil
	}
	rule, _ := access.RuleOf(route)
	if i.Allows(rule.Needs, kind, method) {
		return nil
	}
	return forbiddenReply(i, rule.Needs, kind, method)
}

// checkMethod checks a call of an actor.
func (s *Server) checkMethod(c *messages.Call) (*method, *messages.Reply) {
	var m *method
	var u *unknownName
	if k := s.methods.kinds[c.GetKind()]; k != nil && c.GetDelete() {
		m = k.deletion
	} else {
		m, u = s.callable(c.GetKind(), c.GetMethod(), c.GetQuery())
	}
	if u != nil {
		return nil, &messages.Reply{Code: messages.Code_CODE_NOT_FOUND, Message: u.message}
	}
	if err := actors.ValidateKey(c.GetKey()); err != nil {
		return nil, actors.ToReply(err)
	}
	switch {
	case c.GetDelete() && (c.GetMethod() != "" || len(c.GetPayload()) > 0):
		return nil, invalidReply("a delete has no method and no payload")
	case c.GetQuery() && !m.Query:
		return nil, invalidReply(m.String() + " is a command, and the call says that it is a query")
	case c.GetMaxLagMs() > 0 && !m.Query:
		return nil, invalidReply(m.String() + " is a command; only queries accept stale reads")
	}
	c.Query, c.Partition = m.Query, 0
	if id := c.GetRequest(); id != nil && !m.Query {
		if err := checkRequestID(id, c.GetIdempotencyKey()); err != nil {
			return nil, invalidReply("the request ID: " + err.Error())
		}
	}
	return m, nil
}

func invalidReply(message string) *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_INVALID, Message: message}
}

// count counts a call as in flight, unless there are too many.
func (l *link) count(weight int) *messages.Reply {
	limits := &l.server.cfg.Limits
	if l.calls.Load() >= int64(limits.LinkCalls) || l.bytes.Load()+int64(weight) > int64(limits.LinkBytes) {
		return &messages.Reply{
			Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: 100,
			Message: fmt.Sprintf("this link has %d calls with %d bytes in flight, the limit; wait for replies", l.calls.Load(), l.bytes.Load()),
		}
	}
	l.calls.Add(1)
	l.bytes.Add(int64(weight))
	return nil
}

// awaitDrained blocks the reader while too many replies wait for the client to read them.
// It reports false when the link ended.
func (l *link) awaitDrained() bool {
	for {
		l.mu.Lock()
		full, ended := l.readyBytes > l.server.cfg.Limits.LinkUnread/8, l.closed || l.ending
		l.mu.Unlock()
		if ended {
			return false
		}
		if !full {
			return true
		}
		<-l.drained
	}
}
