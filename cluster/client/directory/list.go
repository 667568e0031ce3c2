package directory

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// ListLimitMax is the largest page of a list.
	ListLimitMax = actors.ListLimitMax
	// parallelMax limits how many partitions one request queries at a time.
	parallelMax = 64
)

// Listing is the result of Page, List or Find.
type Listing struct {
	actors.ListPage
	// Count is set if the request was for the number of actors only. It equals Total.
	Count uint64
	// LagMillis is the largest lag among the partitions.
	LagMillis uint32
	// Index names the index that answered a filter.
	Index string
}

// stamp sets the age of a complete listing, rounded up to a millisecond.
func (l *Listing) stamp(began time.Time) {
	l.MaxAge = time.Since(began).Truncate(time.Millisecond) + (time.Duration(l.LagMillis)+1)*time.Millisecond
}

// FreshnessOf returns the freshness that a query asks for.
func FreshnessOf(q actors.ListQuery) Freshness {
	if q.MaxLag <= 0 {
		return Freshness{}
	}
	return Freshness{MaxLagMillis: uint32(min(max(q.MaxLag.Milliseconds(), 1), math.MaxUint32))}
}

// Page collects the page of any query, or its count, from all partitions. fresh replaces the
// query's MaxLag.
func (r *Reader) Page(ctx context.Context, q actors.ListQuery, fresh Freshness, timeout time.Duration) (*Listing, error) {
	page, err := q.Question()
	if err != nil {
		return nil, err
	}
	began := time.Now()
	partitions := r.Partitions()
	if partitions == 0 {
		return nil, NoCluster()
	}
	question := pageQuestion{r, page, fresh, timeout, began.Add(timeout)}
	p := newPaging(question, partitions)
	if q.UsesIndex() {
		_, p.bound, _ = index.ParseBoundedCursor(q.After) // Question has checked it
	}
	list, skipped, err := p.readAt(ctx, q.Offset)
	if err == nil && skipped < q.Offset {
		list.Actors, list.Next = nil, "" // the list has ended before the page, so these actors were added or moved since
	}
	if err == nil && q.WithTotal && !q.CountOnly {
		// A list that was read from its start to its end needs no count.
		list.Total = uint64(skipped + len(list.Actors))
		if q.After != "" || list.Next != "" {
			list.Total, err = p.countAll(ctx)
		}
	}
	if err != nil {
		return nil, err
	}
	list.LagMillis = p.lag
	list.stamp(began)
	return list, nil
}

// List collects one page of the actors of a kind, or their number, from all partitions.
func (r *Reader) List(ctx context.Context, ask *messages.ListActors, fresh Freshness, timeout time.Duration) (*Listing, error) {
	return r.Page(ctx, actors.ListQuery{
		Kind: ask.GetKind(), Prefix: ask.GetPrefix(), First: ask.GetFirst(), Last: ask.GetLast(), After: ask.GetAfter(),
		Limit: int(ask.GetLimit()), CountOnly: ask.GetCount(),
	}, fresh, timeout)
}

// Find collects one page of the actors that match a filter, or their number, from all
// partitions. It fails unless all of them answer from the same, complete index.
func (r *Reader) Find(ctx context.Context, q actors.ListQuery, count bool, timeout time.Duration) (*Listing, error) {
	if !q.UsesIndex() {
		_, err := q.Lookup() // it rejects an empty filter, with which Page would list all actors
		return nil, err
	}
	q.CountOnly = q.CountOnly || count
	return r.Page(ctx, q, FreshnessOf(q), timeout)
}

// eachPartition calls ask for many partitions in parallel and returns the first error. On an
// error it calls cancel, which should end the other calls.
func eachPartition(count uint64, ask func(i uint64) error, cancel func()) error {
	var (
		running sync.WaitGroup
		once    sync.Once
		first   error
	)
	slots := make(chan struct{}, parallelMax)
	for i := range count {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			if err := ask(i); err != nil {
				once.Do(func() {
					first = err
					cancel()
				})
			}
		})
	}
	running.Wait()
	return first
}
