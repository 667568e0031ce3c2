package pointintime

import (
	"context"
	"iter"
	"sync"

	"golang.org/x/sync/semaphore"

	"github.com/ringmaster/ringmaster/internal/archive"
)

// Segments are loaded ahead of their use: many small ones, because each costs a round trip, or a few large ones.
const (
	aheadSegments = 16
	aheadBytes    = 8 << 20
)

// segment is a segment that is being loaded. Segment and err are set once loaded is closed.
type segment struct {
	*archive.Segment
	key    string
	err    error
	loaded chan struct{}
	weight int64
}

// loadSegments returns the listed segments in order. An error of the listing is the last one. The sequence also ends
// with the context.
func loadSegments(ctx context.Context, r *archive.Reader, listed iter.Seq2[archive.Object, error]) iter.Seq[*segment] {
	return func(yield func(*segment) bool) {
		ctx, cancel := context.WithCancel(ctx)
		var loading sync.WaitGroup
		defer loading.Wait()
		defer cancel()
		room := semaphore.NewWeighted(aheadBytes)
		queue := make(chan *segment, aheadSegments)
		loading.Go(func() {
			defer close(queue)
			for o, err := range listed {
				s := &segment{key: o.Key, err: err, loaded: make(chan struct{})}
				s.weight = min(max(o.Size, aheadBytes/aheadSegments), aheadBytes/2)
				if room.Acquire(ctx, s.weight) != nil {
					return
				}
				queue <- s // room limits its length
				if err != nil {
					close(s.loaded)
					return
				}
				loading.Go(func() {
					defer close(s.loaded)
					s.Segment, s.err = r.Load(ctx, o)
				})
			}
		})
		for s := range queue {
			<-s.loaded
			if ctx.Err() != nil || !yield(s) {
				return
			}
			room.Release(s.weight)
		}
	}
}
