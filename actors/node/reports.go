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

// gather asks every replica for a report, and calls then, on the loop, with the reports
// in the order of the partitions. With totals, the caller needs no figures of single partitions.
func (t *root) gather(ctx actor.Context, totals bool, then func([]*messages.ReplicaReport)) {
	r := &t.report
	r.asked = append(r.asked, then)
	totals = totals && (r.totals || r.waiting == 0) // an earlier caller may need them
	if r.waiting > 0 && r.totals == totals && r.began+t.ticksPerSecond() > t.number {
		return // a round is in progress
	}
	*r = reporting{round: r.round + 1, began: t.number, totals: totals, asked: r.asked}
	r.reports = t.missingReplicaReports()
	for _, p := range t.held {
		id, others := t.rows[p].GetReplicaId(), t.rows[p].GetOthers()
		if why, failed := t.failures[p]; failed {
			r.reports = append(r.reports, &messages.ReplicaReport{Partition: p, Others: others, ReplicaId: id, Role: RoleStopped, Failure: why})
			continue
		}
		pid, ok := t.PID(replica.Name(p))
		if !ok {
			r.reports = append(r.reports, &messages.ReplicaReport{Partition: p, Others: others, ReplicaId: id, Role: RoleRestarting})
			continue
		}
		r.waiting++
		round := r.round
		ctx.Send(pid, &replica.Report{Totals: totals, Reply: func(rep *messages.ReplicaReport) { t.gathered(round, rep) }})
	}
	t.gatherDone()
}

func (t *root) gathered(round uint64, rep *messages.ReplicaReport) {
	if r := &t.report; r.round == round && r.waiting > 0 {
		r.reports = append(r.reports, rep)
		r.waiting--
		t.gatherDone()
	}
}

func (t *root) gatherDone() {
	r := &t.report
	if r.waiting > 0 {
		return
	}
	slices.SortStableFunc(r.reports, func(a, b *messages.ReplicaReport) int { return int(a.GetPartition()) - int(b.GetPartition()) })
	asked := r.asked
	r.asked = nil
	for _, then := range asked {
		then(r.reports)
	}
}

// startReport sends this node's report to the ring owner. Without a link to the owner, it
// asks other nodes in turn to relay the report: one broken link does not make a node
// dead.
func (t *root) startReport(ctx actor.Context) {
	system, self := t.cfg.System.Root, ctx.Self()
	t.gather(ctx, true, func(reports []*messages.ReplicaReport) {
		report := &messages.NodeReport{Member: t.cfg.Self, Epoch: t.table.GetEpoch(), Replicas: reports, Draining: t.draining, Unreachable: t.unreachable()}
		owner := t.masterOf(ring.SystemPartition).node
		reached := slices.DeleteFunc(t.others(), func(node string) bool { return !t.up[node] })
		if owner != t.self() && !t.up[owner] && len(reached) > 0 {
			t.turns.relays++
			system.RequestWithCustomSender(actor.NewPID(reached[t.turns.relays%len(reached)], ringowner.NodeName), report, self)
			return
		}
		if owner != "" {
			system.Send(actor.NewPID(owner, ringowner.Name), report)
		}
	})
}

// relayReport relays the report of a node that cannot reach the ring owner, and sends that
// node the newest table in the owner's place.
func (t *root) relayReport(ctx actor.Context, m *messages.NodeReport) {
	if owner := t.masterOf(ring.SystemPartition).node; owner == t.self() || t.up[owner] {
		fault.Reached(t.cfg.Faults, "a report was relayed to an owner that its node cannot reach")
		ctx.Send(actor.NewPID(owner, ringowner.Name), m)
	}
	t.onTableRequest(ctx, &messages.TableRequest{Epoch: m.GetEpoch()})
}
