package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Time limits for stopping the parts of a node.
const (
	// callsTimeout is for pending calls; most replies arrive within it.
	callsTimeout = 5 * time.Second
	// leaveTimeout is for telling other members that the node leaves.
	leaveTimeout = 2 * time.Second
	// engineTimeout is for the actors to stop, including a blocked handler.
	engineTimeout = 5 * time.Second
)

// once is a sync.Once whose later callers wait for a channel. A mutex would stop the clock of a test in virtual time.
type once chan struct{}

func newOnce() once {
	o := make(once, 1)
	o <- struct{}{}
	return o
}

func (o once) do(f func()) {
	if _, first := <-o; first {
		defer close(o)
		f()
	}
}

// Drain transfers every mastership to other nodes. Calls then need not wait for elections
// when this node stops; they are served during the transfer. Drain returns an error if
// masterships are left when DrainTimeout or the context ends.
func (n *Node) Drain(ctx context.Context) error {
	if len(n.engine.Table().GetMembers()) < 2 {
		return nil // no other node can take over
	}
	ctx, cancel := context.WithTimeout(ctx, n.cfg.DrainTimeout)
	defer cancel()
	done := make(chan struct{})
	n.engine.Drain(func() { close(done) })
	select {
	case <-done:
		return nil
	case <-n.failure.happened:
		return fmt.Errorf("node %s stopped before all masterships were transferred: %w", n.Name(), n.failure.get())
	case <-ctx.Done():
		return fmt.Errorf("node %s: not all masterships were transferred (--drain-timeout is %v): "+
			"%w; other nodes will elect masters without it",
			n.Name(), n.cfg.DrainTimeout, ctx.Err())
	}
}

// Stop shuts the node down gracefully: it transfers its masterships, waits up to TaskHandover
// for its running tasks, answers pending calls, leaves the other members and closes its disk.
// When the context ends, Stop no longer waits for tasks or other nodes, but still closes the
// disk. The stored data is complete whatever Stop returns.
func (n *Node) Stop(ctx context.Context) error { return n.stop(ctx, true) }

// PrepareStop takes the first steps of Stop: the node starts no more tasks, transfers its
// masterships, and waits for its running tasks. It still serves calls and keeps its replicas
// current, so a program can call AwaitSafeStop again after a long wait. Call Stop afterwards;
// it also returns the errors of these steps.
func (n *Node) PrepareStop(ctx context.Context) { n.prepareStop(ctx, true) }

func (n *Node) prepareStop(ctx context.Context, others bool) {
	n.prepared.do(func() {
		if n.failure.get() != nil {
			return
		}
		n.faults.EndPause()
		n.stopOrder.Leave()
		n.logger.Info("node stops")
		n.history.Stopped(n.ID())
		if !others {
			return
		}
		finished := make(chan struct{})
		n.engine.FinishTasks(func() { close(finished) })
		n.drainErr = n.Drain(ctx)
		n.awaitTasks(ctx, finished)
	})
}

// stop is Stop. Without others, all nodes of the cluster stop, so there is no node to take
// masterships or results of tasks, or to report this node as failed.
func (n *Node) stop(ctx context.Context, others bool) error {
	n.prepareStop(ctx, others) // outside of stopped, so that Kill can interrupt it
	n.stopped.do(func() {
		n.stopErr = errors.Join(n.drainErr, n.leave(ctx, others), n.close(false))
		n.logger.Info("node stopped")
		n.logQueue.Flush()
	})
	return n.stopErr
}

// Kill stops the node immediately, as if its process had died: it transfers no masterships,
// other members are not told, and writes that are not on disk yet are lost.
func (n *Node) Kill() error {
	n.stopped.do(func() {
		n.faults.EndPause()
		n.failure.record(errors.New("the node was killed")) // later failures are expected
		if n.store != nil {
			_ = n.store.Kill() // as if the process had died
		}
		n.stopErr = n.close(true)
		n.logQueue.Flush()
	})
	return n.stopErr
}

// onFailure stops a running node after a fatal error. It does not block.
func (n *Node) onFailure(err error) {
	n.logger.Error("fatal error; stopping node", "error", err)
	n.fatal <- err
	// Other nodes take over from a node that is down, not from a slow node.
	go func() { _ = n.Kill() }() // the failure is what matters
}

// leave stops serving clients and informs the other nodes.
func (p *parts) leave(ctx context.Context, others bool) error {
	ctx, cancel := context.WithTimeout(ctx, callsTimeout)
	defer cancel()
	drained := p.mounted.Refuse()
	err := p.server.Shutdown(ctx)
	select {
	case <-drained:
	case <-ctx.Done():
		err = errors.Join(err, ctx.Err())
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		p.logger.Warn("stopped with pending calls", "waited", callsTimeout)
		err = nil
	}
	if left := p.gossip.Leave(leaveTimeout); others {
		err = errors.Join(err, left)
	}
	return err
}

// close closes the parts that were opened, each before those that it uses. After Kill, the engine
// gets no time to answer, and the store is already closed.
func (p *parts) close(killed bool) error {
	var errs []error
	if p.cancelTasks != nil { // first, or a task could fail for good because its client was closed
		p.cancelTasks(errors.New("the task's node is stopping; the task runs again"))
	}
	p.crashFiles.Close()
	if p.history != nil {
		p.history.Journal.Close()
	}
	p.sharing.stop()
	p.recordingActivity.stop()
	p.watchingAddress.stop()
	if p.engine != nil {
		p.feed.Close()
		p.delivery.Close()
		p.backups.Close()
		p.ownClient.Close()
	}
	if p.server != nil {
		p.client.Close()
		p.mounted.Close()
		errs = append(errs, p.server.Close())
	} else if p.port != nil {
		errs = append(errs, p.port.Close())
	}
	if p.engine != nil {
		if !killed {
			p.stopEngine()
		}
		p.runner.Close(engineTimeout)
	} else if p.members != nil {
		p.members.Abandon()
	}
	p.keeper.close()
	p.followingKeys.stop()
	if p.gossip != nil {
		errs = append(errs, p.gossip.Close())
	}
	if p.links != nil {
		errs = append(errs, p.links.Close())
	}
	if p.store != nil && !killed {
		errs = append(errs, p.store.Close())
	}
	if p.tracer != nil {
		p.tracer.Close()
	}
	if l := p.listener.Load(); l != nil {
		l.queue.Close()
	}
	if p.record != nil {
		errs = append(errs, p.record.Close())
	}
	p.watchingCertificates.stop()
	if p.trust.Policy != nil {
		p.trust.Policy.Close()
	}
	return errors.Join(append(errs, p.audit.Close())...)
}

// writeRowsTimeout limits writeRows. The log has everything, so a stop need not wait for a slow disk.
const writeRowsTimeout = time.Second

// writeRows makes the replicas submit the rows of all applied entries, so that the next start does not need those
// entries. A damaged row affects one actor, but a damaged entry its whole group.
func (p *parts) writeRows() {
	submitted := make(chan struct{})
	// A replica has one write of rows at a time, so the pending ones must end first.
	p.store.Submit(&rows.Write{Done: func(error) {
		p.engine.Flush()
		p.engine.Replicas(func([]*messages.ReplicaReport) { close(submitted) })
	}})
	timer := time.NewTimer(writeRowsTimeout)
	defer timer.Stop()
	select {
	case <-submitted:
	case <-timer.C:
	}
}

// stopEngine lets the actors answer their pending requests, and stops them.
func (p *parts) stopEngine() {
	p.writeRows()
	done := make(chan struct{})
	p.engine.Stop(func() { close(done) })
	timer := time.NewTimer(engineTimeout)
	defer timer.Stop()
	select {
	case <-done:
	case <-timer.C:
		p.logger.Warn("actors did not stop in time", "waited", engineTimeout)
	}
}
