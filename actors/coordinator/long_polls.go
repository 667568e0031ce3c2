package coordinator

import (
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

// The long polls of live queries wait for seconds, and all return together when a master fails. So they have
// limits of their own, and never use up the limits of other requests.

// longPollsMax limits the long polls that are queued or in flight. It equals the default limit of a master's
// node, and bounds the memory here while no master refuses them.
const longPollsMax = 100_000

// longPolls is 1 for the long poll of a live query, and 0 for any other request.
func longPolls(r *call.Request) int {
	if r.Call.GetFollow() != nil && r.Call.GetQuery() {
		return 1
	}
	return 0
}

// refuseLongPoll returns the reply to a long poll that is invalid or over a limit, or nil.
func (c *coordinator) refuseLongPoll(r *call.Request) *messages.Reply {
	queued := c.backlog.longPolls
	switch {
	case r.Call.GetMaxLagMs() > 0:
		return &messages.Reply{Code: messages.Code_CODE_INVALID, Message: "a live query cannot be a stale read; leave out max_lag_ms"}
	case queued.count+c.inFlight.localLongPolls+c.inFlight.remoteLongPolls >= longPollsMax:
		return c.overloadedReply("too many live queries are waiting")
	case queued.count > 0 && queued.bytes+weight(r) > c.cfg.Limits.MaxHeldBytes:
		return c.overloadedReply("too many live queries are waiting for a master")
	}
	return nil
}

// dropWait makes a long poll return at once; its caller then sends the next long poll. A probe needs an
// immediate answer, and a second wait would outlast the deadline.
func dropWait(r *call.Request) {
	if f := r.Call.GetFollow(); f.GetWaitMs() > 0 {
		r.Call.Follow = &messages.Follow{Digest: f.GetDigest()} // an earlier attempt shares the old one
	}
}
