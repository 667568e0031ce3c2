package noderun

import (
	"context"
	"errors"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
)

// abandonAfter is how long a canceled start or an overdue stop may go on. Calls to a disk
// that hangs cannot be canceled. The store is safe whenever the process exits.
const abandonAfter = 3 * time.Second

var errAbandoned = errors.New("the node does not respond; its disk may hang")

// startNode is cluster.Start, but returns soon after ctx ends whatever the node does.
func startNode(ctx context.Context, cfg cluster.Config) (*cluster.Node, error) {
	var n *cluster.Node
	err := runOrAbandon(ctx, func() (err error) {
		n, err = cluster.Start(ctx, cfg)
		return err
	})
	if err != nil {
		return nil, err
	}
	return n, nil
}

// runOrAbandon returns the result of run, or errAbandoned if run outlasts ctx by abandonAfter.
func runOrAbandon(ctx context.Context, run func() error) error {
	done := make(chan error, 1)
	go func() { done <- run() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	timer := time.NewTimer(abandonAfter)
	defer timer.Stop()
	select {
	case err := <-done:
		return err
	case <-timer.C:
		return errAbandoned
	}
}
