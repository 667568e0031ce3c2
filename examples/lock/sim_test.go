package lock_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/lock"
	pb "github.com/ringmaster/ringmaster/examples/lock/lockpb"
)

// Clients compete for locks while nodes crash, links break and clocks jump. A token has one
// owner, and no token is granted after a higher one.
func TestTokensFence(t *testing.T) {
	sim.EachSeed(t, 4, func(t *testing.T, cfg sim.Config) {
		cfg.Behaviors = []*actors.Behavior{lock.Behavior()}
		var all *grants
		sim.Test(t, cfg, func(w *sim.World) { all = simulate(w) })
		if all.count < 50 || all.expired == 0 {
			t.Errorf("%d grants, %d of them expired, are too few to prove anything", all.count, all.expired)
		}
	})
}

func simulate(w *sim.World) *grants {
	all := &grants{highest: map[string]uint64{}, owners: map[token]string{}}
	for range 6 {
		w.Go(func(c *sim.Client) {
			for c.Running() {
				if err := all.compete(c, fmt.Sprintf("door-%d", c.Rand().IntN(4))); err != nil {
					w.Fail("%v", err)
					return
				}
			}
		})
	}
	w.Sleep(time.Minute)
	return all
}

type token struct {
	door   string
	number uint64
}

// grants are the tokens that clients received, in order.
type grants struct {
	// highest is the highest token of each door so far.
	highest map[string]uint64
	owners  map[token]string
	// expired counts the tokens that timed out before their owners released them.
	count, expired int
}

// compete acquires a lock and keeps it for a while. One in five is never released.
func (g *grants) compete(c *sim.Client, door string) error {
	owner := fmt.Sprintf("client-%d", c.Index())
	before := g.highest[door]
	ttl := time.Duration(c.Rand().Int64N(int64(3*time.Second))) + time.Millisecond
	got, err := lock.Acquire.Call(c.Context(), c, door, &pb.AcquireRequest{Owner: owner, TtlMs: ttl.Milliseconds()})
	if err != nil || !got.GetGranted() {
		c.Think()
		return nil
	}
	g.count++
	name := token{door, got.GetToken()}
	switch other := g.owners[name]; {
	case other != "" && other != owner:
		return fmt.Errorf("%s: token %d was granted to %s, then to %s", door, name.number, other, owner)
	case name.number < before:
		return fmt.Errorf("%s: token %d was granted after %d", door, name.number, before)
	}
	g.owners[name] = owner
	g.highest[door] = max(g.highest[door], name.number)
	c.Sleep(time.Duration(c.Rand().Int64N(int64(4 * time.Second))))
	if c.Rand().IntN(5) == 0 {
		return nil
	}
	released, err := lock.Release.Call(c.Context(), c, door, &pb.ReleaseRequest{Owner: owner, Token: name.number})
	if err == nil && !released.GetReleased() {
		g.expired++
	}
	return nil
}
