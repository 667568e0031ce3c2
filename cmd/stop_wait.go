package cmd

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
)

// stopWaitInterval is how often a node that waits to stop checks the other nodes.
const stopWaitInterval = 500 * time.Millisecond

// awaitOthers delays the stop of a node while a partition would lose its majority. The node
// serves meanwhile.
func (a *app) awaitOthers(ctx context.Context, n *cluster.Node, limit time.Duration) {
	if limit == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()
	next := time.NewTicker(stopWaitInterval)
	defer next.Stop()
	var said []string
	for {
		missing, err := n.StopBlockers(ctx)
		if err == nil && len(missing) == 0 {
			return
		}
		if err == nil && !slices.Equal(missing, said) {
			a.say("%s waits up to %v (--stop-wait) for %s: without both, partitions have no majority; a second signal exits immediately", n.Name(), limit, strings.Join(missing, ", "))
			said = missing
		}
		select {
		case <-next.C:
		case <-ctx.Done():
			a.say("%s stops although other nodes are missing: --stop-wait is over", n.Name())
			return
		}
	}
}
