package apply

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/messages"
)

type sizedStore struct {
	rows.Store
	bytes uint64
}

func (s *sizedStore) EstimateBytes(_, _ []byte) (uint64, error) { return s.bytes, nil }

func TestOnlyTheFirstEstimateRunsOnTheLoop(t *testing.T) {
	store := &sizedStore{Store: memstore.New(), bytes: 1000}
	cfg := shared.Config{Store: store, Clock: func() int64 { return 0 }, Background: func(func()) {}}
	s := New(shared.NewEnv(shared.NewNode(cfg), 1, 1), &Buffers{})
	s.Reset(&messages.AppliedRow{})
	var pending []func()
	want := func(bytes uint64, reads int) {
		t.Helper()
		got := s.Size(func(read, then func()) { pending = append(pending, func() { read(); then() }) })
		if got != bytes || len(pending) != reads {
			t.Fatalf("%d bytes after %d background reads, want %d after %d", got, len(pending), bytes, reads)
		}
	}
	s.env.Tick = 1
	want(1000, 0)
	store.bytes = 2000
	s.env.Tick += sizeTicks
	want(1000, 1)
	pending[0]()
	want(2000, 1)
}
