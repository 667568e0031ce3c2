package directory

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// ListLimitMax is the largest page of a list.
	ListLimitMax = 1000
	// parallelMax limits how many partitions one request queries at a time.
	parallelMax = 64
)

// Listing is the result of List or Find.
type Listing struct {
	actors.ListPage
	// Count is set if the request was for the number of actors only.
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

// List collects one page of the actors of a kind, or their number, from all partitions.
func (r *Reader) List(ctx context.Context, ask *messages.ListActors, fresh Freshness, timeout time.Duration) (*Listing, error) {
	began, count := time.Now(), uint64(r.Partitions())
	if count == 0 {
		return nil, NoCluster()
	}
	limit := int(ask.GetLimit())
	if limit <= 0 || limit > ListLimitMax {
		limit = ListLimitMax
	}
	ctx, cancel := context.WithTimeout(ctx, timeout+time.Second)
	defer cancel()
	// Keys are hashed, so a partition seldom has much more than its share of a page. One that may
	// is read further, up to a whole page.
	parts := make([]partitionList, count)
	err := eachPartition(count, func(i uint64) error {
		parts[i].after = ask.GetAfter()
		return r.listPartition(ctx, i+1, ask, min(limit, 2*limit/len(parts)+4), fresh, timeout, &parts[i])
	}, cancel)
	if err != nil {
		return nil, err
	}
	list := merge(parts, limit)
	var open []uint64
	for i := range count {
		if p := &parts[i]; p.more && (len(list.Actors) < limit || p.after < list.Actors[limit-1].GetKey()) {
			open = append(open, i)
		}
	}
	if len(open) > 0 {
		err = eachPartition(uint64(len(open)), func(i uint64) error {
			return r.listPartition(ctx, open[i]+1, ask, limit, fresh, timeout, &parts[open[i]])
		}, cancel)
		if err != nil {
			return nil, err
		}
		list = merge(parts, limit)
	}
	list.stamp(began)
	return list, nil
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

// partitionList is one partition's part of a list.
type partitionList struct {
	actors []*messages.ListedActor
	count  uint64
	more   bool
	lag    uint32
	// after is the key to continue from.
	after string
}

// listPartition continues a part until it has limit actors or the partition has no more.
func (r *Reader) listPartition(ctx context.Context, partition uint64, ask *messages.ListActors, limit int, fresh Freshness, timeout time.Duration, into *partitionList) error {
	for len(into.actors) < limit {
		next := &messages.ListActors{
			Kind: ask.GetKind(), Prefix: ask.GetPrefix(), After: into.after, Count: ask.GetCount(), Limit: uint32(limit - len(into.actors)),
		}
		list := new(messages.ActorList)
		question := &messages.Question{Question: &messages.Question_List{List: next}}
		reply, err := r.ask(ctx, partition, question, fresh, timeout, list)
		if err != nil {
			return err
		}
		into.actors = append(into.actors, list.GetActors()...)
		into.count += list.GetCount()
		into.lag = max(into.lag, reply.GetLagMs())
		if into.more = list.GetMore(); !into.more {
			return nil
		}
		if list.GetNextAfter() <= next.GetAfter() {
			return &actors.Error{
				Code: messages.Code_CODE_FAILED, Partition: partition,
				Message: fmt.Sprintf("partition %d has more actors after %.80q but gave no key to continue from; this is a bug in ringmaster", partition, next.GetAfter()),
			}
		}
		into.after = list.GetNextAfter()
	}
	return nil
}

// merge combines the lists of all partitions into one page. It lacks no actor if each list
// is complete or reaches the page's last key.
func merge(parts []partitionList, limit int) *Listing {
	all := &Listing{}
	more := false
	for i := range parts {
		p := &parts[i]
		all.Actors = append(all.Actors, p.actors...)
		all.Count += p.count
		all.LagMillis = max(all.LagMillis, p.lag)
		more = more || p.more
	}
	slices.SortFunc(all.Actors, func(a, b *messages.ListedActor) int { return cmp.Compare(a.GetKey(), b.GetKey()) })
	if len(all.Actors) > limit {
		all.Actors = all.Actors[:limit]
		more = true
	}
	if n := len(all.Actors); more && n > 0 {
		all.Next = all.Actors[n-1].GetKey()
	}
	return all
}
