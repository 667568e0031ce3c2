package node

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// reporting collects the reports of this node's replicas.
type reporting struct {
	// round numbers the rounds; began is the tick at which the newest one started.
	round, began uint64
	// totals: the round omits the figures of single partitions.
	totals  bool
	waiting int
	reports []*messages.ReplicaReport
	asked   []func([]*messages.ReplicaReport)
}

// rotation selects nodes in turn: those asked for the table, and to relay a report.
type rotation struct{ asked, relays int }

// gather asks every replica for a report, and calls then, on the loop, with the reports in the
// order of the groups. With totals, the caller needs no figures of single partitions.
func (r *root) gather(ctx actor.Context, totals bool, then func([]*messages.ReplicaReport)) {
	g := &r.report
	g.asked = append(g.asked, then)
	totals = totals && (g.totals || g.waiting == 0) // an earlier caller may need them
	if g.waiting > 0 && g.totals == totals && g.began+r.ticksPerSecond() > r.number {
		return // a round is in progress
	}
	*g = reporting{round: g.round + 1, began: r.number, totals: totals, asked: g.asked}
	g.reports = r.missingReplicaReports()
	for _, group := range r.groups {
		id, others := r.rows[group].GetReplicaId(), r.rows[group].GetOthers()
		if why, failed := r.failures[group]; failed {
			g.reports = append(g.reports, &messages.ReplicaReport{Partition: group, Others: others, ReplicaId: id, Role: RoleStopped, Failure: why})
			continue
		}
		pid, ok := r.PID(replica.Name(group))
		if !ok {
			g.reports = append(g.reports, &messages.ReplicaReport{Partition: group, Others: others, ReplicaId: id, Role: RoleRestarting})
			continue
		}
		g.waiting++
		round := g.round
		ctx.Send(pid, &replica.Report{Totals: totals, Reply: func(rep *messages.ReplicaReport) { r.gathered(round, rep) }})
	}
	r.gatherDone()
}

func (r *root) gathered(round uint64, rep *messages.ReplicaReport) {
	if g := &r.report; g.round == round && g.waiting > 0 {
		g.reports = append(g.reports, rep)
		g.waiting--
		r.gatherDone()
	}
}

func (r *root) gatherDone() {
	g := &r.report
	if g.waiting > 0 {
		return
	}
	slices.SortStableFunc(g.reports, func(a, b *messages.ReplicaReport) int { return int(a.GetPartition()) - int(b.GetPartition()) })
	asked := g.asked
	g.asked = nil
	for _, then := range asked {
		then(g.reports)
	}
}

// startReport sends this node's report to the ring owner. Without a link to the owner, it
// asks other nodes in turn to relay the report: one broken link does not make a node
// dead.
func (r *root) startReport(ctx actor.Context) {
	system, self := r.cfg.System.Root, ctx.Self()
	r.gather(ctx, true, func(reports []*messages.ReplicaReport) {
		report := &messages.NodeReport{Member: r.cfg.Self, Epoch: r.table.GetEpoch(), Replicas: reports, Draining: r.draining, Unreachable: r.unreachable()}
		owner := r.masterOf(ring.SystemPartition).node
		reached := slices.DeleteFunc(r.others(), func(node string) bool { return !r.up[node] })
		if owner != r.self() && !r.up[owner] && len(reached) > 0 {
			r.rotation.relays++
			system.RequestWithCustomSender(actor.NewPID(reached[r.rotation.relays%len(reached)], ringowner.NodeName), report, self)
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
	if owner := r.masterOf(ring.SystemPartition).node; owner == r.self() || r.up[owner] {
		fault.Reached(r.cfg.Faults, "a report was relayed to an owner that its node cannot reach")
		ctx.Send(actor.NewPID(owner, ringowner.Name), m)
	}
	r.onTableRequest(ctx, &messages.TableRequest{Epoch: m.GetEpoch()})
}
