package calls

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// readerOfStates serves one partition whose actors have states of one size. The keys must be sorted.
func readerOfStates(size int, keys ...string) *directory.Reader {
	state := make([]byte, size)
	return &directory.Reader{
		Partitions: func() uint32 { return 1 },
		Ask: func(_ context.Context, c *messages.Call) *messages.Reply {
			ask := c.GetQuestion().GetPage().GetList()
			list := &messages.ActorList{}
			for _, key := range keys {
				if strings.HasPrefix(key, ask.GetPrefix()) && key > ask.GetAfter() {
					list.Actors = append(list.Actors, &messages.ListedActor{Key: key, State: state, StateBytes: uint64(size)})
				}
			}
			payload, _ := proto.Marshal(list)
			return &messages.Reply{Code: actors.CodeOK, Payload: payload}
		},
	}
}

func TestRangesOfEndUserShareTheBytesOfOnePage(t *testing.T) {
	for size, want := range map[int][]string{
		1:                       {"a1 b1 b2 c"},
		actors.PageBytesMax / 3: {"a1 b1 b2", "c"},
		actors.PageBytesMax / 2: {"a1 b1", "b2 c"},
		actors.PageBytesMax + 1: {"a1", "b1", "b2", "c"},
	} {
		own := &ownList{
			reader:  readerOfStates(size, "a1", "b1", "b2", "c"),
			user:    &access.Identity{KeyPrefixes: []string{"a", "b"}, Keys: []string{"c"}},
			limits:  &auth.UserLimits{},
			timeout: time.Minute,
		}
		q := actors.ListQuery{Kind: "doc", States: true, Limit: 10}
		var pages []string
		for more := true; more; more = q.After != "" {
			page, err := own.page(t.Context(), q)
			if err != nil {
				t.Fatal(err)
			}
			var keys []string
			for _, a := range page.Actors {
				keys = append(keys, a.GetKey())
			}
			pages = append(pages, strings.Join(keys, " "))
			q.After = page.Next
		}
		if !slices.Equal(pages, want) {
			t.Errorf("states of %d bytes: got the pages %q, want %q", size, pages, want)
		}
	}
}
