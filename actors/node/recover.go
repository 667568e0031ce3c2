package node

import (
	"cmp"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// recovery makes one replica the only voter of its group, on an operator's request. First its
// actor ends, then its group's configuration is replaced, then it runs again.
type recovery struct {
	ask   *messages.RecoverCopy
	reply func(error)
	// ended is set after the actor was told to stop.
	ended bool
}

type (
	recoveryReportsRequest struct {
		reply func([]*messages.CopyReport, error)
	}
	recoverRequest struct {
		ask   *messages.RecoverCopy
		reply func(error)
	}
	// recoverable has the replica's report before it ends.
	recoverable struct {
		recovery *recovery
		report   *messages.CopyReport
	}
	recovered struct {
		group protocol.GroupID
		row   *messages.ReplicaRow
		err   error
	}
)

// Copies returns what a recovery needs to know about this node's replicas. reply is called once,
// on the loop. A replica that does not run yet has the role "loading". One that is just restarting
// may prevent the call, so the caller limits its wait.
func (n *Node) Copies(reply func([]*messages.CopyReport, error)) {
	n.send(&recoveryReportsRequest{reply})
}

// Recover makes a replica of this node the only voter of its group. reply is called once, on the
// loop: without an error when this is durable and the replica runs.
func (n *Node) Recover(m *messages.RecoverCopy, reply func(error)) {
	n.send(&recoverRequest{m, reply})
}

// receiveRecovery handles the messages of a recovery, and ignores all others.
func (r *root) receiveRecovery(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *recoveryReportsRequest:
		r.onRecoveryReports(ctx, m)
	case *recoverRequest:
		r.onRecover(ctx, m)
	case *recoverable:
		r.onRecoverable(ctx, m)
	case *recovered:
		r.onRecovered(ctx, m)
	}
}

// roleLoading is the role of a replica that is about to run.
const roleLoading = "loading"

// onRecoveryReports asks the running replicas, and reads the state of the others from the store. A recovery would
// give up the data of a replica that is left out.
func (r *root) onRecoveryReports(ctx actor.Context, m *recoveryReportsRequest) {
	reports := make([]*messages.CopyReport, 0, len(r.local.groups))
	var failure error
	self := ctx.Self()
	waiting := len(r.local.groups) + 1
	add := func(c *messages.CopyReport, err error) {
		failure = cmp.Or(failure, err)
		if c != nil {
			reports = append(reports, c)
		}
		waiting--
		if waiting == 0 {
			m.reply(reports, failure)
		}
	}
	for _, g := range r.local.groups {
		pid, running := r.PID(replicaName(g))
		if _, failed := r.local.failures[g]; failed || !running {
			add(r.storedReport(g))
			continue
		}
		ctx.Send(pid, &replica.AskCopy{Reply: func(c *messages.CopyReport) {
			r.cfg.System.Root.Send(self, callback(func() { // the replica may be on another loop
				if c.GetRole() == roleLoading {
					add(r.storedReport(g))
				} else {
					add(c, nil)
				}
			}))
		}})
	}
	add(nil, nil)
}

// storedReport describes a replica that has failed or is about to run. It returns nil for one that is being removed.
func (r *root) storedReport(g protocol.GroupID) (*messages.CopyReport, error) {
	row := r.local.rows[g]
	if row == nil || r.local.removing[g] != 0 {
		return nil, nil
	}
	why, failed := r.local.failures[g]
	c, err := replica.CopyInStore(r.cfg.Store, row, r.nodeID, why.reason)
	if err != nil {
		return nil, err
	}
	if !failed {
		c.Role = roleLoading
	}
	return c, nil
}

// onRecover starts a recovery if the replica is unchanged since the operator's plan.
func (r *root) onRecover(ctx actor.Context, m *recoverRequest) {
	if m.ask.GetEmpty() != nil {
		r.createEmpty(m)
		return
	}
	g := protocol.GroupOf(m.ask)
	row := r.local.rows[g]
	var problem error
	switch {
	case m.ask.GetClusterId() != r.clusterID:
		problem = fmt.Errorf("this node belongs to cluster %s, not to %s", r.clusterID, m.ask.GetClusterId())
	case row == nil || row.GetReplicaId() != m.ask.GetReplicaId():
		problem = fmt.Errorf("this node has no replica %d of group %d", m.ask.GetReplicaId(), g)
	case r.local.recoveries[g] != nil || r.local.removing[g] != 0:
		problem = fmt.Errorf("group %d is being recovered or removed here", g)
	}
	if problem != nil {
		m.reply(problem)
		return
	}
	rec := &recovery{ask: m.ask, reply: m.reply}
	r.local.recoveries[g] = rec
	pid, running := r.PID(replicaName(g))
	switch _, failed := r.local.failures[g]; {
	case failed:
		if r.hasChild(replicaName(g)) { // stopped after failures, and still supervised
			if err := r.Children.Stop(ctx, replicaName(g)); err != nil {
				r.endRecovery(g, err)
				return
			}
		}
		r.rewrite(g)
	case !running:
		r.endRecovery(g, fmt.Errorf("group %d: its replica is starting; retry", g))
	default:
		self := ctx.Self()
		ctx.Send(pid, &replica.AskCopy{Reply: func(c *messages.CopyReport) { r.cfg.System.Root.Send(self, &recoverable{rec, c}) }})
	}
}

// onRecoverable ends the replica's actor, unless its group has a master.
func (r *root) onRecoverable(ctx actor.Context, m *recoverable) {
	g := protocol.GroupOf(m.recovery.ask)
	if r.local.recoveries[g] != m.recovery || m.recovery.ended {
		return
	}
	c, ask := m.report, m.recovery.ask
	switch {
	case c == nil || c.GetRole() == roleLoading:
		r.endRecovery(g, fmt.Errorf("group %d: its replica is starting; retry", g))
		return
	case c.GetMaster() != 0:
		r.endRecovery(g, fmt.Errorf("group %d has a master, replica %d, and needs no recovery", g, c.GetMaster()))
		return
	case c.GetLastIndex() != ask.GetLastIndex() || c.GetLastTerm() != ask.GetLastTerm():
		r.endRecovery(g,
			fmt.Errorf("group %d: the replica now ends with entry %d of term %d; create a new plan", g, c.GetLastIndex(), c.GetLastTerm()))
		return
	}
	m.recovery.ended = true
	if err := r.Children.Stop(ctx, replicaName(g)); err != nil || !r.hasChild(replicaName(g)) {
		r.rewrite(g)
	}
}

// rewrite replaces the configuration of the replica's group after its actor has ended.
func (r *root) rewrite(g protocol.GroupID) {
	rec := r.local.recoveries[g]
	rec.ended = true
	r.cfg.Logger.Warn("recovering the group from this replica only; writes that only other replicas had are lost",
		"group", g.First(), "replica", rec.ask.GetReplicaId(), "entry", rec.ask.GetLastIndex(), "term", rec.ask.GetTerm())
	r.host.Recover(r.local.rows[g], rec.ask, func(row *messages.ReplicaRow, err error) {
		r.gateway.send(&recovered{g, row, err})
	})
}

// onRecovered runs the replica again, whatever the result.
func (r *root) onRecovered(ctx actor.Context, m *recovered) {
	if m.row != nil {
		r.addLocal(m.row)
	}
	delete(r.local.failures, m.group)
	r.runReplica(ctx, m.group)
	r.endRecovery(m.group, m.err)
}

func (r *root) endRecovery(g protocol.GroupID, err error) {
	if rec := r.local.recoveries[g]; rec != nil {
		delete(r.local.recoveries, g)
		rec.reply(err)
	}
}

// continueRecovery continues the recoveries of replicas whose actor has ended.
func (r *root) continueRecovery(name string) {
	for _, g := range r.local.groups {
		if rec := r.local.recoveries[g]; rec != nil && rec.ended && replicaName(g) == name && !r.hasChild(name) {
			r.rewrite(g)
		}
	}
}
