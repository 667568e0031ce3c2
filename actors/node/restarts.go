package node

import (
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// decideRestart implements supervisor.Decider.
func decideRestart(_ string, reason any) supervisor.Directive {
	if err, ok := reason.(error); ok && errors.Is(err, call.ErrReplaceReplica) {
		return supervisor.StopAndReport
	}
	return supervisor.RestartHere
}

func (r *root) onGivenUp(ctx actor.Context, report *supervisor.Report) {
	r.cfg.Logger.Error("actor failed; not restarting it",
		"actor", report.Name, "failures", report.Failures, "reason", fmt.Sprint(report.Reason))
	err, _ := report.Reason.(error)
	for _, g := range r.local.groups {
		if replicaName(g) == report.Name {
			r.local.failures[g] = replicaFailure{reason: fmt.Sprint(report.Reason), diverged: errors.Is(err, call.ErrDiverged)}
			r.forgetMasters(ctx, r.local.rows[g])
			r.keepDiverged(g)
		}
	}
}

// keepDiverged has a failed replica copied if it has diverged: clients may have got answers for its abandoned entries.
func (r *root) keepDiverged(g protocol.GroupID) {
	if !r.local.failures[g].diverged || r.cfg.KeepDiverged == nil || g.First() == ring.SystemPartition {
		return
	}
	setCopying := func(copying bool) {
		if f, failed := r.local.failures[g]; failed {
			f.copying = copying
			r.local.failures[g] = f
		}
	}
	setCopying(true)
	r.cfg.KeepDiverged(g.First(), func() { r.gateway.send(callback(func() { setCopying(false) })) })
}

// onSupervisorEvent passes on the supervisor's events. It records restarted children, because
// they have no state.
func (r *root) onSupervisorEvent(e supervisor.Event) {
	if e.Kind == supervisor.Restarted {
		r.restarted = append(r.restarted, e.Who)
	}
	if r.cfg.Observer.Supervisor != nil {
		r.cfg.Observer.Supervisor(e)
	}
}

// updateRestarted sends restarted actors the current state of the cluster.
func (r *root) updateRestarted(ctx actor.Context) {
	for _, who := range r.restarted {
		pid, ok := r.PID(who)
		if !ok {
			continue
		}
		for p, m := range r.masters {
			switch who {
			case coordinator.Name(uint64(p)):
				r.coordinators.update(ctx, pid, uint64(p))
			case replicaName(protocol.GroupID(p)):
				r.updateReplica(ctx, protocol.GroupID(p))
			case ringowner.Name:
				if p == ring.SystemPartition {
					ctx.Send(pid, &call.MasterChanged{Node: m.node, Term: m.term})
				}
			}
		}
	}
	r.restarted = nil
}
