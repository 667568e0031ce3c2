package life

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/turnview"
)

// This file has the actions that lose a majority.

// A plan is the output of 'recover plan'. It announces what a recovery may lose.
type plan struct {
	Asked, Lost, Obstacles []string
	Confirm                string
	ConfirmReset           string `json:"confirm_reset"`
	Partitions             []plannedPartition
	Split                  turnview.SplitReport
}

// A plannedPartition has lost its majority. Its most complete copy comes first.
type plannedPartition struct {
	Partition uint64
	Copies    []plannedCopy
}

type plannedCopy struct {
	LastIndex uint64 `json:"last_index"`
}

// find returns nil for a partition that has kept its majority.
func (p *plan) find(partition uint64) *plannedPartition {
	for i := range p.Partitions {
		if p.Partitions[i].Partition == partition {
			return &p.Partitions[i]
		}
	}
	return nil
}

// mayLose reports whether the plan announces that an effect of an affected operation may be lost.
func (p *plan) mayLose(partition uint64, e *effect) bool {
	if e.receipt == nil {
		return true // it may wait for a send that is lost
	}
	affected := p.find(partition)
	return affected != nil && e.receipt.Index > affected.Copies[0].LastIndex
}

// empties reports whether a partition has no replica left.
func (p *plan) empties(partition uint64) bool {
	affected := p.find(partition)
	return affected != nil && len(affected.Copies) == 0
}

// maySplit reports whether the plan names an actor of an operation in a split transaction, or says that it can't tell.
func (p *plan) maySplit(o *operation) bool {
	for _, split := range p.Split.Transactions {
		named := slices.Concat(split.Lost, split.Uncertain)
		if slices.ContainsFunc(o.effects, func(e *effect) bool { return slices.Contains(named, e.actor.String()) }) {
			return true
		}
	}
	return len(p.Split.Incomplete) > 0
}

// recoverMajority loses two nodes while a third one lags, so that acknowledged writes are lost.
func (l *life) recoverMajority() {
	l.resize(max(len(l.site.members), firstNodes))
	group := l.anyGroup(func([]string) bool { return true })
	lagging, lost := group[0], group[1:]
	// The lagging node has the topics' messages and the locks' holders. It misses the deliveries, the departures and new watches.
	release := l.takeLocks()
	l.eachFollower("failing subscribers", breakFor(time.Hour))
	l.inParallel(bulletinFeature, topics, publish)
	l.letWork(1)
	since := time.Now()
	l.kill(lagging)
	l.fixFollowers()
	l.inParallel(bulletinFeature, topics, deliver)
	l.eachFollower("late watches", func(u *use, f follower) error { return supervise(u, f, lateChild) })
	release()
	l.letWork(2)
	l.kill(lost...)
	l.abandonWork()
	l.start(lagging)
	l.recoverWithout(lost, since)
}

// recoverAndReset loses all replicas of a group, but not of the system partition.
func (l *life) recoverAndReset() {
	l.resize(max(len(l.site.members), firstNodes))
	system := l.replicasOf(l.awaitStatus("partitions", func(*report) bool { return true }), 0)
	lost := l.anyGroup(func(nodes []string) bool {
		return slices.ContainsFunc(system, func(node string) bool { return !slices.Contains(nodes, node) })
	})
	since := time.Now()
	l.kill(lost...)
	l.abandonWork()
	l.recoverWithout(lost, since)
}

func (l *life) replicasOf(r *report, partition int) (nodes []string) {
	for _, replica := range r.Partitions[partition].Replicas {
		nodes = append(nodes, replica.Node)
	}
	l.random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes
}

// anyGroup returns the nodes of a random group that fits.
func (l *life) anyGroup(fits func(nodes []string) bool) []string {
	r := l.awaitStatus("a HEALTHY cluster", func(r *report) bool { return r.Word == apitypes.Healthy })
	for _, partition := range l.random.Perm(len(r.Partitions)) {
		if nodes := l.replicasOf(r, partition); fits(nodes) {
			return nodes
		}
	}
	l.t.Fatal("all groups have the same nodes")
	return nil
}

// recoverWithout follows the manual after the loss of some nodes, which then return empty. Entries since a time may be lost.
func (l *life) recoverWithout(lost []string, since time.Time) {
	l.wipe(lost...)
	l.site.members = l.site.without(lost...)
	l.awaitOutput("recover plan", "status")
	var p *plan
	l.await("a recovery", func() error {
		p = l.awaitPlan(func(p *plan) bool { return p.Confirm != "" && len(p.Lost) == len(lost) })
		o := l.attempt(l.ctx, "recover", "apply", "--confirm", p.Confirm)
		if o.code == cmd.ExitUsage {
			return o.err() // the plan has changed
		}
		if o.code == cmd.ExitOK && !strings.Contains(o.stderr, "revoked credentials may work again") {
			l.t.Fatalf("true: the recovery does not warn of lost revocations: %s", o)
		}
		return nil
	})
	l.ledger.each(func(o *operation) { p.excuse(o, since.Add(-clockMargin), l.partitionOf) })
	emptied := slices.ContainsFunc(l.allPartitions(), p.empties)
	if emptied {
		reset := l.awaitPlan(func(p *plan) bool { return p.ConfirmReset != "" })
		l.run("recover", "reset", "--confirm", reset.ConfirmReset)
	}
	for _, node := range lost {
		l.join(node)
	}
	l.replaceLostPeers(p)
	l.replaceLostTenants(p)
	l.fixFollowers()
	l.heal()
	if p.empties(1) {
		l.subscribe() // the manual says so
	}
	l.deleteStrandedRuns()
}

func (l *life) allPartitions() (all []uint64) {
	for partition := range uint64(l.site.deployed.partitions) {
		all = append(all, partition+1)
	}
	return all
}

func (l *life) awaitPlan(ready func(*plan) bool) (p *plan) {
	l.await("a plan of the recovery", func() error {
		p = &plan{}
		o := l.attempt(l.ctx, "recover", "plan", "-o", "json")
		if err := o.decode(p); err != nil {
			return err
		}
		if len(p.Obstacles) > 0 || len(p.Asked) < len(l.site.members) || !ready(p) {
			return fmt.Errorf("%s", o)
		}
		return nil
	})
	return p
}

// excuse allows the losses that a plan announces for an operation. Only entries since a time may be lost.
func (p *plan) excuse(o *operation, since time.Time, partitionOf func(actors.ActorID) uint64) {
	isAffected := func(id actors.ActorID) bool { return p.find(partitionOf(id)) != nil }
	affected := o.everywhere || slices.ContainsFunc(o.via, isAffected) ||
		slices.ContainsFunc(o.effects, func(e *effect) bool { return isAffected(e.actor) })
	recent := !o.endedBefore(since)
	exposed := affected && recent
	if exposed {
		o.exposed, o.torn = true, oneSidedSend
	}
	if exposed && p.maySplit(o) {
		o.split = splitTransaction
	}
	if slices.ContainsFunc(o.via, func(id actors.ActorID) bool { return p.empties(partitionOf(id)) }) {
		o.exposed = true
	}
	for i, e := range o.effects {
		partition := partitionOf(e.actor)
		switch {
		case p.empties(partition):
			e.lost = lostPartition
			o.exposed, o.settled = true, false
			o.torn, o.split = lostPartition, lostPartition
		case exposed && p.mayLose(partition, e):
			e.lost = lostEntry
		}
		// A node may still repeat a call without an answer, whose first turn is lost with its idempotency key.
		retried := o.acknowledged.IsZero() && (i > 0 || len(o.via) > 0)
		if exposed && (e.relayed || retried) {
			e.repeated = repeatedWork
		}
		// Partition 1 stores the subscriptions.
		if recent && (isAffected(e.actor) || p.empties(1)) {
			e.eventLost = eventGap
		}
	}
}

// deleteStrandedRuns removes the runs from before a recovery that wait for a lost send.
func (l *life) deleteStrandedRuns() {
	const grace = 10 * time.Second
	c := l.dial()
	defer c.Close()
	var open []actors.ActorID
	ended := func() (err error) {
		open, err = l.approveOrders(c)
		if err == nil && len(open) > 0 {
			return errors.New("runs are open")
		}
		return err
	}
	if l.poll(grace, ended) == nil {
		return
	}
	for range open {
		l.ledger.excuses.count(oneSidedSend, true)
	}
	l.await("the deletion of stranded runs", func() error {
		for _, run := range open {
			l.try("actor", "delete", run.String(), "--yes")
		}
		return ended()
	})
}
