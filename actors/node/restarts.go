package node

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/actors/supervisor"
)

func (t *root) onGivenUp(ctx actor.Context, r *supervisor.Report) {
	t.cfg.Logger.Error("actor failed too often; not restarting it", "actor", r.Name, "reason", fmt.Sprint(r.Reason))
	for _, p := range t.held {
		if replica.Name(p) == r.Name {
			t.failures[p] = fmt.Sprint(r.Reason)
			t.forgetMasters(ctx, t.rows[p])
		}
	}
}

// onSupervisorEvent passes on the supervisor's events. It records restarted children, because
// they have no state.
func (t *root) onSupervisorEvent(e supervisor.Event) {
	if e.Kind == supervisor.Restarted {
		t.restarted = append(t.restarted, e.Who)
	}
	if t.cfg.Observer.Supervisor != nil {
		t.cfg.Observer.Supervisor(e)
	}
}

// updateRestarted sends restarted actors the current state of the cluster.
func (t *root) updateRestarted(ctx actor.Context) {
	for _, who := range t.restarted {
		pid, ok := t.PID(who)
		if !ok {
			continue
		}
		for p, m := range t.masters {
			switch who {
			case coordinator.Name(uint64(p)):
				ctx.Send(pid, &call.TableChanged{Table: t.table})
				t.sendUnreachable(ctx, pid, uint64(p))
				ctx.Send(pid, &call.MasterChanged{Partition: uint64(p), Node: m.node, Term: m.term})
			case replica.Name(uint64(p)):
				t.updateReplica(ctx, uint64(p))
			case ringowner.Name:
				if p == ring.SystemPartition {
					ctx.Send(pid, &call.MasterChanged{Node: m.node, Term: m.term})
				}
			}
		}
	}
	t.restarted = nil
}
