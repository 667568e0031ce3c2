package turns

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// WaitLimit says how long a turn may wait for its handler, in steady time. Its zero value is no limit.
type WaitLimit struct {
	// Grace is the time up to which the turn runs in any case. So a free actor serves any caller, however short its timeout.
	Grace int64
	// EndBy is when the handler should have returned.
	EndBy int64
}

// WaitLimitOf returns the limit of a call that begins to wait now. It leaves the last quarter of the caller's time for the
// commit and the reply, or for the refusal. The grace applies even past the deadline: a coordinator computes that from the time of
// its last tick, which is long ago after a pause of the process.
func WaitLimitOf(now, deadline int64, tick time.Duration) WaitLimit {
	if deadline == 0 {
		return WaitLimit{}
	}
	return WaitLimit{Grace: now + int64(tick), EndBy: deadline - max(deadline-now, 0)/4}
}

// Late reports whether a turn of a method would exceed its limit if it started now, and took some time beyond its handler's.
func (c *Costs) Late(limit WaitLimit, m *actors.Method, now int64, beyond time.Duration) bool {
	if limit.Grace == 0 || now <= limit.Grace {
		return false
	}
	return now+int64(c.Mean(m)+beyond) > limit.EndBy
}

// Mean returns the recent duration of a method's handler; 0 if it is not known.
func (c *Costs) Mean(m *actors.Method) time.Duration {
	if cost := c.of(m); cost != nil {
		return time.Duration(cost.mean.Load())
	}
	return 0
}

// A caller with less than pauseAll left pauses for all of it, and for pauseSlack more, because its own deadline may be a little later.
const pauseSlack, pauseAll, pauseMax = 100 * time.Millisecond, time.Second, 2 * time.Second

// LatePause returns the pause in milliseconds for a caller that has met a queue as long as its deadline. Quick retries would only
// take processor time from that queue. And a retry at the last moment would turn the refusal into an unknown outcome. takes is
// about how long the call's handlers take.
func LatePause(left, takes time.Duration) uint32 {
	pause := min(max(left/2, min(max(left, 0), pauseAll)+pauseSlack), pauseMax)
	if pause < left && left-pause < 2*takes { // a free actor would start the retry, although it can't end in time
		pause = left + pauseSlack
	}
	return uint32(pause.Milliseconds())
}

// LateReply refuses a call that can't end in the time that its caller has left.
func LateReply(method string, id actors.ActorID, left, takes time.Duration) *messages.Reply {
	return &messages.Reply{
		Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: LatePause(left, takes),
		Message: fmt.Sprintf("%s of %s did not run: more work is waiting than can end before its deadline; retry later", method, id),
	}
}
