package delivery

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/messages"
)

// reconcileEvery limits how often all cursors are read while the ring's table keeps changing, or a partition is down.
const reconcileEvery = 10 * time.Second

// keepCursors compares the cursors with the catalog after each change of the ring's table. A recovery can return a cursor
// to an earlier definition, and a reset removes it. Its partition would then deliver nothing, or to an old URL.
func (s *Service) keepCursors() {
	tick := time.NewTicker(reconcileEvery)
	defer tick.Stop()
	var checked uint64
	for {
		select {
		case <-s.life.Done():
			return
		case <-tick.C:
		}
		if epoch := s.engine.Table().GetEpoch(); epoch != checked && s.reconcile(s.life) == nil {
			checked = epoch
		}
	}
}

// reconcile makes the catalog send each definition again that a cursor lacks.
func (s *Service) reconcile(ctx context.Context) error {
	calls := caller{s.engine}
	catalog, failure := s.catalog(ctx)
	for _, want := range catalog.GetSubscriptions() {
		differs, errs := eachPartition(s.engine, func(p uint64) (bool, error) {
			c, err := subscription.Progress.Call(ctx, calls, ring.CursorKey(p, want.GetName()), &emptypb.Empty{})
			return err == nil && !proto.Equal(c.GetSubscription(), want), err
		})
		if slices.Contains(differs, true) {
			_, err := subscription.Update.Call(ctx, calls, subscription.CatalogKey, &messages.UpdateSubscription{Name: want.GetName()})
			errs = append(errs, err)
		}
		failure = cmp.Or(failure, cmp.Or(errs...))
	}
	return failure
}
