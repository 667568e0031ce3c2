package directory

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// readerOf serves sorted keys from partitions, at most three per answer. The last partition
// reports the given status. If that is named "newer", it also has the index of the others.
func readerOf(keys [][]string, last *messages.IndexStatus) *Reader {
	return &Reader{Partitions: func() uint32 { return uint32(len(keys)) }, Ask: func(_ context.Context, c *messages.Call) *messages.Reply {
		ask := c.GetQuestion().GetFind()
		found := &messages.FoundActors{Index: &messages.IndexStatus{Declared: true, Ready: true}}
		if last != nil && int(c.GetPartition()) == len(keys) && (last.GetName() != "newer" || len(ask.GetAfter()) == 0) {
			found.Index = last
		}
		for _, key := range keys[c.GetPartition()-1] {
			if n := len(found.GetActors()); n == min(3, int(ask.GetLimit())) {
				found.Next = found.GetActors()[n-1].GetPosition()
			} else if key > string(ask.GetAfter()) {
				found.Actors = append(found.Actors, &messages.FoundActor{Position: []byte(key), Actor: &messages.ListedActor{Key: key}})
			}
		}
		payload, _ := proto.Marshal(found)
		return &messages.Reply{Code: actors.CodeOK, Payload: payload, LagMs: 1000 * uint32(c.GetPartition())}
	}}
}

func TestFindFillsPagesFromSkewedPartitions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var all []string
		keys := make([][]string, 8)
		for range 6 {
			p := rapid.IntRange(0, 7).Draw(t, "partition")
			for range rapid.IntRange(0, 30).Draw(t, "actors") {
				all = append(all, fmt.Sprintf("actor-%04d", len(all)))
				keys[p] = append(keys[p], all[len(all)-1])
			}
		}
		q := actors.ListQuery{Where: "a > 0", Limit: rapid.IntRange(1, 40).Draw(t, "limit")}
		for want := range slices.Chunk(all, q.Limit) {
			page, err := readerOf(keys, nil).Find(t.Context(), q, false, time.Minute)
			if err != nil ||
				!slices.EqualFunc(page.Actors, want, func(a *messages.ListedActor, key string) bool { return a.GetKey() == key }) {
				t.Fatalf("got %v, %v; want %v", page, err, want)
			}
			q.After = page.Next
			if page.MaxAge < 8*time.Second {
				t.Fatalf("the age %v is below the lag of a partition", page.MaxAge)
			}
		}
		if q.After != "" {
			t.Fatal("the last page has a cursor")
		}
	})
}

func TestFindUsesTheIndexThatAllPartitionsHave(t *testing.T) {
	r := readerOf([][]string{{"a"}, {"b"}}, &messages.IndexStatus{Name: "newer", Declared: true, Id: 1})
	if page, err := r.Find(t.Context(), actors.ListQuery{Where: "a > 0"}, false, time.Minute); err != nil || len(page.Actors) != 2 {
		t.Errorf("got %v, %v", page, err)
	}
}

func TestFindNeedsOneCompleteIndex(t *testing.T) {
	for want, status := range map[string]*messages.IndexStatus{
		"indexed 3 of about 9": {Declared: true, Built: 3, Total: 9},
		"upgrade finalize":     {Declared: true, AwaitsUpgrade: true},
		"different indexes":    {Declared: true, Ready: true, Id: 1},
	} {
		_, err := readerOf([][]string{{"a"}, nil}, status).Find(t.Context(), actors.ListQuery{Where: "a > 0"}, false, time.Minute)
		if !errors.Is(err, ErrIndexNotReady) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
