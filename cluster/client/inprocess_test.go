package client

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/messages"
)

// A client of a node in the same process has no connection and the same guarantees.
func TestInProcessClient(t *testing.T) {
	testnodes.InVirtualTime(t, testInProcessClient)
}

func testInProcessClient(t *testing.T) {
	w := newFakeCluster(t, 1)
	c := InProcess(w.nodes[0])
	defer c.Close()
	var refused atomic.Int64
	w.nodes[0].on(func(*messages.Call) *messages.Reply {
		switch refused.Add(1) {
		case 1:
			return &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE}
		case 2:
			return &messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN}
		}
		return nil
	})
	for want := int64(1); want <= 100; want++ {
		if got, err := addOne(within(t, 20*time.Second), c, "a"); err != nil || got != want {
			t.Fatalf("got %d, %v; want %d", got, err, want)
		}
	}
	w.nodes[0].on(func(*messages.Call) *messages.Reply { return noReply })
	if _, err := addOne(within(t, time.Second), c, "a"); actors.CodeOf(err) != messages.Code_CODE_OUTCOME_UNKNOWN {
		t.Errorf("noReply: %v", err)
	}
	// Calls wait until the node belongs to a cluster.
	n := &fakeNode{cluster: w, id: "lone"}
	n.route.Store(&messages.Route{NodeId: "lone"})
	early := InProcess(n)
	defer early.Close()
	answered := make(chan error, 1)
	go func() {
		_, err := addOne(within(t, 20*time.Second), early, "b")
		answered <- err
	}()
	n.route.Store(w.nodes[0].route.Load())
	if err := <-answered; err != nil {
		t.Error(err)
	}
}

// Clients cannot make calls that only partitions may make, not even within a node.
func TestClientsCannotSendForActors(t *testing.T) {
	w := newFakeCluster(t, 1)
	local := InProcess(w.nodes[0])
	defer local.Close()
	for name, c := range map[string]*Client{"over a link": w.dial(), "within a node": local} {
		for what, call := range map[string]*messages.Call{
			"a cause": {Kind: "counter", Key: "a", Method: "Add", Cause: &messages.Cause{}},
			"a send's request ID": {Kind: "counter", Key: "a", Method: "Add", Request: &messages.RequestID{
				Client: append([]byte("send"), 0, 0, 0, 0, 0, 0, 0, 1), Sequence: 1,
			}},
		} {
			replies := make(chan *messages.Reply, 1)
			c.Go(call, func(r *messages.Reply) { replies <- r })
			if r := <-replies; r.GetCode() != messages.Code_CODE_INVALID {
				t.Errorf("%s: %s: %v", name, what, r)
			}
		}
	}
	if n := w.nodes[0].received.Load(); n > 0 {
		t.Errorf("%d calls reached the node", n)
	}
}

// slowNode answers no call in time. It reports their timeouts.
type slowNode chan time.Duration

func (slowNode) Route() *messages.Route { return &messages.Route{PartitionCount: 1} }

func (n slowNode) Submit(call *messages.Call, _ func(*messages.Reply)) {
	n <- time.Duration(call.GetTimeoutMs()) * time.Millisecond
}

func TestAttemptsWaitLongerForASlowNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := make(slowNode, 1)
		c := InProcess(n, WithTimeout(time.Hour))
		defer c.Close()
		c.Go(&messages.Call{Kind: "counter", Key: "a", Method: "Add"}, func(*messages.Reply) {})
		want := []time.Duration{5 * time.Second, 10 * time.Second, 20 * time.Second, 20 * time.Second}
		if got := []time.Duration{<-n, <-n, <-n, <-n}; !slices.Equal(got, want) {
			t.Errorf("the attempts have the timeouts %v, want %v", got, want)
		}
	})
}
