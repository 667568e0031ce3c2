package cluster

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// crew is processes that come and go, each in a namespace of its own.
type crew struct {
	t       *testing.T
	lab     lab
	program string
	dir     string
	client  *http.Client
	kills   map[int]func()
	killed  int
}

func (c *crew) start(i int) {
	c.kills[i] = c.lab.run(c.t, i, c.program, c.dir, "--expect", "3", "--partitions", fmt.Sprint(splitPartitions),
		"--join-stable", "100ms", "--replace-after", "1h")
}

// owner returns the ring owner's status from any node, or nil.
func (c *crew) owner() *api.RebalanceView {
	for i := range c.kills {
		response, err := c.client.Get(fmt.Sprintf("http://%s:7420/v1/rebalance", address(i)))
		if err != nil {
			continue
		}
		view := &api.RebalanceView{}
		err = json.NewDecoder(response.Body).Decode(view)
		response.Body.Close()
		if err == nil && response.StatusCode == http.StatusOK {
			return view
		}
	}
	return nil
}

// settled says that these nodes and no others are members, that all of them report, and
// that nothing is to be moved.
func (c *crew) settled(view *api.RebalanceView, nodes int) bool {
	if view == nil || len(view.Moves) > 0 || len(view.Members) != nodes {
		return false
	}
	copies := 0
	for _, m := range view.Members {
		if m.Silent || m.ReportAgeMillis > 3000 || m.Copies == 0 {
			return false
		}
		copies += m.Copies
	}
	return copies == 3*(splitPartitions+1)
}

// killUntilSettled kills one node after the other, each at some moment of the moves
// under way, and starts it again, until as many nodes as wanted have everything.
func (c *crew) killUntilSettled(what string, nodes int) {
	c.t.Helper()
	began := time.Now()
	before := c.killed
	for !c.settled(c.owner(), nodes) {
		if time.Since(began) > 2*time.Minute {
			c.t.Fatalf("%s: not settled after %v: %+v", what, time.Since(began), c.owner())
		}
		if c.killed == 0 {
			c.pause(10 * time.Millisecond) // the moves must not end unseen
		} else {
			c.pause(rand.N(1500 * time.Millisecond))
		}
		view := c.owner()
		if view == nil || !slices.ContainsFunc(view.Moves, func(m api.MoveView) bool { return !m.Since.IsZero() }) {
			continue
		}
		victim := view.Members[rand.IntN(len(view.Members))]
		if victim.Copies < 4 && victim.Standing != "" {
			continue // it may be no member any more before it is back, and would be a new one
		}
		var i int
		if _, err := fmt.Sscanf(victim.Name, "n%d", &i); err != nil {
			c.t.Fatal(err)
		}
		c.kills[i]()
		c.killed++
		c.pause(rand.N(time.Second))
		c.start(i)
		if victim.Standing == "" { // one that leaves takes no calls any more
			c.ready(i)
		}
	}
	c.t.Logf("%s: settled after %v and the death of %d nodes", what, time.Since(began).Round(100*time.Millisecond), c.killed-before)
}

func (c *crew) pause(d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	<-timer.C
}

// ready waits until a node serves.
func (c *crew) ready(i int) {
	c.t.Helper()
	for began := time.Now(); time.Since(began) < patience; c.pause(50 * time.Millisecond) {
		response, err := c.client.Get(fmt.Sprintf("http://%s:7420/readyz", address(i)))
		if err != nil {
			continue
		}
		response.Body.Close()
		if response.StatusCode == http.StatusOK {
			return
		}
	}
	c.t.Fatalf("n%d is not ready within %v", i, patience)
}

// TestKillsWhileNodesComeAndGo has two processes join three that are written to, and
// leave again, and kills one after the other meanwhile. In the end each counter is what
// its receipts say, and every partition has its copies.
func TestKillsWhileNodesComeAndGo(t *testing.T) {
	l, inside := inRouter(t)
	if !inside {
		return
	}
	c := &crew{
		t: t, lab: l, program: testkit.Build(t, "cmd/ringmaster"), dir: t.TempDir(), kills: map[int]func(){},
		client: &http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}},
	}
	for i := range 3 {
		c.start(i + 1)
	}
	for i := range 3 {
		c.ready(i + 1)
	}
	r := &receipts{added: map[string]int64{}}
	stop := make(chan struct{})
	var writers sync.WaitGroup
	for i := range 3 {
		writers.Go(func() { r.write(i+1, stop) })
	}
	c.start(4)
	c.start(5)
	c.killUntilSettled("three to five", 5)
	for _, i := range []int{4, 5} {
		for began := time.Now(); ; c.pause(100 * time.Millisecond) {
			if a := post(c.client, 1, fmt.Sprintf("members/n%d/decommission", i), "", ""); a.status == http.StatusOK {
				break
			} else if time.Since(began) > patience {
				t.Fatalf("n%d is not decommissioned: %d %s", i, a.status, a.body)
			}
		}
	}
	c.killUntilSettled("five to three", 3)
	close(stop)
	writers.Wait()
	r.settle(t)
	if c.killed == 0 {
		t.Error("no node was killed; the test shows nothing")
	}
}
