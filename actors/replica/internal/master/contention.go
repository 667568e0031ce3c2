package master

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// contention measures what locks cost, for operators.
type contention struct {
	env *shared.Env
	// current has the costs of the running period, and previous those of the period before.
	current, previous lockCosts
}

type lockCosts map[actors.ActorID]lockCost

// lockCost has the fields of messages.ContendedActor.
type lockCost struct {
	waits, conflicts uint64
	waited           int64
}

const (
	contentionPeriod = 10 * time.Second
	// A period has up to contendedKept actors; the cheaper half then makes room. A report has up to contendedListed.
	contendedKept, contendedListed = 512, 10
	// contendedMin is the sum of waits from which an actor is worth a report.
	contendedMin = 100 * time.Millisecond
)

func (costs lockCosts) add(id actors.ActorID, c lockCost) {
	was := costs[id]
	costs[id] = lockCost{was.waits + c.waits, was.conflicts + c.conflicts, was.waited + c.waited}
}

type rankedActor struct {
	id actors.ActorID
	lockCost
}

// ranked returns the actors, the one with the longest waits first.
func (costs lockCosts) ranked() []rankedActor {
	ranks := make([]rankedActor, 0, len(costs))
	for id, c := range costs {
		ranks = append(ranks, rankedActor{id, c})
	}
	slices.SortFunc(ranks, func(a, b rankedActor) int {
		if a.waited != b.waited {
			return cmp.Compare(b.waited, a.waited)
		}
		return rows.CompareActors(a.id, b.id)
	})
	return ranks
}

func (c *contention) add(id actors.ActorID, cost lockCost) {
	if c.current == nil {
		c.current = lockCosts{}
	}
	if len(c.current) >= contendedKept {
		for _, cheap := range c.current.ranked()[contendedKept/2:] {
			delete(c.current, cheap.id)
		}
	}
	c.current.add(id, cost)
}

func (c *contention) beginWait(t *turn) {
	if t.waitsSince == 0 {
		t.waitsSince = c.env.Cfg.Steady()
	}
}

// endWait counts the wait of a turn, if it had one.
func (c *contention) endWait(id actors.ActorID, t *turn) {
	if t.waitsSince == 0 {
		return
	}
	waited := c.env.Cfg.Steady() - t.waitsSince
	t.waitsSince = 0
	c.env.Transactions.Waits.Add(1)
	c.env.Transactions.Waited.Add(waited)
	c.add(id, lockCost{waits: 1, waited: waited})
}

// addConflict counts an atomic send that must stop waiting.
func (c *contention) addConflict(id actors.ActorID, t *turn) {
	c.endWait(id, t)
	c.env.Transactions.Conflicts.Add(1)
	c.add(id, lockCost{conflicts: 1})
}

func (c *contention) forget(id actors.ActorID) {
	delete(c.current, id)
	delete(c.previous, id)
}

func (c *contention) ticked() {
	if c.env.Every(max(uint64(contentionPeriod/c.env.Cfg.Limits.Tick), 1)) {
		c.previous, c.current = c.current, nil
	}
}

// Contended returns the actors whose locks have recently caused the most waiting.
func (m *Master) Contended() (list []*messages.ContendedActor) {
	sums := lockCosts{}
	maps.Copy(sums, m.contention.previous)
	for id, cost := range m.contention.current {
		sums.add(id, cost)
	}
	maps.DeleteFunc(sums, func(_ actors.ActorID, c lockCost) bool { return c.waited < int64(contendedMin) })
	for _, c := range sums.ranked()[:min(len(sums), contendedListed)] {
		list = append(list, &messages.ContendedActor{Actor: nameOf(c.id), Waits: c.waits, Waited: c.waited, Conflicts: c.conflicts})
	}
	return list
}
