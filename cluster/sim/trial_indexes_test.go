package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/examples/users/userspb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	setProfile   = actors.NewCommand[*userspb.User, *userspb.Empty]("profile", "Set")
	eraseProfile = actors.NewCommand[*userspb.Empty, *userspb.Empty]("profile", "Erase")
)

// profiles is a program with the indexes that the bits of a mask select.
func profiles(mask int) []*actors.Behavior {
	options := []actors.Option{actors.On(setProfile, func(tx *actors.Tx[*userspb.User], m *userspb.User) (*userspb.Empty, error) {
		tx.State = m
		return nil, nil
	}), actors.On(eraseProfile, func(tx *actors.Tx[*userspb.User], _ *userspb.Empty) (*userspb.Empty, error) {
		tx.Erase()
		return nil, nil
	})}
	for i, x := range []actors.Option{actors.Index("email"), actors.Index("country", "age")} {
		if mask>>i&1 == 1 {
			options = append(options, x)
		}
	}
	return []*actors.Behavior{actors.Define("profile", options...)}
}

// indexTrial changes profiles while nodes restart with programs that add and remove indexes.
func indexTrial() trial {
	return trial{
		name: "indexes", behaviors: func() []*actors.Behavior { return profiles(3) },
		clientsOf: func(w *World) []func(c *Client) {
			return []func(c *Client){w.redeploying, editing, editing, editing, editing, editing}
		},
		finally: finals{"unused indexes are dropped": unusedDropped},
		states:  []string{probeFound, probeBuilding},
	}
}

func (w *World) redeploying(c *Client) {
	w.nodes.Limits.ScanRows = 8 + c.rng.IntN(40)
	w.nodes.Limits.UnusedIndexTicks = uint64(20 + c.rng.IntN(200))
	w.deploy(profiles(0))
	for c.Sleep(5 * time.Second); w.scheduler.Now() < int64(w.cfg.Duration); c.Sleep(virtual.Between(c.rng, time.Second, 6*time.Second)) {
		w.deploy(profiles(min(c.rng.IntN(6), 3)))
		if node := c.rng.IntN(len(w.fleet.Hosts)); w.Running(node) {
			w.Crash(node)
			w.Start(node)
		}
	}
}

func unusedDropped(w *World) func(c *Client) error {
	question := &messages.Question{Question: &messages.Question_Indexes{Indexes: &messages.ListIndexes{Kind: "profile"}}}
	return func(c *Client) error {
		deadline := w.scheduler.Now() + int64(time.Minute)
		for p := uint64(1); p <= uint64(w.cfg.Partitions); {
			list := &messages.IndexList{}
			switch err := c.Ask(p, question, list); {
			case err != nil:
				return err
			case !slices.ContainsFunc(list.GetIndexes(), func(s *messages.IndexStatus) bool { return !s.GetDeclared() }):
				p++
			case w.scheduler.Now() > deadline:
				return fmt.Errorf("partition %d still has %v", p, list)
			default:
				c.Sleep(time.Second)
			}
		}
		return nil
	}
}

func editing(c *Client) {
	for ; c.Running(); c.Think() {
		// The history records the outcomes.
		id := actors.ActorID{Kind: "profile", Key: fmt.Sprintf("p%d", c.rng.IntN(150))}
		if c.rng.IntN(8) == 0 {
			_ = c.Delete(id)
			continue
		}
		state := &userspb.User{Country: word(c.rng), Age: c.rng.Int32N(3) - 1, Visits: c.rng.Uint32N(3)}
		if c.rng.IntN(3) > 0 {
			state.Email = new(word(c.rng))
		}
		if len(id.Key) == 2 {
			state.Email = nil
			state.PendingEmail = strings.Repeat("x", 2000) // replicated as deltas
		}
		_, _ = setProfile.Call(c.Context(), c, id.Key, state)
	}
}

// stageLookups finds rare and common values while groups fail over, split and move, and backups pause them.
func stageLookups(seed uint64) (Config, func(w *World)) {
	tr := indexTrial()
	tr.clientsOf = func(*World) []func(c *Client) { return []func(c *Client){editing, findingOwn, findingOwn} }
	cfg := growing(tr.config(seed))
	cfg.Partitions, cfg.Duration = 24, 30*time.Second
	cfg.Limits.ScanRows = 8 << (seed % 6)                                // a list takes many loads, or few
	cfg.Faults.Every = map[string]time.Duration{"clock": 0, "strobe": 0} // backups need a time that separates entries
	return cfg, func(w *World) {
		a := startArchive(w)
		w.Go(func(c *Client) {
			for ; w.Now() < w.cfg.Duration; c.Sleep(4 * time.Second) {
				a.takeBackup(c)
			}
		})
		tr.body(w)
	}
}

// findingOwn creates profiles, and must find each by its email and by its key.
func findingOwn(c *Client) {
	for ; c.Running(); c.Think() {
		key := fmt.Sprintf("%016x", c.rng.Uint64())
		if _, err := setProfile.Call(c.Context(), c, key, &userspb.User{Email: &key}); err != nil {
			continue
		}
		q := actors.ListQuery{Kind: "profile", Where: "email = " + key}
		if c.rng.IntN(4) == 0 {
			q = actors.ListQuery{Kind: "profile", Prefix: key}
		}
		if page, err := c.ListActors(c.Context(), q); err == nil && len(page.Actors) != 1 && !c.env.committed.Abandoned {
			c.env.journal.Violate("a lookup sees every earlier command", "%+v found %v", q, page.Actors)
		}
	}
}

func TestLookupsInChangingGroups(t *testing.T) {
	testkit.Slow(t)
	probes := map[string]int{}
	for _, seed := range seeds(t, 1) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			cfg, body := stageLookups(seed)
			addUp(probes, Test(t, cfg, body).Probes)
		})
	}
	t.Logf("states: %v", probes)
	if len(probes) > 0 && probes[probeMerged] == 0 {
		t.Errorf("no seed reached the state %q", probeMerged)
	}
}
