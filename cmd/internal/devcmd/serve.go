package devcmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/noderun"
	"github.com/ringmaster/ringmaster/internal/clienttypes"
	"github.com/ringmaster/ringmaster/internal/devclock"
)

const (
	// readyTimeout limits the start of the nodes, and stopTimeout their shutdown.
	readyTimeout = 60 * time.Second
	stopTimeout  = 20 * time.Second
	// debugLimit is the time limit of turns and calls with --debug.
	debugLimit = time.Hour
)

// serve runs the cluster until the context ends.
func (d *dev) serve(ctx context.Context) error {
	if !d.Given("log-level") {
		d.Log.DefaultLevel = slog.LevelInfo // the nodes are quiet, but the developer's own lines are not
	}
	d.Log.CaptureDefault(d.env.Err)
	started := time.Now()
	d.host.CompleteNode(&d.Settings)
	d.tune()
	for _, file := range d.typeFiles {
		if err := d.writeTypes(file); err != nil {
			return exit.Errorf(exit.Usage, "--types: %w", err)
		}
	}
	if err := d.state.save(); err != nil {
		return err
	}
	d.clock = devclock.New(d.state.ClockOffset, d.state.setClockOffset)
	local, err := noderun.StartLocal(devclock.NewContext(ctx, d.clock), &d.env.Terminal, d.nodes, d.Config)
	if err != nil {
		return err
	}
	err = d.prepare(ctx, local)
	switch {
	case ctx.Err() != nil:
		err = nil
	case err == nil:
		d.ready(ctx, local, started)
		err = noderun.AwaitFailure(ctx, local)
		if err == nil && d.child == nil {
			d.env.Say("stopping")
		}
	}
	// ctx may have ended, but the shutdown needs time.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	return errors.Join(err, local.Stop(ctx))
}

func (d *dev) writeTypes(file string) error {
	language, _ := clienttypes.LanguageOf(file) // run has checked it
	source, err := clienttypes.Generate(language, d.env.Behaviors)
	if err != nil {
		return err
	}
	changed, err := clienttypes.Save(file, source)
	if changed && err == nil {
		d.env.Say("wrote %s", file)
	}
	return err
}

// tune sets the limits that differ from those of a real cluster.
func (d *dev) tune() {
	// The nodes start one after the other, so each would wait in vain for the later ones.
	d.RejoinWait = cluster.DefaultTickInterval
	d.AwaitRestore = d.state.Loading && d.from != ""
	if d.nodes == 1 && (d.watch || d.debug) {
		if !d.Given("replicas") {
			d.Replicas = 1 // or the cluster would count as degraded
		}
		// A single node has no master to wait for before it elects itself.
		d.ReplicaLimits.ElectionTicks, d.ReplicaLimits.HeartbeatTicks = 2, 1
	}
	if d.debug {
		d.ReplicaLimits.TurnTicks = uint64(debugLimit / cluster.DefaultTickInterval)
		d.APILimits.CallTimeout, d.APILimits.CallTimeoutMax = debugLimit, debugLimit
		d.CoordinatorLimits.Timeout, d.CoordinatorLimits.TimeoutMax = debugLimit, debugLimit
		d.ReplicaLimits.SessionTTL = int64(12 * debugLimit) // sessions must outlast all attempts of a call
	}
}

// prepare prints the banner, waits for the nodes, and loads the initial data.
func (d *dev) prepare(ctx context.Context, local *cluster.Local) error {
	first := local.Nodes()[0]
	if addr := d.addrFlag(first.Addr()); addr != "" {
		d.hints.NoteAddr(addr)
	}
	if d.child == nil || d.child.PreviousAddr() != first.Addr() {
		fmt.Fprint(d.env.Out, d.env.Pasteable(d.banner(local)))
	}
	limited, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	if err := local.Ready(limited); err != nil {
		return err
	}
	return d.load(ctx, first.Addr())
}

// ready runs once the cluster serves calls and has its initial data: after each reload too.
func (d *dev) ready(ctx context.Context, local *cluster.Local, started time.Time) {
	first := local.Nodes()[0]
	if d.debug {
		d.env.Say("attach a debugger to this process: dlv attach %d", os.Getpid())
	}
	if d.reloaded() {
		fmt.Fprintf(d.env.Out, "Reloaded in %.1f s.\n", time.Since(d.child.Changed).Seconds())
	} else {
		noderun.WarnFixedFlags(&d.env.Terminal, first, d.Given, d.Partitions, d.Replicas)
		fmt.Fprintf(d.env.Out, "Ready in %.1f s. Ctrl-C stops it.\n", time.Since(started).Seconds())
	}
	if d.child != nil {
		if err := d.child.KeepAddr(first.Addr()); err != nil {
			d.env.Say("warning: the next reload may use other ports: %v", err)
		}
		go d.checkRuns(ctx, first.Client()) // a workflow's function may hang
	}
}

// reloaded reports whether an earlier child of the watcher has been ready.
func (d *dev) reloaded() bool { return d.child != nil && d.child.PreviousAddr() != "" }
