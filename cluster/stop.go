package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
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

// ending stops a node once and keeps the result.
type ending struct {
	once sync.Once
	err  error
}

// failure is the error that stopped a node.
type failure struct {
	mu  sync.Mutex
	err error
	// armed: Start has returned, so a failure stops the node.
	armed bool
}

func (f *failure) get() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err
}

// set keeps the first failure. It returns whether err is that one, and whether Start has
// returned.
func (f *failure) set(err error) (first, armed bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err != nil {
		return false, f.armed
	}
	f.err = err
	return true, f.armed
}

// arm marks the node as started, and returns a failure that happened before.
func (f *failure) arm() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.armed = f.err == nil
	return f.err
}

// fail stops a node after a fatal error. It does not block. Start returns a failure that
// happens during the start.
func (n *Node) fail(err error) {
	first, armed := n.failure.set(err)
	n.decided()
	if !first || !armed {
		return
	}
	n.logger.Error("fatal error; stopping node", "error", err)
	n.fatal <- err
	// Other nodes take over from a node that is down, not from one that is slow.
	go func() { _ = n.Kill() }() // the failure is what matters
}

func (n *Node) failed() bool { return n.failure.get() != nil }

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
	case <-ctx.Done():
		return fmt.Errorf("node %s: not all masterships were transferred (--drain-timeout is %v): %w; other nodes will elect masters without it",
			n.Name(), n.cfg.DrainTimeout, ctx.Err())
	}
}

// Stop shuts the node down gracefully: it transfers its masterships, answers pending calls,
// leaves the other members and closes its disk. When the context ends, Stop no longer
// waits for other nodes, but still closes the disk. The stored data is complete whatever
// Stop returns.
func (n *Node) Stop(ctx context.Context) error { return n.stop(ctx, true) }

// stop is Stop. Without others, all nodes of the cluster stop, so there is no node to take
// masterships or to report this one as failed.
func (n *Node) stop(ctx context.Context, others bool) error {
	n.ending.once.Do(func() {
		n.endPause()
		n.logger.Info("node stops")
		n.recordStop(n.ID())
		var drained error
		if others {
			drained = n.Drain(ctx)
		}
		n.ending.err = errors.Join(drained, n.leave(ctx, others), n.closeParts(false))
		n.logger.Info("node stopped")
	})
	return n.ending.err
}

// Kill stops the node immediately, as if its process had died: it transfers no masterships,
// other members are not told, and writes that are not on disk yet are lost.
func (n *Node) Kill() error {
	n.ending.once.Do(func() {
		n.endPause()
		n.failure.set(errors.New("the node was killed")) // later failures are expected
		if n.store != nil {
			_ = n.store.Kill() // as if the process had died
		}
		n.ending.err = n.closeParts(true)
	})
	return n.ending.err
}

// endPause lets a paused node stop.
func (n *Node) endPause() {
	if n.injector != nil {
		n.injector.pause.end()
	}
}

// leave stops serving clients and informs the other nodes.
func (n *Node) leave(ctx context.Context, others bool) error {
	ctx, cancel := context.WithTimeout(ctx, callsTimeout)
	defer cancel()
	drained := n.mounted.Refuse()
	err := n.server.Shutdown(ctx)
	select {
	case <-drained:
	case <-ctx.Done():
		err = errors.Join(err, ctx.Err())
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		n.logger.Warn("stopped with pending calls", "waited", callsTimeout)
		err = nil
	}
	if left := n.gossip.Leave(leaveTimeout); others {
		err = errors.Join(err, left)
	}
	return err
}

// closeParts closes the parts that were started, in the opposite order.
func (n *Node) closeParts(dead bool) error {
	var errs []error
	n.journal.Close()
	n.feed.Close()
	n.share.close()
	if n.delivery != nil {
		n.delivery.Close()
	}
	if n.server != nil {
		n.client.Close()
		n.mounted.Close()
		errs = append(errs, n.server.Close())
	} else if n.port != nil {
		errs = append(errs, n.port.Close())
	}
	if n.engine != nil && !dead {
		n.stopEngine()
	}
	if n.runner != nil {
		n.runner.close(engineTimeout)
	} else {
		close(n.running) // releases events that wait for an engine that never ran
	}
	if n.gossip != nil {
		n.keyring.close()
		errs = append(errs, n.gossip.Close())
	}
	if n.links != nil {
		errs = append(errs, n.links.Close())
	}
	if n.store != nil && !dead {
		errs = append(errs, n.store.Close())
	}
	if n.tracer != nil {
		n.tracer.Close()
	}
	if n.events != nil {
		n.events.queue.close()
	}
	n.certificates.close()
	errs = append(errs, n.closeAccess())
	return errors.Join(errs...)
}

// stopEngine lets the actors answer their pending requests, and stops them.
func (n *Node) stopEngine() {
	done := make(chan struct{})
	n.engine.Stop(func() { close(done) })
	timer := time.NewTimer(engineTimeout)
	defer timer.Stop()
	select {
	case <-done:
	case <-timer.C:
		n.logger.Warn("actors did not stop in time", "waited", engineTimeout)
	}
}
