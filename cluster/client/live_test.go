package client

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// scriptedNode answers the calls of an in-process client by their number, from 1.
type scriptedNode struct {
	calls  atomic.Int64
	answer func(n int64, c *messages.Call) *messages.Reply
}

func (*scriptedNode) Route() *messages.Route { return &messages.Route{PartitionCount: 1} }

func (s *scriptedNode) Submit(c *messages.Call, done func(*messages.Reply)) {
	done(s.answer(s.calls.Add(1), c))
}

// countReply is the reply of counter.Get for a value below 128.
func countReply(value int64) *messages.Reply {
	return &messages.Reply{Code: actors.CodeOK, Payload: []byte{1 << 3, byte(value)}, Index: uint64(value)}
}

func withDigest(r *messages.Reply) *messages.Reply {
	r.Digest = protocol.LiveDigest(r)
	return r
}

// waitForever returns the values that a wait without an end saw within a time, and its error.
func waitForever(t *testing.T, n *scriptedNode, limit time.Duration) (seen []int64, err error) {
	c := InProcess(n)
	defer c.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer time.AfterFunc(limit, cancel).Stop()
	_, err = counter.Get.WaitUntil(ctx, c, "a", nil, func(count *counterpb.Count) bool {
		seen = append(seen, count.GetValue())
		return false
	})
	return seen, err
}

// A node of an earlier release answers each poll at once, like a plain query.
func TestLiveQueryPausesForOlderNodes(t *testing.T) {
	for _, callsPerValue := range []int64{1, 4} {
		synctest.Test(t, func(t *testing.T) {
			n := &scriptedNode{answer: func(n int64, _ *messages.Call) *messages.Reply { return countReply(1 + (n-1)/callsPerValue) }}
			seen, err := waitForever(t, n, 8*protocol.LivePause-time.Millisecond)
			if n.calls.Load() != 8 || int64(len(seen)) != 8/callsPerValue || !errors.Is(err, context.Canceled) {
				t.Errorf("%d calls gave %v, %v; want 8 calls and each value once", n.calls.Load(), seen, err)
			}
		})
	}
}

func TestLiveQueryOutlastsAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &scriptedNode{answer: func(n int64, c *messages.Call) *messages.Reply {
			switch {
			case n == 1:
				return withDigest(countReply(1))
			case n == 200 && c.GetMinIndex() == 1: // minutes later
				return withDigest(countReply(2))
			}
			return &messages.Reply{Code: actors.CodeUnavailable, Message: "no majority"}
		}}
		if seen, err := waitForever(t, n, 10*time.Minute); len(seen) != 2 || !strings.Contains(err.Error(), "last answer: no majority") {
			t.Errorf("got %v, %v; want both values, and the reason of the second outage", seen, err)
		}
	})
}

func TestLiveQueryEnds(t *testing.T) {
	for want, answer := range map[actors.Code]func(n int64, _ *messages.Call) *messages.Reply{
		// The first reply has the timeout of any call.
		actors.CodeUnavailable: func(int64, *messages.Call) *messages.Reply { return &messages.Reply{Code: actors.CodeOverloaded} },
		actors.CodeForbidden: func(n int64, _ *messages.Call) *messages.Reply {
			if n == 1 {
				return withDigest(countReply(1))
			}
			return &messages.Reply{Code: actors.CodeForbidden}
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			_, err := waitForever(t, &scriptedNode{answer: answer}, time.Hour)
			if actors.CodeOf(err) != want || errors.Is(err, context.Canceled) {
				t.Errorf("got %v, want %v", err, want)
			}
		})
	}
}

// A master ends waits only every 200 ms. If deadlines repeat at a multiple of that, a poll that misses its end is followed by
// others that miss it too.
func TestPollLeavesTheMasterTimeToEndItsWait(t *testing.T) {
	const ms = time.Millisecond
	for left, want := range map[time.Duration]time.Duration{
		0: ms, 200 * ms: 150 * ms, 251 * ms: ms, 400 * ms: 150 * ms, 600 * ms: 350 * ms, 1000 * ms: 750 * ms, 4000 * ms: 3000 * ms,
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), left)
			defer cancel()
			if got := pollWait(ctx); got != want {
				t.Errorf("with %v left: got a wait of %v, want %v", left, got, want)
			}
		})
	}
}
