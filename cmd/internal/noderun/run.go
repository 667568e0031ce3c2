package noderun

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/memory"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
)

// Run runs a node until the context ends.
func Run(ctx context.Context, t *term.Terminal, cfg *Settings) error {
	cfg.Log.protect(t)
	hangup, ignoreHangups := hangups()
	defer ignoreHangups()
	if err := cfg.usePort(); err != nil {
		return err
	}
	secret, err := cfg.useSecret(ctx, t)
	if err != nil {
		return err
	}
	if secret == nil && len(cfg.CertHosts) > 0 {
		t.Say("--cert-hosts has no effect without a cluster secret; give the names to 'ringmaster certs init' or 'ringmaster certs node'")
	}
	if err := cfg.join(ctx, t); err != nil {
		return err
	}
	if err := cfg.Complete(t.Err); err != nil {
		return err
	}
	cfg.Log.CaptureDefault(t.Err)
	if cfg.DebugListen != "" && cfg.AccessFile == "" {
		if err := serveDebug(ctx, cfg.DebugListen, profiles(), nil); err != nil {
			return err
		}
	}
	memory.EnforceBudget(ctx, cfg.MemoryPlan())
	memory.UseHugePages()
	cfg.allowThreads()
	cfg.CaptureCrashes = true
	r := &run{cfg: cfg, t: t, secret: secret, service: newSystemdService(cfg.Logger), began: time.Now(), moves: make(chan netip.Addr)}
	if err := r.start(ctx); err != nil {
		return err
	}
	if cfg.DebugListen != "" && cfg.AccessFile != "" {
		handler, secure := r.node.AdminOnly(profiles())
		if err := serveDebug(ctx, cfg.DebugListen, handler, secure); err != nil {
			return errors.Join(err, r.node.Kill())
		}
	}
	fmt.Fprintf(t.Out, "%s listens for clients at %s; waiting for the cluster\n", r.node.Name(), r.node.Addr())
	return r.serve(ctx, hangup)
}

// A run is the life of the process, in which the node may start again.
type run struct {
	cfg *Settings
	t   *term.Terminal
	// secret is nil without a cluster secret.
	secret  *secretNode
	service *systemdService
	began   time.Time

	node *cluster.Node
	// moves receives the new address of a node that must restart to use it.
	moves chan netip.Addr
	// ready is the node's channel until a node has been ready, and then nil.
	ready    <-chan struct{}
	wasReady bool
}

func (r *run) start(ctx context.Context) (err error) {
	r.node, err = startNode(ownaddress.WithMoves(ctx, r.moves), r.cfg.Config)
	if err != nil {
		return startError(ctx, r.cfg.suggestPort(ctx, err))
	}
	if r.secret != nil {
		if err := r.secret.certify(ctx, r.node.Addr()); err != nil {
			return errors.Join(err, r.node.Kill())
		}
	}
	r.service.Watch(r.node)
	if !r.wasReady {
		r.ready = r.node.Ready()
	}
	return nil
}

// serve handles the events of a running node until the context ends or the node fails.
func (r *run) serve(ctx context.Context, hangup <-chan os.Signal) error {
	var checks <-chan time.Time
	if r.secret != nil {
		ticker := time.NewTicker(secretCheckInterval)
		defer ticker.Stop()
		checks = ticker.C
	}
	for {
		var stopped bool
		var err error
		select {
		case <-r.ready:
			r.announceReady()
		case <-checks:
			if err := r.secret.check(ctx); err != nil {
				return errors.Join(err, r.node.Kill())
			}
		case to := <-r.moves:
			err = r.stopToMove(ctx, to)
			stopped = true
		case fatal := <-r.node.Fatal():
			if _, old := errors.AsType[*cluster.OldCopyError](fatal); !old {
				// The node has stopped itself. The process exits, which closes the rest.
				return fmt.Errorf("node %s failed: %w", r.node.Name(), fatal)
			}
			// No peer was reachable at startup. One has reported since that the data is
			// stale, so the node restarts as a new one.
			_ = r.node.Kill() // waits until it has ended
			stopped = true
		case <-hangup:
			done := r.service.Reloading()
			_ = r.cfg.reload(ctx, r.node, r.cfg.Logger) // it has logged the errors
			done()
		case <-ctx.Done():
			r.service.Stopping(r.cfg.StopWait + r.cfg.prepareLimit() + stopGrace + abandonAfter)
			stopNode(ctx, r.t, r.node, r.cfg)
			return nil
		}
		if stopped && err == nil {
			err = r.start(ctx)
		}
		if err != nil {
			return err
		}
	}
}

// stopToMove prepares a start at another address.
func (r *run) stopToMove(ctx context.Context, to netip.Addr) error {
	// The other nodes may not reach the old address, so the stop does not wait long for them.
	stopping, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_ = r.node.Stop(stopping) // the stored data is complete whatever it returns
	if r.secret == nil {
		return nil
	}
	return r.secret.reissue(ctx, to.String())
}

func (r *run) announceReady() {
	r.ready = nil
	r.wasReady = true
	if r.secret != nil {
		r.secret.ready()
	}
	fmt.Fprintf(r.t.Out, "%s is ready after %.1f s\n", r.node.Name(), time.Since(r.began).Seconds())
	WarnFixedFlags(r.t, r.node, r.cfg.Given, r.cfg.Partitions, r.cfg.Replicas)
}

// stopGrace limits the shutdown after the masterships and tasks have been handed over.
const stopGrace = 15 * time.Second

// recheckAfter is the wait for tasks after which a stop checks the other nodes again: one of
// them may have failed in the meantime.
const recheckAfter = 5 * time.Second

// prepareLimit limits Node.PrepareStop, whose two time limits run at the same time.
func (s *Settings) prepareLimit() time.Duration {
	return max(s.DrainTimeout, s.TaskHandover) + stopGrace
}

// stopNode hands over the node's masterships and tasks, and stops it. Errors are only reported:
// the node's data is complete, and the other nodes elect new masters.
func stopNode(ctx context.Context, t *term.Terminal, n *cluster.Node, cfg *Settings) {
	ctx = context.WithoutCancel(ctx)
	within := func(limit time.Duration, step func(context.Context) error) error {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		return runOrAbandon(ctx, func() error { return step(ctx) })
	}
	waited := awaitOthers(ctx, t, n, cfg.StopWait)
	t.Say("%s is transferring its masterships and stopping; a second signal exits immediately", n.Name())
	begin := time.Now()
	err := within(cfg.prepareLimit(), func(ctx context.Context) error { n.PrepareStop(ctx); return nil })
	if err == nil {
		if time.Since(begin) > recheckAfter {
			awaitOthers(ctx, t, n, cfg.StopWait-waited)
		}
		err = within(stopGrace, n.Stop)
	}
	if err != nil {
		t.Say("%s stopped after %.1f s with errors: %v", n.Name(), time.Since(begin).Seconds(), err)
		return
	}
	t.Say("%s stopped after %.1f s", n.Name(), time.Since(begin).Seconds())
}

// awaitOthers delays the stop of a node while a partition would lose its majority. The node
// serves meanwhile. It returns the time that it has waited.
func awaitOthers(ctx context.Context, t *term.Terminal, n *cluster.Node, limit time.Duration) time.Duration {
	if limit <= 0 {
		return 0
	}
	begin := time.Now()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := n.AwaitSafeStop(ctx, func(missing []string) {
		t.Say("%s waits up to %v (--stop-wait) for %s, or partitions would lose their majority; a second signal exits immediately",
			n.Name(), limit.Round(time.Second/10), strings.Join(missing, ", "))
	})
	if err != nil {
		t.Say("%s stops although other nodes are missing: --stop-wait has expired", n.Name())
		return limit
	}
	return time.Since(begin)
}

// WarnFixedFlags reports flags that have no effect, because the cluster exists already.
func WarnFixedFlags(t *term.Terminal, n *cluster.Node, given func(flag string) bool, partitions, replicas int) {
	count, stored := n.Partitions()
	if count == 0 {
		return
	}
	if given("partitions") && partitions != count {
		t.Say("--partitions %d has no effect: the cluster was created with %s", partitions, term.Quantity(count, "partition"))
	}
	if given("replicas") && replicas != stored {
		t.Say("--replicas %d has no effect: the cluster was created with %s", replicas, term.Quantity(stored, "replica"))
	}
}

// startError adds the exit code to an error of a start.
func startError(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return exit.Errorf(exit.Failed, "stopped during startup: %w", context.Cause(ctx))
	case machine.Is(err, syscall.EADDRINUSE), machine.Is(err, syscall.EADDRNOTAVAIL), errors.Is(err, gossip.ErrListen),
		errors.Is(err, cluster.ErrConfig), errors.Is(err, gossip.ErrConfig):
		return exit.With(exit.Usage, err)
	}
	return exit.With(exit.Failed, err)
}
