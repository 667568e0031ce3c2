package members

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// CheckedClock is the node's clock, limited to what the other members' clocks allow. It is safe for
// concurrent use.
//
// Gossip probes return the other members' clocks. Between probes the monotonic clock
// advances them, so a jump of this node's clock is corrected immediately. The monotonic
// clock stops while the machine sleeps; the next probes correct that, as they do when all
// clocks are changed together.
type CheckedClock struct {
	own, steady func() int64
	// began is the monotonic time of the node's start.
	began int64
	// allowed is the range that the others' clocks allow; nil allows any time.
	allowed atomic.Pointer[bounds]
	known   atomic.Bool

	mu     sync.Mutex
	others map[string]*sample
	// members is the number of members that the cluster is known to have at least.
	members int
	// alone means that no live member has a known clock.
	alone bool
	// trusted is how far the time that the last comparison chose was ahead of the monotonic clock;
	// nil: there was none.
	trusted *int64
}

// bounds limits how far the node's clock may be ahead of the monotonic clock.
type bounds struct{ least, most int64 }

// sample is how far a member's clock was ahead of this node's monotonic clock at the
// two newest probes.
type sample struct{ newest, before int64 }

// ahead returns the higher sample: a process that pauses reads an answer late, which makes
// the other clock look slow.
func (s *sample) ahead() int64 { return max(s.newest, s.before) }

// unknownFor is how long a started node waits for the others' clocks before it trusts
// its own. Gossip probes several members in that time.
const unknownFor = 10 * time.Second

// NewCheckedClock limits the clock own. members is the known size of the cluster. A node that joins one
// passes 0 and is assumed to be one of 3, the smallest cluster whose clocks have a median.
func NewCheckedClock(own, steady func() int64, members int) *CheckedClock {
	c := &CheckedClock{own: own, steady: steady, began: steady(), others: map[string]*sample{}, members: cmp.Or(members, 3)}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.compare()
	return c
}

// Now returns the time, and whether it was compared with the other members' clocks.
func (c *CheckedClock) Now() (now int64, known bool) {
	steady := c.steady()
	own := c.own()
	if r := c.allowed.Load(); r != nil {
		own = min(max(own, steady+r.least), steady+r.most)
	}
	return own, c.known.Load()
}

// Probed records the clock of a member.
func (c *CheckedClock) Probed(nodeID string, clock int64) {
	ahead := clock - c.steady()
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.others[nodeID]; s != nil {
		s.newest, s.before = ahead, s.newest
	} else {
		c.others[nodeID] = &sample{ahead, ahead}
	}
	c.alone = false
	c.compare()
}

// update records the members that gossip sees and the number of members in the table.
func (c *CheckedClock) update(members []gossip.Member, inTable int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	present := map[string]bool{}
	c.alone = true
	for _, m := range members {
		if m.Self || m.State == gossip.Left {
			continue
		}
		present[m.NodeID] = true
		if m.State == gossip.Alive && c.others[m.NodeID] != nil {
			c.alone = false
		}
	}
	maps.DeleteFunc(c.others, func(id string, _ *sample) bool { return !present[id] })
	if inTable > 0 { // else it does not belong to a cluster yet
		c.members = max(inTable, len(present)+1)
	}
	c.compare()
}

// compare computes the range that the others' clocks allow: the times near the median of all clocks.
// A failed member's clock counts as long as another member is alive.
func (c *CheckedClock) compare() {
	steady := c.steady()
	own := c.own() - steady
	all := []int64{own}
	if !c.alone {
		for _, s := range c.others {
			all = append(all, s.ahead())
		}
	}
	slices.Sort(all)
	n, tolerance := len(all), int64(apitypes.ClockTolerance)
	var allowed *bounds
	if n > 1 {
		reference := c.median(all[(n-1)/2], all[n/2], own)
		allowed, c.trusted = &bounds{reference - tolerance, reference + tolerance}, &reference
	}
	c.allowed.Store(allowed)
	agrees := n == 2 && all[1]-all[0] <= tolerance
	if c.members <= 1 || n >= min(c.members, 3) || agrees || steady-c.began >= int64(unknownFor) {
		c.known.Store(true)
	}
}

// median chooses a time between the two middle clocks. If they disagree, no majority shows which is
// right. The node then continues the time that it has trusted so far, which rejects a clock that
// jumped. A node that has just started takes the earlier one: the time of partitions can catch up, but
// it never goes back.
func (c *CheckedClock) median(earlier, later, own int64) int64 {
	switch {
	case later-earlier <= int64(apitypes.ClockTolerance):
		return min(max(own, earlier), later)
	case c.trusted == nil:
		return earlier
	}
	return min(max(*c.trusted, earlier), later)
}
