package sim

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/messages"
)

// Invariant runs a check repeatedly while clients work and faults occur, and once more at
// the end. An error is a violation. The check queries actors like any client; an error that
// only reports an unreachable node or an unknown outcome does not count.
//
// Sums over several actors are rarely invariant, because the actors are read at different
// times. Check them with [World.Finally].
func (w *World) Invariant(name string, every time.Duration, check func(c *Client) error) {
	w.Finally(name, check)
	w.Go(func(c *Client) {
		for c.Running() {
			c.Sleep(every)
			if seen, err := c.check(check); err != nil && !unreachable(err) {
				w.journal.Blame(seen)
				w.journal.Violate(name, "%v", err)
				return
			}
		}
	})
}

// Finally runs a check at the end, when the cluster is healthy and all sends between actors
// have arrived. An error is a violation.
func (w *World) Finally(name string, check func(c *Client) error) {
	w.AtEnd(func(c *Client) {
		seen, err := c.check(check)
		for tries := 0; err != nil && unreachable(err) && tries < 10; tries++ {
			w.Sleep(5 * time.Second)
			seen, err = c.check(check)
		}
		if err != nil {
			w.journal.Blame(seen)
			w.journal.Violate(name, "%v", err)
		}
	})
}

// check runs a user's check, and returns what it looked at.
func (c *Client) check(f func(c *Client) error) (journal.Culprit, error) {
	since := c.env.scheduler.Now()
	c.checks, c.used = true, nil
	err := f(c)
	return journal.Culprit{At: c.env.scheduler.Elapsed(), Actors: c.used, Check: &journal.Check{Client: c.index, Since: since}}, err
}

// unreachable reports whether an error only means that no node answered, or that an actor
// backs off after panics.
func unreachable(err error) bool {
	switch actors.CodeOf(err) {
	case messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_OVERLOADED, messages.Code_CODE_OUTCOME_UNKNOWN,
		messages.Code_CODE_NOT_MASTER, messages.Code_CODE_FAILED:
		return true
	default:
		return false
	}
}
