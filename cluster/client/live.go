package client

import (
	"context"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// noDeadline is the timeout of a poll that only its context ends.
const noDeadline = 100 * 365 * 24 * time.Hour

// pollMargin is the time that a poll needs after its wait. A master ends waits only every 200 ms, and then asks a majority.
const pollMargin = 250 * time.Millisecond

// awaitChange polls a query until its reply differs from the cursor's, and moves the cursor there.
func (c *Client) awaitChange(ctx context.Context, query *messages.Call, cursor *actors.LiveCursor) ([]byte, error) {
	for {
		at := protocol.ResumeLive(cursor.Digest, cursor.Index)
		if at.Ignored {
			if err := sched.Sleep(ctx, protocol.LivePause); err != nil {
				return nil, waitEnded(ctx.Err(), nil)
			}
		}
		// Each poll has its own call, because an attempt that was given up may still read the last one.
		call := &messages.Call{
			Kind: query.GetKind(), Key: query.GetKey(), Method: query.GetMethod(), Payload: query.GetPayload(),
			Query: true, Trace: query.GetTrace(), Caller: query.GetCaller(), Claims: query.GetClaims(),
		}
		at.Prepare(call, pollWait(ctx))
		reply, err := c.run(ctx, call)
		if !protocol.IsLiveValue(reply) {
			return nil, err
		}
		changed := at.Advance(reply)
		cursor.Digest, cursor.Index = at.Digest, at.Index
		if changed {
			return reply.GetPayload(), err
		}
	}
}

// pollWait is how long a poll waits at the master. It ends before the context, because only the end
// of a wait confirms the master and refreshes a reply that depends on the time.
func pollWait(ctx context.Context) time.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return protocol.LiveWaitMax
	}
	left := min(time.Until(deadline), 2*protocol.LiveWaitMax)
	wait := left * 3 / 4
	if left > pollMargin { // otherwise no wait is short enough, and the shortest would only multiply the polls
		wait = min(wait, left-pollMargin)
	}
	return max(wait, time.Millisecond)
}

// waitsForChange reports whether a call is a poll whose caller has a reply already. Such a call has no
// default timeout: a live query outlasts any outage.
func waitsForChange(call *messages.Call) bool { return len(call.GetFollow().GetDigest()) > 0 }

// waitEnded is the error of a wait whose context has ended. refusal is the newest reply that was not
// a value, or nil.
func waitEnded(cause error, refusal *messages.Reply) *actors.Error {
	e := &actors.Error{Code: actors.CodeUnavailable, Message: "stopped waiting for a change: " + cause.Error(), Err: cause}
	if text := refusal.GetMessage(); text != "" {
		e.Message += "; last answer: " + text
		e.Missing = refusal.GetMissing()
	}
	return e
}
