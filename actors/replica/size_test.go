package replica

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

type sizedStore struct {
	rows.Store
	bytes uint64
}

func (s *sizedStore) EstimateBytes(_, _ []byte) (uint64, error) { return s.bytes, nil }

func TestOnlyTheFirstEstimateRunsOnTheLoop(t *testing.T) {
	g := newGroup(t, 1, 1, Limits{})
	g.until("a master", func() bool { return g.master() != nil })
	r := g.master()
	store := &sizedStore{Store: r.env.Cfg.Store, bytes: 1000}
	var pending []func()
	r.env.Cfg.Store, r.env.Cfg.Background = store, func(f func()) { pending = append(pending, f) }
	want := func(bytes uint64, reads int) {
		t.Helper()
		if got := r.size() - uint64(r.log.bytes); got != bytes || len(pending) != reads {
			t.Fatalf("%d bytes after %d background reads, want %d after %d", got, len(pending), bytes, reads)
		}
	}
	want(1000, 0)
	store.bytes = 2000
	g.ticks(sizeTicks)
	want(1000, 1)
	pending[0]()
	g.passes()
	want(2000, 1)
}
