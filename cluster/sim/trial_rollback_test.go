package sim

import (
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
)

// release is a program whose kinds send, set timers and start tasks.
func release(version uint64) []*actors.Behavior {
	v := actors.Version(version)
	return []*actors.Behavior{ledger(v), alarm(v), job(v)}
}

// rollbacksTrial restarts nodes with two versions in turn. After the faults, it rolls all nodes back
// and then forward, so that the final checks show whether waiting work survived.
func rollbacksTrial() trial {
	return trial{
		name: "rollbacks", behaviors: func() []*actors.Behavior { return release(2) },
		clientsOf: func(w *World) []func(c *Client) {
			return []func(c *Client){w.switchingVersions, pushing, ringing, asking, pushing, ringing}
		},
		finally: finals{"ledgers agree": ledgersAgree, "alarms ring once": alarmsRang, "jobs end": jobsEnded},
		then: func(w *World) {
			w.faults.Stop()
			w.restartWith(release(1))
			w.settler.awaitPlacement()
			w.checkRolledBack()
			w.restartWith(release(2))
		},
	}
}

func (w *World) switchingVersions(c *Client) {
	w.deploy(release(1))
	for c.Sleep(5 * time.Second); !w.faults.Over(); c.Sleep(virtual.Between(c.rng, time.Second, 6*time.Second)) {
		w.deploy(release(1 + c.rng.Uint64N(2)))
		if node := c.rng.IntN(len(w.fleet.Hosts)); w.Running(node) {
			w.Crash(node)
			w.Start(node)
		}
	}
}

func asking(c *Client) {
	for ; c.Running(); c.Think() {
		// The history records the outcome.
		_, _ = jobAsk.Call(c.Context(), c, c.Pick("job", 6).Key, &trialpb.AskRequest{Count: 1})
	}
}

// restartWith restarts all nodes with another program, and waits for their elections.
func (w *World) restartWith(behaviors []*actors.Behavior) {
	w.deploy(behaviors)
	for i := range w.Nodes() {
		w.Crash(i)
		w.Start(i)
	}
	w.Sleep(5 * time.Second)
}

// checkRolledBack checks that a cluster of version 1 refuses exactly the actors whose state version 2
// wrote, and names both versions.
func (w *World) checkRolledBack() {
	w.final.checkService()
	c := w.Client()
	c.Typical()
	for _, id := range w.committed.Actors() {
		if w.cfg.behavior(id.Kind) == nil || len(w.journal.Violations) > 0 {
			continue
		}
		newer := w.committed.WrittenBy(id) > 1
		_, err := c.Invoke(c.Context(), actors.Invocation{Actor: id, Method: "Audit", Query: true})
		switch {
		case newer && (err == nil || !strings.Contains(err.Error(), "version 1") || !strings.Contains(err.Error(), "version 2")):
			w.Fail("%s has a state of version 2, and version 1 answers: %v", id, err)
		case !newer && err != nil && !strings.Contains(err.Error(), "backing off"):
			w.Fail("%s has no state of version 2, and is refused: %v", id, err)
		}
	}
}

// stageRollback rolls back while actors of both versions have timers, sends and tasks pending, all
// in one partition. Those of the old actors continue, the others wait for the next upgrade.
func stageRollback(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Partitions: 1, Behaviors: release(2)}, func(w *World) {
		w.Finally("ledgers agree", ledgersAgree(w))
		w.Finally("jobs end", jobsEnded(w))
		c := w.Client()
		c.Typical()
		ctx := c.Context()
		must := func(_ any, err error) {
			if err != nil {
				w.Fail("%v", err)
			}
		}
		rang := func(key string) {
			if s, err := alarmAudit.Call(ctx, c, key, &trialpb.Nothing{}); s.GetRang()[1] != 1 {
				w.Fail("alarm/%s did not ring once: %v, %v", key, s, err)
			}
		}
		w.restartWith(release(1))
		must(alarmSet.Call(ctx, c, "old", &trialpb.SetRequest{Name: "t", InMs: 12_000}))

		w.restartWith(release(2))
		must(alarmSet.Call(ctx, c, "new", &trialpb.SetRequest{Name: "t", InMs: 2000}))
		must(ledgerPush.Call(ctx, c, "new", &trialpb.PushRequest{To: "new", Count: 1}))
		must(jobAsk.Call(ctx, c, "new", &trialpb.AskRequest{Count: 3}))

		w.restartWith(release(1))
		must(ledgerPush.Call(ctx, c, "old", &trialpb.PushRequest{To: "new", Count: 2}))
		must(ledgerPush.Call(ctx, c, "old", &trialpb.PushRequest{To: "other", Count: 2}))
		w.Sleep(time.Minute) // longer than failing work is retried
		w.checkRolledBack()
		rang("old")
		if s, err := ledgerAudit.Call(ctx, c, "old", &trialpb.Nothing{}); s.GetReplied()["other"] != 2 || len(s.GetReturned()) > 0 {
			w.Fail("ledger/old must have two replies of ledger/other, and no rejection: %v, %v", s, err)
		}

		w.restartWith(release(2))
		w.Settle()
		rang("new")
	}
}
