package directory

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/messages"
)

// FreshnessOf returns the freshness that a query asks for.
func FreshnessOf(q actors.ListQuery) Freshness {
	if q.MaxLag <= 0 {
		return Freshness{}
	}
	return Freshness{MaxLagMillis: uint32(min(max(q.MaxLag.Milliseconds(), 1), math.MaxUint32))}
}

// lookup is one call of Find.
type lookup struct {
	reader  *Reader
	ask     *messages.FindActors
	fresh   Freshness
	timeout time.Duration
	// parts and lags are by partition.
	parts []*messages.FoundActors
	lags  []uint32
}

// Find collects one page of the actors that match a filter, or their number, from all
// partitions. It fails unless all of them answer from the same, complete index.
func (r *Reader) Find(ctx context.Context, q actors.ListQuery, count bool, timeout time.Duration) (*Listing, error) {
	began, partitions := time.Now(), int(r.Partitions())
	if partitions == 0 {
		return nil, NoCluster()
	}
	ask, err := q.Lookup()
	if err != nil {
		return nil, err
	}
	ask.Count = count
	ctx, cancel := context.WithTimeout(ctx, timeout+time.Second)
	defer cancel()
	l := &lookup{r, ask, FreshnessOf(q), timeout, make([]*messages.FoundActors, partitions), make([]uint32, partitions)}
	found, err := l.collect(ctx, cancel)
	// During a rolling upgrade, nodes may prefer different indexes. All may have one of them.
	for ids := l.alternatives(); errors.Is(err, ErrIndexNotReady) && len(ids) > 0; ids = ids[1:] {
		ask.After = index.Prefix(ids[0])
		found, err = l.collect(ctx, cancel)
	}
	if err != nil {
		return nil, err
	}
	list := l.page(found)
	list.stamp(began)
	return list, nil
}

// collect returns at least the actors of the page, in order. Keys are hashed, so a partition
// seldom has much more than its share of them. One that may is read again, for a whole page.
func (l *lookup) collect(ctx context.Context, cancel func()) (found []*messages.FoundActor, err error) {
	clear(l.parts)
	limit := int(l.ask.GetLimit())
	size := min(limit, 2*limit/len(l.parts)+4)
	runs := (len(l.parts) + runLength - 1) / runLength
	if err := eachPartition(uint64(runs), func(i uint64) error { return l.readRun(ctx, int(i)*runLength, size) }, cancel); err != nil {
		return nil, err
	}
	var open []int
	for i, p := range l.parts {
		if p == nil {
			open = append(open, i)
		}
	}
	for ; ; size = limit {
		if err := eachPartition(uint64(len(open)), func(i uint64) error { return l.read(ctx, open[i], size) }, cancel); err != nil {
			return nil, err
		}
		if found, err = l.merge(); err != nil {
			return nil, err
		}
		if open = l.incomplete(found); len(open) == 0 {
			return found, nil
		}
	}
}

// runLength is the most partitions that answer one question.
const runLength = 32

// readRun reads consecutive parts, with one question for those that share a log. It leaves out
// partitions with logs of their own, which are better asked in parallel, and unfinished answers.
func (l *lookup) readRun(ctx context.Context, i, size int) error {
	for end := min(i+runLength, len(l.parts)); i < end; {
		ask, answer := proto.CloneOf(l.ask), &messages.FoundActors{}
		ask.Limit, ask.Others = uint32(size), uint32(end-i-1)
		reply, err := l.reader.ask(ctx, uint64(i+1), &messages.Question{Question: &messages.Question_Find{Find: ask}}, l.fresh, l.timeout, answer)
		if err != nil {
			return err
		}
		for _, part := range slices.Insert(answer.GetOthers(), 0, answer) {
			if i < end && (len(part.GetNext()) == 0 || len(part.GetActors()) >= size) {
				l.parts[i], l.lags[i], part.Index = part, reply.GetLagMs(), answer.GetIndex()
			}
			i++
		}
		if len(answer.GetOthers()) == 0 {
			break
		}
	}
	return nil
}

// alternatives returns the indexes that the partitions chose for a first page, if they differ.
func (l *lookup) alternatives() []uint64 {
	var ids []uint64
	for _, p := range l.parts {
		if id := p.GetIndex().GetId(); !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	if len(ids) == 1 || len(l.ask.GetAfter()) > 0 {
		return nil
	}
	return ids
}

// incomplete returns the parts that may lack actors of the page.
func (l *lookup) incomplete(found []*messages.FoundActor) []int {
	limit := int(l.ask.GetLimit())
	var open []int
	for i, p := range l.parts {
		if len(p.GetNext()) > 0 && (len(found) < limit || bytes.Compare(p.GetNext(), found[limit-1].GetPosition()) < 0) {
			open = append(open, i)
		}
	}
	return open
}

// read replaces a part with the first actors of its partition.
func (l *lookup) read(ctx context.Context, i, size int) error {
	part, partition := &messages.FoundActors{Next: l.ask.GetAfter()}, uint64(i+1)
	l.parts[i] = part
	for {
		ask, answer := proto.CloneOf(l.ask), &messages.FoundActors{}
		ask.After, ask.Limit = part.GetNext(), uint32(size-len(part.GetActors()))
		reply, err := l.reader.ask(ctx, partition, &messages.Question{Question: &messages.Question_Find{Find: ask}}, l.fresh, l.timeout, answer)
		if err != nil {
			return err
		}
		l.lags[i] = max(l.lags[i], reply.GetLagMs())
		part.Index, part.Next, part.Count = answer.GetIndex(), answer.GetNext(), part.GetCount()+answer.GetCount()
		part.Actors = append(part.Actors, answer.GetActors()...)
		if len(part.GetNext()) == 0 || len(part.GetActors()) >= size {
			return nil
		}
		if bytes.Equal(part.GetNext(), ask.GetAfter()) {
			return &actors.Error{
				Code: actors.CodeFailed, Partition: partition,
				Message: fmt.Sprintf("a lookup in partition %d makes no progress; this is a bug in ringmaster", partition),
			}
		}
	}
}

// merge returns the actors of all parts in the order of the index, if that is ready.
func (l *lookup) merge() ([]*messages.FoundActor, error) {
	var found []*messages.FoundActor
	statuses := make([]*messages.IndexStatus, len(l.parts))
	for i, p := range l.parts {
		found, statuses[i] = append(found, p.GetActors()...), p.GetIndex()
	}
	if x := summarize(l.ask.GetKind(), statuses, len(l.parts)); x.State != IndexReady {
		return nil, x.notReady()
	}
	slices.SortFunc(found, func(a, b *messages.FoundActor) int { return bytes.Compare(a.GetPosition(), b.GetPosition()) })
	return found, nil
}

func (l *lookup) page(found []*messages.FoundActor) *Listing {
	list := &Listing{Index: l.parts[0].GetIndex().GetName(), LagMillis: slices.Max(l.lags)}
	limit := int(l.ask.GetLimit())
	more := len(found) > limit
	for _, p := range l.parts {
		list.Count += p.GetCount()
		more = more || len(p.GetNext()) > 0
	}
	if more {
		found, list.Next = found[:limit], index.Cursor(found[limit-1].GetPosition())
	}
	for _, f := range found {
		list.Actors = append(list.Actors, f.GetActor())
	}
	return list
}
