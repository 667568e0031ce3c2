package links

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/messages"
)

// read reads and submits calls until the link ends.
func (l *link) read(ctx context.Context) {
	defer func() {
		if cause := recover(); cause != nil {
			l.cfg.Logger.Error("link reader panicked", "client", l.conn.RemoteAddr(), "cause", cause)
			l.end(true, &messages.Reply{
				Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: "this node failed while it read the link; its log has the details",
			})
		}
	}()
	for {
		err := l.renewDeadline()
		if err == nil {
			err = l.readFrame(ctx)
		}
		if err != nil {
			l.readFailed(err)
			return
		}
		if !l.awaitDrained() || !l.awaitMemory() {
			return
		}
	}
}

// renewDeadline restarts the time limit of reads. It fails if the link ends.
func (l *link) renewDeadline() error {
	if err := l.conn.SetReadDeadline(time.Now().Add(l.cfg.Limits.Idle)); err != nil {
		return err
	}
	if l.isEnding() { // end may have set its own deadline before ours
		return net.ErrClosed
	}
	return nil
}

// readFailed ends the link after a read error.
func (l *link) readFailed(err error) {
	var netErr net.Error
	switch {
	case errors.As(err, new(malformedError)):
		l.endMalformed(err)
	case l.isEnding():
	case errors.As(err, &netErr) && netErr.Timeout():
		l.end(true, &messages.Reply{
			Code:    messages.Code_CODE_INVALID,
			Message: fmt.Sprintf("this link was idle for %v; idle clients must send empty frames", l.cfg.Limits.Idle),
		})
	default: // the client went away
		l.end(true, nil)
	}
}

// endMalformed ends the link after an invalid frame.
func (l *link) endMalformed(err error) {
	l.cfg.Logger.Warn("client sent a malformed frame; closing link", "client", l.conn.RemoteAddr(), "cause", err)
	l.end(true, &messages.Reply{Code: messages.Code_CODE_INVALID, Message: strings.ToValidUTF8(err.Error(), "?") + "; closing the link"})
}

// submit checks and submits one call.
func (l *link) submit(c *messages.Call) {
	id := c.GetId()
	size := dispatch.PayloadBytes(c)
	caller := l.caller.Load()
	m, problem := l.check(c, caller)
	if problem == nil && !dispatch.IsLive(c) {
		problem = l.reserve(size)
	}
	if problem != nil {
		if problem.GetCode() == messages.Code_CODE_FORBIDDEN {
			l.auditRejection(caller, c, problem.GetMessage())
		}
		problem.Id = id
		l.reply(problem, 0, nil)
		return
	}
	if !l.cfg.TrustCallers {
		auth.SetCaller(c, caller)
	}
	if dispatch.IsLive(c) {
		l.submitLive(c, caller)
		return
	}
	l.cfg.Metrics.CountStale(c)
	if m == nil {
		l.submitQuestion(c, caller) // l.check found no method
		return
	}
	c.Trace = checkTrace(c.GetTrace())
	running := l.cfg.Dispatcher.Begin(m, c)
	record := l.cfg.Dispatcher.Audit.Begin(l.address, caller, c)
	hide := auth.HidesErrors(caller, c)
	l.cfg.Dispatcher.Submit(caller, c, func(r *messages.Reply) {
		r = wire.CheckReplay(r)
		running.End(r)
		if record != nil {
			record(r)
		}
		l.answer(withID(auth.Redact(hide, r), id), size)
	})
}

// auditRejection records a call that its client may not send.
func (l *link) auditRejection(caller *access.Identity, c *messages.Call, cause string) {
	e := access.Entry{Identity: caller.Name, Address: l.address, Result: access.ResultRejected, Cause: cause}
	e.Action = "link question"
	if c.GetQuestion() == nil {
		e.Action = access.RouteLinkCall
		e.Target = c.GetKind() + "." + dispatch.MethodOf(c)
	} else if c.GetQuestion().GetTogether() != nil {
		e.Action, e.Target = access.RouteLinkCall, actors.TogetherMethod
	}
	l.cfg.Dispatcher.Audit.Log.Record(e)
}

// withID returns a reply with the ID of its call.
func withID(r *messages.Reply, id uint64) *messages.Reply {
	if r.GetId() != id {
		r = proto.CloneOf(r)
		r.Id = id
	}
	return r
}

// reserve counts a call as in flight, unless there are too many.
func (l *link) reserve(size int) *messages.Reply {
	limits := &l.cfg.Limits
	if l.calls.Load() >= int64(limits.Calls) || l.bytes.Load()+int64(size) > int64(limits.Bytes) {
		return &messages.Reply{
			Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: 100,
			Message: fmt.Sprintf("this link has %d calls with %d bytes in flight, the limit; wait for replies",
				l.calls.Load(), l.bytes.Load()),
		}
	}
	l.calls.Add(1)
	l.bytes.Add(int64(size))
	return nil
}

// awaitDrained blocks the reader while too many replies wait for the client to read them.
// It stops at an eighth of the limit, which leaves room for the replies to calls in flight, and
// much earlier while the node has too many. It reports false when the link has ended.
func (l *link) awaitDrained() bool {
	for {
		l.mu.Lock()
		full := l.backlogged()
		ended := l.closed || l.ending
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

// backlogged reports whether the link should get no further replies for now. The caller holds the lock.
func (l *link) backlogged() bool {
	return l.readyBytes > l.cfg.Limits.Unread/8 || (l.readyBytes > unreadStep && l.cfg.Responses.Full())
}

const (
	// throttledBytes of payloads in flight make a link share the blame for a crowded node.
	throttledBytes = 256 << 10
	// throttledPong is the interval of keepalives while a link is not read.
	throttledPong = 200 * time.Millisecond
)

// awaitMemory blocks the reader while calls wait for memory and this link has many bytes in flight.
// Further calls then wait in the client. It reports false when the link has ended.
func (l *link) awaitMemory() bool {
	throttled := func() bool { return l.bytes.Load() > throttledBytes && l.cfg.Crowded() }
	if !throttled() {
		return true
	}
	recheck := time.NewTicker(throttledPong)
	defer recheck.Stop()
	defer l.keepAlive()()
	for throttled() && !l.isEnding() {
		select {
		case <-l.drained:
		case <-recheck.C:
		}
	}
	return !l.isEnding()
}
