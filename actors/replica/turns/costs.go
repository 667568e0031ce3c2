package turns

import (
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
)

// Costs holds how long the handlers of a node take. Any goroutine may use it.
type Costs struct {
	clock       func() int64
	methods     map[*actors.Method]*Cost
	activations map[string]*Cost // by kind; their cost is per KiB of state
}

// NewCosts returns the costs of the handlers of some behaviors. clock returns a monotonic
// time in nanoseconds.
func NewCosts(behaviors map[string]*actors.Behavior, clock func() int64) *Costs {
	c := &Costs{clock: clock, methods: map[*actors.Method]*Cost{}, activations: map[string]*Cost{}}
	for kind, b := range behaviors {
		c.activations[kind] = &Cost{Kind: kind}
		for _, m := range b.Methods() {
			c.methods[m] = &Cost{Kind: kind, Method: m.Name}
		}
	}
	return c
}

// now returns the time, or 0 without Costs.
func (c *Costs) now() int64 {
	if c == nil {
		return 0
	}
	return c.clock()
}

// activated and ran record the duration of an activation or a turn that started at began. They
// return the start time for the next measurement. Kinds and methods that the node did not start
// with are not measured.
func (c *Costs) activated(kind string, s *Start, began int64) int64 {
	now := c.now()
	if c != nil && c.activations[kind] != nil {
		c.activations[kind].add((now - began) / kibibytes(s))
	}
	return now
}

// of returns the cost of a method, or nil.
func (c *Costs) of(m *actors.Method) *Cost {
	if c == nil {
		return nil
	}
	return c.methods[m]
}

func (c *Costs) ran(cost *Cost, began int64) int64 {
	if cost == nil {
		return began
	}
	now := c.clock()
	cost.add(now - began)
	return now
}

// Each visits the cost of every method that has run.
func (c *Costs) Each(visit func(*Cost)) {
	for _, cost := range c.methods {
		if cost.count.Load() > 0 {
			visit(cost)
		}
	}
}

// slow reports whether a batch should not run on the loop.
func (c *Costs) slow(kind string, b *Batch) bool {
	var sum int64
	if cost := c.activations[kind]; b.Start != nil && cost != nil {
		sum = cost.mean.Load() * kibibytes(b.Start)
		if cost.slow() {
			return true
		}
	}
	for i := range b.Turns {
		if cost := c.methods[b.Turns[i].Method]; cost != nil {
			if cost.slow() {
				return true
			}
			sum += cost.mean.Load()
		}
	}
	return sum >= slowBatch
}

// kibibytes is the size of the state that an activation decodes, at least 1.
func kibibytes(s *Start) int64 { return int64(len(s.Stored.State)>>10) + 1 }

// A worker pays off if a turn takes at least slowTurn, or a batch at least slowBatch. Below that, switching
// goroutines costs the loop more than it saves. A turn of verySlowTurn takes longer than a fast turn does with
// cold caches.
const (
	slowTurn     = int64(50 * time.Microsecond)
	verySlowTurn = 4 * slowTurn
	slowBatch    = int64(time.Millisecond)
)

// Cost is how long one method takes.
type Cost struct {
	Kind, Method string
	count, total atomic.Int64
	// resultBytes is the size of a recent large result; see ResultMemory.
	resultBytes atomic.Int64
	// mean is a moving average without the outliers that the machine causes.
	mean atomic.Int64
	// share is the recent share of very slow turns, of fullShare. A method that often has such a turn runs on
	// workers, even if most of its turns are fast.
	share atomic.Int64
}

// fullShare is 100 % in fixed point.
const fullShare = 1 << 16

// Times returns how often the method ran, and its total time.
func (c *Cost) Times() (count int64, total time.Duration) {
	return c.count.Load(), time.Duration(c.total.Load())
}

// slow reports whether a turn should not run on the loop, because recent turns were slow on average, or more
// than one in 16 was very slow. A method that never ran could block the loop, so it counts as slow.
func (c *Cost) slow() bool {
	return c.count.Load() == 0 || c.mean.Load() >= slowTurn || c.share.Load() > fullShare/16
}

// add records a measured time. Concurrent calls may lose an update of the averages.
func (c *Cost) add(took int64) {
	c.total.Add(took)
	var slow int64
	if took >= verySlowTurn {
		slow = fullShare
	}
	if c.count.Add(1) == 1 {
		c.mean.Store(took)
		c.share.Store(slow)
		return
	}
	mean := c.mean.Load()
	share := c.share.Load()
	// The mean follows about the last 32 turns. A sample counts as at most eight times the mean,
	// so that a preempted goroutine does not distort it; the 5 µs let a mean near zero grow.
	c.mean.Store(mean + (min(took, 8*mean+int64(5*time.Microsecond))-mean)/32)
	// The share follows about the last 64 turns: a few slow turns in a row move a method to the
	// workers, but a single one does not.
	c.share.Store(share + (slow-share)/64)
}

// block notes that a turn blocks the loop.
func (c *Cost) block() { c.share.Store(fullShare) }
