package client

import (
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// refusalFor returns a refusal by the master of the partitions 1 and 2.
func refusalFor(cause messages.Bottleneck) *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: 1000, Bottleneck: cause, FirstPartition: 1, LastPartition: 2}
}

func keyIn(partition uint64) string {
	for i := 0; ; i++ {
		if key := strconv.Itoa(i); ring.Partition("counter", key, fakePartitions) == partition {
			return key
		}
	}
}

// The node refuses all calls to one actor. The client spares it those that the refusals name, and no others.
func TestClientRefusesTheExcess(t *testing.T) {
	const calls = 200
	hot := keyIn(1)
	for cause, want := range map[messages.Bottleneck]struct{ spared, neighborServed bool }{
		messages.Bottleneck_BOTTLENECK_UNSPECIFIED: {false, true},
		messages.Bottleneck_BOTTLENECK_ACTOR:       {true, true},
		messages.Bottleneck_BOTTLENECK_MASTER:      {true, false},
	} {
		t.Run(cause.String(), func(t *testing.T) {
			testnodes.InVirtualTime(t, func(t *testing.T) {
				w := newFakeCluster(t, 1)
				c := w.dial()
				var refused atomic.Int64
				w.nodes[0].on(func(call *messages.Call) *messages.Reply {
					if call.GetKey() != hot {
						return nil
					}
					refused.Add(1)
					return refusalFor(cause)
				})
				served := offer(t, c, calls, hot, keyIn(2), keyIn(3))
				if spared := refused.Load() < calls/4; spared != want.spared {
					t.Errorf("the node refused %d of %d calls", refused.Load(), calls)
				}
				if (served[1] == calls) != want.neighborServed || served[2] != calls {
					t.Errorf("of %d calls, %d succeeded in the same group, and %d in another", calls, served[1], served[2])
				}
				_ = sched.Sleep(t.Context(), budgetKept+time.Second) // in virtual time
				w.nodes[0].on(func(*messages.Call) *messages.Reply { return nil })
				if served := offer(t, c, calls, hot); served[0] != calls || c.congestion.active.Load() {
					t.Errorf("after the overload, %d of %d calls succeeded", served[0], calls)
				}
			})
		})
	}
}

// offer calls each key every 5 ms, and counts the successes. Any failure must be certain.
func offer(t *testing.T, c *Client, calls int, keys ...string) []int {
	served := make([]int, len(keys))
	var mu sync.Mutex
	var callers sync.WaitGroup
	for range calls {
		for i, key := range keys {
			callers.Go(func() {
				_, err := addOne(within(t, time.Second), c, key)
				mu.Lock()
				defer mu.Unlock()
				if err == nil {
					served[i]++
				} else if actors.CodeOf(err) != actors.CodeUnavailable {
					t.Errorf("%s: got %v, want a call that did not run", key, err)
				}
			})
		}
		_ = sched.Sleep(t.Context(), 5*time.Millisecond) // in virtual time
	}
	callers.Wait()
	return served
}

// The node has room for any call that can wait for 3 s.
func TestPatientCallsPassAFlood(t *testing.T) {
	hot := keyIn(1)
	for _, floodTimeout := range []time.Duration{time.Second, 2 * time.Second} {
		testnodes.InVirtualTime(t, func(t *testing.T) {
			w := newFakeCluster(t, 1)
			c := w.dial()
			w.nodes[0].on(func(call *messages.Call) *messages.Reply {
				if call.GetTimeoutMs() >= 3000 {
					return nil
				}
				return refusalFor(messages.Bottleneck_BOTTLENECK_ACTOR)
			})
			var flood sync.WaitGroup
			defer flood.Wait()
			for i := range 400 {
				flood.Go(func() { _, _ = addOne(within(t, floodTimeout), c, hot) }) // it is refused
				if i%40 == 39 {
					if _, err := addOne(within(t, 5*time.Second), c, hot); err != nil {
						t.Error(err)
					}
				}
				_ = sched.Sleep(t.Context(), 5*time.Millisecond) // in virtual time
			}
		})
	}
}

// tryCall reports whether the client would send a call to a partition.
func tryCall(g *congestion, partition uint64, now time.Duration) bool {
	return g.refusal(&operation{partition: partition, call: &messages.Call{}}, int64(now)) == nil
}

func noteReply(g *congestion, r *messages.Reply, now time.Duration) {
	g.noteReply(&operation{partition: 1, call: &messages.Call{}}, r, func() int64 { return int64(now) })
}

// callsAllowed uses up the credit for partition 1.
func callsAllowed(g *congestion, now time.Duration) (n int) {
	for n < 1000 && tryCall(g, 1, now) {
		n++
	}
	return n
}

// A master that gets just enough calls refuses none for seconds. The excess must not reach it all at once then.
func TestBudgetLastsWhileCallsLackCredit(t *testing.T) {
	var g congestion
	noteReply(&g, refusalFor(messages.Bottleneck_BOTTLENECK_MASTER), 0)
	callsAllowed(&g, 0)
	for now := time.Second; now <= refusalKept; now += time.Second {
		g.sweep(int64(now))
		for range 10 {
			noteReply(&g, &messages.Reply{Code: messages.Code_CODE_OK}, now)
		}
		if got := callsAllowed(&g, now); got != 12 {
			t.Errorf("after %v, the client sent %d calls, want 11 and a probe", now, got)
		}
	}
	g.sweep(int64(refusalKept + time.Second))
	if g.active.Load() {
		t.Error("the budget lasts although the node refuses nothing")
	}
}

func TestSplitFreesThePartitionsOfTheNewGroup(t *testing.T) {
	var g congestion
	refusal := refusalFor(messages.Bottleneck_BOTTLENECK_MASTER)
	noteReply(&g, refusal, 0)
	callsAllowed(&g, 0)
	if tryCall(&g, 2, 0) {
		t.Error("before the split, partition 2 has credit of its own")
	}
	refusal.LastPartition = 1
	noteReply(&g, refusal, 0)
	if tryCall(&g, 1, 0) || !tryCall(&g, 2, 0) {
		t.Error("after the split, the budget must apply to partition 1 only")
	}
}

func TestOneRefusalDelaysNoCall(t *testing.T) {
	testnodes.InVirtualTime(t, func(t *testing.T) {
		w := newFakeCluster(t, 1)
		c := w.dial()
		var refused atomic.Bool
		w.nodes[0].on(func(*messages.Call) *messages.Reply {
			if refused.Swap(true) {
				return nil
			}
			return refusalFor(messages.Bottleneck_BOTTLENECK_ACTOR)
		})
		if _, err := addOne(within(t, 100*time.Millisecond), c, "hot"); err == nil {
			t.Fatal("the first call was not refused")
		}
		for range 100 {
			if _, err := addOne(within(t, 100*time.Millisecond), c, "hot"); err != nil {
				t.Fatal(err)
			}
		}
	})
}
