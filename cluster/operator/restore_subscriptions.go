package operator

import (
	"context"
	"fmt"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
)

// checkSubscriptions returns an error if a node of the cluster may run a program without
// subscriptions.
func (r *restore) checkSubscriptions(ctx context.Context, address string) error {
	view, err := get[api.UpgradeView](ctx, r.o, address, api.UpgradePath)
	if err != nil {
		return fmt.Errorf("the backup has subscriptions; cannot check that the cluster supports them: %w", err)
	}
	if view.Level < ring.Level2 && view.State != api.UpgradeFinalizing {
		return fmt.Errorf("the backup has subscriptions, which need feature level %d; %s", ring.Level2, view.Message)
	}
	return nil
}
