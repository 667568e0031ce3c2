package directory

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

func TestListReadsLittleMoreThanItsPages(t *testing.T) {
	const partitions, total, limit = 16, 2000, 100
	for name, partitionOf := range map[string]func(i int) int{
		"even":   func(i int) int { return i % partitions },
		"runs":   func(i int) int { return i / 30 % partitions },
		"single": func(int) int { return 3 },
	} {
		var want, got []string
		keys := make([][]string, partitions)
		for i := range total {
			want = append(want, fmt.Sprintf("k%04d", i))
			keys[partitionOf(i)] = append(keys[partitionOf(i)], want[i])
		}
		var read atomic.Int64
		r := &Reader{Partitions: func() uint32 { return partitions }, Ask: func(_ context.Context, c *messages.Call) *messages.Reply {
			ask := c.GetQuestion().GetList()
			list := &messages.ActorList{}
			for _, key := range keys[c.GetPartition()-1] {
				list.More = len(list.GetActors()) == int(ask.GetLimit())
				if list.GetMore() {
					break
				}
				if key > ask.GetAfter() {
					list.Actors = append(list.Actors, &messages.ListedActor{Key: key})
					list.NextAfter = key
				}
			}
			read.Add(int64(len(list.GetActors())))
			payload, _ := proto.Marshal(list)
			return &messages.Reply{Code: actors.CodeOK, Payload: payload}
		}}
		for ask := (&messages.ListActors{Kind: "k", Limit: limit}); len(got) == 0 || ask.GetAfter() != ""; {
			page, err := r.List(t.Context(), ask, Freshness{}, time.Minute)
			if err != nil || len(page.Actors) != limit {
				t.Fatalf("%s: the page after %q is %v, %v", name, ask.GetAfter(), page, err)
			}
			for _, a := range page.Actors {
				got = append(got, a.GetKey())
			}
			ask.After = page.Next
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: the pages have %v", name, got)
		}
		if name == "even" && read.Load() > 3*total {
			t.Errorf("listing %d actors read %d", total, read.Load())
		}
	}
}
