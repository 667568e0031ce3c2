package directory

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// fakeGroups has three groups of eight partitions. With rng, answers end early, or come from an older node.
type fakeGroups struct {
	keys      []string
	rng       *rand.Rand
	questions int
}

func newFakeGroups(rng *rand.Rand) (*fakeGroups, *Reader) {
	f := &fakeGroups{rng: rng}
	for i := range 200 {
		f.keys = append(f.keys, fmt.Sprintf("actor-%04d", i))
	}
	return f, &Reader{Partitions: func() uint32 { return 24 }, Submit: f.submit}
}

func (f *fakeGroups) find(ask *messages.FindActors, s span, limit uint32) *messages.FoundActors {
	found := &messages.FoundActors{Index: &messages.IndexStatus{Declared: true, Ready: true}}
	for i, key := range f.keys {
		if p := uint64(1 + i*7%24); p < s.first || p > s.last || key <= string(ask.GetAfter()) {
			continue
		}
		if len(found.Actors) == int(limit) && (!ask.GetCount() || s.size() == 1) {
			found.Next = found.Actors[limit-1].GetPosition()
			break
		}
		found.Actors = append(found.Actors, &messages.FoundActor{Position: []byte(key), Actor: &messages.ListedActor{Key: key}})
	}
	if ask.GetCount() {
		found.Count, found.Actors = uint64(len(found.Actors)), nil
	}
	return found
}

func (f *fakeGroups) submit(_ context.Context, c *messages.Call, done func(*messages.Reply)) {
	f.questions++
	ask := c.GetQuestion().GetFind()
	end := (c.GetPartition() + 7) / 8 * 8
	s := span{c.GetPartition(), min(end, c.GetPartition()+uint64(ask.GetMerge().GetOthers()))}
	limit := ask.GetMerge().GetLimit()
	if f.rng != nil {
		s.last -= f.rng.Uint64N(uint64(s.size()))
		limit = 1 + f.rng.Uint32N(min(limit, 6))
	}
	found := f.find(ask, s, limit)
	found.Merged = &messages.MergedPartitions{Others: uint32(s.size() - 1), GroupEnd: end}
	if f.rng != nil && f.rng.IntN(3) == 0 {
		found = f.find(ask, span{s.first, s.first}, limit)
		for _, other := range s.divide(1)[1:] {
			more := f.find(ask, other, limit)
			more.Index = nil // only the first partition states it
			found.Others = append(found.Others, more)
		}
	}
	payload, _ := proto.Marshal(found)
	done(&messages.Reply{Code: actors.CodeOK, Payload: payload})
}

func TestPageAsksEachKnownGroupOnce(t *testing.T) {
	f, r := newFakeGroups(nil)
	_, err := r.Find(t.Context(), actors.ListQuery{Where: "a > 0", Limit: 20}, false, time.Minute)
	if spans := r.groups.within(span{1, 24}); err != nil || f.questions != 3 || !slices.Equal(spans, []span{{1, 8}, {9, 16}, {17, 24}}) {
		t.Errorf("%d questions found the groups %v, error %v", f.questions, spans, err)
	}
}

func TestAnswersMayCoverAnyPartitions(t *testing.T) {
	for seed := range uint64(20) {
		f, r := newFakeGroups(rand.New(rand.NewPCG(seed, 0)))
		q := actors.ListQuery{Where: "a > 0", Limit: 5 + 9*int(seed)}
		if list, err := r.Find(t.Context(), q, true, time.Minute); err != nil || list.Count != 200 {
			t.Fatalf("seed %d: counted %v, %v", seed, list, err)
		}
		for want := range slices.Chunk(f.keys, q.Limit) {
			page, err := r.Find(t.Context(), q, false, time.Minute)
			if err != nil || !slices.EqualFunc(page.Actors, want, func(a *messages.ListedActor, key string) bool { return a.Key == key }) {
				t.Fatalf("seed %d: got %v, %v; want %v", seed, page, err, want)
			}
			q.After = page.Next
		}
		if q.After != "" {
			t.Errorf("seed %d: the last page has a cursor", seed)
		}
	}
}

func TestCountBlamesAPartitionOnlyIfAnswersHaveStopped(t *testing.T) {
	for name, c := range map[string]struct {
		code          messages.Code
		count         uint64
		left, silence time.Duration
		blamesTimeout bool
	}{
		"unavailable":   {code: actors.CodeUnavailable, count: 5, blamesTimeout: true},
		"overloaded":    {code: actors.CodeOverloaded, count: 5, blamesTimeout: true},
		"another error": {code: actors.CodeFailed, count: 5},
		"no count":      {code: actors.CodeUnavailable},
		"time is left":  {code: actors.CodeUnavailable, count: 5, left: 12 * time.Minute},
		"silence":       {code: actors.CodeUnavailable, count: 5, silence: 30 * time.Minute},
	} {
		now := time.Now()
		question := pageQuestion{timeout: time.Hour, deadline: now.Add(c.left)}
		g := &gathering{question: question, count: c.count, answered: now.Add(-c.silence)}
		err := g.explainTimeout(&actors.Error{Code: c.code, Message: "no master"})
		if strings.Contains(err.Error(), "set a longer timeout") != c.blamesTimeout {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestEndlessCountAsksForALongerTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 9500 * time.Millisecond
		r := &Reader{Partitions: func() uint32 { return 1 }}
		r.Submit = func(_ context.Context, c *messages.Call, done func(*messages.Reply)) {
			list := &messages.ActorList{Count: 1, More: true, NextAfter: c.GetQuestion().GetList().GetAfter() + "a"}
			time.AfterFunc(time.Second, func() { done(replyOf(list)) })
		}
		_, err := r.Page(t.Context(), actors.ListQuery{CountOnly: true}, Freshness{}, timeout)
		wantError(t, err, "the count had reached 10 when its 9.5s ran out")
	})
}

func TestSlowPartitionDoesNotDelayTheCountsOfOthers(t *testing.T) {
	for _, where := range []string{"", "a > 0"} {
		synctest.Test(t, func(t *testing.T) {
			finished := make(chan struct{})
			r := answering(3, func(partition uint64, page *messages.ReadPage) proto.Message {
				var next string
				switch resumed := page.GetList().GetAfter() != "" || len(page.GetFind().GetAfter()) > 0; {
				case partition == 3:
					<-finished
				case partition == 2 && resumed:
					close(finished)
				case partition == 2:
					next = "a"
				}
				if page.GetFind() != nil {
					return &messages.FoundActors{Index: readyIndex(1), Count: 1, Next: []byte(next)}
				}
				return &messages.ActorList{Count: 1, More: next != "", NextAfter: next}
			})
			list, err := r.Page(t.Context(), actors.ListQuery{Where: where, CountOnly: true}, Freshness{}, time.Minute)
			if err != nil || list.Count != 4 || list.Total != 4 {
				t.Errorf("%q: got %+v, %v", where, list, err)
			}
		})
	}
}

// The replies to questions that time out say more than the context does.
func TestListWaitsBrieflyForRepliesAfterItsDeadline(t *testing.T) {
	const ended = "the list ended before all partitions had answered"
	for name, c := range map[string]struct {
		canceled bool
		delay    time.Duration
		want     string
	}{
		"reply in time":  {delay: time.Second + replyGrace/2, want: "no master"},
		"reply too late": {delay: time.Second + 2*replyGrace, want: ended},
		"canceled":       {canceled: true, delay: replyGrace / 2, want: ended},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				if c.canceled {
					cancel()
				}
				r := &Reader{Partitions: func() uint32 { return 1 }}
				r.Submit = func(_ context.Context, _ *messages.Call, done func(*messages.Reply)) {
					time.AfterFunc(c.delay, func() { done(noMaster) })
				}
				_, err := r.Page(ctx, actors.ListQuery{}, Freshness{}, time.Second)
				wantError(t, err, c.want)
			})
		})
	}
}

func TestRequestsLimitTheirQuestionsAndEndThemAfterAnError(t *testing.T) {
	for name, request := range map[string]func(context.Context, *Reader) error{
		"page": func(ctx context.Context, r *Reader) error {
			_, err := r.Page(ctx, actors.ListQuery{}, Freshness{}, time.Minute)
			return err
		},
		"indexes": func(ctx context.Context, r *Reader) error {
			_, err := r.Indexes(ctx, "k", time.Minute)
			return err
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			var open atomic.Int64
			failure := make(chan *messages.Reply)
			r := &Reader{Partitions: func() uint32 { return 3 * parallelMax }}
			r.Ask = func(ctx context.Context, c *messages.Call) *messages.Reply {
				if c.GetPartition() == 1 {
					return &messages.Reply{Code: actors.CodeOK}
				}
				open.Add(1)
				defer open.Add(-1)
				select {
				case reply := <-failure:
					return reply
				case <-ctx.Done():
					return &messages.Reply{Code: actors.CodeUnavailable, Message: "canceled"}
				}
			}
			result := make(chan error, 1)
			go func() { result <- request(t.Context(), r) }()
			synctest.Wait()
			if open.Load() != parallelMax {
				t.Errorf("%s: %d questions are open, want %d", name, open.Load(), parallelMax)
			}
			failure <- noMaster
			synctest.Wait()
			if open.Load() != 0 {
				t.Errorf("%s: %d questions are open after the error", name, open.Load())
			}
			wantError(t, <-result, "no master")
		})
	}
}

func TestIndexesWaitForAllPartitions(t *testing.T) {
	const partitions = 3 * parallelMax
	r := answering(partitions, func(uint64, *messages.ReadPage) proto.Message {
		return &messages.IndexList{Indexes: []*messages.IndexStatus{readyIndex(1)}}
	})
	indexes, err := r.Indexes(t.Context(), "k", time.Minute)
	if err != nil || len(indexes) != 1 || indexes[0].ReadyPartitions != partitions {
		t.Errorf("got %+v, %v", indexes, err)
	}
}
