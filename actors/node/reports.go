package node

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// reportCollector collects the reports of this node's replicas.
type reportCollector struct {
	view     *view
	clock    *clock
	local    *localReplicas
	children *children
	gateway  *gateway

	// round numbers the rounds; began is the tick at which the newest round started.
	round, began uint64
	// totals is set if the round omits the figures of single partitions.
	totals  bool
	waiting int
	reports []*messages.ReplicaReport
	asked   []func([]*messages.ReplicaReport)
}

// gather asks every replica for a report, and calls then, on the loop, with the reports in the
// order of the groups. With totals, the caller needs no figures of single partitions.
func (c *reportCollector) gather(ctx actor.Context, totals bool, then func([]*messages.ReplicaReport)) {
	c.asked = append(c.asked, then)
	totals = totals && (c.totals || c.waiting == 0) // an earlier caller may need them
	if c.waiting > 0 && c.totals == totals && c.began+c.clock.perSecond > c.clock.number {
		return // a round is in progress
	}
	c.round++
	c.began = c.clock.number
	c.totals = totals
	c.waiting = 0
	c.reports = c.local.missingReports(c.view)
	for _, g := range c.local.groups {
		id := c.local.rows[g].GetReplicaId()
		others := c.local.rows[g].GetOthers()
		if why, failed := c.local.failures[g]; failed {
			c.reports = append(c.reports, &messages.ReplicaReport{
				Partition: g.First(), Others: others, ReplicaId: id, Role: RoleStopped, Failure: why.reason, Diverged: why.diverged,
			})
			continue
		}
		pid, ok := c.children.PID(replicaName(g))
		if !ok {
			c.reports = append(c.reports,
				&messages.ReplicaReport{Partition: g.First(), Others: others, ReplicaId: id, Role: RoleRestarting})
			continue
		}
		c.waiting++
		round := c.round
		reply := func(rep *messages.ReplicaReport) { c.gateway.send(&replicaReport{round, rep}) }
		ctx.Send(pid, &replica.Report{Totals: totals, Reply: reply})
	}
	c.finish()
}

// replicaReport brings a report from the loop of its replica.
type replicaReport struct {
	round  uint64
	report *messages.ReplicaReport
}

// add records a replica's report, unless its round was superseded.
func (c *reportCollector) add(m *replicaReport) {
	if c.round == m.round && c.waiting > 0 {
		c.reports = append(c.reports, m.report)
		c.waiting--
		c.finish()
	}
}

// finish answers the callers once every replica has reported.
func (c *reportCollector) finish() {
	if c.waiting > 0 {
		return
	}
	slices.SortStableFunc(c.reports, func(a, b *messages.ReplicaReport) int { return int(a.GetPartition()) - int(b.GetPartition()) })
	asked := c.asked
	c.asked = nil
	for _, then := range asked {
		then(c.reports)
	}
}

// startReport sends this node's report to the ring owner. Without a link to the owner, it
// asks other nodes in turn to relay the report: one broken link does not make a node
// dead.
func (r *root) startReport(ctx actor.Context) {
	system := r.cfg.System.Root
	self := ctx.Self()
	r.reports.gather(ctx, true, func(reports []*messages.ReplicaReport) {
		report := &messages.NodeReport{
			Member: r.cfg.Self, Epoch: r.table.GetEpoch(), Replicas: reports, Draining: r.draining, Unreachable: r.unreachable(),
		}
		report.Damage = r.host.DamageReport()
		report.TakesChanges = true
		owner := r.owner()
		var reached []string
		if owner != r.nodeID && !r.up[owner] {
			reached = slices.DeleteFunc(r.others(), func(node string) bool { return !r.up[node] })
		}
		if len(reached) > 0 {
			r.relays++
			system.RequestWithCustomSender(actor.NewPID(reached[r.relays%len(reached)], ringowner.NodeName), report, self)
			return
		}
		if owner != "" {
			system.Send(actor.NewPID(owner, ringowner.Name), report)
		}
	})
}

// relayReport relays the report of a node that cannot reach the ring owner, and sends that
// node the newest table in the owner's place.
func (r *root) relayReport(ctx actor.Context, m *messages.NodeReport) {
	if owner := r.owner(); owner == r.nodeID || r.up[owner] {
		fault.Reached(r.cfg.Faults, "a report was relayed to an owner that its node cannot reach")
		ctx.Send(actor.NewPID(owner, ringowner.Name), m)
	}
	r.onTableRequest(ctx, &messages.TableRequest{Epoch: m.GetEpoch()})
}
