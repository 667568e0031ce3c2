package turns

import (
	"sync/atomic"

	"github.com/ringmaster/ringmaster/actors"
)

// GuardedBuckets are the buckets of an actor for queries on its committed state. The loop
// may continue without a slow query and write newer rows meanwhile. The owner calls Close
// before that; reads then fail, and the query has to run again.
type GuardedBuckets struct {
	buckets       actors.Buckets
	closed, stale atomic.Bool
}

// Guard returns buckets that can be closed.
func Guard(b actors.Buckets) *GuardedBuckets { return &GuardedBuckets{buckets: b} }

// ErrActorChanged is the error of reads after Close.
var ErrActorChanged error = &actors.Error{
	Code: actors.CodeUnavailable, Message: "the actor changed while a query ran on an older state; retry",
}

// Close makes reads fail from now on.
func (g *GuardedBuckets) Close() { g.closed.Store(true) }

// Closed reports whether Close was called.
func (g *GuardedBuckets) Closed() bool { return g.closed.Load() }

// Stale reports whether a handler read after Close. Its result must not be used.
func (g *GuardedBuckets) Stale() bool { return g.stale.Load() }

// Get implements actors.Buckets.
func (g *GuardedBuckets) Get(bucket string, key []byte) ([]byte, bool, error) {
	value, found, err := g.buckets.Get(bucket, key)
	if g.late() {
		return nil, false, ErrActorChanged
	}
	return value, found, err
}

// Scan implements actors.Buckets.
func (g *GuardedBuckets) Scan(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	err := g.buckets.Scan(bucket, from, to, reverse, func(key, value []byte) bool { return !g.late() && visit(key, value) })
	if g.late() {
		return ErrActorChanged
	}
	return err
}

func (g *GuardedBuckets) late() bool {
	if g.closed.Load() {
		g.stale.Store(true)
		return true
	}
	return false
}
