//go:build linux

package main

import (
	"context"
	"math/rand/v2"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/ringmaster/ringmaster/internal/load"
)

const (
	// connections is how many connections a gRPC client opens.
	connections = 8
	// callTimeout is the deadline of each call.
	callTimeout = 10 * time.Second
)

// A run is a job on a cluster. Each of its callers waits for a reply before it calls again.
type run struct {
	job
	keys      int
	addresses []string
	cluster   *cluster
	load      *load.Load
	// ctx ends with the run, and fail ends it early.
	ctx  context.Context
	fail context.CancelCauseFunc
	// verify, if set, checks the data after the last call.
	verify func() error
	// closers close the connections after the run.
	closers []func()
}

func (r *run) closeLater(f func()) { r.closers = append(r.closers, f) }

func (r *run) close() {
	r.fail(nil)
	for _, f := range r.closers {
		f()
	}
}

func (r *run) randomKey() int { return rand.IntN(r.keys) }

func (r *run) randomValue() string { return load.Value(r.size) }

// startBlocking gives each caller a goroutine, which passes the caller's number to call.
func (r *run) startBlocking(call func(ctx context.Context, caller int) error) {
	for caller := range r.callers {
		// With a parent of its own, the callers don't contend for the lock of a shared context.
		own, cancel := context.WithCancel(r.ctx)
		r.closeLater(cancel)
		r.load.Go(func() error {
			ctx, cancel := context.WithTimeout(own, callTimeout)
			defer cancel()
			return call(ctx, caller)
		})
	}
}

// fill calls write once for each key, so that reads find values.
func (r *run) fill(write func(ctx context.Context, key int) error) error {
	group, ctx := errgroup.WithContext(r.ctx)
	group.SetLimit(256)
	for key := range r.keys {
		group.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, callTimeout)
			defer cancel()
			return write(ctx, key)
		})
	}
	return group.Wait()
}
