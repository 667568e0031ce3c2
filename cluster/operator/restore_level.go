package operator

import (
	"context"
	"fmt"

	"github.com/ringmaster/ringmaster/actors/ring"
)

// checkLevel returns an error if a node of the cluster may run a program below a feature level.
// The error starts with what needs the level.
func (r *restore) checkLevel(ctx context.Context, level uint32, needs string) error {
	table, err := r.o.table(ctx)
	if err != nil {
		return err
	}
	if have := ring.Finalized(table); have < level {
		return fmt.Errorf("%s feature level %d, and the cluster has level %d; "+
			"once every node runs the new version, run 'ringmaster upgrade finalize'", needs, level, have)
	}
	return nil
}
