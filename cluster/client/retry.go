package client

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// backoffMin and backoffMax limit the pause between attempts that were refused, which
	// doubles. The minimum is one sweepInterval, the precision of parked calls.
	backoffMin = 20 * time.Millisecond
	backoffMax = time.Second
	// lastAttemptTime is what an attempt after a refusal for overload needs, or a quarter of the call's timeout if that is less.
	lastAttemptTime = 500 * time.Millisecond
	// sweepInterval is how often the client checks parked calls and deadlines. One periodic check
	// is cheaper than a timer for each call.
	sweepInterval = 20 * time.Millisecond
	// After idleAfter of these checks without a call, the client is idle and checks its
	// links at idleInterval only. The client of a node in this process has no links, and
	// then stops checking.
	idleAfter    = 50
	idleInterval = 500 * time.Millisecond
)

// retryRefused retries a call after a reply that did not end it.
func (c *Client) retryRefused(op *operation, from *peer, r *messages.Reply) {
	op.refusal.Store(r)
	op.sent.Store(false)
	op.avoid = from
	first := op.refusals == 0
	op.refusals++
	pause := jittered(backoff.Delay(backoffMin, backoffMax, op.refusals-1))
	switch r.GetCode() {
	case messages.Code_CODE_NOT_MASTER:
		c.learnMaster(op.partition, r.GetMasterNode())
		if first {
			pause = 0
		}
	case messages.Code_CODE_OVERLOADED:
		op.avoid = nil // another node would forward the call to the same master
		wait := time.Duration(r.GetRetryAfterMs()) * time.Millisecond
		pause = max(pause, wait+rand.N(wait/2+1)) // jitter must not shorten it
		// An attempt that is under way at the deadline would turn a call that did not run into an unknown outcome.
		if left := time.Duration(op.deadline - c.now()); left-pause < min((left+time.Since(op.created))/4, lastAttemptTime) {
			pause = max(pause, left)
		}
	default:
		c.forgetMaster(op.partition, from)
		if c.opts.failFast {
			c.expire(op, "")
			return
		}
		if others := len(*c.peers.Load()) > 1; first && others {
			pause = 0
		}
	}
	c.retry(op, pause)
}

// retryLost retries a call whose attempt got no reply.
func (c *Client) retryLost(op *operation, from *peer) {
	op.lost = true
	op.unsure.Store(true)
	op.sent.Store(false)
	op.avoid = from
	c.retry(op, 0)
}

// retry dispatches a call after a pause, immediately for 0.
func (c *Client) retry(op *operation, pause time.Duration) {
	if pause == 0 && c.life.Err() == nil {
		c.dispatch(op)
		return
	}
	c.park(op, c.now()+int64(pause))
}

// park keeps a call until due.
func (c *Client) park(op *operation, due int64) {
	op.due = due
	c.mu.Lock()
	closed := c.closed
	if !closed {
		c.parked = append(c.parked, op)
	}
	c.mu.Unlock()
	if closed {
		c.expire(op, reasonClosed)
	}
}

// jittered varies d by up to half, so that callers do not retry in step.
func jittered(d time.Duration) time.Duration {
	if d <= 0 {
		return 0
	}
	return d/2 + rand.N(d)
}

// sweepLoop checks parked calls, deadlines and links until the client closes.
func (c *Client) sweepLoop() {
	timer := time.NewTimer(sweepInterval)
	defer timer.Stop()
	for quiet := 0; ; {
		select {
		case <-c.life.Done():
			return
		case <-timer.C:
		case <-c.wake:
		}
		began := time.Now()
		c.sweep()
		quiet++
		// newOperation counts the call and then reads idle; this sets idle and then reads
		// the count. So at least one of the two sees the other.
		c.idle.Store(quiet > idleAfter)
		if c.open.Load() > 0 {
			quiet = 0
			c.idle.Store(false)
		}
		switch {
		case quiet <= idleAfter:
			// A sweep visits every call while replies wait for its lock, so it gets at most a fifth of the time.
			timer.Reset(min(max(4*time.Since(began), sweepInterval), idleInterval))
		case c.hasRemotePeer():
			timer.Reset(idleInterval)
		}
	}
}

func (c *Client) hasRemotePeer() bool {
	return slices.ContainsFunc(*c.peers.Load(), func(p *peer) bool { return p.local == nil })
}

func (c *Client) sweep() {
	now := c.now()
	c.congestion.sweep(now)
	for _, p := range *c.peers.Load() {
		for _, op := range p.sweep(now) {
			if op.deadline <= now {
				c.expire(op, fmt.Sprintf("%s did not answer in time", p.address))
			} else {
				c.retryLost(op, p)
			}
		}
	}
	var due []*operation
	c.mu.Lock()
	kept := c.parked[:0]
	for _, op := range c.parked {
		switch {
		case op.finished.Load():
		case op.due <= now || op.deadline <= now:
			due = append(due, op)
		default:
			kept = append(kept, op)
		}
	}
	clear(c.parked[len(kept):])
	c.parked = kept
	c.mu.Unlock()
	for _, op := range due {
		c.dispatch(op)
	}
}
