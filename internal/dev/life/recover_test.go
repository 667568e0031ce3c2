package life

import (
	"errors"
	"fmt"
	"slices"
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
	Partitions             []struct {
		Partition uint64
		Copies    []struct {
			LastIndex uint64 `json:"last_index"`
		}
	}
	Split turnview.SplitReport
}

// mayLose reports whether the plan announces that an effect may be lost.
func (p *plan) mayLose(partition uint64, e *effect) bool {
	for _, affected := range p.Partitions {
		if affected.Partition == partition {
			return len(affected.Copies) == 0 || e.receipt == nil || e.receipt.Index > affected.Copies[0].LastIndex
		}
	}
	return e.receipt == nil // it may wait for a send that is lost
}

// empties reports whether a partition has no replica left.
func (p *plan) empties(partition uint64) bool {
	for _, affected := range p.Partitions {
		if affected.Partition == partition {
			return len(affected.Copies) == 0
		}
	}
	return false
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
	since := time.Now()
	l.kill(lagging)
	l.letWork(4)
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
		return nil
	})
	l.excuse(p, since.Add(-clockMargin))
	emptied := slices.ContainsFunc(l.allPartitions(), p.empties)
	if emptied {
		reset := l.awaitPlan(func(p *plan) bool { return p.ConfirmReset != "" })
		l.run("recover", "reset", "--confirm", reset.ConfirmReset)
	}
	for _, node := range lost {
		l.join(node)
	}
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

// excuse allows the losses that a plan announces.
func (l *life) excuse(p *plan, since time.Time) {
	l.ledger.each(func(o *operation) {
		exposed := !o.endedBefore(since)
		emptied := false
		for _, e := range o.effects {
			partition := l.partitionOf(e.actor)
			if p.empties(partition) || (exposed && p.mayLose(partition, e)) {
				e.least = 0
			}
			// Work whose result is lost runs again, and so may a call whose idempotency key is lost.
			if exposed && e.receipt == nil && e.most > 0 {
				e.most = unlimited
			}
			emptied = emptied || p.empties(partition)
		}
		// The plan lists neither ordinary sends nor the parts in partitions without a replica.
		o.torn = o.torn || exposed || emptied
		o.split = o.split || emptied || (exposed && p.maySplit(o))
		o.exposed = o.exposed || exposed || emptied
	})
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
	l.await("the deletion of stranded runs", func() error {
		for _, run := range open {
			l.try("actor", "delete", run.String(), "--yes")
		}
		return ended()
	})
}
