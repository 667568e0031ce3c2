package noderun

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"syscall"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/logqueue"
	"github.com/ringmaster/ringmaster/internal/machine"
)

// StartLocal starts a cluster that owns this process, on the ports from cfg.Listen or the next
// free block. Free ports may be taken before the nodes use them, so it retries.
func StartLocal(ctx context.Context, t *term.Terminal, nodes int, cfg cluster.Config) (*cluster.Local, error) {
	cfg.CaptureCrashes = true
	logqueue.CatchBrokenPipes()
	listen := cfg.Listen
	host, portText, err := net.SplitHostPort(listen)
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "--listen %q is not host:port: %w", listen, err)
	}
	first, err := strconv.Atoi(portText)
	if err != nil || first < 0 || first > 65535 {
		return nil, exit.Errorf(exit.Usage, "--listen %q: the port must be between 0 and 65535", listen)
	}
	if first == 0 || nodes < 1 {
		local, err := cluster.StartLocal(ctx, nodes, cfg)
		return local, startError(ctx, err)
	}
	var taken error
	for port := first; port < first+blocksMax*blockStep && port+nodes*portStep <= 65535; port += blockStep {
		err := blockIsFree(ctx, host, port, nodes)
		if err != nil && !machine.Is(err, syscall.EADDRINUSE) {
			return nil, exit.Errorf(exit.Usage, "--listen %s: %w", listen, err)
		}
		if err == nil {
			cfg.Listen = net.JoinHostPort(host, strconv.Itoa(port))
			var local *cluster.Local
			local, err = cluster.StartLocal(ctx, nodes, cfg)
			if err == nil && port != first {
				t.Say("%v; using the ports from %d", taken, port)
			}
			if !machine.Is(err, syscall.EADDRINUSE) {
				return local, startError(ctx, err)
			}
		}
		if taken == nil {
			taken = err
		}
	}
	return nil, exit.Errorf(exit.Usage, "--listen %s: no block of %d free ports nearby: %w", listen, nodes*portStep, taken)
}

// AwaitFailure returns the error of the first node that fails, or nil when the context ends.
func AwaitFailure(ctx context.Context, local *cluster.Local) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	failed := make(chan error, len(local.Nodes()))
	for _, n := range local.Nodes() {
		go func() {
			select {
			case err := <-n.Fatal():
				failed <- fmt.Errorf("node %s: %w", n.Name(), err)
			case <-ctx.Done():
			}
		}()
	}
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		return nil
	}
}
