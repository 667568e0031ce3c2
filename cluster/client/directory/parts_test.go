package directory

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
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
			found.Others = append(found.Others, f.find(ask, other, limit))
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
	now := time.Now()
	for silence, want := range map[time.Duration]string{0: "set a longer timeout", 2 * time.Second: "no master"} {
		g := &gathering{question: pageQuestion{timeout: 3 * time.Second, deadline: now}, count: 5, answered: now.Add(-silence)}
		err := g.explainTimeout(&actors.Error{Code: actors.CodeUnavailable, Message: "no master"})
		if !strings.Contains(err.Error(), want) {
			t.Errorf("after %v without an answer: got %v", silence, err)
		}
	}
}
