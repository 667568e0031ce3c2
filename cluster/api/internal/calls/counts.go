package calls

import (
	"cmp"
	"context"
	"math"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// A count reads the row of each actor, so GET /v1/counts samples the partitions of large kinds.
const (
	// sampleActors are enough for an estimate with a standard error of 1 %.
	sampleActors = 10_000
	// sampleActorsMax ends a sample even within a partition. With 256 partitions, it allows an estimate of 64 million.
	sampleActorsMax = 1_000_000
	// A sample grows in waves of so many partitions. The first must show whether keys spread evenly.
	waveMin, waveMax = 4, 64
	// kindsMax limits the kinds that a request counts at a time.
	kindsMax = 8
)

// serveCounts answers GET /v1/counts.
func (d *Descriptions) serveCounts(r *http.Request) (any, *httpio.Problem) {
	values, invalid := httpio.ParseQuery(r, "kind", "prefix")
	timeout, p := d.Parser.Timeouts.OfHeader(r.Header)
	p = cmp.Or(invalid, p)
	if p != nil {
		return nil, p
	}
	kinds := d.Kinds.Names()
	if kind := values.Get("kind"); kind != "" {
		if d.Kinds.Get(kind) == nil {
			return nil, httpio.NotFound(d.Kinds.Unknown(kind))
		}
		kinds = []string{kind}
	}
	view := apitypes.CountsView{Counts: []apitypes.KindCount{}}
	for _, kind := range kinds {
		if d.Callers.Of(r.Context()).Allows(access.View, kind, "") {
			view.Counts = append(view.Counts, apitypes.KindCount{Kind: kind})
		}
	}
	ctx, cancel := context.WithCancelCause(r.Context())
	defer cancel(nil)
	sched.Limited(len(view.Counts), kindsMax, func(i int) {
		c := &view.Counts[i]
		s := &sample{reader: d.Reader, kind: c.Kind, prefix: values.Get("prefix"), timeout: timeout}
		var err error
		c.Count, c.Precision, err = s.count(ctx)
		if err != nil {
			cancel(err)
		}
	})
	if err := context.Cause(ctx); err != nil {
		return nil, httpio.DetailedProblem(err, d.Names)
	}
	return view, nil
}

// sample counts the actors of a kind in as few partitions as an estimate needs.
type sample struct {
	reader       *directory.Reader
	kind, prefix string
	timeout      time.Duration
	// seen counts the actors so far. cut is set if a partition has more than were counted.
	seen atomic.Uint64
	cut  atomic.Bool
}

func (s *sample) count(ctx context.Context) (count uint64, precision string, err error) {
	partitions := int(s.reader.Partitions())
	if partitions == 0 {
		return 0, "", directory.NoCluster()
	}
	counts := make([]uint64, partitions)
	errs := make([]error, partitions)
	done := 0
	for done < partitions && s.seen.Load() < sampleActors {
		// A wave has the partitions that the sample still needs, if they are like the earlier ones.
		seen := int(s.seen.Load())
		end := min(partitions, done+min(max((sampleActors-seen)*done/max(seen, 1), waveMin), waveMax))
		var wave sync.WaitGroup
		for i := done; i < end; i++ {
			wave.Go(func() { counts[i], errs[i] = s.countIn(ctx, uint64(i+1)) })
		}
		wave.Wait()
		if err := cmp.Or(errs[done:end]...); err != nil {
			return 0, "", err
		}
		done = end
	}
	switch seen := s.seen.Load(); {
	case s.cut.Load():
		return seen, apitypes.CountMinimum, nil
	case done == partitions:
		return seen, apitypes.CountExact, nil
	case even(counts[:done], seen):
		return seen * uint64(partitions) / uint64(done), apitypes.CountEstimate, nil
	default:
		return seen, apitypes.CountMinimum, nil
	}
}

func (s *sample) countIn(ctx context.Context, partition uint64) (count uint64, err error) {
	for after := ""; ; {
		ask, list := &messages.ListActors{Kind: s.kind, Prefix: s.prefix, After: after, Count: true}, &messages.ActorList{}
		reply := s.reader.Ask(ctx, &messages.Call{
			Question: &messages.Question{Question: &messages.Question_List{List: ask}}, Partition: partition, Query: true,
			TimeoutMs: uint32(max(s.timeout.Milliseconds(), 1)),
		})
		if err := cmp.Or(actors.FromReply(reply), proto.Unmarshal(reply.GetPayload(), list)); err != nil {
			return 0, err
		}
		count += list.GetCount()
		after = list.GetNextAfter()
		seen := s.seen.Add(list.GetCount())
		if !list.GetMore() {
			return count, nil
		}
		if seen >= sampleActorsMax {
			s.cut.Store(true)
			return count, nil
		}
	}
}

// even reports whether the counts of partitions differ only by chance: by at most six standard deviations.
// Keys that share a tag share a partition, and then a sample says nothing about the other partitions.
func even(counts []uint64, sum uint64) bool {
	mean := float64(sum) / float64(len(counts))
	return !slices.ContainsFunc(counts, func(n uint64) bool { return math.Abs(float64(n)-mean) > 6*math.Sqrt(mean) })
}
