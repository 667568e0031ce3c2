package client

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// attemptTimeout limits one attempt. After that, the client sends the call again under the
	// same request ID. The nodes' own limit is lower.
	attemptTimeout = 5 * time.Second
	// attemptTimeoutMax is that limit for an old call; see attemptLimit.
	attemptTimeoutMax = 20 * time.Second
	// attemptTimeoutQueued is that limit after a refusal for overload. A node refuses what can't end within the attempt, so the
	// call could otherwise never pass a long queue, however much time its caller has.
	attemptTimeoutQueued = 5 * time.Minute
	// attemptGrace is how much longer than the node the client waits for an attempt.
	attemptGrace = time.Second
	// renewalsMax limits the sessions that one call may open. Each session is new to the
	// partition, so needing more means that something else is wrong.
	renewalsMax = 3
)

// operation is a call on its way through the client: dispatch sends an attempt, settle
// processes its reply, and finish or expire ends the call.
//
// At any time it has one owner (a goroutine, a link or the parked list), which may change
// it. expire may end it from elsewhere, so the fields that both use are atomic.
type operation struct {
	call      *messages.Call
	done      func(*messages.Reply)
	deadline  int64
	partition uint64
	// caller is set if no goroutine waits for the call. Once it ends, no further attempt is made.
	caller context.Context
	// placed means that partition is set.
	placed bool
	// poll means that the call is the poll of a live query.
	poll bool
	// session gave the call its request ID; nil for queries and for calls that came with
	// an ID.
	session *session
	// request is the request ID; nil for queries.
	request atomic.Pointer[messages.RequestID]

	attempts, refusals, renewals int
	// lost means that an attempt of this client ended without a definite reply.
	lost bool
	// avoid is the peer of the last failed attempt.
	avoid *peer
	// due is when a parked call is dispatched again.
	due int64
	// created is when the caller made the call.
	created time.Time
	// refusal is the newest reply that did not end the call.
	refusal atomic.Pointer[messages.Reply]

	// sent means that an attempt is in flight; unsure that an attempt ended without a
	// definite reply. While both are false, the call has certainly not run.
	sent, unsure atomic.Bool
	// finished means that the caller gets, or has, the result. settled means that the
	// result is final, so the session's low-water mark may pass the call.
	finished, settled atomic.Bool
}

func (c *Client) newOperation(call *messages.Call, timeout time.Duration, done func(*messages.Reply)) *operation {
	op := &operation{call: call, done: done, created: time.Now(), deadline: c.now() + int64(timeout)}
	op.poll = call.GetFollow() != nil
	if call.GetRequest() != nil {
		op.request.Store(call.GetRequest())
		op.unsure.Store(true) // the caller may have sent it before
	}
	c.open.Add(1)
	if c.idle.Load() {
		sched.Notify(c.wake)
	}
	return op
}

// dispatch sends the next attempt, or parks the call until one is possible.
func (c *Client) dispatch(op *operation) {
	now := c.now()
	if op.finished.Load() {
		return
	}
	if op.deadline <= now {
		c.expire(op, reasonTimeout)
		return
	}
	if op.caller != nil && op.caller.Err() != nil {
		c.expire(op, reasonOf(op.caller))
		return
	}
	if !op.placed && !c.place(op) {
		c.park(op, now)
		return
	}
	p := c.choose(op)
	if p == nil {
		if denied := c.denied(); denied != nil {
			c.settle(op, nil, actors.ToReply(denied))
			return
		}
		c.park(op, now)
		return
	}
	timeout := time.Duration(op.deadline - now)
	if op.call.GetQuestion().GetWatch() == nil { // a watch is a long poll
		timeout = min(timeout, protocol.LiveWait(op.call)+op.attemptLimit())
	}
	op.call.TimeoutMs = uint32(max(timeout.Milliseconds(), 1))
	if refusal := c.congestion.refusal(op, now); refusal != nil {
		c.retryRefused(op, p, refusal)
		return
	}
	// Set sent before checking finished: either expire sees sent, or this sees finished.
	op.sent.Store(true)
	if op.finished.Load() {
		return
	}
	op.call.Elsewhere = !c.opts.failFast && c.hasAlternative(p)
	op.attempts++
	if !p.send(op, now+int64(timeout+attemptGrace)) {
		op.sent.Store(false)
		op.avoid = p
		c.park(op, now+int64(backoffMin))
	}
}

// attemptLimit grows with the call's age. With a fixed limit, a node whose queue takes longer would only answer attempts that
// have ended, and their repetitions would keep the queue full.
func (op *operation) attemptLimit() time.Duration {
	if op.refusal.Load().GetCode() == messages.Code_CODE_OVERLOADED {
		return attemptTimeoutQueued
	}
	if op.attempts == 0 {
		return attemptTimeout
	}
	return min(attemptTimeout+time.Since(op.created).Truncate(attemptTimeout), attemptTimeoutMax)
}

// place finds the call's partition and gives the call a request ID. It returns false
// while the number of partitions is unknown.
func (c *Client) place(op *operation) bool {
	c.pollRoute()
	if c.partitions.Load() == 0 {
		return false
	}
	op.partition = c.partitionOf(op.call)
	op.placed = true
	if op.call.GetMaxLagMs() > 0 {
		op.call.MinIndex = max(op.call.GetMinIndex(), (*c.seen.Load())[op.partition].Load())
	}
	if !op.call.GetQuery() && op.request.Load() == nil {
		(*c.sessions.Load())[op.partition].assign(op)
	}
	return true
}

// settle processes the reply to an attempt, which is no longer in flight.
func (c *Client) settle(op *operation, from *peer, r *messages.Reply) {
	if op.finished.Load() {
		return
	}
	c.congestion.noteReply(op, r, c.now)
	switch r.GetCode() {
	case messages.Code_CODE_OK, messages.Code_CODE_REJECTED:
		if op.call.GetMaxLagMs() == 0 { // else a slave may have answered
			c.learnMaster(op.partition, r.GetMasterNode())
		}
		c.sawIndex(op.partition, r.GetIndex(), op.call.GetMinIndex())
		if op.session != nil && !op.session.known.Load() {
			op.session.known.Store(true)
		}
		c.finish(op, r)
	case messages.Code_CODE_FAILED, messages.Code_CODE_FORBIDDEN, messages.Code_CODE_UNAUTHENTICATED:
		c.settleAttempt(op, r, op.unsure.Load())
	case messages.Code_CODE_INVALID, messages.Code_CODE_NOT_FOUND:
		// A node with another program or other limits may have accepted the lost attempt.
		c.settleAttempt(op, r, op.lost)
	case messages.Code_CODE_OUTCOME_UNKNOWN:
		if r.GetReplayed() { // the call ran, but its reply was not kept
			c.finish(op, r)
			return
		}
		op.lost = true
		op.unsure.Store(true)
		c.retryRefused(op, from, r)
	case messages.Code_CODE_NOT_MASTER, messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_OVERLOADED:
		c.retryRefused(op, from, r)
	case messages.Code_CODE_SESSION_EXPIRED:
		if op.session == nil || op.unsure.Load() || op.renewals >= renewalsMax {
			c.finish(op, r)
			return
		}
		op.sent.Store(false)
		op.renewals++
		(*c.sessions.Load())[op.partition].renew(op)
		c.retry(op, 0)
	default:
		c.finish(op, r)
	}
}

// settleAttempt ends a call with a reply that applies only for the last attempt. unsure means
// that an earlier one may still take effect.
func (c *Client) settleAttempt(op *operation, r *messages.Reply, unsure bool) {
	if unsure && !op.call.GetQuery() {
		op.refusal.Store(r)
		reason := "this attempt failed, but an earlier call with the same idempotency key may still take effect"
		if op.lost {
			reason = "an attempt failed, and an earlier one got no answer"
		}
		c.expire(op, reason)
		return
	}
	c.finish(op, r)
}
