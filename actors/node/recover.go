package node

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/messages"
)

// recovery makes one replica the only voter of its partition, on an operator's request.
// First its actor ends, then its group's configuration is replaced, then it runs again.
type recovery struct {
	ask   *messages.RecoverCopy
	reply func(error)
	// ended is set after the actor was told to stop.
	ended bool
}

type (
	copiesRequest struct {
		reply func([]*messages.CopyReport, error)
	}
	recoverRequest struct {
		ask   *messages.RecoverCopy
		reply func(error)
	}
	// recoverable has the replica's report before it ends.
	recoverable struct {
		recovery *recovery
		copy     *messages.CopyReport
	}
	recovered struct {
		partition uint64
		row       *messages.ReplicaRow
		err       error
	}
)

// Copies returns the reports on this node's replicas that recovery needs. reply is called
// once, on the loop, with those that answer. A replica that is just restarting may
// prevent the call, so the caller limits its wait.
func (n *Node) Copies(reply func([]*messages.CopyReport, error)) {
	n.root.Send(n.pid, &copiesRequest{reply})
}

// Recover makes a replica of this node the only voter of its partition. reply is called
// once, on the loop: without an error when this is durable and the replica runs.
func (n *Node) Recover(m *messages.RecoverCopy, reply func(error)) {
	n.root.Send(n.pid, &recoverRequest{m, reply})
}

// onCopies asks the running replicas, and reads the state of the others from the store.
func (t *root) onCopies(ctx actor.Context, m *copiesRequest) {
	reports := make([]*messages.CopyReport, 0, len(t.held))
	waiting := 1
	answer := func() {
		if waiting--; waiting == 0 {
			m.reply(reports, nil)
		}
	}
	for _, p := range t.held {
		if why, failed := t.failures[p]; failed {
			c, err := replica.CopyInStore(t.cfg.Store, t.rows[p], t.self(), why)
			if err != nil {
				m.reply(nil, err)
				return
			}
			reports = append(reports, c)
			continue
		}
		pid, ok := t.PID(replica.Name(p))
		if !ok {
			continue // it is starting
		}
		waiting++
		ctx.Send(pid, &replica.AskCopy{Reply: func(c *messages.CopyReport) {
			if c != nil {
				reports = append(reports, c)
			}
			answer()
		}})
	}
	answer()
}

// onRecover starts a recovery if the replica is unchanged since the operator's plan.
func (t *root) onRecover(ctx actor.Context, m *recoverRequest) {
	if m.ask.GetEmpty() != nil {
		t.createEmpty(m)
		return
	}
	p := m.ask.GetPartition()
	row := t.rows[p]
	var problem error
	switch {
	case m.ask.GetClusterId() != t.clusterID:
		problem = fmt.Errorf("this node belongs to cluster %s, not to %s", t.clusterID, m.ask.GetClusterId())
	case row == nil || row.GetReplicaId() != m.ask.GetReplicaId():
		problem = fmt.Errorf("this node has no replica %d of partition %d", m.ask.GetReplicaId(), p)
	case t.recoveries[p] != nil || t.leaving[p] != 0:
		problem = fmt.Errorf("partition %d is being recovered or removed here", p)
	}
	if problem != nil {
		m.reply(problem)
		return
	}
	r := &recovery{ask: m.ask, reply: m.reply}
	t.recoveries[p] = r
	pid, running := t.PID(replica.Name(p))
	switch _, failed := t.failures[p]; {
	case failed:
		if t.hasChild(replica.Name(p)) { // stopped after failures, and still supervised
			if err := t.Children.Stop(ctx, replica.Name(p)); err != nil {
				t.endRecovery(p, err)
				return
			}
		}
		t.rewrite(p)
	case !running:
		t.endRecovery(p, fmt.Errorf("partition %d: its replica is starting; retry", p))
	default:
		self := ctx.Self()
		ctx.Send(pid, &replica.AskCopy{Reply: func(c *messages.CopyReport) { t.cfg.System.Root.Send(self, &recoverable{r, c}) }})
	}
}

// onRecoverable ends the replica's actor, unless its group has a master.
func (t *root) onRecoverable(ctx actor.Context, m *recoverable) {
	p := m.recovery.ask.GetPartition()
	if t.recoveries[p] != m.recovery || m.recovery.ended {
		return
	}
	c, ask := m.copy, m.recovery.ask
	switch {
	case c == nil:
		t.endRecovery(p, fmt.Errorf("partition %d: its replica is starting; retry", p))
		return
	case c.GetMaster() != 0:
		t.endRecovery(p, fmt.Errorf("partition %d has a master, replica %d, and needs no recovery", p, c.GetMaster()))
		return
	case c.GetLastIndex() != ask.GetLastIndex() || c.GetLastTerm() != ask.GetLastTerm():
		t.endRecovery(p, fmt.Errorf("partition %d: the replica now ends with entry %d of term %d; create a new plan", p, c.GetLastIndex(), c.GetLastTerm()))
		return
	}
	m.recovery.ended = true
	if err := t.Children.Stop(ctx, replica.Name(p)); err != nil || !t.hasChild(replica.Name(p)) {
		t.rewrite(p)
	}
}

// rewrite replaces the configuration of the replica's group after its actor has ended.
func (t *root) rewrite(p uint64) {
	r := t.recoveries[p]
	r.ended = true
	t.cfg.Logger.Warn("recovering partition from this replica only; writes that only other replicas had are lost",
		"partition", p, "replica", r.ask.GetReplicaId(), "entry", r.ask.GetLastIndex(), "term", r.ask.GetTerm())
	t.host.Recover(t.rows[p], r.ask, func(row *messages.ReplicaRow, err error) {
		t.cfg.System.Root.Send(t.n.pid, &recovered{p, row, err})
	})
}

// onRecovered runs the replica again, whatever the result.
func (t *root) onRecovered(ctx actor.Context, m *recovered) {
	if m.row != nil {
		t.addReplica(m.row)
	}
	delete(t.failures, m.partition)
	t.runReplica(ctx, m.partition)
	t.endRecovery(m.partition, m.err)
}

func (t *root) endRecovery(p uint64, err error) {
	if r := t.recoveries[p]; r != nil {
		delete(t.recoveries, p)
		r.reply(err)
	}
}

// continueRecovery continues the recoveries of replicas whose actor has ended.
func (t *root) continueRecovery(name string) {
	for _, p := range t.held {
		if r := t.recoveries[p]; r != nil && r.ended && replica.Name(p) == name && !t.hasChild(name) {
			t.rewrite(p)
		}
	}
}
