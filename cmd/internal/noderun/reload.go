package noderun

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/ringmaster/ringmaster/cluster"
)

// reloadable is a part of a node's configuration that can change while the node runs.
type reloadable struct {
	// name is the part's name in logs, such as "certificates".
	name string
	// reload reads the part's files again. It returns what changed, or "" if nothing did.
	// After an error, the previous values must stay in use.
	reload func(ctx context.Context, n *cluster.Node) (changed string, err error)
}

// OnReload adds a part that SIGHUP reloads. Parts are reloaded in the order in which they
// were added, one at a time.
func (s *Settings) OnReload(name string, reload func(ctx context.Context, s *cluster.Node) (changed string, err error)) {
	s.reloadables = append(s.reloadables, reloadable{name, reload})
}

// reload reloads all parts and logs what changed. An error in one part does not affect the
// others.
func (s *Settings) reload(ctx context.Context, running *cluster.Node, logger *slog.Logger) error {
	var changes []string
	var errs []error
	for _, part := range s.reloadables {
		changed, err := part.reload(ctx, running)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", part.name, err))
			logger.Error("reload failed; the previous configuration stays in use", "part", part.name, "error", err)
			continue
		}
		if changed != "" {
			changes = append(changes, part.name+": "+changed)
		}
	}
	switch {
	case len(changes) > 0:
		logger.Info("configuration reloaded", "changed", strings.Join(changes, "; "))
	case len(errs) == 0:
		logger.Info("configuration reloaded; no change has taken effect")
	}
	return errors.Join(errs...)
}

// hangups returns a channel that receives SIGHUP, and a function that ends that.
func hangups() (received <-chan os.Signal, stop func()) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGHUP)
	return signals, func() { signal.Stop(signals) }
}
