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
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// keyGroups serves sorted keys from three groups of eight partitions.
type keyGroups struct {
	keys []string
	// rng, if set, ends answers early. An older node knows neither positions nor bounds.
	rng   *rand.Rand
	older bool
	// questions counts all questions, counts those for a count, and described the actors in all answers.
	questions, counts, described int
}

func newKeyGroups(count int) (*keyGroups, *Reader) {
	g := &keyGroups{}
	for i := range count {
		g.keys = append(g.keys, fmt.Sprintf("%06d", i))
	}
	return g, &Reader{Partitions: func() uint32 { return 24 }, Submit: g.submit}
}

func (g *keyGroups) submit(_ context.Context, c *messages.Call, done func(*messages.Reply)) {
	g.questions++
	page := c.GetQuestion().GetPage()
	if page == nil {
		page = &messages.ReadPage{Selection: &messages.ReadPage_List{List: c.GetQuestion().GetList()}}
	}
	ask := page.GetList()
	end := (c.GetPartition() + 7) / 8 * 8
	last := min(end, c.GetPartition()+uint64(ask.GetMerge().GetOthers()))
	limit := int(ask.GetMerge().GetLimit())
	if g.rng != nil {
		limit = 1 + g.rng.IntN(limit)
	}
	keys := slices.DeleteFunc(slices.Clone(g.keys), func(key string) bool {
		p := ring.Partition("k", key, 24)
		after := ask.GetAfter()
		passed := after != "" && (key == after || (key < after) != page.GetDescending())
		return p < c.GetPartition() || p > last || passed || !strings.HasPrefix(key, ask.GetPrefix())
	})
	if page.GetDescending() {
		slices.Reverse(keys)
	}
	list := &messages.ActorList{Bounded: !g.older}
	list.Merged = &messages.MergedPartitions{Others: uint32(last - c.GetPartition()), GroupEnd: end}
	switch {
	case ask.GetCount():
		g.counts++
		list.Count, keys = uint64(len(keys)), nil
	case len(keys) > limit:
		keys, list.More, list.NextAfter = keys[:limit], true, keys[limit-1]
	}
	for _, key := range keys {
		if page.GetPositionsOnly() && !g.older && (list.GetMore() || !page.GetStates()) {
			list.Positions = append(list.Positions, []byte(key))
		} else {
			list.Actors = append(list.Actors, &messages.ListedActor{Key: key})
			g.described++
		}
	}
	payload, _ := proto.Marshal(list)
	done(&messages.Reply{Code: actors.CodeOK, Payload: payload})
}

func checkPage(t *testing.T, r *Reader, q actors.ListQuery, keys []string) *Listing {
	t.Helper()
	page, err := r.Page(t.Context(), q, Freshness{}, time.Minute)
	if err != nil {
		t.Fatalf("%+v: %v", q, err)
	}
	want := keys[min(q.Offset, len(keys)):min(q.Offset+q.Limit, len(keys))]
	sameKey := func(a *messages.ListedActor, key string) bool { return a.GetKey() == key }
	if !slices.EqualFunc(page.Actors, want, sameKey) || (page.Next != "") != (q.Offset+q.Limit < len(keys)) {
		t.Fatalf("%+v: got %v and the cursor %q, want %v", q, page.Actors, page.Next, want)
	}
	return page
}

// An actor that moves in the order looks like a new one behind the last skipped position.
func TestPageBeyondTheEndStaysEmpty(t *testing.T) {
	g, r := newKeyGroups(5)
	r.Submit = func(ctx context.Context, c *messages.Call, done func(*messages.Reply)) {
		if !c.GetQuestion().GetPage().GetPositionsOnly() {
			g.keys = []string{"000001", "000002", "000003", "000004", "moved"}
		}
		g.submit(ctx, c, done)
	}
	page, err := r.Page(t.Context(), actors.ListQuery{Kind: "k", Offset: 100, Limit: 20, WithTotal: true}, Freshness{}, time.Minute)
	if err != nil || len(page.Actors) > 0 || page.Total != 5 {
		t.Errorf("got %+v, %v; want an empty page of a list of 5", page, err)
	}
}

func TestOffsetsAndTotalsMatchAModel(t *testing.T) {
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 0))
		g, r := newKeyGroups(rng.IntN(60))
		g.older = seed%3 == 0
		if seed%2 == 0 {
			g.rng = rng
		}
		q := actors.ListQuery{Kind: "k", Limit: 1 + rng.IntN(20), Offset: rng.IntN(70), Descending: rng.IntN(2) == 0, WithTotal: true}
		if seed%5 == 0 {
			q.States, q.Limit = true, 3*q.Limit
		}
		keys := slices.Clone(g.keys)
		if q.Descending {
			slices.Reverse(keys)
		}
		page := checkPage(t, r, q, keys)
		if page.Total != uint64(len(keys)) || (page.Next == "") != (g.counts == 0) {
			t.Fatalf("%+v: the total is %d after %d counts, want %d", q, page.Total, g.counts, len(keys))
		}
		if page.Next == "" {
			continue
		}
		rest := keys[q.Offset+q.Limit:]
		q.Offset, q.After = 0, page.Next
		if next := checkPage(t, r, q, rest); next.Total != page.Total {
			t.Fatalf("%+v: the total is %d, want that of all pages, %d", q, next.Total, page.Total)
		}
	}
}

func TestLargeOffsetDescribesNoSkippedActor(t *testing.T) {
	g, r := newKeyGroups(2*protocol.PositionsMax + 500)
	page := checkPage(t, r, actors.ListQuery{Kind: "k", Limit: 30, Offset: 2*protocol.PositionsMax + 100}, g.keys)
	if g.described > 2*30 || g.questions > 15 || page.Total != 0 {
		t.Errorf("%d questions described %d actors; the total is %d", g.questions, g.described, page.Total)
	}
}

func TestPagesFetchFewActorsBeyondTheirOwn(t *testing.T) {
	const limit, pages = 50, 100
	g, r := newKeyGroups(limit * pages)
	for i, after := 0, ""; i < pages; i++ {
		after = checkPage(t, r, actors.ListQuery{Kind: "k", Limit: limit, After: after}, g.keys[i*limit:]).Next
	}
	if g.described > limit*pages*3/2 || g.questions > 3*pages+pages/10 {
		t.Errorf("%d pages took %d questions and %d actors", pages, g.questions, g.described)
	}
}

func TestLongPagesReadOneSpareStateInEachGroup(t *testing.T) {
	const pages = 20
	for limit, want := range map[int]struct{ questions, spare int }{10: {3, 12}, 100: {6, 3}} {
		g, r := newKeyGroups(limit * (pages + 2))
		q := actors.ListQuery{Kind: "k", Limit: limit, States: true}
		q.After = checkPage(t, r, q, g.keys).Next // the reader learns the groups
		g.questions, g.described = 0, 0
		for i := range pages {
			q.After = checkPage(t, r, q, g.keys[(i+1)*limit:]).Next
		}
		if g.described > pages*(limit+want.spare) || g.questions/pages != want.questions {
			t.Errorf("%d pages of %d took %d questions and %d actors", pages, limit, g.questions, g.described)
		}
	}
}

func TestShortListTakesOneRoundWhateverItsLimit(t *testing.T) {
	g, r := newKeyGroups(5)
	for range 2 { // the reader learns the groups from the first page
		g.questions = 0
		checkPage(t, r, actors.ListQuery{Kind: "k", Limit: 1000, States: true}, g.keys)
		if g.questions != 3 {
			t.Errorf("the page took %d questions", g.questions)
		}
	}
}

func TestPrefixWithAWholeTagAsksOnePartition(t *testing.T) {
	g, r := newKeyGroups(0)
	g.keys = []string{"a{t}1", "a{t}2", "a{u}1", "a{}1", "a{}2"}
	for prefix, want := range map[string]struct{ first, end, questions int }{
		"a{t}": {0, 2, 1}, "a{t}2": {1, 2, 1}, "a{u}": {2, 3, 1}, "a{t": {0, 2, 3}, "a{}": {3, 5, 3},
	} {
		g.questions = 0
		checkPage(t, r, actors.ListQuery{Kind: "k", Prefix: prefix, Limit: 10}, g.keys[want.first:want.end])
		if g.questions != want.questions {
			t.Errorf("the prefix %s took %d questions, want %d", prefix, g.questions, want.questions)
		}
	}
}

func TestTagsDoNotPlaceSubscriptions(t *testing.T) {
	g, r := newKeyGroups(0)
	checkPage(t, r, actors.ListQuery{Kind: actors.SubscriptionKind, Prefix: "a{t}", Limit: 10}, nil)
	if g.questions != 3 {
		t.Errorf("the list took %d questions, want one for each group", g.questions)
	}
}

func TestBoundedListIsAccepted(t *testing.T) {
	g, r := newKeyGroups(5)
	checkPage(t, r, actors.ListQuery{Kind: "k", First: g.keys[0], Last: g.keys[4], Limit: 10}, g.keys)
}

// The texts are those of 0.6.0.
func TestOlderNodesGiveNoWrongPage(t *testing.T) {
	ready, _ := proto.Marshal(&messages.FoundActors{Index: &messages.IndexStatus{Declared: true, Ready: true}})
	refusal := func(text string) *messages.Reply { return &messages.Reply{Code: actors.CodeInvalid, Message: text} }
	for _, c := range []struct {
		q     actors.ListQuery
		reply *messages.Reply
	}{
		{actors.ListQuery{First: "a"}, &messages.Reply{Code: actors.CodeOK}},
		{actors.ListQuery{Last: "a", CountOnly: true}, &messages.Reply{Code: actors.CodeOK}},
		{actors.ListQuery{Where: "a = 1", OrderBy: "b"}, &messages.Reply{Code: actors.CodeOK, Payload: ready}},
		{actors.ListQuery{OrderBy: "b"}, refusal(`the filter ends too early: expected a condition such as email = "a@b.c"`)},
		{actors.ListQuery{Where: "a = 1"}, refusal(`the filter has more than 100 values after "in"; split it into several lookups`)},
		{actors.ListQuery{Where: "a = 1"}, refusal(`the filter selects more than 100 ranges of the index: lists after "in" multiply them`)},
		{actors.ListQuery{Where: "a = 1"}, refusal("the filter has 20000 bytes, and the limit is 16384")},
	} {
		older := &Reader{Partitions: func() uint32 { return 2 }}
		older.Ask = func(context.Context, *messages.Call) *messages.Reply { return c.reply }
		_, err := older.Page(t.Context(), c.q, Freshness{}, time.Minute)
		if actors.CodeOf(err) != actors.CodeUnavailable || !strings.Contains(err.Error(), "older release") {
			t.Errorf("%+v: got %v", c.q, err)
		}
	}
}
