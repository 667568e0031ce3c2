package directory_test

import (
	"context"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// Any text is either refused as a position or accepted, and an accepted one survives
// another round.
func FuzzPosition(f *testing.F) {
	r := &directory.Reader{
		Ask: func(context.Context, *messages.Call) *messages.Reply {
			return &messages.Reply{Code: messages.Code_CODE_FAILED, Message: "no partition here"}
		},
		Partitions: func() uint32 { return 8 },
	}
	begin := func(key string, from actors.Position) (at actors.Position) {
		_ = r.Watch(context.Background(),
			directory.WatchRequest{Kind: "counter", Key: key, From: from}, func(i *directory.WatchItem) error {
				at = i.Position
				return context.Canceled
			})
		return at
	}
	for _, key := range []string{"", "a"} {
		f.Add(key, string(begin(key, actors.FromStart)))
	}
	f.Fuzz(func(t *testing.T, key, from string) {
		if from == string(actors.FromNow) || from == "" {
			return
		}
		at := begin(key, actors.Position(from))
		if at == "" {
			return
		}
		if again := begin(key, at); again != at {
			t.Errorf("%q became %q, and that became %q", from, at, again)
		}
	})
}
