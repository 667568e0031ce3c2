package archive

import (
	"cmp"
	"context"
	"math"
	"time"

	"golang.org/x/sync/errgroup"
)

// parallelRemovals limits the requests of one Prune.
const parallelRemovals = 8

// Prune deletes the segments of a chain from before a time, the oldest hour first. It deletes no other files.
func Prune(ctx context.Context, s Store, c Chain, before time.Time) error {
	all, err := hours(ctx, s, c)
	if err != nil {
		return err
	}
	last := c.hourKey(before)
	for _, hour := range all {
		if hour > last {
			break
		}
		objects, err := objectsIn(ctx, s, hour)
		if err != nil {
			return err
		}
		group, removing := errgroup.WithContext(ctx)
		group.SetLimit(parallelRemovals)
		for _, o := range objects {
			if o.Time.Before(before) && removing.Err() == nil {
				group.Go(func() error { return s.Remove(removing, o.Key) })
			}
		}
		if err := cmp.Or(group.Wait(), ctx.Err()); err != nil {
			return err
		}
		if hour < last {
			_ = s.Remove(ctx, hour) // it may have other files
		}
	}
	return nil
}

// Delete deletes all segments of a chain.
func Delete(ctx context.Context, s Store, c Chain) error {
	err := Prune(ctx, s, c, time.Unix(0, math.MaxInt64))
	if err == nil {
		_ = s.Remove(ctx, c.Name()) // it may have other files
	}
	return err
}
