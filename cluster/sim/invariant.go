package sim

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
)

// Invariant runs a check repeatedly while clients work and faults occur, and once more at
// the end. An error is a violation. The check queries actors like any client; an error that
// only reports an unreachable node or an unknown outcome does not count.
//
// A sum over several actors is invariant only if transactions change them, and [actors.ReadTogether]
// reads them. Check other sums with [World.Finally].
func (w *World) Invariant(name string, every time.Duration, check func(c *Client) error) {
	w.Finally(name, check)
	w.Go(func(c *Client) {
		for c.Running() {
			c.Sleep(every)
			if seen, err := c.check(name, check); err != nil && !scenario.Transient(err) && !w.excused(err) {
				w.journal.Blame(seen)
				w.journal.Violate(name, "%v", err)
				return
			}
		}
	})
}

// finalRetries limits how often a final check runs again after a transient error.
const finalRetries = 10

// Finally runs a check at the end, when the cluster is healthy and all sends between actors
// have arrived. An error is a violation.
func (w *World) Finally(name string, check func(c *Client) error) {
	w.committed.Coverage.Invariants[name] += 0
	w.AtEnd(func(c *Client) {
		if w.scenario != nil {
			c.Typical()
		}
		seen, err := c.checkPatiently(name, check)
		if err == nil || (w.mixed() && w.excused(err)) {
			return
		}
		note := ""
		if scenario.Transient(err) {
			note = fmt.Sprintf(" (the check failed %d times on a healthy cluster)", finalRetries+1)
		} else if w.scenario != nil {
			note = w.scenario.unsettled()
		}
		w.journal.Blame(seen)
		w.journal.Violate(name, "%v%s", err, note)
	})
}

// checkPatiently repeats a check after transient errors.
func (c *Client) checkPatiently(name string, f func(c *Client) error) (journal.Culprit, error) {
	seen, err := c.check(name, f)
	for tries := 0; scenario.Transient(err) && tries < finalRetries; tries++ {
		c.env.director.Sleep(5 * time.Second)
		seen, err = c.check(name, f)
	}
	return seen, err
}

// check runs a user's check, counts it if it holds, and returns what it looked at.
func (c *Client) check(name string, f func(c *Client) error) (journal.Culprit, error) {
	since := c.env.scheduler.Now()
	c.checks, c.used = true, nil
	err := f(c)
	if err == nil {
		c.env.committed.Coverage.Invariants[name]++
	}
	return journal.Culprit{
		At: c.env.scheduler.Elapsed(), Actors: c.used, Named: scenario.Involved(err), Check: &journal.Check{Client: c.index, Since: since},
	}, err
}
